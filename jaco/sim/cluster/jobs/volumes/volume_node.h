// A host whose volumes have labels and contents.

#ifndef JACO_SIM_CLUSTER_JOBS_VOLUMES_VOLUME_NODE_H_
#define JACO_SIM_CLUSTER_JOBS_VOLUMES_VOLUME_NODE_H_

#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/env/volume_copier.h"
#include "jaco/sim/cluster/jobs/agent_host.h"
#include "jaco/sim/cluster/jobs/job_tracks.h"
#include "jaco/sim/cluster/jobs/volumes/replica_rules.h"
#include "jaco/sim/cluster/jobs/volumes/sim_copier.h"
#include "jaco/sim/cluster/jobs/volumes/sim_images.h"
#include "jaco/sim/cluster/jobs/volumes/volume_ledger.h"

namespace jaco::sim {

struct VolumeBackup {
  jobs::VolumeSnapshot snapshot;
  VolumeData data;
};

// What the nodes of a world with volumes share.
struct VolumeSite {
  // Returns the ledger at the present time.
  VolumeLedger& Ledger() {
    ledger.SetTime(world.now(), skipped);
    return ledger;
  }
  // Returns the node with this identity, or null.
  VolumeNode* FindNode(const std::string& host_id) const;

  World& world;
  const jobs::JobTables& tables;
  JobTracks tracks{world, tables};
  VolumeLedger ledger{tables, world.findings()};
  ReplicaRules replicas{tables, world.findings()};
  SimRegistry registry = {};
  std::vector<VolumeBackup> backups = {};  // Oldest first.
  std::vector<std::unique_ptr<VolumeNode>> nodes = {};
  bool is_healed = false;
  uint64_t starts = 0;
  Duration skipped = {};  // The server's clock may be further ahead.
};

// A task writes when it starts, when it exits and at each call of WriteData. It
// mounts the volume NAME at /NAME.
class VolumeNode final : HostDevices,
                         agent::VolumeLabels,
                         ProcessObserver,
                         PollObserver {
 public:
  // `site` must outlive this object. `number` starts at 1.
  // An old agent keeps no labels.
  VolumeNode(VolumeSite& site, uint32_t number, bool has_old_agent);

  // Restarts the agent with feature level 10.
  void Upgrade();
  // Returns true if the agent is new, and has labelled every directory.
  bool IsUpgraded() const;

  void Interrupt(AgentHost::Outage outage, Duration down_for);
  void FillDisk(Duration length) { full_until_ = site_.world.now() + length; }
  void WriteData();

  bool IsFull() const {
    return !site_.is_healed && site_.world.now() < full_until_;
  }
  bool Has(const std::string& directory) const {
    return directories_.contains(directory);
  }
  const std::set<std::string>& directories() const { return directories_; }
  // Returns the directories of each running process.
  const auto& processes() const { return processes_; }
  AgentHost& host() { return host_; }
  SimCopier& copier() { return copier_; }
  SimImages& images() { return images_; }

 private:
  agent::AgentDeps Attach(agent::AgentDeps deps) override;
  void Detach() override;
  void Scan(absl::AnyInvocable<void(agent::VolumeScan)> done) override;
  void Write(jobs::Volume label,
             absl::AnyInvocable<void(absl::Status)> done) override;
  ProgramBehavior OnStart(const agent::ProcessId& id,
                          const agent::ProcessSpec& spec) override;
  void OnStop(const agent::ProcessId& /*id*/) override {}
  void OnEnd(const agent::ProcessId& id, const agent::ProcessEnd& end) override;
  void OnAnswered(const std::string& host_id, Instant sent) override;

  bool MakeDirectory(const std::string& id);
  void EraseDirectory(const std::string& id);
  void Note(absl::string_view what, absl::string_view id);

  VolumeSite& site_;
  Prng prng_;
  env::EventLoop* loop_ = nullptr;
  Instant full_until_;
  std::deque<NodeContact> contacts_{1};  // One for each volume disk so far.
  std::set<std::string> directories_;
  std::map<agent::ProcessId, std::vector<std::string>> processes_;
  SimCopier copier_;
  SimImages images_;
  AgentHost host_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_VOLUMES_VOLUME_NODE_H_
