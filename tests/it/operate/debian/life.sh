#!/bin/sh
# Installs, removes, purges and reinstalls the packages in an overlay of this machine's root file system. The overlay
# disappears when the process exits. Usage: `unshare --mount --net sh life.sh FOLDER PACKAGES`.
set -eu
folder=$1 packages=$2

mount -t tmpfs tmpfs "$folder"
mkdir "$folder/changes" "$folder/work" "$folder/root"
mount -t overlay overlay -o "lowerdir=/,upperdir=$folder/changes,workdir=$folder/work" "$folder/root"
for tree in dev proc; do mount --rbind "/$tree" "$folder/root/$tree"; done
for name in dgt dgt-hsm; do cp "$packages/$name"_*.deb "$folder/root/$name.deb"; done
ip link set lo up

exec env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin HOME=/root DEBIAN_FRONTEND=noninteractive \
  chroot "$folder/root" sh -eu -c '
  node=/var/lib/dgt/c1-1
  # Starts the node, runs a client command and stops the node gracefully.
  during() {
    runuser -u dgt -- dgt start --home "$node" >/start.log 2>&1 &
    tries=0
    until dgt healthcheck >/dev/null 2>&1; do
      tries=$((tries + 1))
      [ "$tries" -lt 600 ] || { cat /start.log; exit 1; }
      sleep 0.2
    done
    "$@"
    runuser -u dgt -- kill "$(cat "$node/data/node.lock")"
    wait
  }
  dpkg -i /dgt.deb
  dpkg --verify dgt
  dgt --version
  dpkg -L dgt | grep /usr/share/doc/dgt/docs/operate/troubleshooting.md
  zcat /usr/share/man/man1/dgt-start.1.gz | grep -c SYNOPSIS
  runuser -u dgt -- dgt init --home "$node" >/dev/null
  dgt keygen >/dev/null
  during dgt bgt set alice 100
  # The unit runs a gateway as this user, in this folder.
  unit=/usr/lib/systemd/system/dgt-gateway@.service
  gateway=$(grep -oP "^WorkingDirectory=\K[^%]+" $unit)shop
  install -m 644 "$node/etc/network.toml" /network.toml
  runuser -u $(grep -oP "^User=\K.*" $unit) -- $(grep -oP "^ExecStart=\K\S+" $unit) gateway init $gateway \
    --url http://127.0.0.1:8108 --network /network.toml >/dev/null
  runuser -u dgt -- test -r $gateway/app.priv || echo "a node cannot read the keys of a gateway"
  runuser -u dgt-gateway -- test -r "$node/keys/vote.priv" || echo "a gateway cannot read the keys of a node"
  dpkg -i /dgt-hsm.deb
  dpkg --verify dgt-hsm
  install -m 400 -o dgt-hsm /dev/null /etc/dgt-hsm/pin
  runuser -u dgt-hsm -g dgt -- $(grep -oP "^ExecStart=\K\S+" /usr/lib/systemd/system/dgt-hsm@.service) --version
  apt-get purge --yes dgt-hsm >/dev/null
  echo "kept: $(stat -c "%n of %U" /etc/dgt-hsm/*)"
  apt-get remove --yes dgt >/dev/null
  echo "removed: $(ls /usr/bin/dgt 2>/dev/null || echo no dgt), $(ls "$node/data" | grep -cvx usage) files"
  apt-get purge --yes dgt | tail -n 2
  echo "purged: $(ls /etc/default/dgt 2>/dev/null || echo no settings), $(ls "$node/data" | grep -cvx usage) files"
  echo "kept: $(stat -c "%n of %U" $gateway/app.priv)"
  dpkg -i /dgt.deb >/dev/null
  during dgt bgt show alice
'
