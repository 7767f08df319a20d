#include "jaco/sim/cluster/members/bearer.h"

#include <string>

#include "absl/algorithm/container.h"
#include "absl/status/statusor.h"
#include "jaco/base/error.h"
#include "jaco/base/prng.h"
#include "jaco/sim/cluster/world/cluster_client_kinds.h"

namespace jaco::sim {
namespace {

using Shown = TokenHistory::Shown;

// Half of the time one of the last so many: what is about to be revoked, or
// was just.
constexpr uint64_t kRecent = 8;

}  // namespace

Bearer::Bearer(World& world, Workload& workload,
               const std::vector<Operation>& operations)
    : world_(world),
      workload_(workload),
      owner_(world.queue().NewOwner()),
      agenda_(operations, ClusterClientKinds(world.options()).bearer) {
  Rest();
}

void Bearer::Stop() { world_.queue().CancelAll(owner_); }

void Bearer::Rest() {
  const Operation* next = agenda_.Next(/*client=*/0, world_.now());
  if (next == nullptr) return;
  world_.queue().Schedule(next->at, owner_, {EventKind::kClient, kWorld},
                          [this, next] { Begin(*next); });
}

void Bearer::Begin(const Operation& operation) {
  Rest();
  Prng prng(operation.draw);
  const uint64_t known = workload_.secrets().size();
  if (known == 0) return;
  uint64_t secret = prng.Below(known);
  if (prng.Chance(1, 2) && known > kRecent) {
    secret = known - 1 - prng.Below(kRecent);
  }
  const auto server =
      static_cast<NodeNumber>(prng.Between(1, world_.servers()));
  // An event of the server's: a paused one does not take calls.
  world_.queue().Schedule(world_.now(), owner_, {EventKind::kClient, server},
                          [this, secret, server, stale = prng.Chance(1, 3)] {
                            Show(secret, server, stale);
                          });
}

TokenCall Bearer::BeginCall(TokenHistory::Identity identity,
                            NodeNumber server) {
  const auto idle =
      absl::c_find_if(tracks_, [this](const std::optional<Instant>& since) {
        return !since.has_value() ||
               *since + world_.options().client_timeout < world_.now();
      });
  const TokenCall call{.client_kind = "token bearer",
                       .client = static_cast<uint32_t>(idle - tracks_.begin()),
                       .verb = "authenticate with",
                       .identity = identity,
                       .from = world_.now()};
  if (idle == tracks_.end()) tracks_.emplace_back();
  Trace& trace = world_.trace();
  if (trace.watched()) {
    if (tracks_[call.client].has_value()) {
      trace.ShowOn(call.Track(), EventKind::kReturn, kWorld, "no response");
    }
    trace.ShowOn(call.Track(), EventKind::kInvoke, server,
                 workload_.history().RequestText(call));
  }
  tracks_[call.client] = call.from;
  return call;
}

void Bearer::EndCall(TokenCall call, NodeNumber server,
                     absl::string_view outcome) {
  call.until = world_.now();
  call.outcome = outcome;
  workload_.history().BeginResponse(call);
  if (tracks_[call.client] != call.from) return;
  tracks_[call.client].reset();
  if (!world_.trace().watched()) return;
  world_.trace().ShowOn(call.Track(), EventKind::kReturn, server, outcome);
}

void Bearer::Show(size_t secret, NodeNumber server, bool stale) {
  if (!world_.node(server).up()) return;
  const uint32_t number = ++shows_;
  const Moment called = world_.trace().events();
  const Workload::Secret& shown = workload_.secrets()[secret];
  world_.trace().Note({EventKind::kCall, server, kWorld, number},
                      stale ? "show stale" : "show");
  const TokenCall call = BeginCall(shown.identity, server);
  server::Server& shown_to = *world_.node(server).server();
  const uint64_t applied = shown_to.state().applied().value();
  shown_to.Authenticate(
      shown.token, stale,
      [this, identity = shown.identity, number, server, stale, applied, called,
       call](const absl::StatusOr<server::Caller>& caller) {
        const absl::string_view said =
            caller.ok() ? "ok" : ErrorCodeName(CodeOf(caller.status()));
        world_.trace().Note({EventKind::kReply, server, kWorld, number}, said);
        EndCall(call, server, said);
        Shown result = Shown::kAccepted;
        if (said == ErrorCodeName(ErrorCode::kTokenRevoked)) {
          result = Shown::kRevoked;
        } else if (said == ErrorCodeName(ErrorCode::kTokenInvalid)) {
          result = Shown::kUnknown;
        } else if (!caller.ok()) {
          return;
        }
        ++answers_;
        const Moment now = world_.trace().events();
        // Only what is answered locally may be asked for by those.
        if (stale && caller.ok() && caller->unconfirmed) {
          workload_.history().OnAcceptedUnconfirmed(identity, applied, called,
                                                    now, world_.findings());
        } else {
          workload_.history().OnShown(identity, result, called, now,
                                      world_.findings());
        }
      });
}

}  // namespace jaco::sim
