// Tests writes that share a log entry.

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <variant>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/kv/proto/error.h"
#include "jaco/sim/cluster/server/testing/keys_cluster.h"

namespace jaco::server {
namespace {

class WriteGroupTest : public KeysTest {
 protected:
  void Adjust(NodeNumber /*node*/, ServerOptions* options) override {
    KeepRowsInSmallFiles(options);
    options->keys.waiting_bytes_max = 20'000;
  }
  void PutTogether(NodeNumber node, size_t count, size_t bytes = 1) {
    for (size_t i = 0; i < count; ++i) {
      PutSoon(node, absl::StrCat("k", ++keys_), std::string(bytes, 'v'));
    }
  }
  uint64_t LastIndex() { return At(Leader()).raft()->last().index.value(); }
  NodeNumber Follower() { return static_cast<NodeNumber>(1 + Leader() % 3); }

  int keys_ = 0;
};

TEST_F(WriteGroupTest, EachWriteHasItsOwnRevisionOrError) {
  FoundWithKeys(3);
  for (const NodeNumber node : {Leader(), Follower()}) {
    Put(node, "first", "v");
    const uint64_t index = LastIndex();
    const int64_t revision = At(node).keys().header().revision();
    std::map<int, int64_t> revisions;
    for (const int i : {0, 1, 2}) {
      At(node).keys().Write(
          PutOf("k", "v", /*lease=*/i % 2), [&, i](const auto& response) {
            revisions[i] = response.ok()
                               ? std::get<etcdserverpb::PutResponse>(*response)
                                     .header()
                                     .revision()
                               : -1;
          });
    }
    Run(Seconds(1));
    EXPECT_EQ(LastIndex(), index + 1);
    EXPECT_EQ(revisions, (std::map<int, int64_t>{
                             {0, revision + 1}, {1, -1}, {2, revision + 2}}));
  }
  ExpectSameEverywhere();
}

TEST_F(WriteGroupTest, UnknownFieldsDoNotReachTheLog) {
  FoundWithKeys(1);
  kv::Command command;
  etcdserverpb::TxnRequest& txn = *command.mutable_txn();
  const auto with_key = [](auto* request) {
    request->set_key("k");
    return request;
  };
  const auto expect_dropped = [&](google::protobuf::Message* part) {
    auto& unknown = *part->GetReflection()->MutableUnknownFields(part);
    unknown.AddLengthDelimited(900, "unknown field");
    ASSERT_TRUE(Write(1, command).ok());
    const std::string& logged =
        At(1).raft()->log().At(raft::LogIndex(LastIndex()))->data;
    EXPECT_TRUE(absl::StrContains(logged, "the value"));
    EXPECT_FALSE(absl::StrContains(logged, "unknown field"))
        << part->GetTypeName();
    unknown.Clear();
  };
  auto* put = with_key(txn.add_success()->mutable_request_put());
  put->set_value("the value");
  expect_dropped(put);
  expect_dropped(&txn);
  expect_dropped(txn.mutable_success(0));
  expect_dropped(with_key(txn.add_compare()));
  expect_dropped(with_key(txn.add_failure()->mutable_request_range()));
  expect_dropped(with_key(txn.add_failure()->mutable_request_delete_range()));
  expect_dropped(
      with_key(txn.add_failure()->mutable_request_txn()->add_compare()));
}

TEST_F(WriteGroupTest, AClusterWithAnOlderMemberHasNoGroups) {
  levels_[3] = 8;
  FoundWithKeys(3);
  Put(1, "first", "v");
  const uint64_t index = LastIndex();
  PutTogether(1, 5);
  Run(Seconds(1));
  EXPECT_EQ(LastIndex(), index + 5);
}

TEST_F(WriteGroupTest, AFollowerRespondsOnceItsOwnStoreHasTheResults) {
  FoundWithKeys(3);
  const NodeNumber node = Follower();
  processes_.at(node)->disk.StallUntil(env::Lane::kLog,
                                       queue_.now() + Seconds(2));
  PutTogether(node, 5);
  Run(Seconds(1));
  EXPECT_EQ(All(Leader()).size(), 5u);
  EXPECT_EQ(expected_.size(), 0u);
  Run(Seconds(2));
  EXPECT_EQ(expected_.size(), 5u);
}

TEST_F(WriteGroupTest, AGroupThatOverfillsTheWriteBufferSurvivesACrashWhole) {
  FoundWithKeys(3);
  const NodeNumber node = Follower();
  for (int round = 0; round < 12; ++round) {
    PutTogether(Leader(), 30, 1000);
    Run(Milliseconds(round));
    PowerLoss(node);
    Start(node);
    Run(Seconds(1));
  }
  EXPECT_EQ(expected_.size(), 360u);
  ExpectSameEverywhere();
}

TEST_F(KeysTest, ABacklogOfGroupsIsAppliedInSeveralBatches) {
  FoundWithKeys(1);
  Put(1, "first", "v");
  std::map<Instant, int> responses;
  for (int i = 0; i < 3 * KvApplier::kGroupedWritesPerBatch; ++i) {
    At(1).keys().Write(PutOf("k", "v"), [&](const auto& response) {
      if (response.ok()) ++responses[queue_.now()];
    });
  }
  Run(Seconds(1));
  ASSERT_EQ(responses.size(), 3u);
  for (const auto& [time, count] : responses) {
    EXPECT_EQ(count, KvApplier::kGroupedWritesPerBatch);
  }
}

TEST_F(WriteGroupTest, TheLimitOnPendingWritesCountsEachMember) {
  FoundWithKeys(1);
  Put(1, "first", "v");
  processes_.at(1)->disk.StallUntil(queue_.now() + Seconds(1));
  PutTogether(1, ReplicatedKv::kPendingWritesMax);
  EXPECT_EQ(etcd::ErrorOf(Write(1, PutOf("k", "v")).status()),
            etcd::Error::kTooManyRequests);
}

}  // namespace
}  // namespace jaco::server
