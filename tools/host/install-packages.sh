#!/bin/sh
# Installs Debian packages as root. It removes no package, starts no service, and leaves no new service enabled.
#
#   install-packages.sh download NAME…   can be interrupted
#   install-packages.sh install NAME…    always runs to its end
#   install-packages.sh both NAME…
set -eu
export DEBIAN_FRONTEND=noninteractive LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
umask 022

# Debian asks this script before it starts a service, and 101 means "no" (invoke-rc.d(8)).
policy=/usr/sbin/policy-rc.d
signature='# Bellwether has written this file for the duration of an installation.'

# Another program may be installing packages, too, so apt waits for its lock.
apt_install() {
  apt-get install -y -qq --no-install-recommends --no-remove -o DPkg::Lock::Timeout=600 "$@"
}

list_installed() {
  dpkg-query --show --showformat '${db:Status-Status} ${binary:Package}\n' |
    grep -vE '^(not-installed|config-files) ' | cut -d' ' -f2 | sort
}

# Disables the services of the packages that its input names. It removes the links itself, because systemctl may be missing.
disable_services() {
  # The shell reads slowly, and Debian's npm alone brings tens of thousands of files. So grep selects the lines first.
  xargs --no-run-if-empty dpkg-query --listfiles | grep -E '/lib/systemd/|^/etc/init\.d/' | while read -r file; do
    name=${file##*/}
    case $file in
      */lib/systemd/system/*.* | */lib/systemd/user/*.*) find /etc/systemd -type l -lname "*/$name" -delete || true ;;
      /etc/init.d/*) update-rc.d "$name" disable >/dev/null 2>&1 || true ;;
    esac
  done
}

install_without_services() {
  before=$(mktemp)
  list_installed >"$before"
  if [ ! -e $policy ]; then
    printf '#!/bin/sh\n%s\nexit 101\n' "$signature" >$policy
    chmod 755 $policy
  fi
  status=0
  apt_install "$@" || status=$?
  list_installed | comm -13 "$before" - | disable_services
  # The signature also identifies a file that a power failure has left.
  if grep -qF "$signature" $policy; then rm $policy; fi
  rm "$before"
  return $status
}

download() {
  # One broken source of a third party must not prevent the installation.
  apt-get update -qq || true
  apt_install --download-only "$@" >/dev/null
}

# dpkg runs in its own session and writes to a file, so neither Ctrl-C nor the end of the caller can stop it.
install() {
  log=$(mktemp)
  status=0
  trap 'status=130' INT TERM HUP
  setsid --wait flock --close /run/bellwether-packages.lock sh "$0" detached "$@" </dev/null >"$log" 2>&1 ||
    { status=$? && tail -n 20 "$log" >&2; }
  rm "$log"
  return $status
}

action=$1
shift
case $action in
  download | install) "$action" "$@" ;;
  both) echo "installing $*" && download "$@" && install "$@" ;;
  detached) install_without_services "$@" ;;
esac
