#include "jaco/sim/cluster/jobs/agent_route.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/jobs/service/jobs.h"

namespace jaco::sim {
namespace {

absl::Status NoAnswer(absl::string_view why) {
  return MakeError(ErrorCode::kPeerUnreachable, why);
}

}  // namespace

std::string AgentRoute::AddressOf(NodeNumber server) {
  return absl::StrCat("n", int{server});
}

AgentRoute::AgentRoute(World& world, PollObserver& witness,
                       NodeNumber own_server, Prng prng)
    : world_(world),
      witness_(witness),
      own_server_(own_server),
      owner_(world.queue().NewOwner()),
      prng_(prng),
      unreliable_(world.options().link.loss > 0) {}

void AgentRoute::Cut(Duration length, bool one_way) {
  cut_until_ = world_.now() + length;
  one_way_ = one_way;
}

void AgentRoute::Heal() {
  cut_until_ = Instant();
  unreliable_ = false;
}

void AgentRoute::HangUp() {
  for (const auto& [number, waiting] : std::exchange(waiting_, {})) {
    world_.queue().Cancel(waiting.timeout);
  }
}

bool AgentRoute::IsLost(bool is_answer) {
  if (IsCut() && (is_answer || !one_way_)) return true;
  return unreliable_ && prng_.Chance(1, 30);
}

Duration AgentRoute::Delay() {
  const bool late = unreliable_ && prng_.Chance(1, 20);
  return prng_.Tail(late ? Seconds(1) : Microseconds(300));
}

void AgentRoute::Call(const agent::Destination& to, const jobs::AgentCall& call,
                      Duration timeout, Done done) {
  JACO_CHECK(waiting_.size() < kCallsMax);
  const uint64_t number = ++calls_;
  EventQueue& queue = world_.queue();
  waiting_[number] = {
      .done = std::move(done),
      .timeout = queue.Schedule(
          world_.now() + timeout, owner_, {EventKind::kClient},
          [this, number] { End(number, NoAnswer("no answer in time")); }),
      .polling_host = call.has_poll() ? call.host_id() : "",
      .sent = world_.now()};
  NodeNumber server = to.address.empty() ? own_server_ : kWorld;
  for (NodeNumber i = 1; i <= world_.servers(); ++i) {
    if (to.address == AddressOf(i)) server = i;
  }
  if (server == kWorld) return Answer(number, NoAnswer("no such server"));
  if (IsLost(/*is_answer=*/false)) return;
  // The call is scheduled as an event of the server, so that a paused server
  // does not receive it.
  queue.Schedule(world_.now() + Delay(), owner_, {EventKind::kClient, server},
                 [this, number, server, to, call = call]() mutable {
                   Arrive(number, server, to, std::move(call));
                 });
}

void AgentRoute::Arrive(uint64_t number, NodeNumber server,
                        const agent::Destination& to, jobs::AgentCall call) {
  server::Server* asked = world_.node(server).server();
  if (asked == nullptr) return Answer(number, NoAnswer("nobody listens"));
  world_.trace().Note({EventKind::kCall, server},
                      call.has_poll()            ? "poll"
                      : call.has_reports()       ? "reports"
                      : call.has_lookup()        ? "lookup"
                      : call.has_disk_request()  ? "disk"
                      : call.has_blob_read()     ? "blob"
                      : call.has_ingress()       ? "ingress"
                      : call.has_volume_report() ? "volumes"
                                                 : "result");
  auto serve = [this, number, asked, call = std::move(call)](
                   const absl::StatusOr<server::Caller>& caller) mutable {
    if (!caller.ok()) return Answer(number, caller.status());
    asked->Get<jobs::Jobs>().Serve(
        *caller, std::move(call),
        [this, number](absl::StatusOr<jobs::Work> work) {
          Answer(number, std::move(work));
        });
  };
  if (to.address.empty()) return serve(server::Caller::Local());
  if (to.token == kToken) {
    return serve(server::Caller{.identity = "agents",
                                .agent = server::Caller::Agent::kToken});
  }
  asked->Authenticate(to.token, /*stale=*/false, std::move(serve));
}

void AgentRoute::Answer(uint64_t number, absl::StatusOr<jobs::Work> work) {
  if (!waiting_.contains(number) || IsLost(/*is_answer=*/true)) return;
  world_.queue().Schedule(world_.now() + Delay(), owner_, {EventKind::kClient},
                          [this, number, work = std::move(work)]() mutable {
                            End(number, std::move(work));
                          });
}

void AgentRoute::End(uint64_t number, absl::StatusOr<jobs::Work> work) {
  auto node = waiting_.extract(number);
  if (node.empty()) return;
  Waiting& waiting = node.mapped();
  world_.queue().Cancel(waiting.timeout);
  if (work.ok() && !waiting.polling_host.empty()) {
    witness_.OnAnswered(waiting.polling_host, waiting.sent);
  }
  waiting.done(std::move(work));
}

}  // namespace jaco::sim
