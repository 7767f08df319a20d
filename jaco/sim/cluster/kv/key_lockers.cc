#include "jaco/sim/cluster/kv/key_lockers.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/kv/proto/lock.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/key_clients.h"
#include "jaco/sim/cluster/world/cluster_client_kinds.h"

namespace jaco::sim {
namespace {

using google::protobuf::Message;

// How long a client waits for the lock.
constexpr Duration kPatience = Seconds(8);
constexpr uint64_t kWritesMax = 4;
constexpr char kFenced[] = "fenced";

}  // namespace

KeyLockers::KeyLockers(World& world, KeyHistory& history, LeaseHistory& leases,
                       const std::vector<Operation>& operations)
    : world_(world),
      history_(history),
      leases_(leases),
      agenda_(operations, ClusterClientKinds(world.options()).lockers) {
  for (uint32_t i = 0; i < agenda_.clients(); ++i) {
    Rest(lockers_.emplace_back(world, leases, i));
  }
}

bool KeyLockers::Idle() const {
  return std::none_of(
      lockers_.begin(), lockers_.end(),
      [](const Locker& locker) { return locker.caller.busy(); });
}

void KeyLockers::Rest(Locker& locker) {
  locker.caller.Await(agenda_, locker.number,
                      [this, &locker](const Operation&) { Begin(locker); });
}

void KeyLockers::Begin(Locker& locker) {
  if (finishing_) return;
  locker.lease.Grant(
      [this, &locker](bool granted) { granted ? Lock(locker) : Rest(locker); });
}

void KeyLockers::Lock(Locker& locker) {
  v3lockpb::LockRequest request;
  request.set_name(std::string(KeyHistory::kLocks));
  request.set_lease(locker.lease.id());
  locker.caller.Call(
      "/v3lockpb.Lock/Lock", request, kPatience,
      [this, &locker](const Message* message, const absl::Status&) {
        if (message == nullptr) return Rest(locker);
        const auto& answer =
            static_cast<const v3lockpb::LockResponse&>(*message);
        ++acquired_;
        history_.OnSeen(answer.header().revision(), world_.trace().events(),
                        locker.caller.track());
        locker.key = answer.key();
        locker.work = locker.caller.prng().Between(1, kWritesMax);
        locker.tenure = locks_.OnAcquired(
            answer.header().revision(), leases_.UntilOf(locker.lease.id()),
            world_.now(), world_.findings(), locker.caller.track());
        locker.lease.Show("locked");
        Work(locker);
      });
}

// The server renewed the lease while the client waited for the lock, so the
// client sends a keep-alive to learn the lease's remaining time.
void KeyLockers::Work(Locker& locker) {
  if (finishing_) return;
  if (locker.work-- == 0) return Unlock(locker);
  locker.lease.Renew([this, &locker](bool lives) {
    if (!lives) return Rest(locker);
    locks_.OnRenewed(locker.tenure, leases_.UntilOf(locker.lease.id()));
    Write(locker);
  });
}

void KeyLockers::Write(Locker& locker) {
  etcdserverpb::TxnRequest request;
  etcdserverpb::Compare& has_lock = *request.add_compare();
  has_lock.set_key(locker.key);
  has_lock.set_target(etcdserverpb::Compare::CREATE);
  has_lock.set_result(etcdserverpb::Compare::GREATER);
  has_lock.set_create_revision(0);
  etcdserverpb::PutRequest& put = *request.add_success()->mutable_request_put();
  put.set_key(kFenced);
  put.set_value(absl::StrCat(locker.name, "/", ++locker.puts));
  const auto call =
      history_.OnCall(request, world_.trace().events(), locker.caller.track());
  locker.caller.Call("/etcdserverpb.KV/Txn", request,
                     world_.options().client_timeout,
                     [this, &locker, call](const Message* message,
                                           const absl::Status& status) {
                       OnWritten(locker, call, message, status);
                     });
}

void KeyLockers::OnWritten(Locker& locker, KeyHistory::CallNumber call,
                           const Message* message, const absl::Status& status) {
  if (message == nullptr) {
    if (IsRefusal(status)) history_.OnRefused(call);
    return Work(locker);
  }
  etcdserverpb::TxnResponse answer = AsTxn(*message);
  const bool had_lock = answer.succeeded();
  const int64_t revision = answer.header().revision();
  history_.OnAnswer(call, std::move(answer), world_.trace().events(),
                    world_.findings());
  if (!had_lock) {
    locker.lease.OnEnded("the lock's key");
    return Rest(locker);
  }
  locks_.OnFencedWrite(locker.tenure, revision, world_.findings());
  locker.caller.Rest(world_.options().client_pause,
                     [this, &locker] { Work(locker); });
}

void KeyLockers::Unlock(Locker& locker) {
  locks_.OnRelease(locker.tenure);
  locker.lease.Show("unlocking");
  v3lockpb::UnlockRequest request;
  request.set_key(locker.key);
  locker.caller.Call(
      "/v3lockpb.Lock/Unlock", request, world_.options().client_timeout,
      [this, &locker](const Message*, const absl::Status&) { Rest(locker); });
}

}  // namespace jaco::sim
