#!/usr/bin/env bash
# nbdfuse 1.14.2 over the error filter of nbdkit 1.32.5, under a loop device: a write fails with EIO,
# and a read with `O_DIRECT` then returns its data, also after a successful flush. The loop device
# reads through the page cache of nbdfuse's file, which keeps that data and never saves it. A store
# that bypasses the cache to be safe after a failed sync thus recovers records that no disk has.
# Guess: a write that the error filter has rejected has no effect.
# Seen: "direct-io=off: the device has new, the image has old", and with "on" both have old.
# Needs root, and Debian 12's nbdkit and libnbd-bin.
set -eu
PATH=$PATH:/usr/sbin
if [ $$ != 1 ]; then
  nbdfuse --version | grep -qx 'nbdfuse 1.14.2' || { echo "this needs nbdfuse 1.14.2"; exit 1; }
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  unshare --mount --pid --mount-proc --fork --kill-child bash "$0" "$box"
  exit
fi
cd "$1"; mkdir fuse; truncate -s 1M image
nbdfuse fuse/device --command nbdkit -s --exit-with-parent --log=null --filter=error file image \
  error-pwrite=EIO error-pwrite-rate=100% error-pwrite-file="$PWD/fails" 2>/dev/null &
until [ -e fuse/device ]; do kill -0 $!; sleep 0.01; done
loop=$(losetup --find --show fuse/device)
trap 'losetup --detach "$loop"' EXIT

write() { yes "$1" | dd of="$loop" bs=4096 count=1 iflag=fullblock oflag=direct 2>/dev/null; }
for mode in off on; do
  losetup --direct-io=$mode "$loop"
  write old
  touch fails; write new && echo "the write did not fail"; rm fails
  sync "$loop"
  read=$(dd if="$loop" bs=4096 count=1 iflag=direct status=none | uniq)
  echo "direct-io=$mode: the device has $read, the image has $(head -1 image)"
done | tee seen
diff seen - <<END || { echo "this has changed"; exit 1; }
direct-io=off: the device has new, the image has old
direct-io=on: the device has old, the image has old
END
