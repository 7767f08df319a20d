#!/usr/bin/env bash
# Installs the packages on a fresh Debian 12 and 13, which have nothing of the
# build's, and does there what the README shows: a cluster is formed, survives
# SIGKILL and is taken off the host without a trace. The programs of the archive
# do the same before any library is installed. manual_test.py boots each system.
#
#   install_test.sh [--release bookworm|trixie] [--no-manual] FILE...
#
# The files are those that tools/package prints. Needs root and the Debian mirror
# that apt is configured for. The system is built in a temporary directory; its
# servers are in a network of their own.
set -euo pipefail

if ((EUID != 0)) || ! hash mmdebstrap systemd-nspawn; then
  echo 'install_test: needs root, mmdebstrap and systemd-container' >&2
  exit 1
fi

if [[ "${1:-}" != --release ]]; then
  for release in bookworm trixie; do "$0" --release "$release" "$@"; done
  exit
fi
release="$2"
shift 2
follow_manual=true
if [[ "${1:-}" == --no-manual ]]; then
  follow_manual=false
  shift
fi

root="$(mktemp -d)"
trap 'rm -rf --one-file-system "$root"' EXIT
chmod 0755 "$root"

mirror="$(apt-get indextargets --format '$(REPO_URI)' \
  'Created-By: Packages' 'Label: Debian' | sort -u | head -n 1)"
if [[ -z "$mirror" ]]; then
  echo "install_test: apt knows no source of Debian's" >&2
  exit 1
fi

echo "install_test: building a fresh Debian $release"
mmdebstrap --quiet --variant=apt --dpkgopt=force-unsafe-io "$release" "$root" "$mirror"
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

fail() {
  echo "install_test: $*" >&2
  exit 1
}

# apt_get ARGUMENTS: runs apt-get in the system, and shows its output if it fails.
apt_get() {
  in_root -- sh -c "apt-get --yes $1" >"$root/apt.log" 2>&1 ||
    fail "apt-get $1: $(cat "$root/apt.log")"
}

if chroot "$root" dpkg --get-selections | grep -E -- '-dev\b|^g\+\+'; then
  fail 'this is no fresh system'
fi
cp -L /etc/resolv.conf "$root/etc/"

cat >"$root/use.sh" <<'USE'
set -euo pipefail
fail() {
  echo "install_test: $*" >&2
  cat /jacod.log >&2
  exit 1
}

# Without the package there is no user `jaco`.
user="$(id --user --name jaco 2>/dev/null || echo root)"
# systemd does this elsewhere.
install -d -o "$user" -g "$user" -m 0755 /run/jaco
install -d -o "$user" -g "$user" -m 0700 /var/lib/jaco
start() {
  setpriv --reuid "$user" --regid "$user" --clear-groups jacod 2>>/jacod.log &
  server=$!
  for ((i = 0; i < 200; ++i)); do
    if jaco cluster status >/status 2>/dev/null &&
      ! grep -q starting /status; then return; fi
    sleep 0.1
  done
  fail 'jacod does not start'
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

echo 'install_test: using the archive, through links'
in_root --net -- bash -euc '
  tar --extract --file /packages/jaco-*.tar.gz --directory /opt
  (cd /opt/jaco-* && sha256sum --check --quiet SHA256SUMS)
  ln -s /opt/jaco-*/bin/* /usr/local/bin
  PATH="$PATH:/usr/local/bin" bash /use.sh'
in_root -- sh -c 'rm -r /opt/jaco-* /usr/local/bin/jaco* /var/lib/jaco* /run/jaco*'

echo 'install_test: installing the client'
apt_get update
apt_get 'install --no-install-recommends /packages/jaco-client_*.deb'
in_root -- jaco --version
if grep '^jaco:' "$root/etc/passwd" || [[ -e "$root/usr/bin/jacod" ]]; then
  fail 'the client brings a server'
fi

echo 'install_test: installing the server in its place, and the simulator'
apt_get 'install --simulate --install-recommends /packages/jaco_*.deb'
grep -q '^Inst wireguard-tools' "$root/apt.log" || fail 'apt ignores Recommends'
if grep -E '^Inst (linux-image|dkms)' "$root/apt.log"; then
  fail 'the package brings a kernel'
fi
apt_get 'install --no-install-recommends /packages/jaco_*.deb /packages/jaco-sim_*.deb'
in_root --net -- bash /use.sh

if "$follow_manual"; then
  echo 'install_test: following the manual under systemd'
  apt_get 'install --no-install-recommends curl dbus etcd-client iproute2 \
    python3 systemd-resolved systemd-sysv'
  here="$(dirname "$0")"
  PYTHONPATH="$here/../jaco/cmd/e2e" "$here/manual_test.py" "$root"
fi

echo 'install_test: removing the packages'
apt_get 'purge jaco jaco-sim'
left="$(cd "$root" && ls -d etc/jaco* lib/systemd/system/jaco* usr/bin/jaco* \
  usr/lib/jaco* var/lib/jaco* etc/systemd/system/*/jaco* 2>/dev/null || true)"
if [[ -n "$left" ]]; then fail "purging leaves $left"; fi
echo "install_test: passed on $release"
