#include "jaco/sim/cluster/kv/key_auditor.h"

#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

// The average time before the auditor moves to another server, which may be
// more up to date.
constexpr Duration kStay = Seconds(2);
// Replaces kStay at the end of the run. The stay is short because a server that
// is partitioned, or was removed without learning of it, never sends an event.
constexpr Duration kAuditStayAtEnd = Milliseconds(250);
// The delay before reconnecting after a call has ended.
constexpr Duration kAuditRetryPause = Milliseconds(20);

}  // namespace

KeyAuditor::KeyAuditor(World& world, KeyHistory& history, uint64_t seed)
    : world_(world),
      history_(history),
      owner_(world.queue().NewOwner()),
      prng_(MakeStream(seed, Stream::kKeys, 2)) {
  MoveOn(kAuditRetryPause);
}

KeyAuditor::~KeyAuditor() { world_.queue().CancelAll(owner_); }

void KeyAuditor::Finish() {
  finishing_ = true;
  MoveOn(kAuditRetryPause);
}

void KeyAuditor::MoveOn(Duration pause) {
  world_.queue().Cancel(next_);
  auto server = static_cast<NodeNumber>(prng_.Between(1, world_.servers()));
  if (finishing_ && world_.Leader() != kWorld) server = world_.Leader();
  next_ = world_.queue().Schedule(world_.now() + prng_.Tail(pause), owner_,
                                  {EventKind::kClient, kWorld, server},
                                  [this, server] { Connect(server); });
}

void KeyAuditor::Connect(NodeNumber server) {
  call_ = nullptr;
  EtcdPort* port = world_.node(server).etcd();
  if (port == nullptr || world_.queue().IsPaused(server)) {
    return MoveOn(kAuditRetryPause);
  }
  etcdserverpb::WatchRequest request;
  etcdserverpb::WatchCreateRequest& all = *request.mutable_create_request();
  all.set_key(std::string(1, '\0'));
  all.set_range_end(std::string(1, '\0'));
  all.set_start_revision(history_.told() + 1);
  all.set_prev_kv(true);
  call_ = std::make_unique<EtcdCall>(
      port, "/etcdserverpb.Watch/Watch",
      [this](const google::protobuf::Message& message) { OnAnswer(message); },
      [this](const absl::Status&) { MoveOn(kAuditRetryPause); });
  MoveOn(finishing_ ? kAuditStayAtEnd : kStay);
  call_->SendLast(std::move(request));
}

void KeyAuditor::OnAnswer(const google::protobuf::Message& message) {
  const auto& response =
      static_cast<const etcdserverpb::WatchResponse&>(message);
  if (response.canceled()) return MoveOn(kAuditRetryPause);
  std::map<int64_t, KeyChanges> revisions;
  for (const mvccpb::Event& event : response.events()) {
    revisions[event.kv().mod_revision()][event.kv().key()] = event;
  }
  for (auto& [revision, changes] : revisions) {
    history_.OnChanges(revision, std::move(changes), world_.trace().events(),
                       world_.findings());
  }
}

}  // namespace jaco::sim
