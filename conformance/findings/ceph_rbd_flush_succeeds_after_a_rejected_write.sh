#!/usr/bin/env bash
# Ceph RBD 16.2.15 with its default cache, `writearound`: a client that is being fenced writes and
# flushes, and both calls succeed, although the cluster has rejected the write. The cache answers a write
# at once, and keeps its error for a flush. But a flush that finds no write in flight does not look at
# that error (`WriteAroundObjectDispatch::flush`). With `writethrough`, the write itself fails.
# Guess: a write is stored if it and the next flush have both succeeded.
# Seen: "writearound: 4 of 30 failovers lose a flushed write", and 0 with writethrough. The 4 varies.
# Needs root, Debian 12, iproute2, and the libraries that ceph-osd depends on.
set -eu
if [ $$ != 1 ]; then
  box=$(mktemp -d)
  trap 'rm -rf "$box"' EXIT
  (cd "$box" && apt-get -qq -o APT::Sandbox::User=root download \
    {ceph-{base,common,mon,osd},librados2,librbd1,python3-{rados,rbd,ceph-argparse}}=16.2.15+ds-0+deb12u2)
  for package in "$box"/*.deb; do dpkg -x "$package" "$box"; done
  unshare --mount --net --pid --mount-proc --fork --kill-child bash "$0" "$box"
  exit
fi
cd "$1"
lib=$(echo "$PWD"/usr/lib/*-linux-gnu)
export PATH=$PWD/usr/bin:$PATH:/usr/sbin LD_LIBRARY_PATH=$lib:$lib/ceph CEPH_CONF=$PWD/ceph.conf
export PYTHONPATH=$PWD/usr/lib/python3/dist-packages
ip link set lo up
ip address add 192.0.2.1 dev lo

uuid=00000000-0000-4000-8000-000000000001
cat >ceph.conf <<END
[global]
fsid = $uuid
mon_host = [v2:192.0.2.1:3300]
auth_cluster_required = none
auth_service_required = none
auth_client_required = none
run_dir = $PWD
log_file = $PWD/log
mon_cluster_log_file = $PWD/log
mon_data = $PWD/mon
osd_data = $PWD/osd
plugin_dir = $lib/ceph
erasure_code_dir = $lib/ceph/erasure-code
osd_class_dir = $lib/rados-classes
bluestore_block_size = 1G
paxos_propose_interval = 0.05
osd_pool_default_size = 1
END
mkdir osd
{
  monmaptool --create --fsid $uuid --addv a '[v2:192.0.2.1:3300]' monmap
  ceph-mon -i a --mkfs --monmap monmap
  ceph-mon -i a
  ceph osd new $uuid 0
  ceph-osd -i 0 --mkfs --osd-uuid $uuid
  ceph-osd -i 0
  ceph osd pool create rbd 1
} >>log 2>&1

timeout 300 /usr/bin/python3 - <<'END'
import sys, threading, time
import rados, rbd


def connect(policy):
    client = rados.Rados(conffile="ceph.conf", conf={"rbd_cache_policy": policy})
    client.connect()
    return client.open_ioctx("rbd")


def take_over(image):
    for owner in list(image.lock_get_owners()):
        image.lock_break(rbd.RBD_LOCK_MODE_EXCLUSIVE, owner["owner"])
    image.lock_acquire(rbd.RBD_LOCK_MODE_EXCLUSIVE)


def count_until_error(image):
    """Writes 1, 2, 3 and so on, and returns the last number whose write and flush have succeeded."""
    flushed = 0
    try:
        while True:
            image.write((flushed + 1).to_bytes(4), 0)
            # The flush must come after the rejection, and before the client gives up its lock.
            time.sleep(0.0005)
            image.flush()
            flushed += 1
    except rbd.OSError:
        return flushed


def loses_a_write(policy, name):
    first, second = connect(policy), connect(policy)
    rbd.RBD().create(first, name, 1 << 22)
    old, new = rbd.Image(first, name), rbd.Image(second, name)
    take_over(old)
    failover = threading.Timer(0.2, take_over, [new])
    failover.start()
    flushed = count_until_error(old)
    failover.join()
    return int.from_bytes(new.read(0, 4)) < flushed


losses = {}
for policy in ("writearound", "writethrough"):
    losses[policy] = sum(loses_a_write(policy, f"{policy}{n}") for n in range(30))
    print(f"{policy}: {losses[policy]} of 30 failovers lose a flushed write")
if not losses["writearound"] or losses["writethrough"]:
    sys.exit("this has changed")
END
