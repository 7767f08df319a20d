// Tells tests what the host can do. The probes use none of jaco's code, so a
// bug in jaco fails a test instead of skipping it.

#ifndef JACO_AGENT_ENV_TESTING_HOST_PROBES_H_
#define JACO_AGENT_ENV_TESTING_HOST_PROBES_H_

#include <sys/utsname.h>

#include <cstdlib>
#include <cstring>
#include <string>

namespace jaco::agent {

// Returns true if every command of a shell script succeeds.
inline bool HostRuns(const std::string& script) {
  const std::string command =
      "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin; exec "
      ">/dev/null; set -e; " +
      script;
  return std::system(command.c_str()) == 0;  // NOLINT: Tests supply the script.
}

// `programs` are separated by spaces.
inline bool HostHas(const std::string& programs) {
  return HostRuns("for name in " + programs + "; do command -v $name; done");
}

inline bool HostHasLinux(const char* version_min) {
  utsname host = {};
  return uname(&host) == 0 && strverscmp(host.release, version_min) >= 0;
}

inline bool HostAllowsContainers() {
  return HostHas("runc") && HostRuns(R"(
      unshare --mount --ipc --uts --pid --fork --mount-proc true
      cd /sys/fs/cgroup
      for name in cpu memory pids; do
        test -w $name/tasks || { test -w .; grep -w $name cgroup.controllers; }
      done)");
}

inline bool HostAllowsBridges() {
  return HostHas("nft") && HostRuns(R"(
      unshare --mount --net ip link add probe type bridge
      cd /usr/lib/cni || cd /opt/cni/bin || cd /usr/libexec/cni
      test -x bridge -a -x static)");
}

}  // namespace jaco::agent

#endif  // JACO_AGENT_ENV_TESTING_HOST_PROBES_H_
