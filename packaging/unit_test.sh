#!/usr/bin/env bash
# systemd takes the units as they stand, and finds the server's well closed off.
set -euo pipefail
unit="$1"
manual="$2"
agent_unit="$3"
# A restart must not trigger leave_on_terminate.
grep -qx 'KillSignal=SIGINT' "$unit"
grep -qx 'ProtectSystem=strict' "$unit"
# Tasks outlive a stop of the agent, and the agent one of the server.
grep -qx 'KillMode=process' "$agent_unit"
if grep -E '^(Requires|Requisite|BindsTo|PartOf)=' "$agent_unit"; then exit 1; fi
grep -q '^WantedBy=.*jacod.service' "$agent_unit"
# The next agent must see the mounts of this one, and the files in /run.
if grep -E '^(Private|Protect|Read(Only|Write)Paths|RuntimeDirectory)' "$agent_unit"; then exit 1; fi
# Tasks inherit the hard limit of cores.
grep -qx 'LimitCORE=0:infinity' "$agent_unit"
# It names sections that there are.
sed -n 's/.*see "\([^"]*\)" in docs\/manual\/operate\/security.md.*/\1/p' "$unit" |
  while read -r section; do
    grep -qx "## $section" "$manual" || {
      echo "there is no section $section in $manual"
      exit 1
    }
  done
directory="$(mktemp -d)"
trap 'rm -rf "$directory"' EXIT

# after_start CURRENT VALID runs the server's ExecStartPost, and prints what it asks
# of systemd. The arguments are the exit codes of jacod's checks of the agent.
after_start() {
  printf '#!/bin/sh\ncase "$*" in --check-agent) exit %s ;; *) exit %s ;; esac\n' \
    "$@" >"$directory/jacod"
  printf '#!/bin/sh\necho "$@"\n' >"$directory/systemctl"
  chmod +x "$directory"/{jacod,systemctl}
  PATH="$directory:$PATH" sh -c "$(sed -n 's/^ExecStartPost=-+//p' "$unit")" || true
}
# A restart of the server applies changed settings to the agent, if they are valid.
[[ "$(after_start 1 0)" == 'try-restart jaco-agent.service' ]] || exit 1
[[ -z "$(after_start 1 1)$(after_start 0 0)" ]] || exit 1

# after_stop STATE CGROUP runs the agent's ExecStopPost on a host in STATE. The
# unit's cgroup matches CGROUP, and supervisors have a name of this test's own.
name="task-${directory: -10}"
after_stop() {
  printf '#!/bin/sh\necho %s\n' "$1" >"$directory/systemctl"
  chmod +x "$directory/systemctl"
  PATH="$directory:$PATH" sh -c "$(
    sed -n "/^ExecStopPost=/,/'\$/p" "$agent_unit" |
      sed -e '1d' -e "s/[\\']\$//" -e 's/\$\$/$/g' \
        -e "s/jaco-task/$name/" -e "s#/%n#$2#"
  )"
}
cp /bin/sh "$directory/$name"
# shellcheck disable=SC2016
"$directory/$name" -c '
  trap "trap \"\" TERM; sleep 0.5; : >$0/stopped; exit" TERM
  : >$0/runs
  while [ -e $0/runs ]; do sleep 0.05; done' "$directory" &
until [[ -e "$directory/runs" ]]; do sleep 0.05; done
# Tasks are stopped and waited for when the host goes down, and only the unit's.
after_stop running '.*'
after_stop stopping /another.service
[[ ! -e "$directory/stopped" ]] || exit 1
after_stop stopping '.*'
[[ -e "$directory/stopped" ]] || exit 1

if ! command -v systemd-analyze >/dev/null; then
  echo "SKIPPED: there is no systemd-analyze here"
  exit 0
fi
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
