// A simulated host. Its files and supervisors persist while its agent stops and
// restarts.

#ifndef JACO_SIM_CLUSTER_JOBS_AGENT_HOST_H_
#define JACO_SIM_CLUSTER_JOBS_AGENT_HOST_H_

#include <cstdint>
#include <memory>
#include <string>

#include "jaco/agent/agent.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/agent/agent_monitor.h"
#include "jaco/sim/cluster/jobs/agent/sim_networks.h"
#include "jaco/sim/cluster/jobs/agent/sim_storage.h"
#include "jaco/sim/cluster/jobs/agent_route.h"
#include "jaco/sim/cluster/jobs/ingress/sim_ingress.h"
#include "jaco/sim/cluster/jobs/sim_processes.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::sim {

// Optional dependencies of a host's agent.
class HostDevices {
 public:
  virtual ~HostDevices() = default;
  // Returns `deps` with the devices added.
  virtual agent::AgentDeps Attach(agent::AgentDeps deps) = 0;
  // Called after the agent and its event loop are gone.
  virtual void Detach() = 0;
};

class AgentHost {
 public:
  enum class Outage {
    kAgent,      // The agent dies and its tasks keep running.
    kPower,      // Everything dies, and unsynced data may be lost.
    kDisk,       // Everything dies, and the host returns with an empty disk.
    kReinstall,  // Like kDisk, but the volumes remain.
  };

  // `world`, `processes` and `polls` must outlive the host. The agent is not
  // started yet. `number` starts at 1 and selects the host's random streams. If
  // there is a
  // `monitor`, it must outlive the host too.
  AgentHost(World& world, ProcessObserver& processes, PollObserver& polls,
            uint32_t number, agent::AgentOptions options,
            AgentMonitor* monitor = nullptr);
  ~AgentHost();
  AgentHost(const AgentHost&) = delete;
  AgentHost& operator=(const AgentHost&) = delete;

  // `devices` must outlive the host, and apply from the next start.
  void set_devices(HostDevices* devices) { devices_ = devices; }

  // Start has no effect if the agent is already running.
  void Start();
  void Stop(Outage outage);
  // Stops the agent and restarts it after `down_for`.
  void Interrupt(Outage outage, Duration down_for);
  // Makes the `operations`-th file operation from now fail.
  void FailDisk(uint64_t operations);
  // Advances the host's wall clock permanently.
  void SkipTime(Duration time);
  // Clears all faults and starts the agent.
  void Heal();
  const jobs::HostFacts& facts() const { return options_.facts; }
  void SetFacts(jobs::HostFacts facts);
  // Describes a network of a finished allocation, or returns an empty string.
  std::string LeakedNetwork(const jobs::JobTables& tables) const;
  // Describes what a running agent without any job has not returned, or returns
  // an empty string.
  std::string Leak() const;

  AgentRoute& route() { return route_; }
  SimFileSystem& files() { return files_; }
  Supervisors& supervisors() { return supervisors_; }
  SimNetworks& networks() { return networks_; }
  SimTaskStorage& storage() { return storage_; }
  SimIngress& ingress() { return ingress_; }
  // Returns the host ID, or an empty string if no agent has started.
  std::string host_id() const;
  // See agent::Agent::IsIdle. The agent must be running.
  bool IsIdle() const;

 private:
  struct Incarnation;

  void MakeDirectory();
  void CheckError(const std::string& line);
  agent::AgentDeps WithDevices(const agent::AgentDeps& deps) {
    return devices_ == nullptr ? deps : devices_->Attach(deps);
  }

  World& world_;
  const uint32_t number_;
  agent::AgentOptions options_;
  AgentMonitor* const monitor_;
  const EventOwner owner_;
  SimFileSystem files_;
  Supervisors supervisors_;
  SimNetworks networks_;
  SimTaskStorage storage_;
  SimIngress ingress_;
  AgentRoute route_;
  HostDevices* devices_ = nullptr;
  Duration skipped_;
  uint64_t starts_ = 0;
  bool disk_may_fail_ = false;
  std::unique_ptr<Incarnation> incarnation_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_AGENT_HOST_H_
