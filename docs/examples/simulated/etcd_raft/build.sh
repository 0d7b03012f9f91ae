#!/usr/bin/env bash
# Builds main.go on the Raft library of Debian's etcd. Needs Go 1.21 or newer, and apt.
# usage: build.sh OUTPUT [--unfixed]
# With --unfixed, a new leader answers reads before its first commit again (etcd's bug 7331).
set -euo pipefail
source=$(realpath "$(dirname "$0")/main.go") output=$(realpath "$1") work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"
apt-get -qq -o "APT::Sandbox::User=$(id -un)" download golang-{etcd-server,google-protobuf}-dev \
  golang-github-{gogo-protobuf,golang-protobuf-1-5}-dev
for package in *.deb; do dpkg -x "$package" .; done
export CGO_ENABLED=0 GO111MODULE=off GOPATH=$work/usr/share/gocode
if [[ ${2-} == --unfixed ]]; then
  sed -i '0,/if !r.committedEntry/s//if false \&\& !r.committedEntry/' "$GOPATH/src/go.etcd.io/etcd/raft/raft.go"
fi
go build -trimpath -gcflags=all="-lang=$(go env GOVERSION | cut -d. -f1,2)" -o "$output" "$source"
