// Advances this region's deployments of multiregion jobs. The leader asks the
// other regions how far they are, and changes only its own deployments, so no
// step depends on a particular message.

#ifndef JACO_REGIONS_MULTIREGION_ROLLOUT_COORDINATOR_H_
#define JACO_REGIONS_MULTIREGION_ROLLOUT_COORDINATOR_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "jaco/base/time.h"
#include "jaco/regions/multiregion/decision.h"
#include "jaco/regions/region_calls.h"
#include "jaco/server/leader_task.h"
#include "jaco/server/node_handle.h"

namespace jaco::regions {

// Must be used on the event loop thread.
class RolloutCoordinator {
 public:
  // The arguments must outlive this object.
  RolloutCoordinator(server::NodeHandle* node, RegionCalls* calls);

 private:
  struct Question {
    std::string job_id;
    std::string own_name;
    jobs::RegionRollout rollout;
  };
  struct Peer {
    bool is_being_asked = false;
    Instant next_call;
    std::map<uint64_t, PeerView> views;  // By the ID of the rollout.
  };

  void ServeProgress(absl::string_view payload, RegionCalls::Reply reply);
  void OnStateMoved();
  bool Look();
  void Advance(const jobs::Job& job, const jobs::Deployment& deployment,
               uint64_t rollout_id);
  void Ask(const std::string& region, std::vector<Question> questions);
  void TakeResponse(Peer& peer, const std::vector<Question>& questions,
                    const absl::StatusOr<std::string>& response);

  server::NodeHandle* const node_;
  RegionCalls* const calls_;
  server::LeaderTask task_;
  std::optional<raft::Term> ticking_in_;  // The term in which the task ticks.
  std::map<std::string, Peer> peers_;     // By name.
};

}  // namespace jaco::regions

#endif  // JACO_REGIONS_MULTIREGION_ROLLOUT_COORDINATOR_H_
