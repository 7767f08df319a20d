#include "jaco/kv/migration/store_comparison.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::kv {
namespace {

bool IsSameRow(const mvccpb::KeyValue& a, const mvccpb::KeyValue& b) {
  return a.key() == b.key() && a.value() == b.value() &&
         a.create_revision() == b.create_revision() &&
         a.mod_revision() == b.mod_revision() && a.version() == b.version() &&
         a.lease() == b.lease();
}

absl::Status ComparePages(const etcdserverpb::RangeResponse& source,
                          const etcdserverpb::RangeResponse& target,
                          Revision at) {
  const auto [a, b] =
      std::mismatch(source.kvs().begin(), source.kvs().end(),
                    target.kvs().begin(), target.kvs().end(), IsSameRow);
  const bool has_a = a != source.kvs().end();
  const bool has_b = b != target.kvs().end();
  if (!has_a && !has_b) return absl::OkStatus();
  const std::string& key =
      (!has_b || (has_a && a->key() < b->key()) ? a : b)->key();
  return MakeError(
      ErrorCode::kDataLoss,
      absl::StrCat(
          "key \"", absl::CHexEscape(key.substr(0, 200)),
          "\" differs between the source and this cluster at revision ", at,
          ": check the source with `etcdctl endpoint hashkv --cluster`, and "
          "start again with a new cluster"));
}

}  // namespace

// The target's page bounds the request to the source, because etcd counts the
// whole range of a request.
absl::Status StoreComparison::Step(StoreReader& source, StoreReader& target,
                                   Revision at) {
  constexpr int64_t kPageBytes = 4 << 20;
  constexpr int64_t kPageKeysMax = 5000;
  JACO_CHECK(!done_);
  etcdserverpb::RangeRequest request;
  request.set_key(next_key_);
  request.set_range_end(std::string(1, '\0'));
  request.set_revision(at);
  request.set_limit(page_keys_);
  const auto ours = target.Range(request);
  if (!ours.ok()) {  // The page may have been too large.
    return std::exchange(page_keys_, 1) > 1 ? absl::OkStatus() : ours.status();
  }
  const bool more = ours->more() && !ours->kvs().empty();
  if (more) request.set_range_end(ours->kvs().rbegin()->key() + '\0');
  request.set_limit(page_keys_ + 1);
  const auto theirs = source.Range(request);
  if (absl::IsOutOfRange(theirs.status())) return absl::OkStatus();
  if (!theirs.ok()) return theirs.status();
  if (absl::Status s = ComparePages(*theirs, *ours, at); !s.ok()) return s;
  keys_ += ours->kvs_size();
  done_ = !more;
  next_key_ = request.range_end();
  const auto bytes = static_cast<int64_t>(ours->ByteSizeLong());
  page_keys_ = std::clamp<int64_t>(page_keys_ * kPageBytes / (bytes + 1), 1,
                                   kPageKeysMax);
  return absl::OkStatus();
}

absl::Status CompareTotals(StoreReader& source, StoreReader& target) {
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_range_end(request.key());
  request.set_count_only(true);
  const auto ours = target.Range(request);
  if (!ours.ok()) return ours.status();
  const auto theirs = source.Range(request);
  if (!theirs.ok()) return theirs.status();
  if (ours->count() == theirs->count() &&
      ours->header().revision() == theirs->header().revision()) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorCode::kDataLoss,
      absl::StrCat("the source has ", theirs->count(), " keys at revision ",
                   theirs->header().revision(), ", but this cluster has ",
                   ours->count(), " at revision ", ours->header().revision()));
}

}  // namespace jaco::kv
