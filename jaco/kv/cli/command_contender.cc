#include "jaco/kv/cli/command_contender.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/base/error.h"
#include "jaco/cli/command_text.h"
#include "jaco/kv/cli/command_output.h"
#include "jaco/kv/cli/command_range.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::cmd {
namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;

// The TTL is divided by these numbers to get the renewal interval, the timeout
// of a renewal, and the retry interval.
constexpr int kRenewals = 3;
constexpr int kAnswers = 6;
constexpr int kAttempts = 12;
// A holder that cannot renew gives up after this fraction of the TTL, which
// leaves it the remainder to stop its work.
constexpr double kSafeTtlFraction = 0.75;

}  // namespace

Contender::Contender(SessionKvClient* keys, absl::string_view name,
                     std::string value, absl::Duration ttl)
    : keys_(keys),
      name_(absl::StrCat(name, "/")),
      value_(std::move(value)),
      ttl_(ttl) {}

absl::Status Contender::Enter() {
  renewed_ = absl::Now();
  due_ = renewed_ + ttl_ / kRenewals;
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_ttl(absl::ToInt64Seconds(ttl_));
  const auto lease =
      keys_->Ask<etcdserverpb::LeaseGrantResponse>("/lease/grant", grant);
  if (!lease.ok()) return lease.status();
  lease_ = lease->id();
  key_ = absl::StrCat(name_, ShowLease(lease_));
  etcdserverpb::PutRequest put;
  put.set_key(key_);
  put.set_value(value_);
  put.set_lease(lease_);
  const auto place = keys_->Ask<etcdserverpb::PutResponse>("/kv/put", put);
  if (!place.ok()) return place.status();
  revision_ = place->header().revision();
  keys_->SetCallTimeout(ttl_ / kAnswers);
  return absl::OkStatus();
}

absl::StatusOr<bool> Contender::IsFirst() {
  if (absl::Status held = Hold(); !held.ok()) return held;
  RangeRequest oldest;
  const absl::Status range =
      SetRange(KeyRange{.key = name_, .prefix = true}, &oldest);
  if (!range.ok()) return range;
  oldest.set_sort_target(RangeRequest::CREATE);
  oldest.set_sort_order(RangeRequest::ASCEND);
  oldest.set_limit(1);
  const auto found = keys_->Ask<RangeResponse>("/kv/range", oldest);
  if (!found.ok()) {
    if (absl::Status status = TolerateRenewalError(found.status());
        !status.ok())
      return status;
    return false;
  }
  return found->kvs_size() == 1 && found->kvs(0).key() == key_ &&
         found->kvs(0).create_revision() == revision_;
}

absl::Status Contender::Hold() {
  if (absl::Now() < due_) return absl::OkStatus();
  absl::Status status = Renew();
  return status.ok() ? CheckKey() : status;
}

absl::Status Contender::Renew() {
  const absl::Time sent = absl::Now();
  etcdserverpb::LeaseKeepAliveRequest request;
  request.set_id(lease_);
  const auto response = keys_->Ask<etcdserverpb::LeaseKeepAliveResponse>(
      "/lease/keepalive", request);
  if (!response.ok()) return TolerateRenewalError(response.status());
  if (response->ttl() <= 0) {
    return MakeError(ErrorCode::kConflict,
                     "the lease has expired or was revoked");
  }
  renewed_ = sent;
  due_ = sent + ttl_ / kRenewals;
  return absl::OkStatus();
}

absl::Status Contender::CheckKey() {
  RangeRequest request;
  request.set_key(key_);
  const auto found = keys_->Ask<RangeResponse>("/kv/range", request);
  if (!found.ok()) return TolerateRenewalError(found.status());
  if (found->kvs_size() == 1 && found->kvs(0).create_revision() == revision_) {
    return absl::OkStatus();
  }
  return MakeError(ErrorCode::kConflict,
                   absl::StrCat("another client deleted ", ShowBytes(key_)));
}

absl::Status Contender::TolerateRenewalError(const absl::Status& status) {
  const absl::Time now = absl::Now();
  due_ = now + ttl_ / kAttempts;
  if (now < renewed_ + ttl_ * kSafeTtlFraction) return absl::OkStatus();
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat("the lease was not renewed in time: ", status.message()));
}

void Contender::Leave() {
  if (lease_ == 0) return;
  etcdserverpb::LeaseRevokeRequest request;
  request.set_id(lease_);
  keys_->Ask<etcdserverpb::LeaseRevokeResponse>("/lease/revoke", request)
      .IgnoreError();
}

}  // namespace jaco::cmd
