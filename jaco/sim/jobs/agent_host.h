// One simulated host: files and supervisors that last, and an agent, or none.

#ifndef JACO_SIM_JOBS_AGENT_HOST_H_
#define JACO_SIM_JOBS_AGENT_HOST_H_

#include <cstdint>
#include <memory>
#include <string>

#include "jaco/agent/agent.h"
#include "jaco/sim/jobs/agent_route.h"
#include "jaco/sim/jobs/sim_processes.h"
#include "jaco/sim/sim_file_system.h"
#include "jaco/sim/world.h"

namespace jaco::sim {

class AgentHost {
 public:
  enum class Outage {
    kAgent,  // the agent dies, and its tasks go on
    kPower,  // all die, and what was not synced may be lost
    kDisk,   // all die, and the host comes back with an empty disk
  };

  // The first three outlive the host, which begins without an agent. Its
  // `number` counts from 1, and keys its random streams.
  AgentHost(World& world, ProcessWitness& processes, PollWitness& polls,
            uint32_t number, agent::AgentOptions options);
  ~AgentHost();
  AgentHost(const AgentHost&) = delete;
  AgentHost& operator=(const AgentHost&) = delete;

  // The first has no effect while there is an agent.
  void Start();
  void Stop(Outage outage);
  // The agent starts again after `down_for`.
  void Interrupt(Outage outage, Duration down_for);
  // The `operations`-th operation on its files from now on fails.
  void FailDisk(uint64_t operations);
  // Ends all faults, and starts the agent.
  void Heal();

  AgentRoute& route() { return route_; }
  SimFileSystem& files() { return files_; }
  Supervisors& supervisors() { return supervisors_; }
  // The id is empty unless an agent has started.
  std::string host_id() const;

 private:
  struct Life;

  void MakeDirectory();

  World& world_;
  const uint32_t number_;
  const agent::AgentOptions options_;
  const EventOwner owner_;
  SimFileSystem files_;
  Supervisors supervisors_;
  AgentRoute route_;
  uint64_t starts_ = 0;
  bool disk_may_fail_ = false;
  std::unique_ptr<Life> life_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_JOBS_AGENT_HOST_H_
