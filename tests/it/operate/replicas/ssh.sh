# Creates bin/ssh, an ssh wrapper that ignores the host name and runs the remote command locally, in the current folder.
# The wrapper talks to its own sshd through a pipe, so no port is opened.
set -eu
[ "$(id -u)" != 0 ] || mkdir -p /run/sshd
ssh-keygen -q -t ed25519 -N '' -f test-key
cat >sshd_config <<END
HostKey $PWD/test-key
AuthorizedKeysFile $PWD/test-key.pub
StrictModes no
ForceCommand cd $PWD && eval "\$SSH_ORIGINAL_COMMAND"
END
echo "* $(cat test-key.pub)" >known_hosts
cat >ssh_config <<END
ProxyCommand /usr/sbin/sshd -i -f $PWD/sshd_config
IdentityFile $PWD/test-key
UserKnownHostsFile $PWD/known_hosts
BatchMode yes
END
printf '#!/bin/sh\nexec /usr/bin/ssh -F %s/ssh_config "$@"\n' "$PWD" >bin/ssh
chmod +x bin/ssh
