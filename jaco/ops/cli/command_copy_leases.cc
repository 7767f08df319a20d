#include "jaco/ops/cli/command_copy_leases.h"

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/base/error.h"
#include "jaco/kv/cli/command_output.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::cmd {
namespace {

using etcdserverpb::LeaseGrantRequest;
using etcdserverpb::LeaseGrantResponse;
using etcdserverpb::LeaseKeepAliveRequest;
using etcdserverpb::LeaseKeepAliveResponse;
using etcdserverpb::LeaseTimeToLiveRequest;
using etcdserverpb::LeaseTimeToLiveResponse;

// How many times a lease is renewed within one TTL.
constexpr int kRenewals = 3;

}  // namespace

// The remaining TTL is rounded down to whole seconds: 0 means that the lease is
// in its last second, and -1 that it is gone.
absl::StatusOr<bool> CopiedLeases::Copy(int64_t id) {
  if (leases_.contains(id)) return true;
  LeaseTimeToLiveRequest question;
  question.set_id(id);
  const auto life =
      from_->Ask<LeaseTimeToLiveResponse>("/lease/timetolive", question);
  if (!life.ok()) return life.status();
  if (life->ttl() < 0) return false;
  const auto is_there = IsThere(id);
  if (!is_there.ok()) return is_there.status();
  const absl::Duration whole = absl::Seconds(life->grantedttl());
  if (*is_there) {
    leases_[id] = {whole, absl::Now()};
    return true;
  }
  LeaseGrantRequest grant;
  grant.set_id(id);
  grant.set_ttl(life->grantedttl());
  const auto granted = to_->Ask<LeaseGrantResponse>("/lease/grant", grant);
  if (!granted.ok()) return granted.status();
  leases_[id] = {whole, absl::Now() + whole / kRenewals};
  return true;
}

// Returns true if the target has the lease, which an earlier attempt may have
// created.
absl::StatusOr<bool> CopiedLeases::IsThere(int64_t id) {
  LeaseTimeToLiveRequest question;
  question.set_id(id);
  const auto life =
      to_->Ask<LeaseTimeToLiveResponse>("/lease/timetolive", question);
  if (!life.ok()) return life.status();
  return life->ttl() >= 0;
}

absl::Status CopiedLeases::Renew() {
  for (auto& [id, lease] : leases_) {
    if (absl::Now() < lease.due) continue;
    absl::Status renewed = RenewOne(id, &lease);
    if (!renewed.ok()) return renewed;
  }
  return absl::OkStatus();
}

absl::Status CopiedLeases::RenewOne(int64_t id, Lease* lease) {
  LeaseKeepAliveRequest request;
  request.set_id(id);
  const absl::Time sent = absl::Now();
  const auto answer =
      to_->Ask<LeaseKeepAliveResponse>("/lease/keepalive", request);
  if (!answer.ok()) return answer.status();
  lease->due = sent + lease->life / kRenewals;
  if (answer->ttl() > 0) return absl::OkStatus();
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat("lease ", ShowLease(id),
                   " has expired in the target cluster, and its keys were "
                   "deleted: copy again from the beginning with --force"));
}

}  // namespace jaco::cmd
