#ifndef JACO_CMD_DAEMON_FACTS_MONITOR_H_
#define JACO_CMD_DAEMON_FACTS_MONITOR_H_

#include <cstdint>

#include "absl/functional/any_invocable.h"
#include "jaco/agent/supervisor/posix_processes.h"
#include "jaco/app/config/config.h"
#include "jaco/app/config/node_facts.h"
#include "jaco/base/logger.h"
#include "jaco/env/disk.h"
#include "jaco/env/event_loop.h"
#include "jaco/env/host.h"
#include "jaco/jobs/model/rows.pb.h"

namespace jaco::cmd {

// Keeps the facts of an agent's node up to date. It measures on Lane::kCompute,
// and must be destroyed only after the loop has stopped.
class FactsMonitor {
 public:
  // The pointers must outlive the monitor and the jobs of `disk`.
  struct Parts {
    const Config* config = nullptr;
    env::Host* host = nullptr;
    env::EventLoop* loop = nullptr;
    env::Disk* disk = nullptr;
    Logger* logger = nullptr;
  };

  // Blocks while it tests whether tasks can be isolated and use networks.
  // `changed` is called on the loop.
  FactsMonitor(const Parts& parts, agent::PosixProcessesOptions tasks,
               Machine machine,
               absl::AnyInvocable<void(const jobs::HostFacts&)> changed);

  const jobs::HostFacts& facts() const { return facts_; }

  // Deletes the node's WireGuard key, which a clone shares. The next refresh
  // creates another.
  void ReplaceMeshKey();

 private:
  void LogLimitations() const;
  void Refresh();
  void Update(Machine machine);

  const Parts parts_;
  const agent::PosixProcessesOptions tasks_;
  Machine machine_;
  absl::AnyInvocable<void(const jobs::HostFacts&)> changed_;
  jobs::HostFacts facts_;
  uint64_t refreshes_ = 0;
  bool needs_mesh_key_ = false;
};

}  // namespace jaco::cmd

#endif  // JACO_CMD_DAEMON_FACTS_MONITOR_H_
