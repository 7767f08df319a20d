// Compares random transactions with a naive model: a map that is copied on
// every change.

#include <gtest/gtest.h>
#include <rapidcheck.h>
#include <rapidcheck/gtest.h>

#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/kv/mvcc/testing.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::kv {
namespace {

using etcdserverpb::Compare;
using etcdserverpb::RangeRequest;
using etcdserverpb::RequestOp;
using etcdserverpb::ResponseOp;
using etcdserverpb::TxnRequest;
using etcdserverpb::TxnResponse;
using mvccpb::KeyValue;

using RequestOps = google::protobuf::RepeatedPtrField<RequestOp>;
using Content = std::map<std::string, KeyValue>;

constexpr char kDuplicate[] =
    "error 3 etcdserver: duplicate key given in txn request";

std::string AnyKey() { return std::string(1, *rc::gen::inRange('a', 'f')); }

// Returns a random range end: empty, a single zero byte or a key.
std::string AnyEnd() {
  switch (*rc::gen::inRange(0, 4)) {
    case 0:
      return std::string(1, '\0');
    case 1:
      return AnyKey();
    default:
      return "";
  }
}

Compare AnyCompare() {
  Compare compare;
  compare.set_key(AnyKey());
  compare.set_range_end(AnyEnd());
  compare.set_target(
      static_cast<Compare::CompareTarget>(*rc::gen::inRange(0, 4)));
  compare.set_result(
      static_cast<Compare::CompareResult>(*rc::gen::inRange(0, 4)));
  const int64_t number = *rc::gen::inRange(0, 5);
  switch (compare.target()) {
    case Compare::VERSION:
      compare.set_version(number);
      break;
    case Compare::CREATE:
      compare.set_create_revision(number);
      break;
    case Compare::MOD:
      compare.set_mod_revision(number);
      break;
    default:
      compare.set_value(absl::StrCat(number));
  }
  return compare;
}

void MakeRange(RangeRequest* range) {
  range->set_key(AnyKey());
  range->set_range_end(AnyEnd());
  range->set_limit(*rc::gen::inRange(0, 4));
  range->set_sort_target(
      static_cast<RangeRequest::SortTarget>(*rc::gen::inRange(0, 5)));
  range->set_sort_order(
      static_cast<RangeRequest::SortOrder>(*rc::gen::inRange(0, 3)));
  range->set_keys_only(*rc::gen::inRange(0, 4) == 0);
  range->set_count_only(*rc::gen::inRange(0, 6) == 0);
  range->set_min_mod_revision(*rc::gen::inRange(0, 4));
  range->set_max_create_revision(*rc::gen::inRange(0, 8));
}

TxnRequest AnyTxn(int depth);

void AddOperations(int depth, RequestOps* operations) {
  const int count = *rc::gen::inRange(0, 4);
  for (int i = 0; i < count; ++i) {
    RequestOp* operation = operations->Add();
    const int kind = *rc::gen::inRange(0, depth > 0 ? 7 : 6);
    if (kind < 3) {
      auto* put = operation->mutable_request_put();
      put->set_key(AnyKey());
      put->set_value(absl::StrCat(*rc::gen::inRange(0, 5)));
      put->set_prev_kv(*rc::gen::arbitrary<bool>());
    } else if (kind < 5) {
      MakeRange(operation->mutable_request_range());
    } else if (kind < 6) {
      auto* deletion = operation->mutable_request_delete_range();
      deletion->set_key(AnyKey());
      deletion->set_range_end(AnyEnd());
      deletion->set_prev_kv(*rc::gen::arbitrary<bool>());
    } else {
      *operation->mutable_request_txn() = AnyTxn(depth - 1);
    }
  }
}

TxnRequest AnyTxn(int depth) {
  TxnRequest txn;
  const int compares = *rc::gen::inRange(0, 3);
  for (int i = 0; i < compares; ++i) *txn.add_compare() = AnyCompare();
  AddOperations(depth, txn.mutable_success());
  AddOperations(depth, txn.mutable_failure());
  return txn;
}

bool InRange(const std::string& key, const std::string& begin,
             const std::string& end) {
  if (end.empty()) return key == begin;
  return key >= begin && (end == std::string(1, '\0') || key < end);
}

class Model {
 public:
  // Applies `request` and returns the result formatted as by `TestKvStore::Do`.
  std::string Apply(const TxnRequest& request) {
    if (Collides(request.success()) || Collides(request.failure())) {
      return kDuplicate;
    }
    before_ = content_;
    changed_ = false;
    TxnResponse response = Run(request);
    revision_ += changed_ ? 1 : 0;
    response.mutable_header()->set_revision(revision_);
    return testing::Line(response);
  }

 private:
  // A put or a delete. `end` is empty for a put.
  struct Write {
    bool is_put;
    std::string key;
    std::string end;
  };

  static std::vector<Write> Writes(const RequestOp& operation) {
    if (operation.has_request_put()) {
      return {{true, operation.request_put().key(), ""}};
    }
    if (operation.has_request_delete_range()) {
      const auto& deletion = operation.request_delete_range();
      return {{false, deletion.key(), deletion.range_end()}};
    }
    std::vector<Write> writes;
    for (const auto* branch : {&operation.request_txn().success(),
                               &operation.request_txn().failure()}) {
      for (const RequestOp& inner : *branch) {
        for (Write& write : Writes(inner)) writes.push_back(std::move(write));
      }
    }
    return writes;
  }

  static bool Collide(const Write& a, const Write& b) {
    if (a.is_put && b.is_put) return a.key == b.key;
    if (a.is_put) return InRange(a.key, b.key, b.end);
    return b.is_put && InRange(b.key, a.key, a.end);
  }

  static bool Collides(const RequestOps& operations) {
    for (int i = 0; i < operations.size(); ++i) {
      if (Collides(operations[i].request_txn().success()) ||
          Collides(operations[i].request_txn().failure())) {
        return true;
      }
      for (int j = 0; j < i; ++j) {
        for (const Write& a : Writes(operations[i])) {
          for (const Write& b : Writes(operations[j])) {
            if (Collide(a, b)) return true;
          }
        }
      }
    }
    return false;
  }

  static int Sign(int64_t a, int64_t b) { return a < b ? -1 : (a > b ? 1 : 0); }

  static bool Holds(const Compare& compare, const KeyValue& kv) {
    int sign = 0;
    if (compare.target() == Compare::VERSION) {
      sign = Sign(kv.version(), compare.version());
    } else if (compare.target() == Compare::CREATE) {
      sign = Sign(kv.create_revision(), compare.create_revision());
    } else if (compare.target() == Compare::MOD) {
      sign = Sign(kv.mod_revision(), compare.mod_revision());
    } else {
      sign = Sign(kv.value().compare(compare.value()), 0);
    }
    return compare.result() == Compare::EQUAL     ? sign == 0
           : compare.result() == Compare::GREATER ? sign > 0
           : compare.result() == Compare::LESS    ? sign < 0
                                                  : sign != 0;
  }

  bool Holds(const Compare& compare) const {
    bool any = false;
    for (const auto& [key, kv] : before_) {
      if (!InRange(key, compare.key(), compare.range_end())) continue;
      any = true;
      if (!Holds(compare, kv)) return false;
    }
    return any ||
           (compare.target() != Compare::VALUE && Holds(compare, KeyValue()));
  }

  TxnResponse Run(const TxnRequest& request) {
    TxnResponse response;
    bool succeeded = true;
    for (const Compare& compare : request.compare()) {
      succeeded = succeeded && Holds(compare);
    }
    response.set_succeeded(succeeded);
    for (const RequestOp& operation :
         succeeded ? request.success() : request.failure()) {
      Run(operation, response.add_responses());
    }
    return response;
  }

  void Run(const RequestOp& operation, ResponseOp* out) {
    if (operation.has_request_txn()) {
      *out->mutable_response_txn() = Run(operation.request_txn());
      out->mutable_response_txn()->mutable_header();
    } else if (operation.has_request_put()) {
      Put(operation.request_put(), out->mutable_response_put());
    } else if (operation.has_request_range()) {
      Range(operation.request_range(), out->mutable_response_range());
    } else {
      Delete(operation.request_delete_range(),
             out->mutable_response_delete_range());
    }
  }

  void Put(const etcdserverpb::PutRequest& put,
           etcdserverpb::PutResponse* out) {
    KeyValue& kv = content_[put.key()];
    if (put.prev_kv() && kv.version() > 0) *out->mutable_prev_kv() = kv;
    changed_ = true;
    if (kv.version() == 0) kv.set_create_revision(revision_ + 1);
    kv.set_key(put.key());
    kv.set_mod_revision(revision_ + 1);
    kv.set_version(kv.version() + 1);
    kv.set_value(put.value());
    out->mutable_header()->set_revision(revision_ + 1);
  }

  void Delete(const etcdserverpb::DeleteRangeRequest& deletion,
              etcdserverpb::DeleteRangeResponse* out) {
    int64_t deleted = 0;
    for (auto it = content_.begin(); it != content_.end();) {
      if (!InRange(it->first, deletion.key(), deletion.range_end())) {
        ++it;
        continue;
      }
      ++deleted;
      if (deletion.prev_kv()) *out->add_prev_kvs() = it->second;
      it = content_.erase(it);
      changed_ = true;
    }
    out->set_deleted(deleted);
    out->mutable_header()->set_revision(revision_ + (changed_ ? 1 : 0));
  }

  void Range(const RangeRequest& range, etcdserverpb::RangeResponse* out) {
    out->mutable_header()->set_revision(revision_ + (changed_ ? 1 : 0));
    // Ordered by the sort field, encoded as a comparable string, then by key.
    std::map<std::pair<std::string, std::string>, KeyValue> sorted;
    int64_t count = 0;
    for (const auto& [key, kv] : content_) {
      if (!InRange(key, range.key(), range.range_end())) continue;
      ++count;
      if (kv.mod_revision() < range.min_mod_revision()) continue;
      if (range.max_create_revision() != 0 &&
          kv.create_revision() > range.max_create_revision()) {
        continue;
      }
      sorted[{SortKey(range.sort_target(), kv), key}] = kv;
    }
    out->set_count(count);
    if (range.count_only()) return;
    std::vector<KeyValue> kvs;
    kvs.reserve(sorted.size());
    for (auto& [order, kv] : sorted) kvs.push_back(kv);
    if (range.sort_order() == RangeRequest::DESCEND) {
      kvs = {kvs.rbegin(), kvs.rend()};
    }
    for (KeyValue& kv : kvs) {
      if (range.limit() > 0 && out->kvs_size() == range.limit()) {
        out->set_more(true);
        break;
      }
      if (range.keys_only()) kv.clear_value();
      *out->add_kvs() = kv;
    }
  }

  static std::string SortKey(RangeRequest::SortTarget target,
                             const KeyValue& kv) {
    const auto text = [](int64_t n) { return absl::StrCat(1'000'000 + n); };
    if (target == RangeRequest::VERSION) return text(kv.version());
    if (target == RangeRequest::CREATE) return text(kv.create_revision());
    if (target == RangeRequest::MOD) return text(kv.mod_revision());
    return target == RangeRequest::VALUE ? kv.value() : "";
  }

  Content content_;
  Content before_;  // The content before the current transaction.
  int64_t revision_ = 1;
  bool changed_ = false;
};

RC_GTEST_PROP(TxnProperty, AnswersAreThoseOfTheModel, ()) {
  const int64_t rows_max = *rc::gen::inRange(1, 4);
  testing::TestKvStore store(rows_max);
  Model model;
  const int count = *rc::gen::inRange(1, 40);
  int refused = 0;
  for (int i = 0; i < count; ++i) {
    Command command;
    *command.mutable_txn() = AnyTxn(2);
    const std::string expected = model.Apply(command.txn());
    refused += expected == kDuplicate ? 1 : 0;
    RC_ASSERT(store.Do(command.ShortDebugString()) == expected);
    // A standalone range request is read in slices and must match the model
    // too.
    RangeRequest range;
    MakeRange(&range);
    TxnRequest read;
    *read.add_success()->mutable_request_range() = range;
    *command.mutable_txn() = read;
    const auto sliced = store.Range(range);
    RC_ASSERT(sliced.ok());
    TxnResponse whole;
    *whole.add_responses()->mutable_response_range() = *sliced;
    whole.set_succeeded(true);
    *whole.mutable_header() = sliced->header();
    RC_ASSERT(model.Apply(read) == testing::Line(whole));
  }
  RC_TAG(refused > 0 ? "some refused" : "none refused");
}

}  // namespace
}  // namespace jaco::kv
