// Somebody who shows tokens to servers, as over the network, and tells the
// history what they said.

#ifndef JACO_SIM_CLUSTER_MEMBERS_BEARER_H_
#define JACO_SIM_CLUSTER_MEMBERS_BEARER_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/members/token_call.h"
#include "jaco/sim/cluster/members/workload.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/workload/operations.h"

namespace jaco::sim {

class Bearer {
 public:
  // Both outlive the bearer.
  Bearer(World& world, Workload& workload,
         const std::vector<Operation>& operations);
  ~Bearer() { Stop(); }
  Bearer(const Bearer&) = delete;
  Bearer& operator=(const Bearer&) = delete;

  // Shows nothing any more.
  void Stop();

  // How often a server said something about the token itself.
  uint64_t answers() const { return answers_; }

 private:
  void Rest();
  void Begin(const Operation& operation);
  void Show(size_t secret, NodeNumber server, bool stale);
  // These show a call on a track that has no other call in progress.
  TokenCall BeginCall(TokenHistory::Identity identity, NodeNumber server);
  void EndCall(TokenCall call, NodeNumber server, absl::string_view outcome);

  World& world_;
  Workload& workload_;
  const EventOwner owner_;
  OperationQueue agenda_;
  uint32_t shows_ = 0;
  uint64_t answers_ = 0;
  // For each track, the start of its call in progress. A track is reused after
  // the client timeout, because a server that crashes never responds.
  std::vector<std::optional<Instant>> tracks_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_MEMBERS_BEARER_H_
