#ifndef JACO_OPS_OVERVIEW_OVERVIEW_SERVICE_H_
#define JACO_OPS_OVERVIEW_OVERVIEW_SERVICE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "jaco/cluster/ca/certificates.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/cluster/membership/autopilot.h"
#include "jaco/cluster/membership/own_zone.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/jobs/health/health_sweep.h"
#include "jaco/jobs/service/jobs.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/ops/integrity/integrity_monitor.h"
#include "jaco/ops/monitor/daemon_status.h"
#include "jaco/ops/overview/overview.h"
#include "jaco/server/node/node.h"

namespace jaco::regions {
class RegionMonitor;
}  // namespace jaco::regions

namespace jaco::server {

// The components from which a server's status is collected. Each must outlive
// all calls.
struct OverviewSources {
  Node* node;
  ClusterApi* cluster;
  OperatorApi* operators;
  const regions::RegionMonitor* regions;
  const ReplicatedKv* keys;
  const Certificates* certificates;
  Autopilot* autopilot;
  const IntegrityMonitor* integrity;
  const jobs::Jobs* job_service;
  const DaemonStatus* daemon;
  const OwnZone* zone;
};

class OverviewService final : public Overview {
 public:
  explicit OverviewService(const OverviewSources& parts);
  ~OverviewService() override { parts_.node->env().loop->Cancel(timer_); }

  // Calls that arrive while the members are being queried share the responses.
  void Look(Reply<ClusterView> reply) override;
  jobs::JobHealth HealthOf(const jobs::JobRecord& job,
                           std::vector<jobs::ReplicaHealth>* replicas) override;
  // Defined in overview_service_metrics.cc.
  void Collect(Metrics* metrics) override;

 private:
  void TellVitals(ProposeDone done);
  void AskForVitals(raft::NodeId member);
  void OnAnswer();
  void Finish();
  void FillMembers(ClusterView& view) const;

  // These and HealthOf are defined in overview_service_health.cc.
  std::vector<Problem> LocalProblems() const;
  void AddNodeAndIngressProblems(std::vector<Problem>& problems) const;
  void FillWorkloads(const jobs::HealthSummary& summary,
                     ClusterView& view) const;
  void CollectHealth(Metrics* metrics);

  const OverviewSources parts_;
  std::vector<Reply<ClusterView>> replies_;
  // The number of the current query round. Responses from earlier rounds are
  // ignored.
  uint64_t round_ = 0;
  int awaited_ = 0;
  env::TimerId timer_ = 0;
  std::optional<AutopilotHealth> health_;
  std::map<uint64_t, ServerStats> vitals_;
  jobs::HealthMonitor job_health_;
  bool awaits_sweep_ = false;
};

}  // namespace jaco::server

#endif  // JACO_OPS_OVERVIEW_OVERVIEW_SERVICE_H_
