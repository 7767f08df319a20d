#ifndef JACO_CMD_AGENT_FACTS_H_
#define JACO_CMD_AGENT_FACTS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/cmd/config.h"
#include "jaco/env/host.h"
#include "jaco/env/posix/isolation_options.h"
#include "jaco/jobs/rows.pb.h"

namespace jaco::cmd {

// A host as it was measured. Nothing in it changes from start to start by
// itself, as free room or the present clock rate would.
struct Machine {
  env::HostFacts facts;
  std::string host_name;
  std::string kernel_version;
  std::string architecture;  // as uname says it
  std::string os_release;    // the text of /etc/os-release
  std::string cpu_info;      // the beginning of /proc/cpuinfo
  std::string cpu_khz_max;   // the text of cpufreq's file; empty: there is none
  absl::Status isolation;    // of a trial, which MeasureMachine does not make
};

// `directory` says of which disk. The call blocks.
Machine MeasureMachine(env::Host& host, const std::string& directory);

// The facts that the agent of `config` tells the servers.
jobs::HostFacts FactsOf(const Config& config, const Machine& machine);

// The settings of the agent's isolated tasks.
env::IsolationOptions IsolationOf(const Config& config, const Machine& machine);
// The files that no isolated task is to open; empty for one that is not set.
std::vector<std::string> PrivateFilesOf(const Config& config);

// The few variables of `environment` that tasks get, as NAME=VALUE. Those about
// the user are left out for root, whose tasks run as others.
std::vector<std::string> TaskVariables(EnvironmentReader environment,
                                       bool is_root);

}  // namespace jaco::cmd

#endif  // JACO_CMD_AGENT_FACTS_H_
