// The simulated way from one host to the servers' APIs.

#ifndef JACO_SIM_JOBS_AGENT_ROUTE_H_
#define JACO_SIM_JOBS_AGENT_ROUTE_H_

#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/agent/servers.h"
#include "jaco/base/prng.h"
#include "jaco/sim/world.h"

namespace jaco::sim {

// The world's eye on heartbeats.
class PollWitness {
 public:
  virtual ~PollWitness() = default;
  // A poll that the host sent at `sent` has had its answer.
  virtual void OnAnswered(const std::string& host_id, Instant sent) = 0;
};

// Calls and answers are lost, or come late: also calls whose agent has given
// them up, or is gone.
class AgentRoute final : public agent::Servers {
 public:
  // Every server takes this for a token for agents.
  static constexpr absl::string_view kToken = "token-for-agents";
  static std::string AddressOf(NodeNumber server);

  // The first two outlive the route. `own_server` may be kWorld.
  AgentRoute(World& world, PollWitness& witness, NodeNumber own_server,
             Prng prng);
  ~AgentRoute() override { world_.queue().CancelAll(owner_); }

  void Call(const agent::Destination& to, const jobs::AgentCall& call,
            Duration timeout, Done done) override;

  // The agent is gone, and its calls are not answered.
  void HangUp();
  // Nothing passes for so long; with `one_way` calls do, and answers do not.
  void Cut(Duration length, bool one_way);
  void Heal();

 private:
  struct Waiting {
    Done done;
    EventId timeout = 0;
    std::string polling_host;  // empty for other calls
    Instant sent;
  };

  bool IsLost(bool is_answer);
  Duration Delay();
  void Arrive(uint64_t number, NodeNumber server, const agent::Destination& to,
              jobs::AgentCall call);
  void Answer(uint64_t number, absl::StatusOr<jobs::Work> work);
  void End(uint64_t number, absl::StatusOr<jobs::Work> work);

  World& world_;
  PollWitness& witness_;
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

#endif  // JACO_SIM_JOBS_AGENT_ROUTE_H_
