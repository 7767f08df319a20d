#include "jaco/sim/cluster/kv/clients/lock_client.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/election.pb.h"
#include "jaco/kv/proto/lock.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/clients/random_requests.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/request_rules.h"

namespace jaco::sim::key_api {

MessagePtr LeaderRequestOf(const std::string& name) {
  v3electionpb::LeaderRequest request;
  request.set_name(name);
  return Share(std::move(request));
}

void LockClient::Start() {
  if (prng_.Chance(1, 16)) {
    // The server grants a lease of a minute, which must not block the others.
    own_.set_name(absl::StrCat(kLockKeys, prng_.Next()));
    return Acquire();
  }
  own_.set_name(campaigns_ ? kElectionName : kLockName);
  own_.set_lease(static_cast<int64_t>(prng_.Between(1000, kOwnLeasesMax)));
  client_.Call(GrantOf(own_.lease(), 2),
               [self = shared_from_this()](const Outcome& outcome) {
                 outcome.ok() || self->prng_.Chance(1, 4) ? self->Acquire()
                                                          : self->done_();
               });
}

void LockClient::Acquire() {
  v3lockpb::LockRequest lock;
  lock.set_name(own_.name());
  lock.set_lease(own_.lease());
  v3electionpb::CampaignRequest campaign;
  campaign.set_name(own_.name());
  campaign.set_lease(own_.lease());
  campaign.set_value(absl::StrCat("v", prng_.Below(1000)));
  const Duration timeout = std::exchange(client_.settings().timeout, wait_);
  client_.Call(campaigns_ ? Share(campaign) : Share(lock),
               [self = shared_from_this(), timeout](const Outcome& outcome) {
                 self->client_.settings().timeout = timeout;
                 self->OnAcquired(outcome);
               });
}

void LockClient::OnAcquired(const Outcome& outcome) {
  if (!outcome.ok()) return done_();
  if (campaigns_) {
    own_ = outcome.Get<v3electionpb::CampaignResponse>().leader();
  } else {
    own_.set_key(outcome.Get<v3lockpb::LockResponse>().key());
  }
  Hold();
}

MessagePtr LockClient::DrawProclaim() {
  v3electionpb::ProclaimRequest request;
  *request.mutable_leader() = own_;
  if (prng_.Chance(1, 8)) request.mutable_leader()->set_rev(own_.rev() - 1);
  request.set_value(absl::StrCat("v", prng_.Below(1000)));
  return Share(std::move(request));
}

void LockClient::Hold() {
  context_.After(
      prng_.Between(Duration(), Milliseconds(400)),
      [this, self = shared_from_this()] {
        if (--steps_left_ < 0 || prng_.Chance(1, 3)) return Release();
        // The holder of a lease gets its own lock again at once.
        if (own_.lease() != 0 && prng_.Chance(1, 6)) return Acquire();
        client_.Call(
            campaigns_ ? DrawProclaim()
                       : LeaseRequest<pb::LeaseKeepAliveRequest>(own_.lease()),
            [self](const Outcome& outcome) {
              IsTransient(outcome) ? self->done_() : self->Hold();
            });
      });
}

void LockClient::Release() {
  const auto done = [done = done_](const Outcome&) { done(); };
  if (prng_.Chance(1, 8)) return done_();
  if (prng_.Chance(1, 4)) {
    return client_.Call(LeaseRequest<pb::LeaseRevokeRequest>(own_.lease()),
                        done);
  }
  v3lockpb::UnlockRequest unlock;
  unlock.set_key(own_.key());
  v3electionpb::ResignRequest resign;
  *resign.mutable_leader() = own_;
  if (prng_.Chance(1, 8)) resign.mutable_leader()->set_rev(own_.rev() - 1);
  client_.Call(campaigns_ ? Share(resign) : Share(unlock), done);
}

}  // namespace jaco::sim::key_api
