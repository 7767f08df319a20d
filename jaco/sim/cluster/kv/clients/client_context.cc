#include "jaco/sim/cluster/kv/clients/client_context.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/app/server_app.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/service/batch_keys.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/kv/service/store_levels.h"
#include "jaco/ops/overview/access_notes.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/kv/model/call_record.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/watch_checker.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim::key_api {

ClientContext::ClientContext(World& world)
    : world_(world),
      owner_(world.queue().NewOwner()),
      profile_(world.seed(), world.options()),
      checker_({.drift_ppm = world.options().drift_ppm_max,
                .election_timeout = world.options().election_timeout,
                .token_ttl = kTokenTtl,
                .retention = profile_.retention},
               world.findings()) {}

void ClientContext::AfterEvent() {
  const CommittedLog& log = world_.checkers().committed();
  while (committed_ < log.last()) {
    committed_ = committed_.Next();
    const raft::Entry& entry = *log.At(committed_).entry;
    const State::Leases& before = *model().latest().leases;
    checker_.OnCommitted(entry, world_.now());
    if (world_.trace().watched()) ShowLeases(before, entry);
  }
  for (NodeNumber node = 1; node <= world_.servers(); ++node) Follow(node);
  while (!deferred_.empty()) {
    for (const Task& task : std::exchange(deferred_, {})) {
      if (!world_.findings().first().has_value()) task();
    }
  }
}

void ClientContext::ShowLeases(const State::Leases& before,
                               const raft::Entry& entry) {
  const State::Leases& after = *model().latest().leases;
  kv::Command command;
  if (&after == &before || !server::ParseKeysEntry(entry, &command)) return;
  const auto show = [&](int64_t id, absl::string_view text) {
    world_.trace().ShowOn(absl::StrCat("lease ", id), EventKind::kLease, kWorld,
                          text);
  };
  for (const auto& [id, lease] : before) {
    if (!after.contains(id)) {
      show(id, command.has_lease_revoke() ? "revoked" : "expired");
    }
  }
  for (const auto& [id, lease] : after) {
    if (!before.contains(id)) {
      show(id, absl::StrCat("granted with TTL ", lease.ttl, " s"));
    }
  }
}

void ClientContext::Follow(NodeNumber node) {
  SimNode& host = world_.node(node);
  if (!host.up()) return;
  Server& known = servers_[node];
  if (known.incarnation != host.starts()) {
    known.incarnation = host.starts();
    if (world_.Damaged().contains(node)) known.durable = 0;
    known.replayed = known.durable;
    known.revision = 0;
    host.server()->keys().SetProgressInterval(WatchChecker::kProgressInterval);
    if (profile_.retention > Duration()) {
      host.server()->keys().SetRetention({.time = profile_.retention});
    }
  }
  if (known.member != host.id().value()) {
    known = {.incarnation = host.starts(), .member = host.id().value()};
  }
  if (const auto& seen = host.last_seen()) {
    known.durable =
        std::max(known.durable, std::min(seen->applied, seen->durable).value());
  }
}

EventId ClientContext::After(Duration delay, Task task, NodeNumber node) {
  return world_.queue().Schedule(world_.now() + delay, owner_,
                                 {EventKind::kClient, node}, std::move(task));
}

void ClientContext::Stop() {
  world_.queue().CancelAll(owner_);
  if (profile_.retention == Duration()) return;
  for (NodeNumber node = 1; node <= world_.servers(); ++node) {
    if (auto* server = world_.node(node).server()) {
      server->keys().SetRetention({});
    }
  }
}

ServerView ClientContext::ViewOf(NodeNumber node) {
  const server::Server* server = world_.node(node).server();
  ServerView view;
  if (server == nullptr) return view;
  const bool is_member = server->lifecycle() == server::Lifecycle::kMember &&
                         server->raft() != nullptr;
  if (!is_member && server->lifecycle() != server::Lifecycle::kStarting) {
    return view;
  }
  view.incarnation = servers_[node].incarnation;
  view.replayed = servers_[node].replayed;
  if (!is_member) return view;
  view.member = server->raft()->id().value();
  view.term = server->raft()->term().value();
  view.applied = server->state().applied().value();
  view.revision = servers_[node].revision;
  view.hashes_history =
      server->state().feature_level() >= server::kHashedHistoryLevel;
  view.exempts_renewals = server::AreRenewalsExempt(server->state());
  const auto& jumps =
      world_.options().faults[static_cast<size_t>(FaultKind::kWallJump)];
  if (jumps.interval == Duration()) {
    view.wall_from = view.wall_until = world_.node(node).app()->Now();
  }
  return view;
}

CallPtr ClientContext::NewCall(const std::string& track,
                               absl::string_view method, MessagePtr request,
                               TokenPtr token, NodeNumber node) {
  auto call = std::make_shared<CallRecord>();
  call->track = track;
  call->method = method;
  call->request = std::move(request);
  call->token = std::move(token);
  call->invoked = world_.now();
  call->server = ViewOf(node);
  checker_.OnInvoke(call);
  return call;
}

void ClientContext::CloseView(NodeNumber node, ServerView& view) {
  const ServerView now = ViewOf(node);
  view.wall_until = now.wall_until;
  if (now.hashes_history != view.hashes_history) view.hashes_history.reset();
  if (now.exempts_renewals != view.exempts_renewals)
    view.exempts_renewals.reset();
  if (now.incarnation != view.incarnation || now.replayed != view.replayed ||
      (view.member != 0 && now.member != view.member)) {
    view = {.hashes_history = std::nullopt};
  }
}

void ClientContext::OnShown(NodeNumber node, const ServerView& view,
                            int64_t revision) {
  if (view.member == 0) return;
  servers_[node].revision = std::max(servers_[node].revision, revision);
}

bool ClientContext::IsMember(NodeNumber node) {
  const NodeNumber leader = world_.Leader();
  return leader != kWorld &&
         world_.node(leader).server()->raft()->configuration().Contains(
             world_.IdOf(node));
}

// Prefers members, because most servers of a world may be spares.
NodeNumber ClientContext::DrawServer(Prng& prng) {
  for (int tries = 3;; --tries) {
    const auto node =
        static_cast<NodeNumber>(prng.Between(1, world_.servers()));
    if (tries == 0 || IsMember(node)) return node;
  }
}

}  // namespace jaco::sim::key_api
