// Machines on which operators create and destroy clusters. Unlike a World, a
// site can hold several clusters, and logs that do not start at index 1.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_SITE_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_SITE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/base/time.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/raft/types.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/lifecycle/site_server.h"
#include "jaco/sim/cluster/world/env/sim_tls.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/env/sim_computer.h"
#include "jaco/sim/env/sim_network.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {

using ServerList = std::vector<NodeNumber>;

class DrillSite {
 public:
  struct Start {
    uint64_t seed = 0;
    Instant now = {};
    Duration skipped = {};  // How far wall clocks are ahead of `now`.
    uint64_t last_event = UINT64_MAX;  // The run stops after this event.
    // Describes the links and disks. If null, the seed chooses them.
    const SwarmOptions* hardware = nullptr;
  };

  // `trace` and `findings` must outlive the site.
  DrillSite(const Start& start, Trace& trace, Findings& findings);
  ~DrillSite();
  DrillSite(const DrillSite&) = delete;
  DrillSite& operator=(const DrillSite&) = delete;

  // Returns an unused server with an empty disk, which is still down.
  NodeNumber Allocate(const ServerSetup& setup);
  void Release(NodeNumber number);
  SiteServer& at(NodeNumber number) { return *servers_[number - 1]; }
  // Returns the server on the host of `address`, or kWorld.
  NodeNumber NodeAt(absl::string_view address) const;

  // Between these two calls, a server restarts whenever it goes down.
  void TurnOn(NodeNumber number);
  void TurnOff(NodeNumber number, StopKind kind = StopKind::kKill);
  void Crash(NodeNumber number, StopKind kind, Duration down_for);
  // Starts a server that is off and should refuse to run. Returns its error, or
  // OK. Either way, it is off afterwards.
  absl::Status TryStart(NodeNumber number);

  // Runs events until `done` returns true, for `time` at most. Returns done().
  bool RunFor(Duration time, absl::FunctionRef<bool()> done);
  void Sleep(Duration time);
  // Calls `attempt` at intervals until it returns true. Reports a liveness
  // violation if that takes too long. Returns ok().
  bool Repeat(absl::string_view goal, absl::FunctionRef<bool()> attempt);
  // Suspends all machines while `time` passes on all clocks.
  void Leap(Duration time);

  // Returns false once the run must end. No event runs after that.
  bool ok() const;
  void Report(absl::string_view invariant, std::string detail);
  // Shows a step of the operator, which is also evidence for later violations.
  void Narrate(std::string text);
  // Records why a request has failed, for the report of a missed goal.
  void SetLastError(std::string error) { last_error_ = std::move(error); }
  // Sets a function that runs after each event of a running server.
  void SetObserver(std::function<void(SiteServer&)> observer) {
    observer_ = std::move(observer);
  }

  EventQueue& queue() { return queue_; }
  Fabric& fabric() { return fabric_; }
  SimTls& tls() { return tls_; }
  Trace& trace() { return trace_; }
  const SwarmOptions& options() const { return options_; }
  uint64_t seed() const { return start_.seed; }
  Duration skipped() const { return start_.skipped; }
  Instant now() const { return queue_.now(); }
  absl::Time WallNow() const;

  // What the servers of one group must agree on.
  struct Agreement {
    std::string cluster_id;
    std::map<raft::Term, raft::NodeId> leaders;
    std::map<raft::LogIndex, fsm::Digest> digests;
  };
  Agreement& agreement(int group) { return agreements_[group]; }

 private:
  void Step();
  void AfterEvent(NodeNumber number);
  void CheckAgreement(SiteServer& node);

  const Start start_;
  const SwarmOptions options_;
  Trace& trace_;
  Findings& findings_;
  EventQueue queue_;
  Fabric fabric_;
  SimTls tls_;
  std::vector<std::unique_ptr<SiteServer>> servers_;
  std::set<NodeNumber> turned_on_;
  std::map<int, Agreement> agreements_;  // By group.
  std::function<void(SiteServer&)> observer_;
  std::vector<Evidence> steps_;
  std::string last_error_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_SITE_H_
