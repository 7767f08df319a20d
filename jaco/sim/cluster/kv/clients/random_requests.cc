#include "jaco/sim/cluster/kv/clients/random_requests.h"

#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/election.pb.h"
#include "jaco/kv/proto/lock.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/model/call_checker.h"
#include "jaco/sim/cluster/kv/model/key_space.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/request_rules.h"

namespace jaco::sim::key_api {

MessagePtr GrantOf(int64_t id, int64_t ttl) {
  pb::LeaseGrantRequest request;
  request.set_id(id);
  request.set_ttl(ttl);
  return Share(std::move(request));
}

MessagePtr AlarmOf(pb::AlarmRequest::AlarmAction action, pb::AlarmType type,
                   uint64_t member) {
  pb::AlarmRequest request;
  request.set_action(action);
  request.set_alarm(type);
  request.set_memberid(member);
  return Share(std::move(request));
}

pb::PutRequest PutOf(std::string key, std::string value, int64_t lease) {
  pb::PutRequest request;
  request.set_key(std::move(key));
  request.set_value(std::move(value));
  request.set_lease(lease);
  return request;
}

int64_t RandomRequests::Between(int64_t low, int64_t high) {
  return low + static_cast<int64_t>(
                   prng_.Below(static_cast<uint64_t>(high - low + 1)));
}

// Some names are prefixes or direct successors of others.
std::string RandomRequests::DrawKey() {
  constexpr absl::string_view kCommon[] = {"a", "b", "c"};
  constexpr absl::string_view kOdd[] = {
      {"a\0", 2},     "b/1",      "\xff", "",        "b\xff", {"a\0\1", 3},
      {"a\0\xff", 3}, "\xff\xff", "b/*",  "b/*\x80", "A"};
  const uint64_t choice = prng_.Below(profile_.keys);
  if (choice < std::size(kCommon))
    return absl::StrCat(kPlainKeys, kCommon[choice]);
  // Each seed has its own odd names. A star stands for a long common part.
  const absl::string_view name =
      kOdd[(profile_.salt + choice) % std::size(kOdd)];
  return kPlainKeys + absl::StrReplaceAll(name, {{"*", std::string(260, '-')}});
}

// Values compare as unsigned bytes, also after a zero byte.
std::string RandomRequests::DrawValue() {
  constexpr absl::string_view kHeads[] = {"v", "v", "v", {"v\0", 2}, "\xe9"};
  const absl::string_view head = kHeads[prng_.Below(std::size(kHeads))];
  return absl::StrCat(head, prng_.Below(100'000));
}

int64_t RandomRequests::DrawExtreme() {
  constexpr int64_t kExtremes[] = {INT64_MAX, INT64_MIN, -1, int64_t{1} << 31,
                                   (int64_t{1} << 32) + 2};
  return kExtremes[prng_.Below(std::size(kExtremes))];
}

// The third ID has the same low 32 bits as the first.
int64_t RandomRequests::DrawLeaseId() {
  constexpr int64_t kIds[] = {1, 256, INT64_MIN + 1, -1};
  return kIds[prng_.Below(std::size(kIds))];
}

Span RandomRequests::DrawSpan() {
  Span span = {DrawKey()};
  switch (prng_.Below(6)) {
    case 0:
      return {kPlainKeys, "{"};
    case 1:
      return {span.key, NoEnd()};
    case 2:
    case 3:
      span.end = DrawKey();
      if (span.end < span.key && prng_.Chance(7, 8))
        std::swap(span.key, span.end);
      if (prng_.Chance(1, 2)) span.end.push_back('\0');
      return span;
    default:
      return span;
  }
}

int64_t RandomRequests::DrawRevision() {
  if (prng_.Chance(1, 40)) return DrawExtreme();
  switch (prng_.Below(5)) {
    case 0:
      return state_.compacted;
    case 1:
      return state_.compacted + Between(-2, 1);
    case 2:
      return state_.revision + Between(-2, 2);
    case 3:
      return DrawRow({kPlainKeys, NoEnd()}).mod_revision();
    default:
      return Between(state_.compacted, state_.revision);
  }
}

// Most leases have one of a few IDs, which are therefore reused.
int64_t RandomRequests::DrawLease() {
  std::vector<int64_t> ids;
  for (const auto& [id, lease] : *state_.leases) {
    if (id <= kOwnLeasesMax) ids.push_back(id);
  }
  if (ids.empty() || prng_.Chance(1, 3)) return DrawLeaseId();
  return ids[prng_.Below(ids.size())];
}

const mvccpb::KeyValue& RandomRequests::DrawRow(const Span& span) {
  const KeySpace::Rows rows = keys_.Scan(span, state_.revision);
  const uint64_t choice = prng_.Below(rows.size());
  return rows.empty() ? mvccpb::KeyValue::default_instance() : *rows[choice];
}

pb::RangeRequest RandomRequests::DrawRange() {
  const Span span = prng_.Chance(1, 5) ? Span{kLockKeys, NoEnd()} : DrawSpan();
  auto range = RequestFor<pb::RangeRequest>(span);
  if (prng_.Chance(1, 3)) range.set_limit(Between(-1, 4));
  if (prng_.Chance(1, 32)) range.set_limit(DrawExtreme());
  if (span.end == NoEnd() && prng_.Chance(1, 8)) range.set_key(NoEnd());
  if (prng_.Chance(1, 4)) range.set_revision(DrawRevision());
  range.set_serializable(prng_.Chance(1, 4));
  range.set_keys_only(prng_.Chance(1, 6));
  range.set_count_only(prng_.Chance(1, 8));
  if (prng_.Chance(1, 3)) {
    range.set_sort_order(
        static_cast<pb::RangeRequest::SortOrder>(prng_.Below(3)));
    range.set_sort_target(
        static_cast<pb::RangeRequest::SortTarget>(prng_.Below(5)));
  }
  if (prng_.Chance(3, 4)) return range;
  if (prng_.Chance(1, 16)) range.set_max_mod_revision(DrawExtreme());
  if (prng_.Chance(1, 16)) range.set_min_create_revision(DrawExtreme());
  if (prng_.Chance(1, 3))
    range.set_min_mod_revision(DrawRow(span).mod_revision());
  if (prng_.Chance(1, 3))
    range.set_max_mod_revision(DrawRow(span).mod_revision());
  if (prng_.Chance(1, 3))
    range.set_min_create_revision(DrawRow(span).create_revision());
  if (prng_.Chance(1, 3))
    range.set_max_create_revision(DrawRow(span).create_revision());
  return range;
}

pb::PutRequest RandomRequests::DrawPut() {
  pb::PutRequest put;
  put.set_key(DrawKey());
  put.set_prev_kv(prng_.Chance(1, 3));
  if (prng_.Chance(1, 10)) {
    put.set_ignore_value(true);
  } else if (prng_.Chance(1, 10)) {
    put.set_value(DrawRow(DrawSpan()).value());  // Repeated or empty.
  } else {
    put.set_value(DrawValue());
  }
  if (prng_.Chance(1, 10)) {
    put.set_ignore_lease(true);
  } else if (prng_.Chance(1, 3)) {
    put.set_lease(DrawLease());
  }
  return put;
}

pb::DeleteRangeRequest RandomRequests::DrawDelete() {
  auto request = RequestFor<pb::DeleteRangeRequest>(
      prng_.Chance(1, 2) ? Span{DrawKey()} : DrawSpan());
  request.set_prev_kv(prng_.Chance(1, 2));
  return request;
}

pb::Compare RandomRequests::DrawCompare() {
  const Span span = prng_.Chance(1, 2) ? Span{DrawKey()} : DrawSpan();
  const mvccpb::KeyValue& row = DrawRow(span);
  const int64_t offset = prng_.Chance(1, 2) ? 0 : Between(-1, 1);
  auto compare = RequestFor<pb::Compare>(span);
  compare.set_result(static_cast<pb::Compare::CompareResult>(prng_.Below(4)));
  compare.set_target(static_cast<pb::Compare::CompareTarget>(prng_.Below(5)));
  switch (compare.target()) {
    case pb::Compare::VERSION:
      compare.set_version(row.version() + offset);
      break;
    case pb::Compare::CREATE:
      compare.set_create_revision(row.create_revision() + offset);
      break;
    case pb::Compare::MOD:
      compare.set_mod_revision(row.mod_revision() + offset);
      break;
    case pb::Compare::VALUE:
      compare.set_value(offset == 0  ? row.value()
                        : offset < 0 ? row.value().substr(0, 2)
                                     : DrawValue());
      break;
    default:
      compare.set_lease(row.lease() + offset);
  }
  // An operand that is missing or belongs to another target counts as zero.
  if (prng_.Chance(1, 16)) compare.clear_target_union();
  if (prng_.Chance(1, 16)) compare.set_mod_revision(DrawExtreme());
  return compare;
}

pb::TxnRequest RandomRequests::DrawTxn(bool writes, int depth) {
  pb::TxnRequest txn;
  for (int64_t i = Between(0, 2); i > 0; --i)
    *txn.add_compare() = DrawCompare();
  for (auto* branch : {txn.mutable_success(), txn.mutable_failure()}) {
    for (int64_t i = Between(0, 3 - depth); i > 0; --i) {
      pb::RequestOp& op = *branch->Add();
      const uint64_t die = prng_.Below(writes ? 9 : 4);
      if (die == 0 && depth < 2) {
        *op.mutable_request_txn() = DrawTxn(writes, depth + 1);
      } else if (die < 4) {
        *op.mutable_request_range() = DrawRange();
      } else if (die < 7) {
        *op.mutable_request_put() = DrawPut();
      } else {
        *op.mutable_request_delete_range() = DrawDelete();
      }
    }
  }
  return txn;
}

// Returns a transaction at or just beyond the limit on length or nesting.
pb::TxnRequest RandomRequests::DrawLongTxn() {
  pb::TxnRequest txn;
  pb::TxnRequest* inner = &txn;
  const bool is_deep = prng_.Chance(1, 4);
  const int64_t depth = is_deep ? kNestingLimit + Between(0, 1) : Between(0, 2);
  for (int64_t i = 0; i < depth; ++i) {
    inner = (is_deep || prng_.Chance(1, 2) ? inner->add_success()
                                           : inner->add_failure())
                ->mutable_request_txn();
  }
  *inner->add_success()->mutable_request_put() = DrawPut();
  if (is_deep) return txn;
  const bool compares = prng_.Chance(1, 2);
  for (int64_t i = kOperationsLimit - depth + Between(0, 1); i > 0; --i) {
    compares
        ? inner->add_compare()->set_key(kPlainKeys)
        : inner->add_failure()->mutable_request_range()->set_key(kPlainKeys);
  }
  if (prng_.Chance(1, 2))
    inner->mutable_success()->Swap(inner->mutable_failure());
  return txn;
}

MessagePtr RandomRequests::DrawInvalid() {
  pb::RequestOp op;
  const bool is_variant = prng_.Chance(1, 2);
  const auto outside = [this](int values) {
    return prng_.Chance(1, 2) ? values : -1;
  };
  switch (prng_.Below(17)) {
    case 0:
      op.mutable_request_range()->set_range_end(DrawSpan().end);
      break;
    case 1:
      op.mutable_request_put();
      break;
    case 2:
      op.mutable_request_delete_range()->set_range_end(DrawSpan().end);
      break;
    case 3:
      (*op.mutable_request_put() = PutOf(DrawKey(), "v"))
          .set_ignore_value(true);
      break;
    case 4:
      (*op.mutable_request_put() = PutOf(DrawKey(), "v", 1))
          .set_ignore_lease(true);
      break;
    case 5: {
      pb::RangeRequest& range = *op.mutable_request_range() = DrawRange();
      is_variant ? range.set_sort_order(
                       static_cast<pb::RangeRequest::SortOrder>(outside(3)))
                 : range.set_sort_target(
                       static_cast<pb::RangeRequest::SortTarget>(outside(5)));
      break;
    }
    case 6:
      op.mutable_request_txn()->add_compare();
      break;
    case 7: {
      pb::Compare& compare = *op.mutable_request_txn()->add_compare() =
          DrawCompare();
      is_variant ? compare.set_result(
                       static_cast<pb::Compare::CompareResult>(outside(4)))
                 : compare.set_target(
                       static_cast<pb::Compare::CompareTarget>(outside(5)));
      break;
    }
    case 8:
      return Share(DrawLongTxn());
    case 9:
      return GrantOf(DrawLease(), is_variant ? kTtlLimit + 1 : INT64_MAX);
    case 10:
      return Share(v3lockpb::UnlockRequest());
    case 11:
      return Share(v3electionpb::ProclaimRequest());
    case 12:
      return Share(v3electionpb::ResignRequest());
    case 13:
      break;    // The empty operation.
    default: {  // A put may or may not fall into one of several overlapping
                // ranges.
      auto& branch = *op.mutable_request_txn()->mutable_failure();
      for (int i = 0; i < 3; ++i)
        *branch.Add()->mutable_request_delete_range() = DrawDelete();
      *branch.Add()->mutable_request_put() = DrawPut();
      if (is_variant) return Share(op.request_txn());
    }
  }
  if (prng_.Chance(1, 2)) {
    if (op.has_request_range()) return Share(op.request_range());
    if (op.has_request_put()) return Share(op.request_put());
    if (op.has_request_delete_range()) return Share(op.request_delete_range());
  }
  pb::TxnRequest txn = DrawTxn(/*writes=*/true, /*depth=*/1);
  *(prng_.Chance(1, 2) ? txn.add_success() : txn.add_failure()) = std::move(op);
  return Share(std::move(txn));
}

pb::WatchCreateRequest RandomRequests::DrawWatch() {
  Span span = DrawSpan();
  if (prng_.Chance(1, 8)) span = {kLockKeys, NoEnd()};
  if (prng_.Chance(1, 16)) span.key.clear();
  auto watch = RequestFor<pb::WatchCreateRequest>(span);
  if (prng_.Chance(2, 3)) watch.set_start_revision(DrawRevision());
  if (prng_.Chance(1, 8))
    watch.set_start_revision(state_.revision + Between(1, 12));
  if (prng_.Chance(1, 4)) watch.set_watch_id(Between(1, 5));
  if (prng_.Chance(1, 32)) watch.set_watch_id((int64_t{1} << 32) + 1);
  // Filters may repeat, and an unknown one is ignored.
  while (prng_.Chance(1, 3)) {
    watch.add_filters(
        static_cast<pb::WatchCreateRequest::FilterType>(prng_.Below(5) / 2));
  }
  watch.set_prev_kv(prng_.Chance(1, 2));
  watch.set_progress_notify(prng_.Chance(1, 3));
  watch.set_fragment(prng_.Chance(1, 4));
  return watch;
}

MessagePtr RandomRequests::For(absl::string_view operation) {
  if (operation == "etcd-put") return Share(DrawPut());
  if (operation == "etcd-range") return Share(DrawRange());
  if (operation == "etcd-delete") return Share(DrawDelete());
  if (operation == "etcd-read-txn") return Share(DrawTxn(false, 0));
  if (operation == "etcd-invalid") return DrawInvalid();
  if (operation == "etcd-txn") {
    // Draw twice, or too many transactions would have a duplicate key.
    const MessagePtr txn = Share(DrawTxn(true, 0));
    return Validate(*txn).has_value() ? Share(DrawTxn(true, 0)) : txn;
  }
  if (operation == "etcd-grant") {
    if (prng_.Chance(1, 16)) return GrantOf(-5, kTtlLimit);
    const int64_t id = prng_.Chance(1, 5) ? 0 : DrawLeaseId();
    if (prng_.Chance(1, 32)) return GrantOf(id, INT64_MIN);
    return GrantOf(id, prng_.Chance(1, 8) ? Between(-1, 1) : Between(2, 4));
  }
  if (operation == "etcd-revoke") {
    return LeaseRequest<pb::LeaseRevokeRequest>(DrawLease());
  }
  if (operation == "etcd-leases") return Share(pb::LeaseLeasesRequest());
  if (operation == "etcd-ttl") {
    pb::LeaseTimeToLiveRequest request;
    request.set_id(DrawLease());
    request.set_keys(prng_.Chance(3, 4));
    return Share(std::move(request));
  }
  return DrawMaintenance(operation);
}

MessagePtr RandomRequests::DrawMaintenance(absl::string_view operation) {
  if (operation == "etcd-compact") {
    int64_t revision = DrawRevision();
    if (prng_.Chance(1, 3)) {  // Compact at the latest deletion.
      revision = state_.revision;
      while (revision > 1 &&
             keys_.EventsOf(revision).back().type() == mvccpb::Event::PUT) {
        --revision;
      }
    }
    pb::CompactionRequest request;
    request.set_revision(revision);
    request.set_physical(prng_.Chance(1, 2));
    return Share(std::move(request));
  }
  if (operation == "etcd-defragment") return Share(pb::DefragmentRequest());
  if (operation == "etcd-hash") {
    if (prng_.Chance(1, 8)) return Share(pb::HashRequest());
    // Rounding makes different members hash the same revision.
    pb::HashKVRequest request;
    request.set_revision(prng_.Chance(1, 2) ? state_.revision / 16 * 16
                                            : DrawRevision());
    if (prng_.Chance(1, 8)) request.clear_revision();
    return Share(std::move(request));
  }
  if (operation == "etcd-evict") {  // Remove a holder or a waiter of a lock.
    const mvccpb::KeyValue& contender = DrawRow({kLockKeys, kBulkKeys});
    if (prng_.Chance(1, 2)) {
      return LeaseRequest<pb::LeaseRevokeRequest>(contender.lease());
    }
    v3lockpb::UnlockRequest request;
    request.set_key(contender.key());
    return Share(std::move(request));
  }
  JACO_CHECK_MSG(operation == "etcd-status", operation);
  if (prng_.Chance(1, 2)) return Share(pb::StatusRequest());
  if (prng_.Chance(3, 4)) {
    return AlarmOf(pb::AlarmRequest::GET,
                   static_cast<pb::AlarmType>(prng_.Below(3)), 0);
  }
  pb::DowngradeRequest request;
  request.set_action(
      static_cast<pb::DowngradeRequest::DowngradeAction>(prng_.Below(3)));
  constexpr const char* kVersions[] = {"3.5", "3.5.0", "3", "3.x", ""};
  request.set_version(kVersions[prng_.Below(std::size(kVersions))]);
  return Share(std::move(request));
}

}  // namespace jaco::sim::key_api
