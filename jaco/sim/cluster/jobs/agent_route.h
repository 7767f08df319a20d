// The simulated network path from one host to the servers' APIs.

#ifndef JACO_SIM_CLUSTER_JOBS_AGENT_ROUTE_H_
#define JACO_SIM_CLUSTER_JOBS_AGENT_ROUTE_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/agent/runner/servers.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim {

// Observes agent heartbeats on behalf of the checkers.
class PollObserver {
 public:
  virtual ~PollObserver() = default;
  // Called when a poll that the host sent at `sent` has received its response.
  virtual void OnAnswered(const std::string& host_id, Instant sent) = 0;
};

// Drops and delays calls and responses. A call may still arrive after its agent
// has abandoned it or died.
class AgentRoute final : public agent::Servers {
 public:
  // A token that every server accepts as an agent token.
  static constexpr absl::string_view kToken = "token-for-agents";
  static std::string AddressOf(NodeNumber server);

  // `world` and `witness` must outlive the route. `own_server` is the server on
  // the agent's own host, or kWorld if there is none.
  AgentRoute(World& world, PollObserver& witness, NodeNumber own_server,
             Prng prng);
  ~AgentRoute() override { world_.queue().CancelAll(owner_); }

  void Call(const agent::Destination& to, const jobs::AgentCall& call,
            Duration timeout, Done done) override;

  // Drops the callbacks of all pending calls, because the agent has died.
  void HangUp();
  // Drops all traffic for `length`. If `one_way` is true, drops only responses.
  void Cut(Duration length, bool one_way);
  void Heal();
  bool IsCut() const { return world_.now() < cut_until_; }

 private:
  struct Waiting {
    Done done;
    EventId timeout = 0;
    std::string polling_host;  // Empty unless the call is a poll.
    Instant sent;
  };

  bool IsLost(bool is_answer);
  Duration Delay();
  void Arrive(uint64_t number, NodeNumber server, const agent::Destination& to,
              jobs::AgentCall call);
  void Answer(uint64_t number, absl::StatusOr<jobs::Work> work);
  void End(uint64_t number, absl::StatusOr<jobs::Work> work);

  World& world_;
  PollObserver& witness_;
  const NodeNumber own_server_;
  const EventOwner owner_;
  Prng prng_;
  bool unreliable_;
  Instant cut_until_;
  bool one_way_ = false;
  uint64_t calls_ = 0;
  std::map<uint64_t, Waiting> waiting_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_AGENT_ROUTE_H_
