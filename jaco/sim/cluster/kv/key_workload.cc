#include "jaco/sim/cluster/kv/key_workload.h"

#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/fsm/keys_command.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/sim/cluster/kv/clients/etcd_workload.h"
#include "jaco/sim/cluster/world/profile.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

// The average interval between digest checks of a random member.
constexpr Duration kDigestPause = Milliseconds(500);

}  // namespace

KeyWorkload::KeyWorkload(World& world, uint64_t seed,
                         const std::vector<Operation>& operations)
    : world_(world),
      owner_(world.queue().NewOwner()),
      prng_(MakeStream(seed, Stream::kKeys, 6)),
      history_([&world] { return world.now(); }),
      leases_(world.options().drift_ppm_max) {
  if (key_api::IsEnabled(world.options())) {
    full_ = std::make_unique<key_api::EtcdWorkload>(world, operations);
  } else {
    basic_.emplace(world, seed, operations, history_, leases_);
  }
  Rest();
}

KeyWorkload::BasicClients::BasicClients(
    World& world, uint64_t seed, const std::vector<Operation>& operations,
    KeyHistory& history, LeaseHistory& leases)
    : auditor(world, history, seed),
      clients(world, history, operations),
      watchers(world, history, clients, seed, operations),
      sessions(world, history, leases, operations),
      lockers(world, history, leases, operations) {}

KeyWorkload::~KeyWorkload() { world_.queue().CancelAll(owner_); }

void KeyWorkload::Finish() {
  if (full_ != nullptr) return full_->Finish();
  basic_->auditor.Finish();
  basic_->clients.Finish();
  basic_->watchers.Finish();
  basic_->sessions.Finish();
  basic_->lockers.Finish();
}

bool KeyWorkload::Idle() const {
  if (full_ != nullptr) return full_->HasRead();
  return basic_->clients.Idle() && basic_->sessions.Idle() &&
         basic_->lockers.Idle();
}

void KeyWorkload::ReadAll() {
  full_ != nullptr ? full_->ReadAll() : basic_->clients.ReadAll();
}

bool KeyWorkload::AllTold() {
  return full_ != nullptr ||
         (history_.told() >= history_.seen() && basic_->watchers.HaveAll());
}

bool KeyWorkload::Recover(Runner& runner) {
  return full_ == nullptr || full_->Recover(runner);
}

bool KeyWorkload::Settle(Runner& runner, Instant deadline) {
  const auto idle = [this] { return Idle(); };
  if (!runner.RunUntil(deadline, "every call for keys ends", idle))
    return false;
  ReadAll();
  if (!runner.RunUntil(deadline, "all keys are read", idle)) return false;
  if (!runner.RunUntil(deadline, "watches report all key changes",
                       [this] { return AllTold(); })) {
    return false;
  }
  Compare();
  return runner.RunUntil(deadline, "all members report their key digests",
                         [this] { return Compared(); });
}

void KeyWorkload::AddResults(RunResult& result) const {
  if (full_ != nullptr) {
    result.key_calls = full_->responses();
    result.revisions = static_cast<uint64_t>(full_->revision());
    return;
  }
  result.key_calls = basic_->clients.answered();
  result.revisions = static_cast<uint64_t>(history_.told());
  result.locks = basic_->lockers.acquired();
}

// ---- The committed log.

void KeyWorkload::AfterEvent() {
  if (full_ != nullptr) full_->AfterEvent();
  const CommittedLog& log = world_.checkers().committed();
  while (looked_at_ < log.last()) {
    looked_at_ = looked_at_.Next();
    OnCommitted(*log.At(looked_at_).entry);
  }
}

// Reports expired leases. A LeasesExpired command takes effect only if its term
// matches the term of its log entry.
void KeyWorkload::OnCommitted(const raft::Entry& entry) {
  if (entry.kind != raft::EntryKind::kCommand) return;
  const auto payload = fsm::KeysPayload(entry.data);
  if (!payload.has_value()) return;
  digests_.OnCommand(entry.id.index);
  if (full_ != nullptr) return;
  kv::Command command;
  const bool parsed = command.ParseFromArray(payload->data(),
                                             static_cast<int>(payload->size()));
  JACO_CHECK(parsed);
  if (command.leases_expired().term() != entry.id.term.value()) return;
  for (const int64_t lease : command.leases_expired().ids()) {
    if (world_.trace().watched()) {
      world_.trace().ShowOn(absl::StrCat("lease ", lease), EventKind::kLease,
                            kWorld, "expired");
    }
    leases_.OnEnded(lease, world_.now(), "the log", world_.findings());
  }
}

// ---- Digests.

void KeyWorkload::Rest() {
  const auto node = static_cast<NodeNumber>(prng_.Between(1, world_.servers()));
  world_.queue().Schedule(world_.now() + prng_.Tail(kDigestPause), owner_,
                          {EventKind::kClient, node}, [this, node] {
                            AskDigest(node);
                            Rest();
                          });
}

void KeyWorkload::AskDigest(NodeNumber node) {
  server::Server* server = world_.node(node).server();
  if (server == nullptr) return;
  server->keys().Digest(
      [this,
       node](const absl::StatusOr<server::ReplicatedKv::StateDigest>& digest) {
        if (comparing_ > 0) --comparing_;
        if (!digest.ok() || !digest->hash.has_value()) return;
        AfterEvent();  // Some checks run the world without calling this.
        digests_.Check(node, digest->applied, *digest->hash, world_.findings());
      });
}

void KeyWorkload::Compare() {
  comparing_ = 0;
  for (NodeNumber node = 1; node <= world_.servers(); ++node) {
    if (!world_.node(node).up() || world_.queue().IsPaused(node)) continue;
    const NodeNumber leader = world_.Leader();
    if (members_only_ && leader != kWorld &&
        !world_.node(leader).server()->raft()->configuration().Contains(
            world_.IdOf(node))) {
      continue;
    }
    AskDigest(node);
    ++comparing_;
  }
}

}  // namespace jaco::sim
