#!/usr/bin/env bash
# systemd takes the units as they stand, and finds the server's well closed off.
set -euo pipefail
unit="$1"
manual="$2"
agent_unit="$3"
# Tasks outlive a stop of the agent, and the agent one of the server.
grep -qx 'KillMode=process' "$agent_unit"
if grep -E '^(Requires|Requisite|BindsTo|PartOf)=' "$agent_unit"; then exit 1; fi
# Tasks inherit the hard limit of cores.
grep -qx 'LimitCORE=0:infinity' "$agent_unit"
# It names sections that there are.
sed -n 's/.*see "\([^"]*\)" in docs\/manual\/security.md.*/\1/p' "$unit" |
  while read -r section; do
    grep -qx "## $section" "$manual" || {
      echo "there is no section $section in $manual"
      exit 1
    }
  done
if ! command -v systemd-analyze >/dev/null; then
  echo "SKIPPED: there is no systemd-analyze here"
  exit 0
fi
directory="$(mktemp -d)"
trap 'rm -rf "$directory"' EXIT
# The programs are not installed here.
for file in "$unit" "$agent_unit"; do
  sed -E 's#^(Exec[A-Za-z]*)=/usr/(local/)?bin/jaco.*#\1=/bin/true#' "$file" \
    >"$directory/$(basename "$file")"
done
said="$(systemd-analyze verify "$directory"/*.service 2>&1)" || {
  echo "$said"
  exit 1
}
if grep -E '(jacod|jaco-agent).service' <<<"$said"; then
  echo "systemd-analyze has something to say"
  exit 1
fi
systemd-analyze security --offline=true --no-pager --threshold=20 \
  "$directory/jacod.service" | tail -n 1
