// The shell scripts that `jaco` runs on hosts. They may use only the commands
// that the `jaco` of release 0.3.0 has.
//
// Most scripts print lines of the form NAME=VALUE; see HostReport.

#ifndef JACO_CLUSTER_CLI_SSH_HOST_SCRIPTS_H_
#define JACO_CLUSTER_CLI_SSH_HOST_SCRIPTS_H_

#include "absl/strings/string_view.h"

namespace jaco::cmd {

// Precedes every script. JACO_SOCKET keeps the host's `jaco` from using a
// context or server that is configured there.
inline constexpr absl::string_view kScriptPrelude = R"sh(
set -e
export PATH=/usr/sbin:/usr/bin:/sbin:/bin:/usr/local/bin LC_ALL=C
unset JACO_SERVER JACO_REGION NOMAD_REGION
settings=/etc/jaco/jacod.yaml
lock=/run/jaco-install.lock
setting() {
  sed -n "s/^$1: *//p" $settings 2>/dev/null | sed 's/ *#.*//' | tr -d "\"'\r"
}
export JACO_SOCKET="$(setting unix_socket)"
: "${JACO_SOCKET:=/var/run/jaco/jaco.sock}"
data="$(setting data_dir)"
: "${data:=/var/lib/jaco}"
report_json() {
  printf '%s=%s\n' "$1" "$(shift; jaco "$@" 2>/dev/null | tr -d '\n')"
}
package_state() { dpkg-query -W -f '${db:Status-Status}' jaco 2>/dev/null || :; }
main_pid() { systemctl show --value --property MainPID "$1"; }
start_unit() {
  systemctl "$@" && return
  journalctl --unit "$2" --lines 8 --output cat --no-pager >&2
  return 1
}
runs_old_program() {
  readlink "/proc/$(main_pid "$1")/exe" | grep -q '(deleted)$'
}
)sh";

// Runs as the user who logs in. Prints "root", "sudo", or why sudo failed.
inline constexpr absl::string_view kLoginScript = R"sh(
if [ "$(id -u)" = 0 ]; then
  echo root
elif ! command -v sudo >/dev/null; then
  echo 'sudo is not installed'
elif reason="$(sudo -n sh -c : 2>&1)"; then
  echo sudo
else
  printf '%s\n' "$reason"
fi
)sh";

// Describes the host and changes nothing. It first waits for the work that an
// interrupted command has left running.
inline constexpr absl::string_view kFactsScript = R"sh(
[ ! -e $lock ] || flock $lock true
for attempt in $(seq 30); do
  jaco cluster status -o json 2>/dev/null |
    grep -Eq '"lifecycle": *"(starting|creating|joining)"' || break
  sleep 1
done
[ ! -r /etc/os-release ] || . /etc/os-release
echo "system=${ID:-unknown} ${VERSION_ID:-${VERSION_CODENAME:-}}"
[ ! -d /run/systemd/system ] || echo systemd=yes
echo "architecture=$(dpkg --print-architecture 2>/dev/null)"
name="$(setting node_name)"
echo "name=${name:-$(uname -n)}"
echo "addresses=$(hostname -I 2>/dev/null)"
echo "package=$(package_state)"
for file in /usr/local/bin/jacod /etc/systemd/system/jacod.service; do
  [ ! -e $file ] || echo "unpackaged=$file"
done
[ ! -e "$data/node/ca.crt" ] || echo "data=$data"
for key in agent_servers retry_join bootstrap_expect; do
  ! grep -qs "^$key:" $settings || echo "join_setting=$key"
done
if grep -qs '^agent_servers:' $settings; then
  agent="$(setting agent_dir)"
  # The ID follows a checksum and the tag and length of its field.
  echo "node_id=$(head -c 42 "${agent:-/var/lib/jaco-agent}/state/identity" |
    tail -c 36 | grep -aEx '[0-9a-f-]{36}')"
fi
report_json status cluster status -o json
)sh";

// Reads the start of a package, and compares it with the installed one.
inline constexpr absl::string_view kComparePackageScript = R"sh(
file="$(mktemp)"
trap 'rm -f "$file"' EXIT
cat >"$file"
version="$(dpkg-deb --field "$file" Version)"
echo "version=$version"
echo "name=$(dpkg-deb --field "$file" Package)"
echo "architecture=$(dpkg-deb --field "$file" Architecture)"
[ "$(package_state)" = installed ] || exit 0
installed="$(dpkg-query -W -f '${Version}' jaco)"
echo "installed_version=$installed"
if dpkg --compare-versions "$version" lt "$installed"; then
  echo older=yes
elif [ "$version" = "$installed" ] &&
  [ "$(dpkg-deb --info "$file" md5sums)" = \
    "$(dpkg-query --control-show jaco md5sums)" ] &&
  ! runs_old_program jacod && ! runs_old_program jaco-agent; then
  echo running=yes
fi
)sh";

// Reads a package with the digest $sha256, and installs it. apt writes only to
// a file, so that it finishes even if the connection is lost.
inline constexpr absl::string_view kInstallScript = R"sh(
work="$(mktemp -d /var/tmp/jaco-install.XXXXXX)"
trap 'rm -rf "$work"' EXIT
chmod 755 "$work"
cat >"$work/jaco.deb"
if [ "$(sha256sum <"$work/jaco.deb" | cut -d' ' -f1)" != "$sha256" ]; then
  echo 'the package did not arrive intact' >&2
  exit 1
fi
exec 9>$lock
flock 9
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
install_package() {
  [ -z "$(ls /var/lib/dpkg/updates)" ] || dpkg --force-confold --configure -a
  # apt does not wait for this lock, which a new host's first boot often holds.
  for attempt in $(seq 120); do
    apt-get -q update >"$work/update" 2>&1 && break
    grep -q 'Could not get lock' "$work/update" || break
    sleep 5
  done
  cat "$work/update"
  apt-get -q -y -o DPkg::Lock::Timeout=600 -o Dpkg::Use-Pty=0 \
    -o Dpkg::Options::=--force-confold --no-remove --install-recommends \
    --reinstall --allow-downgrades install "$work/jaco.deb" || return
  # A policy-rc.d may have kept the package from starting its units.
  systemctl daemon-reload
  for unit in jacod jaco-agent; do
    if runs_old_program $unit; then
      start_unit restart $unit || return
    elif systemctl --quiet is-enabled $unit; then
      start_unit start $unit || return
    fi
  done
}
install_package </dev/null >"$work/log" 2>&1 9>&- && exit
cat "$work/log" >&2
exit 1
)sh";

// Restarts the jacod of a host that is not a member yet, so that it reads its
// settings, and reports the addresses that it has and advertises. $tls_name and
// $advertise are added to the settings, unless they are empty or set there.
inline constexpr absl::string_view kStartScript = R"sh(
add_setting() {
  ! grep -q "^$1:" $settings || return 0
  cp -p $settings $settings.new
  printf '\n# %s\n%s: %s\n' "$3" "$1" "$2" >>$settings.new
  if jacod --check --config $settings.new >/dev/null 2>&1; then
    mv $settings.new $settings
  else
    rm $settings.new
  fi
}
[ -z "$tls_name" ] || add_setting tls_names "[\"$tls_name\"]" \
  'The name by which clients reach this host.'
[ -z "$advertise" ] || add_setting advertise "\"$advertise\"" \
  'The address at which the other servers reach this host.'
if [ -n "$advertise" ] && ! grep -q '^advertise:' $settings; then
  echo "cannot add \`advertise: $advertise\` to $settings; add it yourself" >&2
  exit 1
fi
start_unit restart jacod
! grep -E '^(advertise|advertise_api|advertise_peers|cluster_addr|listen_addr):' \
  $settings | grep -Eqv '^(listen.*[^0-9]0.0.0.0:7000|cluster.*[^0-9]0.0.0.0:7001)\b' ||
  echo chosen=yes
report_json overview api GET /v1/cluster/overview
)sh";

// Reports those of $addresses at which another host accepts connections to the
// default ports of the API and of the servers.
inline constexpr absl::string_view kProbeScript = R"sh(
own=" $(hostname -I) "
for address in $addresses; do
  case "$own" in *" $address "*) continue ;; esac
  timeout 5 bash -c ': <>"/dev/tcp/$0/7000" && : <>"/dev/tcp/$0/7001"' \
    "$address" 2>/dev/null && reachable="$reachable $address"
done
echo "reachable=$reachable"
)sh";

// Creates the cluster $name. As after an automatic bootstrap, the first token
// is never displayed.
inline constexpr absl::string_view kInitScript = R"sh(
jaco cluster init --name "$name" >/dev/null
report_json status cluster status -o json
)sh";

inline constexpr absl::string_view kJoinTokenScript = R"sh(
jaco node issue-join-token --node-name "$name" -o json
)sh";

// Reads a join token, and joins the cluster of $peer. Only the same token can
// resume a join that has failed partway, so the host keeps it until then.
inline constexpr absl::string_view kJoinScript = R"sh(
umask 077
kept=/var/cache/jaco-join-token
read -r token
join_cluster() { jaco node join --peer "$peer" --token-file $kept 2>&1; }
if [ ! -s $kept ] || ! output="$(join_cluster)"; then
  case "${output:-join_token_}" in
  *join_token_* | *peer_untrusted*) ;;
  *) printf '%s\n' "$output" >&2; exit 1 ;;
  esac
  printf '%s\n' "$token" >$kept
  sync $kept
  join_cluster >&2
fi
rm $kept
)sh";

// Prints a new privileged or ordinary token for $identity, as JSON. A token
// that an interrupted command has issued is replaced.
inline constexpr absl::string_view kIssueTokenScript = R"sh(
if output="$(jaco token issue --name "$identity" $flag -o json 2>&1)"; then
  printf '%s\n' "$output" | sed -n '/^{/,$p'
else
  case "$output" in
  *token_exists*) jaco token rotate "$identity" -o json ;;
  *) printf '%s\n' "$output" >&2; exit 1 ;;
  esac
fi
)sh";

inline constexpr absl::string_view kCaCertScript = R"sh(
cat "$data/node/ca.crt"
)sh";

// Describes the host's units, and the cluster as its server sees it. $node_id
// is set on a node without a server, which cannot describe the cluster.
inline constexpr absl::string_view kHealthScript = R"sh(
echo "version=$(runs_old_program jaco-agent || jacod --version)"
echo "agent=$(systemctl is-active jaco-agent)"
echo "processes=$(main_pid jacod) $(main_pid jaco-agent)"
echo "node_id=$node_id"
[ -z "$node_id" ] || exit 0
report_json status cluster status -o json
report_json autopilot operator autopilot health -o json
report_json overview api GET /v1/cluster/overview
report_json nodes api GET '/v1/nodes?resources=false&stale'
)sh";

inline constexpr absl::string_view kTransferLeadershipScript = R"sh(
jaco operator raft transfer-leadership
)sh";

}  // namespace jaco::cmd

#endif  // JACO_CLUSTER_CLI_SSH_HOST_SCRIPTS_H_
