#include "jaco/sim/cluster/kv/key_requests.h"

#include <utility>

#include "absl/strings/str_cat.h"

namespace jaco::sim {
namespace {

using etcdserverpb::Compare;
using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;

constexpr int kDepthMax = 2;

std::string KeyAt(uint64_t number) {
  return absl::StrCat("k", number % KeyRequests::kKeys);
}

}  // namespace

std::string KeyRequests::DrawKey() { return KeyAt(prng_.Below(kKeys)); }

TxnRequest KeyRequests::Draw(absl::string_view what, Prng prng,
                             int64_t compacted, int64_t newest) {
  prng_ = prng;
  if (what == "swap") return DrawSwap();
  if (what == "transaction") return DrawTxn(0);
  TxnRequest request;
  RequestOp& only = *request.add_success();
  if (what == "put") {
    *only.mutable_request_put() = PutOf(DrawKey());
  } else if (what == "delete") {
    *only.mutable_request_delete_range() = DrawDeletion();
  } else {
    *only.mutable_request_range() = DrawRange(compacted, newest);
  }
  return request;
}

etcdserverpb::RangeRequest KeyRequests::DrawRange(int64_t compacted,
                                                  int64_t newest) {
  etcdserverpb::RangeRequest range;
  range.set_key(DrawKey());
  if (prng_.Chance(1, 2)) range.set_range_end("l");
  if (prng_.Chance(1, 8))
    range.set_limit(1 + static_cast<int64_t>(prng_.Below(kKeys)));
  if (prng_.Chance(1, 4)) range.set_serializable(true);
  if (prng_.Chance(1, 8) && newest > compacted) {
    range.set_revision(static_cast<int64_t>(prng_.Between(
        static_cast<uint64_t>(compacted) + 1, static_cast<uint64_t>(newest))));
  }
  return range;
}

etcdserverpb::PutRequest KeyRequests::PutOf(std::string key) {
  etcdserverpb::PutRequest put;
  put.set_key(std::move(key));
  put.set_value(absl::StrCat(name_, "/", ++puts_));
  put.set_prev_kv(prng_.Chance(1, 4));
  return put;
}

etcdserverpb::DeleteRangeRequest KeyRequests::DrawDeletion() {
  etcdserverpb::DeleteRangeRequest deletion;
  deletion.set_key(DrawKey());
  if (prng_.Chance(1, 4)) deletion.set_range_end("l");
  deletion.set_prev_kv(prng_.Chance(1, 4));
  return deletion;
}

// Returns a compare-and-swap that reads the key if the comparison fails.
TxnRequest KeyRequests::DrawSwap() {
  TxnRequest request;
  const std::string key = DrawKey();
  const mvccpb::KeyValue& known = known_[key];
  Compare& compare = *request.add_compare();
  compare.set_key(key);
  if (known.mod_revision() != 0 && prng_.Chance(1, 2)) {
    compare.set_target(Compare::VALUE);
    compare.set_value(known.value());
  } else {
    compare.set_target(Compare::MOD);
    compare.set_mod_revision(known.mod_revision());
  }
  *request.add_success()->mutable_request_put() = PutOf(key);
  request.add_failure()->mutable_request_range()->set_key(key);
  return request;
}

TxnRequest KeyRequests::DrawTxn(int depth) {
  if (depth == 0) next_key_ = prng_.Below(kKeys);
  TxnRequest request;
  for (uint64_t i = prng_.Below(3); i > 0; --i) {
    DrawCompare(request.add_compare());
  }
  for (uint64_t i = prng_.Between(1, 3); i > 0; --i) {
    DrawOp(depth, request.add_success());
  }
  if (prng_.Chance(1, 2)) DrawOp(depth, request.add_failure());
  return request;
}

void KeyRequests::DrawOp(int depth, RequestOp* op) {
  const uint64_t die = prng_.Below(8);
  const bool has_keys = next_key_ < 2 * kKeys;
  if (die == 0 && depth < kDepthMax) {
    *op->mutable_request_txn() = DrawTxn(depth + 1);
  } else if (die < 4 || !has_keys) {
    op->mutable_request_range()->set_key(DrawKey());
    if (die == 1) op->mutable_request_range()->set_range_end("l");
  } else if (die < 7) {
    *op->mutable_request_put() = PutOf(KeyAt(next_key_++));
  } else {
    op->mutable_request_delete_range()->set_key(KeyAt(next_key_++));
  }
}

void KeyRequests::DrawCompare(Compare* compare) {
  const std::string key = DrawKey();
  const mvccpb::KeyValue& known = known_[key];
  compare->set_key(key);
  compare->set_result(static_cast<Compare::CompareResult>(prng_.Below(4)));
  switch (prng_.Below(4)) {
    case 0:
      compare->set_target(Compare::VERSION);
      compare->set_version(known.version());
      break;
    case 1:
      compare->set_target(Compare::CREATE);
      compare->set_create_revision(known.create_revision());
      break;
    case 2:
      compare->set_target(Compare::MOD);
      compare->set_mod_revision(known.mod_revision());
      break;
    default:
      compare->set_target(Compare::VALUE);
      compare->set_value(known.value());
  }
}

void KeyRequests::Learn(const etcdserverpb::TxnResponse& response) {
  for (const auto& op : response.responses()) {
    for (const mvccpb::KeyValue& kv : op.response_range().kvs()) {
      known_[kv.key()] = kv;
    }
    if (op.has_response_txn()) Learn(op.response_txn());
  }
}

}  // namespace jaco::sim
