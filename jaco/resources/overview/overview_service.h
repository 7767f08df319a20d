#ifndef JACO_RESOURCES_OVERVIEW_OVERVIEW_SERVICE_H_
#define JACO_RESOURCES_OVERVIEW_OVERVIEW_SERVICE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "jaco/resources/overview/overview.h"
#include "jaco/server/keys/raft_keys.h"
#include "jaco/server/lifecycle/node.h"
#include "jaco/server/membership/autopilot.h"
#include "jaco/server/security/certificates.h"

namespace jaco::server {

// The parts of a server that know how it does. Each outlives every call.
struct WatchedParts {
  Node* node;
  Api* api;
  const RaftKeys* keys;
  const Certificates* certificates;
  Autopilot* autopilot;
};

class OverviewService final : public Overview {
 public:
  explicit OverviewService(const WatchedParts& parts);
  ~OverviewService() override { parts_.node->env().loop->Cancel(timer_); }

  // Callers who come while members are asked share their answers.
  void Look(Reply<ClusterView> reply) override;
  // overview_service_metrics.cc.
  void Collect(Metrics* metrics) override;

 private:
  void TellVitals(ProposeDone done);
  void AskForVitals(raft::NodeId member);
  void OnAnswer();
  void Finish();
  void FillMembers(ClusterView& view) const;

  const WatchedParts parts_;
  std::vector<Reply<ClusterView>> replies_;
  uint64_t round_ = 0;  // answers to earlier ones count for nothing
  int awaited_ = 0;
  env::TimerId timer_ = 0;
  std::optional<AutopilotHealth> health_;
  std::map<uint64_t, Vitals> vitals_;
};

}  // namespace jaco::server

#endif  // JACO_RESOURCES_OVERVIEW_OVERVIEW_SERVICE_H_
