#include "jaco/sim/cluster/kv/key_sessions.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/key_clients.h"
#include "jaco/sim/cluster/world/cluster_client_kinds.h"

namespace jaco::sim {
namespace {

using google::protobuf::Message;

// TTLs in seconds. The key store's minimum TTL is 2.
constexpr uint64_t kTtlMin = 2;
constexpr uint64_t kTtlMax = 5;
constexpr uint64_t kRenewalsMax = 6;

}  // namespace

// ---- LeaseHolder.

void LeaseHolder::Grant(absl::AnyInvocable<void(bool)> done) {
  etcdserverpb::LeaseGrantRequest request;
  id_ = static_cast<int64_t>(caller_.prng().Next() >> 1) | 1;
  request.set_id(id_);
  request.set_ttl(
      static_cast<int64_t>(caller_.prng().Between(kTtlMin, kTtlMax)));
  caller_.Call(
      "/etcdserverpb.Lease/LeaseGrant", request,
      world_.options().client_timeout,
      [this, called = world_.now(), done = std::move(done)](
          const Message* message, const absl::Status&) mutable {
        if (message == nullptr) return done(false);
        const auto& answer =
            static_cast<const etcdserverpb::LeaseGrantResponse&>(*message);
        ttl_ = Seconds(answer.ttl());
        leases_.OnTtlReported(id_, ttl_, called);
        Show("granted");
        done(true);
      });
}

void LeaseHolder::Renew(absl::AnyInvocable<void(bool)> done) {
  etcdserverpb::LeaseKeepAliveRequest request;
  request.set_id(id_);
  caller_.Call(
      "/etcdserverpb.Lease/LeaseKeepAlive", request,
      world_.options().client_timeout,
      [this, called = world_.now(), done = std::move(done)](
          const Message* message, const absl::Status&) mutable {
        if (message == nullptr) return done(true);
        const auto& answer =
            static_cast<const etcdserverpb::LeaseKeepAliveResponse&>(*message);
        if (answer.ttl() == 0) {
          OnEnded("a keep-alive");
          return done(false);
        }
        leases_.OnTtlReported(id_, Seconds(answer.ttl()), called);
        Show("renewed");
        done(true);
      });
}

void LeaseHolder::Show(absl::string_view status) {
  if (!world_.trace().watched()) return;
  world_.trace().ShowOn(absl::StrCat("lease ", id_), EventKind::kLease,
                        caller_.server(),
                        absl::StrCat(status, " by ", caller_.track()));
}

void LeaseHolder::OnEnded(absl::string_view witness) {
  leases_.OnEnded(id_, world_.now(), witness, world_.findings());
}

// ---- KeySessions.

KeySessions::KeySessions(World& world, KeyHistory& history,
                         LeaseHistory& leases,
                         const std::vector<Operation>& operations)
    : world_(world),
      history_(history),
      leases_(leases),
      agenda_(operations, ClusterClientKinds(world.options()).sessions) {
  for (uint32_t i = 0; i < agenda_.clients(); ++i) {
    Rest(sessions_.emplace_back(world, leases, i));
  }
}

bool KeySessions::Idle() const {
  return std::none_of(
      sessions_.begin(), sessions_.end(),
      [](const Session& session) { return session.caller.busy(); });
}

void KeySessions::Rest(Session& session) {
  session.caller.Await(agenda_, session.number,
                       [this, &session](const Operation&) { Begin(session); });
}

void KeySessions::Begin(Session& session) {
  if (finishing_) return;
  session.renewals = session.caller.prng().Below(kRenewalsMax + 1);
  session.lease.Grant([this, &session](bool granted) {
    granted ? Put(session) : Rest(session);
  });
}

void KeySessions::Put(Session& session) {
  etcdserverpb::PutRequest put;
  put.set_key(session.name);
  put.set_value(absl::StrCat(session.name, "/", ++session.puts));
  put.set_lease(session.lease.id());
  etcdserverpb::TxnRequest request;
  *request.add_success()->mutable_request_put() = put;
  const auto call = history_.OnCall(std::move(request), world_.trace().events(),
                                    session.caller.track());
  session.caller.Call("/etcdserverpb.KV/Put", put,
                      world_.options().client_timeout,
                      [this, &session, call](const Message* message,
                                             const absl::Status& status) {
                        OnPut(session, call, message, status);
                      });
}

void KeySessions::OnPut(Session& session, KeyHistory::CallNumber call,
                        const Message* message, const absl::Status& status) {
  if (message != nullptr) {
    history_.OnAnswer(call, AsTxn(*message), world_.trace().events(),
                      world_.findings());
  } else if (IsRefusal(status)) {
    history_.OnRefused(call);
    if (etcd::ErrorOf(status) == etcd::Error::kLeaseNotFound) {
      session.lease.OnEnded("a put");
      return Rest(session);
    }
  }
  Hold(session);
}

// Renews the lease, and sometimes writes the key again. After the last renewal,
// revokes the lease or waits for it to expire.
void KeySessions::Hold(Session& session) {
  if (session.renewals == 0) {
    if (session.caller.prng().Chance(1, 3)) return Revoke(session);
    return session.caller.Sleep(session.lease.ttl() * 2,
                                [this, &session] { Rest(session); });
  }
  --session.renewals;
  session.caller.Sleep(session.lease.ttl() / 3, [this, &session] {
    if (finishing_) return;
    session.lease.Renew([this, &session](bool lives) {
      if (!lives) return Rest(session);
      session.caller.prng().Chance(1, 3) ? Put(session) : Hold(session);
    });
  });
}

void KeySessions::Revoke(Session& session) {
  if (finishing_) return;
  leases_.OnRevocation(session.lease.id());
  session.lease.Show("revoking");
  etcdserverpb::LeaseRevokeRequest request;
  request.set_id(session.lease.id());
  session.caller.Call(
      "/etcdserverpb.Lease/LeaseRevoke", request,
      world_.options().client_timeout,
      [this, &session](const Message*, const absl::Status&) { Rest(session); });
}

}  // namespace jaco::sim
