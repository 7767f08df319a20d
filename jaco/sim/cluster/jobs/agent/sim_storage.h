// A simulation of the volumes, disks and artifacts of one node's tasks.

#ifndef JACO_SIM_CLUSTER_JOBS_AGENT_SIM_STORAGE_H_
#define JACO_SIM_CLUSTER_JOBS_AGENT_SIM_STORAGE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "jaco/agent/env/task_storage.h"
#include "jaco/base/prng.h"
#include "jaco/env/event_loop.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/jobs/sim_processes.h"

namespace jaco::sim {

// The files survive power loss. An artifact is a file that contains its own
// source, and an upload is one that contains its first digest. Misuse is
// reported as task_disk, task_upload or task_volume.
class SimTaskStorage final : public agent::TaskStorage {
 public:
  // All arguments must outlive this object.
  SimTaskStorage(Supervisors& supervisors, ProcessObserver& observer,
                 Findings& findings)
      : supervisors_(supervisors), observer_(observer), findings_(findings) {}

  // `loop` runs the calls of the current agent.
  void OnAgentStart(env::EventLoop& loop, Prng prng);
  // Deletes everything but the volumes.
  void Wipe();
  void WipeVolumes() { volumes_.clear(); }
  // Connects the directories of volumes to their contents.
  struct VolumeHooks {
    absl::AnyInvocable<bool(const std::string& id)> make;  // May fail.
    absl::AnyInvocable<void(const std::string& id)> erase;
  };
  void set_volume_hooks(VolumeHooks hooks) { hooks_ = std::move(hooks); }
  void OnProcessStart(const agent::ProcessId& id,
                      const agent::ProcessSpec& spec);
  void OnRemove(const std::string& allocation);
  // Sets how much of the node's disk the files of one allocation fill.
  void set_percent_per_allocation(uint32_t percent) { percent_each_ = percent; }
  size_t allocations() const { return files_.size(); }

  void Fetch(const std::string& allocation, const std::string& task,
             agent::ArtifactSpec artifact, Done done) override;
  // Simulated downloads are short, so they finish instead.
  void CancelFetch(const std::string& /*allocation*/,
                   const std::string& /*task*/) override {}
  void PinBlob(const std::string& allocation, const std::string& digest,
               Result<bool> done) override;
  void WriteBlob(const std::string& allocation, const std::string& digest,
                 agent::DiskChunk chunk, Done done) override;
  void InstallUpload(const std::string& allocation, const std::string& task,
                     agent::UploadSpec upload, Done done) override;
  void ReadFile(const std::string& allocation, const std::string& task,
                const std::string& path, size_t bytes_max,
                Result<std::string> done) override;
  std::string VolumePath(absl::string_view id) const override;
  void MakeVolume(agent::VolumeSpec volume, Done done) override;
  void DeleteVolume(const std::string& id, Done done) override;
  void TakeOver(const std::string& from, const std::string& to,
                std::vector<std::string> tasks, Done done) override;
  void Export(const std::string& allocation, std::vector<std::string> tasks,
              uint64_t offset, size_t bytes_max,
              Result<agent::DiskChunk> done) override;
  void Import(const std::string& allocation, agent::DiskChunk chunk,
              Done done) override;
  void Usage(Result<agent::DiskUsage> done) override;

 private:
  // Delivers the result of an operation on the files of `allocation`. The
  // operation has taken effect even if the agent dies before that.
  template <typename Callback, typename Value>
  void Respond(const std::string& allocation, Callback done, Value value);
  void ExpectStopped(const std::string& allocation);
  void ReplaceDisk(const std::string& allocation, std::string disk);
  void Fail(absl::string_view invariant, const std::string& allocation,
            absl::string_view what);

  Supervisors& supervisors_;
  ProcessObserver& observer_;
  Findings& findings_;
  env::EventLoop* loop_ = nullptr;
  Prng prng_{0};
  VolumeHooks hooks_;
  std::map<std::string, AllocationFiles> files_;
  std::map<std::string, std::string> imports_;
  // The allocations that pin each blob, and unfinished blobs, both by digest.
  std::map<std::string, std::set<std::string>> pins_;
  std::map<std::string, std::string> downloads_;
  // The allocations that have mounted each volume, by the volume's path.
  std::map<std::string, std::set<std::string>> volumes_;
  std::multiset<std::string> busy_;  // Allocations with pending operations.
  uint32_t percent_each_ = 0;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_AGENT_SIM_STORAGE_H_
