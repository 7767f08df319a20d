// Samples the CPU and memory usage of a node and its tasks.

#ifndef JACO_AGENT_INSPECT_USAGE_SAMPLER_H_
#define JACO_AGENT_INSPECT_USAGE_SAMPLER_H_

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "jaco/agent/inspect/kernel_counters.h"
#include "jaco/base/time.h"
#include "jaco/jobs/inspect/inspect.pb.h"
#include "jaco/jobs/inspect/inspector.h"

namespace jaco::agent {

// Measures a task by its cgroups, or else by the processes that have its brand
// (see task_remains.h). Supervisors are not involved, so they stay asleep and
// may be of any version.
class UsageSampler {
 public:
  // `root` is the agent's directory.
  explicit UsageSampler(std::string root) : root_(std::move(root)) {}

  // Returns everything but volumes and the disk usage of allocations. CPU usage
  // is the mean since the previous call, or since the start of a task or node
  // that was not seen before. Blocks.
  inspect::NodeUsage Sample(const inspect::Targets& targets);

 private:
  struct Task {
    int64_t start_unix_ms = 0;
    uint64_t brand = 0;
    std::vector<std::string> cgroup_files;
    TaskCounters counters;
    Instant sampled;
  };

  static Task Locate(const std::string& control);
  void SampleNode(uint64_t core_mhz, inspect::NodeUsage& usage);

  const std::string root_;
  std::map<std::string, Task> tasks_;  // By control directory.
  std::map<uint32_t, CoreTicks> cores_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_INSPECT_USAGE_SAMPLER_H_
