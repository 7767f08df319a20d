# shellcheck shell=sh
# Runs in the containers of options.nomad. Records the effects of their options,
# and then logs the signals that it receives.

effects() {
  printf 'argument <%s>\n' "$@"
  echo "directory $PWD, motto $MOTTO, pin $PIN, umask $(umask)"
  [ $$ = 1 ] && echo 'is PID 1'
  [ -t 0 ] && echo 'has a terminal'
  [ "$NOMAD_TASK_NAME" = sandboxed ] || id
  [ "$NOMAD_TASK_NAME" = trusted ] && hostname && cat /etc/resolv.conf
  grep peer /etc/hosts
  grep -E '^(Cap|NoNewPrivs|Seccomp:)' /proc/self/status
  grep 'open files' /proc/self/limits
  grep . /proc/self/oom_score_adj /proc/sys/kernel/msgmax
  ls -d /dev/* /sys/class/net/*
  # The options of other file systems contain paths of the node.
  awk '{ print $2, $3, ($3 == "tmpfs" ? $4 : substr($4, 1, 2)) }' /proc/mounts |
    sed -E 's/,[ug]id=[0-9]{10}//g' | sort
  (cd /sys/fs/cgroup && grep -s . pids.max cpu.max cpu.weight memory.max \
    memory.low memory.swap.max pids/pids.max cpu/cpu.shares \
    cpu/cpu.cfs_quota_us memory/memory.*limit_in_bytes)
}

effects "$@" >/local/effects 2>&1
if [ "$1" = serve ]; then
  touch /data/healthy
  httpd -p 8080 -h /data
fi
trap 'echo HUP' HUP
trap 'echo USR1' USR1
trap 'echo stopped; exit 0' USR2
trap 'exit 7' ALRM
cat /proc/sys/kernel/random/uuid >/local/run
echo started
sleep 86400 &
while true; do wait; done
