// A client that runs call plans and reports wrong responses.

#ifndef JACO_SIM_CLUSTER_API_CHECKED_CLIENT_H_
#define JACO_SIM_CLUSTER_API_CHECKED_CLIENT_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/change_ledger.h"
#include "jaco/sim/cluster/api/state_history.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim::api {

class CheckedClient {
 public:
  // `confirmed` is true if a response arrived and matched a prediction.
  using Done = std::function<void(bool confirmed)>;

  // All references must outlive the client.
  CheckedClient(World& world, const std::string& track,
                const StateHistory& history, const AccessModel& access,
                ChangeLedger& ledger);
  ~CheckedClient();

  void Call(NodeNumber server, CallPlan plan, Done done);
  // Makes the call, and repeats it as a blocking query for the next change.
  void CallAndBlock(NodeNumber server, CallPlan plan, Duration wait, Done done);
  // Abandons the call, if any. Its callback does not run.
  void Cancel();
  // Must be called after each event.
  void AfterEvent();

 private:
  struct BlockingQuery {
    uint64_t index = 0;
    std::string fingerprint;  // Of the response that had this index.
  };

  ServerSample Sample() const;
  void Send(NodeNumber server, CallPlan plan);
  void OnBytes(absl::string_view bytes);
  void OnResponse(absl::StatusOr<ApiResponse> response);
  void Conclude();
  void End(bool confirmed);
  void Block(const Expected& first);
  void CheckEarlyReturn();
  // The watchdog of streams and blocking queries.
  void ScheduleTick(Duration delay);
  void Tick();
  bool IsOverdue() const;
  void Report(absl::string_view invariant, absl::string_view detail);

  World& world_;
  const std::string track_;
  const StateHistory& history_;
  const AccessModel& access_;
  ChangeLedger& ledger_;
  ApiClient client_;
  ApiClient pinger_;
  std::optional<Exchange> exchange_;
  std::optional<BlockingQuery> query_;
  Duration wait_;  // Zero unless the call is to block.
  Done done_;
  Instant called_;
  EventId tick_ = 0;
  int pings_ = 0;  // Successful pings since the response became overdue.
};

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_CHECKED_CLIENT_H_
