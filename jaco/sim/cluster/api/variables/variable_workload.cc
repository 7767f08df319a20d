#include "jaco/sim/cluster/api/variables/variable_workload.h"

#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/ops/events/events.h"
#include "jaco/sim/cluster/world/cluster_client_kinds.h"

namespace jaco::sim {
namespace {

using server::VariableChange;
using server::VariableRequest;
using server::Variables;
using Verb = VariableRequest::Verb;

// The prefix of every value. It must never appear in plain text in the log.
constexpr absl::string_view kSecret = "the secret number ";
constexpr absl::string_view kVariableRows =
    fsm::RowTraits<fsm::Variable>::kPrefix;

template <typename Row>
Row ParsedRow(const fsm::SharedRow& row) {
  Row parsed;
  if (row != nullptr) parsed.ParseFromString(row->second);
  return parsed;
}

// Returns true if `change` creates a new version of a variable. Re-encrypting
// with another key does not.
bool IsVersion(const fsm::RowChange& change) {
  return absl::StartsWith(change.key(), kVariableRows) &&
         ParsedRow<fsm::Variable>(change.before).modify_index() !=
             ParsedRow<fsm::Variable>(change.after).modify_index();
}

}  // namespace

VariableWorkload::VariableWorkload(World& world,
                                   const std::vector<Operation>& operations)
    : world_(world),
      owner_(world.queue().NewOwner()),
      history_(world.findings()) {
  state_.OnChange("var/", [this](raft::LogIndex index,
                                 absl::Span<const fsm::RowChange> changes) {
    OnChanges(index.value(), changes);
  });
  const ClientKind client_kind = ClusterClientKinds(world.options()).variables;
  for (const Operation& operation : operations) {
    if (!client_kind.Includes(operation.what)) continue;
    world.queue().Schedule(operation.at, owner_, {EventKind::kClient, kWorld},
                           [this, operation] { Do(operation); });
  }
}

void VariableWorkload::OnChanges(uint64_t index,
                                 absl::Span<const fsm::RowChange> changes) {
  for (const fsm::RowChange& change : changes) {
    if (IsVersion(change)) {
      history_.OnVersion(change.key().substr(kVariableRows.size()), index,
                         change.after != nullptr);
    } else if (absl::StartsWith(change.key(),
                                fsm::RowTraits<fsm::VariableLock>::kPrefix)) {
      history_.OnLock(ParsedRow<fsm::VariableLock>(change.before).id(),
                      ParsedRow<fsm::VariableLock>(change.after).id(),
                      world_.now());
    }
  }
}

void VariableWorkload::AfterEvent() {
  const CommittedLog& log = world_.checkers().committed();
  while (state_.applied() < log.last()) {
    const raft::Entry& entry = *log.At(state_.applied().Next()).entry;
    if (absl::StrContains(entry.data, kSecret)) {
      world_.findings().Report("variable_sealed",
                               absl::StrCat("entry ", entry.id.index.value(),
                                            " contains an unencrypted value"));
    }
    if (entry.kind != raft::EntryKind::kCommand ||
        !state_.Apply(entry.id.index, entry.data).ok()) {
      state_.AdvanceTo(entry.id.index);
    }
    state_.DiscardRowEdits();
  }
  for (auto& answer : std::exchange(answers_, {})) answer();
}

bool VariableWorkload::IsAtRest() const {
  const auto& variables = state_.Get<fsm::VariableState>();
  return variables.locks().rows().empty() && variables.keys().size() <= 1;
}

void VariableWorkload::At(Prng& prng, Duration delay, Call call) {
  const auto number =
      static_cast<NodeNumber>(prng.Between(1, world_.servers()));
  world_.queue().Schedule(
      world_.now() + delay, owner_, {EventKind::kClient, number},
      [this, number, call = std::move(call)]() mutable {
        if (server::Server* up = world_.node(number).server()) call(*up);
      });
}

void VariableWorkload::Do(const Operation& operation) {
  Prng prng(operation.draw);
  const std::string path = absl::StrCat("v/", prng.Below(4));
  At(prng, Duration(),
     [this, what = operation.what, path, prng](server::Server& server) mutable {
       if (what == "var-put") return Put(server, path, std::nullopt);
       if (what == "var-get" || what == "var-swap")
         return Get(server, path, what == "var-swap");
       if (what == "var-remove")
         return Change(server, {Verb::kRemove, path}, [](const auto&) {});
       if (what == "var-watch") return Watch(server, path);
       if (what == "var-events") return LookAtEvents(server);
       if (what == "var-rotate")
         return server.Get<Variables>().Rotate(server::Caller::Local(),
                                               [](const auto&) {});
       const std::string lock = absl::StrCat("lock/", prng.Below(2));
       const Duration ttl = prng.Between(Milliseconds(200), Milliseconds(1500));
       const Duration delay = prng.Between(Duration(), Milliseconds(300));
       Hold(server,
            {.verb = Verb::kAcquire, .path = lock, .ttl = ttl, .delay = delay},
            prng);
     });
}

void VariableWorkload::Change(server::Server& server, VariableRequest request,
                              Changed done) {
  server.Get<Variables>().Change(
      server::Caller::Local(), std::move(request),
      [this,
       done = std::move(done)](absl::StatusOr<VariableChange> change) mutable {
        if (!change.ok() ||
            change->outcome.verdict() != fsm::VariableOutcome::DONE)
          return;
        ++changes_;
        answers_.emplace_back(
            [done = std::move(done), change = *std::move(change)]() mutable {
              done(change);
            });
      });
}

void VariableWorkload::Put(server::Server& server, const std::string& path,
                           std::optional<uint64_t> if_index) {
  const std::string value = absl::StrCat(kSecret, ++values_);
  Change(server,
         {.path = path,
          .items = server::Items{{"value", value}},
          .if_index = if_index},
         [this, path, value, if_index](const VariableChange& change) {
           history_.OnWritten(path, change.index, if_index);
           history_.OnValue(change.index, value);
         });
}

void VariableWorkload::Get(server::Server& server, const std::string& path,
                           bool then_put) {
  Variables& variables = server.Get<Variables>();
  variables.Await(
      path, /*is_prefix=*/false, {},
      [this, &server, &variables, path, then_put,
       floor = history_.Floor(path)](const absl::StatusOr<uint64_t>& read) {
        if (!read.ok()) return;
        const fsm::Variable* found = variables.state().variables().Find(path);
        const uint64_t index = found == nullptr ? 0 : found->modify_index();
        answers_.emplace_back([this, path, floor, index] {
          history_.OnRead(path, floor, index);
        });
        if (then_put) Put(server, path, index);
        if (found == nullptr) return;
        auto items = variables.Open(*found);
        if (items.ok()) return history_.OnValue(index, (*items)["value"]);
        world_.findings().Report("variable_sealed",
                                 std::string(items.status().message()));
      });
}

// Issues a blocking query. Assumes that clocks run less than 20% fast.
void VariableWorkload::Watch(server::Server& server, const std::string& path) {
  constexpr Duration kLimit = Seconds(1);
  // The real time that kLimit takes on the fastest clock.
  const Duration least =
      Milliseconds(kLimit.milliseconds() * 1'000'000 /
                       (1'000'000 + world_.options().drift_ppm_max) -
                   1);
  const uint64_t after = history_.Floor(path);
  server.Get<Variables>().Await(
      path, /*is_prefix=*/false, {.after = after, .limit = kLimit},
      [this, path, after, least,
       since = world_.now()](const absl::StatusOr<uint64_t>& index) {
        if (!index.ok() || *index > after ||
            (*index == after && world_.now() - since >= least))
          return;
        world_.findings().Report(
            "variable_query",
            absl::StrCat("a wait for ", path, " after ", after, " returned ",
                         *index, " after ",
                         (world_.now() - since).milliseconds(), " ms"));
      });
}

// Acquires, renews or releases a lock. The holder then renews on a random
// server, in time or too late, or releases the lock, or abandons it.
void VariableWorkload::Hold(server::Server& server, VariableRequest request,
                            Prng prng) {
  const Instant until = world_.now() + request.ttl + request.delay;
  if (request.verb == Verb::kRelease) history_.OnReleasing(request.lock_id);
  Change(server, request,
         [this, request, prng, until](const VariableChange& change) mutable {
           if (request.verb == Verb::kRelease) return;
           request.lock_id = change.outcome.lock().id();
           history_.OnHeld(request.lock_id, until);
           const uint64_t next = prng.Below(6);
           if (next == 0 || finished_) return;
           request.verb = next == 1 ? Verb::kRelease : Verb::kRenew;
           const Duration delay = prng.Between(Duration(), request.ttl * 3 / 2);
           At(prng, delay, [this, request, prng](server::Server& at) {
             Hold(at, request, prng);
           });
         });
}

void VariableWorkload::LookAtEvents(server::Server& server) {
  const auto& events = server.Get<server::Events>();
  if (!events.CheckServing().ok()) return;
  std::set<uint64_t> indexes;
  for (const auto* batch = events.From(events.lost_until() + 1);
       batch != nullptr; batch = events.From(batch->index + 1)) {
    for (const fsm::RowChange& change : batch->changes) {
      if (IsVersion(change)) indexes.insert(batch->index);
    }
  }
  history_.OnEvents(events.lost_until(), server.state().applied().value(),
                    indexes);
}

bool VariableWorkload::Settle(Runner& runner, Instant deadline) {
  return runner.RunUntil(deadline,
                         "locks expire, and one key encrypts all variables",
                         [this] { return IsAtRest(); });
}

}  // namespace jaco::sim
