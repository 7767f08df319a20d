#!/usr/bin/env bash
# Installs the packages on a fresh Debian 12, which has nothing of the build's,
# and does there what the README shows: a cluster is formed, survives SIGKILL and
# is taken off the host without a trace. manual_test.py also boots that system.
#
#   install_test.sh PACKAGE...
#
# Needs root and the mirrors that apt is configured for. The system is built in a
# temporary directory; its servers are in a network of their own.
set -euo pipefail

if ((EUID != 0)) || ! hash mmdebstrap systemd-nspawn; then
  echo 'install_test: needs root, mmdebstrap and systemd-container' >&2
  exit 1
fi

root="$(mktemp -d)"
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 0755 "$root"

# apt's own sources, without those of other distributors.
sources="$(apt-get indextargets \
  --format 'deb $(REPO_URI) $(RELEASE) $(COMPONENT)' \
  'Created-By: Packages' 'Origin: Debian' | sort -u)"
if [[ -z "$sources" ]]; then
  echo "install_test: apt knows no source of Debian's" >&2
  exit 1
fi

echo 'install_test: building a fresh Debian 12'
mmdebstrap --quiet --variant=apt bookworm "$root" - <<<"$sources"
mkdir "$root/packages"
cp "$@" "$root/packages"

# in_root OPTION... -- COMMAND...: the options are those of unshare. No server and
# no mount outlives the command.
in_root() {
  local options=()
  while [[ "$1" != -- ]]; do
    options+=("$1")
    shift
  done
  shift
  unshare --mount --pid --fork --kill-child "${options[@]}" -- \
    bash -euo pipefail -c '
      root="$1"
      shift
      ip link set lo up
      mount -t proc proc "$root/proc"
      exec chroot "$root" env -i PATH=/usr/sbin:/usr/bin:/sbin:/bin \
        LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive "$@"' - "$root" "$@"
}

echo 'install_test: installing the packages'
if chroot "$root" dpkg --get-selections | grep -E -- '-dev\b|^g\+\+'; then
  echo 'install_test: this is no fresh system' >&2
  exit 1
fi
cp -L /etc/resolv.conf "$root/etc/"
in_root -- sh -c '
  apt-get update
  apt-get install --yes --no-install-recommends /packages/*.deb' \
  >"$root/install.log" 2>&1 || {
  cat "$root/install.log"
  exit 1
}

cat >"$root/use.sh" <<'USE'
set -euo pipefail
fail() {
  echo "install_test: $*" >&2
  cat /jacod.log >&2
  exit 1
}

# systemd does this elsewhere.
install -d -o jaco -g jaco -m 0755 /run/jaco
install -d -o jaco -g jaco -m 0700 /var/lib/jaco
start() {
  setpriv --reuid jaco --regid jaco --clear-groups jacod 2>>/jacod.log &
  server=$!
  for ((i = 0; i < 200; ++i)); do
    if jaco cluster status >/status 2>/dev/null &&
      ! grep -q starting /status; then return; fi
    sleep 0.1
  done
  fail 'jacod does not start with the settings of the package'
}

start
grep uninitialized /status || fail 'the server is not a new one'
jaco cluster init --name demo | tee /init
grep -q operator_token: /init || fail 'init printed no token'
jaco token issue --name alice >/dev/null

kill -9 "$server"
wait "$server" 2>/dev/null || true
start
for ((i = 0; i < 100; ++i)); do
  if jaco token list 2>/dev/null | grep alice; then break; fi
  sleep 0.1
done
((i < 100)) || fail 'SIGKILL cost a token'
jaco-sim run --seed 1
kill "$server"
wait "$server" || fail "SIGTERM ended jacod with $?"
USE
echo 'install_test: using them'
in_root --net -- bash /use.sh

echo 'install_test: following the manual under systemd'
in_root -- apt-get install --yes --no-install-recommends curl dbus etcd-client \
  iproute2 python3 systemd-resolved systemd-sysv >"$root/install.log" 2>&1 || {
  cat "$root/install.log"
  exit 1
}
here="$(dirname "$0")"
PYTHONPATH="$here/../jaco/cmd/e2e" "$here/manual_test.py" "$root"

echo 'install_test: removing them'
in_root -- apt-get -o Dpkg::Use-Pty=0 purge --yes jaco jaco-sim >/dev/null
left="$(cd "$root" && ls -d etc/jaco* lib/systemd/system/jaco* usr/bin/jaco* \
  var/lib/jaco* etc/systemd/system/*/jaco* 2>/dev/null || true)"
if [[ -n "$left" ]]; then
  echo "install_test: purging leaves $left" >&2
  exit 1
fi
echo 'install_test: passed'
