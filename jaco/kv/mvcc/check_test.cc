#include "jaco/kv/mvcc/check.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/kv/mvcc/testing.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::kv {
namespace {

using etcd::Error;
using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;

RequestOp Put(const std::string& key) {
  RequestOp operation;
  operation.mutable_request_put()->set_key(key);
  return operation;
}

RequestOp Delete(const std::string& key, const std::string& end) {
  RequestOp operation;
  operation.mutable_request_delete_range()->set_key(key);
  operation.mutable_request_delete_range()->set_range_end(end);
  return operation;
}

// Returns a transaction with `outer` operations. The last operation is a nested
// transaction with `inner` operations.
TxnRequest Nested(int outer, int inner) {
  TxnRequest txn;
  for (int i = 1; i < outer; ++i) {
    *txn.add_success() = Put(absl::StrCat("outer", i));
  }
  TxnRequest* within = txn.add_success()->mutable_request_txn();
  for (int i = 0; i < inner; ++i) {
    *within->add_failure() = Put(absl::StrCat("inner", i));
  }
  return txn;
}

TEST(CheckTest, InnerTransactionsHaveTheRestOfTheOperations) {
  EXPECT_TRUE(Check(Nested(1, 127)).ok());
  EXPECT_EQ(etcd::ErrorOf(Check(Nested(1, 128))), Error::kTooManyOperations);
  EXPECT_TRUE(Check(Nested(2, 126)).ok());
  EXPECT_EQ(etcd::ErrorOf(Check(Nested(2, 127))), Error::kTooManyOperations);
}

TEST(CheckTest, DuplicatesAreFoundAcrossInnerTransactions) {
  TxnRequest txn;
  *txn.add_success() = Put("a");
  TxnRequest* inner = txn.add_success()->mutable_request_txn();
  *inner->add_success() = Put("b");
  *inner->add_failure() = Put("b");
  EXPECT_TRUE(Check(txn).ok()) << "either branch runs, not both";
  *inner->add_failure() = Delete("a", "b");
  EXPECT_EQ(etcd::ErrorOf(Check(txn)), Error::kDuplicateKey);
}

TEST(CheckTest, DuplicatesAreFoundInAnyOrder) {
  for (const bool put_first : {true, false}) {
    TxnRequest txn;
    if (put_first) *txn.add_success() = Put("b");
    *txn.add_success() = Delete("a", std::string(1, '\0'));
    if (!put_first) *txn.add_success() = Put("b");
    EXPECT_EQ(etcd::ErrorOf(Check(txn)), Error::kDuplicateKey);
  }
}

TEST(CheckTest, DeletesMayOverlap) {
  TxnRequest txn;
  *txn.add_success() = Delete("a", "c");
  *txn.add_success() = Delete("d", "f");
  *txn.add_success() = Delete("b", "e");
  *txn.add_success() = Put("f");
  EXPECT_TRUE(Check(txn).ok());
  *txn.add_success() = Put("c");
  EXPECT_EQ(etcd::ErrorOf(Check(txn)), Error::kDuplicateKey);
}

TEST(CheckTest, RefusesFormsOfSingleRequests) {
  testing::TestKvStore store;
  EXPECT_EQ(store.Do("delete_range { }"),
            "error 3 etcdserver: key is not provided");
  EXPECT_EQ(store.Do("put { key: 'k' lease: 1 ignore_lease: true }"),
            "error 3 etcdserver: lease is provided");
  EXPECT_EQ(store.Do("txn { compare { } }"),
            "error 3 etcdserver: key is not provided");
  etcdserverpb::RangeRequest range;
  range.set_key("k");
  range.set_sort_order(static_cast<etcdserverpb::RangeRequest::SortOrder>(3));
  EXPECT_EQ(etcd::ErrorOf(Check(range)), Error::kSortOptionInvalid);
}

TEST(CheckTest, RejectsUnknownComparisons) {
  TxnRequest txn;
  txn.add_compare()->set_key("k");
  txn.mutable_compare(0)->set_target(
      static_cast<etcdserverpb::Compare::CompareTarget>(9));
  EXPECT_EQ(Check(txn).code(), absl::StatusCode::kInvalidArgument);
}

TEST(CheckTest, CommandsHaveTheSizeThatEtcdAllows) {
  Command command;
  command.mutable_put()->set_key("key");
  command.mutable_put()->set_value(std::string(1'572'764, 'x'));
  EXPECT_TRUE(CheckSize(command).ok());
  command.mutable_put()->set_value(std::string(1'572'844, 'x'));
  EXPECT_EQ(etcd::ErrorOf(CheckSize(command)), Error::kRequestTooLarge);
}

}  // namespace
}  // namespace jaco::kv
