#!/usr/bin/env -S unshare --mount --net --pid --fork --kill-child sh
# Runs a command on a machine of its own, which has the packages in /packages, and disappears with its processes when the
# command ends. Usage: enter.sh ROOT.tar PACKAGES COMMAND...
set -eu
mkdir root
mount -t tmpfs -o mode=755 tmpfs root
tar -xf "$1" -C root
install -D -m 644 -t root/packages "$2"/*.deb
shift 2
mount -t proc proc root/proc
ip link set lo up
env -i PATH=/usr/sbin:/usr/bin HOME=/root DEBIAN_FRONTEND=noninteractive chroot root "$@"
