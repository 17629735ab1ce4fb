#!/bin/bash
# The steps of `make test-host`. This is the first process of the minimal Debian that main.ts has created.
set -euo pipefail
umask 077
project='/home/user/my projects/bellwether'

# The PATH of a user, which root keeps after a plain `su`.
user_path=/usr/local/bin:/usr/bin:/bin
as_user() { setpriv --reuid user --regid user --init-groups env HOME=/home/user PATH=$user_path "$@"; }

# Ctrl-C while dpkg runs.
step_interrupt() {
  as_user sudo make deps
  # With job control, the command gets its own process group, as in a terminal.
  set -m
  make demo &
  set +m
  until [ -e /usr/sbin/policy-rc.d ] && grep -qsx dpkg /proc/[0-9]*/comm; do
    kill -0 $!
    sleep 0.1
  done
  kill -INT -- -$!
  if wait $!; then return 1; fi
  [ ! -e /usr/sbin/policy-rc.d ]
  [ -z "$(dpkg --audit)" ]
}

# The demo, and then each command that it prints. The last one removes the cluster.
step_root-demo() {
  as_user sudo make demo LAB=host | tee /tmp/demo.log
  grep -q 'open connections that broke *0 of' /tmp/demo.log
  bash -ec "$(grep '^export ' /tmp/demo.log); kubectl get nodes"
  as_user bash -exc "$(sed -n '/Next steps:/,$ s/^  //p' /tmp/demo.log)" >/dev/null
  [ ! -e /var/lib/bellwether-lab/host ]
}

step_root-test() { PATH=$user_path make test NO_SKIP=1; }
step_root-test-long() { PATH=$user_path make test-long NO_SKIP=1; }
step_user-demo() { as_user make demo; }
step_user-test() { as_user make test; }

# The sysctls that root can write, without those that count something. A kernel module that a step loads adds others.
sysctls=$(find /proc/sys -type f -perm -600 ! -name ns_last_pid ! -name stat_refresh | sort || true)

# Prints everything that no step may change.
describe_machine() {
  find /etc/systemd /etc/rc?.d -type l ! -name 'K*' | sort
  find /usr/sbin -name policy-rc.d
  find /var/lib/kubelet /var/log/containers -mindepth 1 -printf '%p %i %T@\n' | sort
  find "$project" ! -user user
  xargs dpkg-query --show --showformat '${Package} ${db:Status-Status}\n' </srv/packages
  # The network interfaces.
  ls /proc/sys/net/ipv4/conf
  xargs grep -s '' <<<"$sysctls" || true
}

if ! id user &>/dev/null; then
  useradd --create-home user
  printf '%s\n' 'user ALL=(ALL) NOPASSWD: ALL' 'Defaults env_keep += "NODE_EXTRA_CA_CERTS *_proxy *_PROXY"' >/etc/sudoers.d/user
  dpkg-query --show --showformat '${Package}\n' >/srv/packages
  # Files of a real kubelet, which another one would delete.
  mkdir -p /var/lib/kubelet/device-plugins /var/log/containers
  touch /var/lib/kubelet/device-plugins/kubelet.sock
  ln -s /var/log/pods/gone.log /var/log/containers/gone.log
fi
as_user mkdir -p "$project"
cd "$project"
# A kept system has the files of an earlier commit.
find . -mindepth 1 -maxdepth 1 ! -name node_modules -exec rm -rf {} +
as_user tar -xf /srv/project.tar

[ $# -gt 0 ] || set -- interrupt root-demo root-test user-demo user-test
describe_machine >/srv/before
for name; do
  echo "── $name ──"
  SECONDS=0
  "step_$name"
  describe_machine | diff /srv/before -
  echo "── $name has passed in $SECONDS s, and has left services, sysctls and packages as they were ──"
done
