// A simulation of rsync and restic.

#ifndef JACO_SIM_CLUSTER_JOBS_VOLUMES_SIM_COPIER_H_
#define JACO_SIM_CLUSTER_JOBS_VOLUMES_SIM_COPIER_H_

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "jaco/agent/env/volume_copier.h"
#include "jaco/base/prng.h"
#include "jaco/env/event_loop.h"
#include "jaco/sim/cluster/jobs/volumes/volume_ledger.h"

namespace jaco::sim {

class VolumeNode;
struct VolumeSite;

// A step reads its sources at one instant, leaves partial copies for a while,
// and then completes them. A peer must be reachable and must grant access at
// both times. Data that is read under a writer that is not frozen is not whole.
class SimCopier final : public agent::VolumeCopier {
 public:
  using Done = absl::AnyInvocable<void(absl::StatusOr<jobs::VolumeResult>)>;

  // The first two arguments must outlive this object.
  SimCopier(VolumeSite& site, VolumeNode& node, Prng prng)
      : site_(site), node_(node), prng_(prng) {}

  // Ends all work. `loop` is that of the next agent, or null.
  void Reset(env::EventLoop* loop);

  void SetWriters(FindWriters find) override { find_ = std::move(find); }
  void Run(jobs::VolumeStep step, Done done) override;
  void Cancel(const std::string& operation_id) override;
  jobs::VolumeResult ProgressOf(const std::string& operation_id) override;
  void StoreOwedHooks(const std::vector<std::string>& directories) override {
    owed_hooks_ = directories;
  }
  std::vector<std::string> LoadOwedHooks() override { return owed_hooks_; }
  void Serve(std::vector<jobs::VolumeGrant> grants) override {
    grants_ = std::move(grants);
  }

 private:
  struct Transfer {
    jobs::VolumeStep step;
    Done done;
    std::vector<VolumeData> data = {};  // Of each item.
    int attempts = 0;
    bool is_cancelled = false;
  };

  bool Is(const jobs::TransferPeer& peer) const;
  bool Grants(const jobs::VolumeStep& step, const SimCopier& client) const;
  // Returns the step's peer, this object if it needs none, or null.
  SimCopier* Connect(const jobs::VolumeStep& step);
  std::optional<VolumeData> Read(const std::string& directory, bool freezes);
  std::optional<VolumeData> SourceOf(const jobs::VolumeStep& step,
                                     const jobs::VolumeStep::Item& item,
                                     SimCopier& peer);
  void Begin(Transfer& transfer);
  void Complete(Transfer& transfer);
  void End(Transfer& transfer, absl::StatusOr<jobs::VolumeResult> result);

  VolumeSite& site_;
  VolumeNode& node_;
  Prng prng_;
  env::EventLoop* loop_ = nullptr;
  FindWriters find_;
  std::vector<std::string> owed_hooks_;
  std::vector<jobs::VolumeGrant> grants_;
  std::map<std::string, Transfer> transfers_;  // Keyed by operation.
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_VOLUMES_SIM_COPIER_H_
