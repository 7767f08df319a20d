#ifndef JACO_CMD_DAEMON_AGENT_FACTS_H_
#define JACO_CMD_DAEMON_AGENT_FACTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/app/config/config.h"
#include "jaco/env/host.h"
#include "jaco/jobs/isolation/isolation_options.h"
#include "jaco/jobs/model/rows.pb.h"

namespace jaco::cmd {

// The measured properties of a host. Values that vary between starts, such as
// free disk space or the current CPU frequency, are left out.
struct Machine {
  env::HostFacts facts;
  std::string host_name;
  std::string kernel_version;
  std::string architecture;  // As reported by uname.
  std::string os_release;    // The contents of /etc/os-release.
  std::string cpu_info;      // The first part of /proc/cpuinfo.
  // The contents of cpufreq's cpuinfo_max_freq; empty if the file is missing.
  std::string cpu_khz_max;
  // The result of trying to isolate a task. MeasureMachine does not set it.
  absl::Status isolation;
};

// Measures this host. The disk that is measured is the one that holds
// `directory`. This call blocks.
Machine MeasureMachine(env::Host& host, const std::string& directory);

// Returns the node attributes and capacity that the agent reports to the
// servers.
jobs::HostFacts FactsOf(const Config& config, const Machine& machine);

// Returns the sandbox options for the agent's isolated tasks.
env::IsolationOptions IsolationOf(const Config& config, const Machine& machine);
// Returns the paths that isolated tasks must not be able to open. The path of a
// setting that is not set is empty.
std::vector<std::string> PrivateFilesOf(const Config& config);

// Returns the variables of `environment` that tasks inherit, as NAME=VALUE.
// HOME and USER are left out if the agent is root, because its tasks then run
// as other users.
std::vector<std::string> TaskVariables(EnvironmentReader environment,
                                       bool is_root);

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_AGENT_FACTS_H_
