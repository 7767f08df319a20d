// Checks the promises that hold only without faults: events arrive, locks are
// handed on, leases expire and history is compacted. It also makes the requests
// that are too large for a faulty network.

#ifndef JACO_SIM_CLUSTER_KV_CLIENTS_CALM_CHECKS_H_
#define JACO_SIM_CLUSTER_KV_CLIENTS_CALM_CHECKS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/kv/clients/client_context.h"
#include "jaco/sim/cluster/kv/clients/etcd_client.h"
#include "jaco/sim/cluster/kv/clients/random_requests.h"
#include "jaco/sim/cluster/kv/clients/watch_client.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/world/runner.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim::key_api {

class CalmChecks {
 public:
  // Requires that auth is disabled and no alarm is raised. `watchers` may still
  // have streams from the time of the faults.
  CalmChecks(ClientContext& context, Runner& runner,
             std::deque<WatchClient>& watchers);
  // Stops the context, whose timers refer to the clients of this object.
  ~CalmChecks() { context_.Stop(); }

  // This and the private functions return false if the run must end.
  bool Run();

 private:
  const State& latest() const { return context_.model().latest(); }
  Duration TimeLimit() const { return world_.options().liveness_time * 2; }
  RandomRequests Random() {
    return {context_.model(), context_.profile(), prng_};
  }

  bool Sleep(Duration time);
  // Polls `done`. An empty `goal` makes the end of `limit` no violation.
  bool Await(absl::string_view goal, absl::FunctionRef<bool()> done,
             std::optional<Duration> limit = std::nullopt);
  // Repeats `attempt` until it finds no problem. This is for promises that a
  // leader change may break once, but not every time.
  bool Eventually(absl::FunctionRef<std::string()> attempt);
  // Makes one call, by default on the leader, and stores its outcome in
  // `last_`.
  bool Try(const MessagePtr& request, NodeNumber server = kWorld);
  // Repeats `request` until the store executes it.
  bool Do(const MessagePtr& request, NodeNumber server = kWorld);
  MessagePtr DrawRequest();
  // Returns true if there is a leader, and the voters can spare any one server.
  bool ToleratesFailure();
  void SetIsolated(NodeNumber node, bool is_isolated);
  WatchClient& OpenWatcher();
  void WatchBulkKeys(int64_t start);
  bool DiscardBulkKeys();

  bool WatchesCatchUp();
  bool CloseWatches();
  bool RequestsAreServed();
  bool IdleStoreServesWatches();
  bool WatchesSurviveSnapshot();
  bool DeposedLeaderServesNothingStale();
  bool LargeValuesWork();
  bool LargestRequestsWork();
  bool ManyKeysWork();

  // calm_checks_leases.cc
  bool TimersWork();
  bool NamesAreIndependent();
  bool WaitersStayOrLeave();
  bool LocksAreHandedOn();
  bool LeasesExpire();

  // calm_checks_limits.cc
  bool FullStoreRecovers();
  bool ResponsesStayInBounds(NodeNumber node);
  bool DeletionStaysInBounds(size_t value_bytes);

  // calm_checks_maintenance.cc
  bool QuotaRaisesAlarm();
  bool PageIsRight(std::string target);
  bool AlarmsWork();
  // Clears all alarms until a put succeeds. Runs `before` ahead of each.
  bool ClearAlarms(absl::string_view goal,
                   absl::FunctionRef<bool(pb::AlarmType)> before);
  bool SnapshotIsComplete();
  bool MetricsAreRight(NodeNumber node);
  bool MembersAgree();
  bool HistoryIsCompacted();

  ClientContext& context_;
  World& world_;
  Runner& runner_;
  std::deque<WatchClient>& watchers_;
  Prng prng_;
  std::deque<EtcdClient> clients_;
  std::deque<EtcdClient> late_clients_;
  Outcome last_;
  const Span bulk_ = {kBulkKeys, kPlainKeys};
};

}  // namespace jaco::sim::key_api

#endif  // JACO_SIM_CLUSTER_KV_CLIENTS_CALM_CHECKS_H_
