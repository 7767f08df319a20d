#include "jaco/kv/mvcc/importer.h"

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gmock/gmock.h"
#include "google/protobuf/text_format.h"
#include "gtest/gtest.h"
#include "jaco/kv/mvcc/lost_revisions.h"
#include "jaco/kv/mvcc/testing.h"

namespace jaco::kv::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::string PutAt(Revision revision, const std::string& key, int lease = 0) {
  return absl::StrCat(
      "events { kv { key: '", key,
      "' value: 'v' version: 7 create_revision: 2 mod_revision: ", revision,
      " lease: ", lease, " } } ");
}

std::string DeleteAt(Revision revision, const std::string& key) {
  return absl::StrCat("events { type: DELETE kv { key: '", key,
                      "' mod_revision: ", revision, " } } ");
}

class ImporterTest : public ::testing::Test {
 protected:
  // Applies a step, and restarts the state machine after each of its writes.
  bool Apply(int id, const std::string& step) {
    Command command;
    EXPECT_TRUE(google::protobuf::TextFormat::ParseFromString(
        absl::StrCat("id: ", id, " ", step), command.mutable_import_step()));
    const raft::LogIndex index = store_.machine().applied().Next();
    while (true) {
      store_.machine().Begin(index, raft::Term(1), command);
      const auto result = store_.machine().Step(1).value().apply_result;
      store_.Reopen();
      EXPECT_EQ(store_.machine().installing(), !result.has_value());
      if (!result.has_value()) continue;
      EXPECT_EQ(store_.machine().applied(), index);
      uninterrupted_.Apply(command);
      EXPECT_EQ(store_.machine().digest().value(),
                uninterrupted_.machine().digest().value());
      return std::get<etcdserverpb::TxnResponse>(result->response).succeeded();
    }
  }
  bool Stage(int id, int number, const std::string& contents) {
    return Apply(id,
                 absl::StrCat("piece { number: ", number, " ", contents, "}"));
  }
  void Do(const std::string& request) {
    store_.Do(request);
    uninterrupted_.Do(request);
  }

  // Returns "KEY MOD_REVISION/VERSION" for the keys at `revision`.
  std::vector<std::string> KeysAt(Revision revision) {
    std::vector<std::string> keys;
    const auto add = [&](absl::string_view key, const Row& row) {
      keys.push_back(
          absl::StrCat(key, " ", row.mod_revision, "/", row.version));
      return true;
    };
    EXPECT_TRUE(store_.rows().Scan({}, revision, add).ok());
    return keys;
  }
  int StagedPieces() {
    int count = 0;
    const auto add = [&](absl::string_view, absl::string_view) {
      return ++count > 0;
    };
    EXPECT_TRUE(store_.rows().ScanMetadata(kBulkMetadataPrefix, add).ok());
    return count;
  }

  TestKvStore store_;
  TestKvStore uninterrupted_;
};

TEST_F(ImporterTest, KeepsRevisionsVersionsHistoryAndLeases) {
  EXPECT_TRUE(Stage(
      1, 0,
      "leases { ID: 5 TTL: 60 } " + PutAt(10, "a", 5) + PutAt(500, "b", 6)));
  EXPECT_TRUE(Stage(1, 1, PutAt(500, "c") + DeleteAt(501, "b")));
  EXPECT_EQ(store_.machine().digest(), TestKvStore().machine().digest());
  EXPECT_TRUE(
      Apply(1, "commit { pieces: 2 revision: 501 compact_revision: 499 }"));
  EXPECT_EQ(store_.rows().revision(), 501);
  // The history lacks the creation of "b" and "c".
  EXPECT_EQ(store_.rows().compacted(), 500);
  EXPECT_THAT(KeysAt(500), ElementsAre("a 10/7", "b 500/7", "c 500/7"));
  EXPECT_THAT(KeysAt(501), ElementsAre("a 10/7", "c 500/7"));
  ASSERT_EQ(store_.machine().leases().leases().size(), 1u);
  EXPECT_THAT(store_.machine().leases().Find(5)->keys, ElementsAre("a"));
  EXPECT_EQ(StagedPieces(), 0);
}

TEST_F(ImporterTest, RenumbersOnlyRevisionsThatWereUsed) {
  for (int i = 0; i < 5; ++i) Do("put { key: 'a' }");
  for (const int id : {1, 2}) {
    EXPECT_TRUE(Stage(
        id, 0, PutAt(2, "a") + PutAt(3, "b") + PutAt(4, "b") + PutAt(8, "c")));
    EXPECT_TRUE(Apply(id, "commit { pieces: 1 revision: 20 }"));
    EXPECT_EQ(store_.rows().revision(), 20);
    EXPECT_EQ(store_.rows().compacted(), 20);
    EXPECT_THAT(KeysAt(20), ElementsAre("a 7/7", "b 7/7", "c 8/7"));
  }
}

TEST_F(ImporterTest, StepsMayBeRepeated) {
  for (int i = 0; i < 2; ++i) EXPECT_TRUE(Stage(1, 0, PutAt(2, "a")));
  EXPECT_TRUE(Apply(1, "commit { pieces: 1 expected_revision: 1 }"));
  Do("delete_range { key: 'a' }");
  EXPECT_TRUE(Stage(1, 0, PutAt(2, "a")));
  EXPECT_TRUE(Apply(1, "commit { pieces: 1 expected_revision: 1 }"));
  EXPECT_FALSE(Apply(1, "abort: true"));
  EXPECT_THAT(KeysAt(store_.rows().revision()), IsEmpty());
}

TEST_F(ImporterTest, AFailedImportChangesNothing) {
  EXPECT_FALSE(Stage(0, 0, PutAt(2, "a")));
  EXPECT_FALSE(Stage(1, 0, PutAt(2, "")));
  EXPECT_FALSE(Stage(1, 0, PutAt(INT64_MAX, "a")));
  EXPECT_TRUE(Stage(1, 0, "leases { ID: 5 TTL: 60 } " + PutAt(2, "a")));
  EXPECT_FALSE(Stage(1, 2, PutAt(3, "a")));
  EXPECT_FALSE(Apply(1, "commit { pieces: 2 }"));
  EXPECT_FALSE(Apply(1, "commit { pieces: 1 expected_revision: 9 }"));
  EXPECT_TRUE(Stage(2, 0, PutAt(2, "b")));
  EXPECT_FALSE(Apply(1, "commit { pieces: 1 }"));
  EXPECT_TRUE(Apply(1, "abort: true"));
  EXPECT_EQ(StagedPieces(), 1);
  EXPECT_TRUE(Apply(2, "abort: true"));
  EXPECT_FALSE(Stage(2, 0, PutAt(2, "b")));
  EXPECT_FALSE(Apply(2, "commit { pieces: 0 }"));
  EXPECT_EQ(StagedPieces(), 0);
  EXPECT_EQ(store_.machine().digest(), TestKvStore().machine().digest());
}

TEST_F(ImporterTest, ALateLeaseHasTheSameEffectAfterARestart) {
  EXPECT_TRUE(Stage(1, 0, PutAt(2, "a", 5) + PutAt(3, "b")));
  EXPECT_TRUE(Stage(
      1, 1, "leases { ID: 5 TTL: 60 } " + DeleteAt(4, "a") + PutAt(5, "b")));
  EXPECT_TRUE(Apply(1, "commit { pieces: 2 }"));
}

TEST_F(ImporterTest, RenumberingKeepsTheOwnHistory) {
  for (int i = 0; i < 5; ++i) Do("put { key: 'a' }");
  EXPECT_TRUE(Stage(1, 0, PutAt(3, "b") + PutAt(4, "a") + PutAt(4, "c")));
  EXPECT_TRUE(Apply(1, "commit { pieces: 1 revision: 4 renumber: true }"));
  EXPECT_EQ(store_.rows().compacted(), 0);
  EXPECT_THAT(KeysAt(8), ElementsAre("a 8/7", "b 7/7", "c 8/7"));
}

TEST_F(ImporterTest, AValueMaySpanPieces) {
  EXPECT_FALSE(Stage(1, 0, "continuations: 1"));
  EXPECT_TRUE(Stage(1, 0, PutAt(2, "a") + PutAt(3, "b") + "continuations: 9"));
  EXPECT_TRUE(Stage(1, 1, "continued_value: 'w'"));
  EXPECT_TRUE(Stage(1, 2, "continued_value: 'x'"));
  EXPECT_TRUE(Apply(1, "commit { pieces: 3 }"));
  EXPECT_EQ(store_.rows().Get("b").value()->value, "vwx");
}

TEST_F(ImporterTest, OnlyTheFollowerWritesToAFollowingStore) {
  EXPECT_TRUE(Apply(9, "follow: 7"));
  EXPECT_FALSE(Apply(8, "follow: 7"));
  EXPECT_FALSE(Apply(8, "follow: 6 follower: 9"));
  EXPECT_TRUE(Apply(1, "follower: 9 piece { " + PutAt(2, "a", 5) + "}"));
  EXPECT_FALSE(Stage(2, 0, PutAt(2, "b")));
  EXPECT_TRUE(Apply(1, "follower: 9 commit { pieces: 1 }"));
  const auto digest = store_.machine().digest();
  for (const char* request :
       {"put { key: 'a' }", "delete_range { key: 'a' }",
        "txn { success { request_put { key: 'a' } } }", "lease_grant { ID: 1 }",
        "lease_revoke { ID: 5 }", "leases_expired { term: 1 ids: 5 }"}) {
    Do(request);
    EXPECT_EQ(store_.machine().digest(), digest) << request;
  }
}

TEST(LostRevisionsTest, AreSkippedOncePerEpoch) {
  constexpr int64_t kNow = 1'800'000'000'000'000;
  TestKvStore store;
  const auto skip = [&](uint64_t epoch, int64_t time) {
    Command command;
    command.mutable_skip_lost_revisions()->set_epoch(epoch);
    command.mutable_skip_lost_revisions()->set_time_unix_us(time);
    store.Apply(command);
    store.Reopen();
    EXPECT_EQ(store.rows().compacted(), store.rows().revision());
    return store.rows().revision();
  };
  EXPECT_EQ(skip(1, 5000), 1'000'000'001);
  EXPECT_EQ(skip(2, kNow), kNow);
  EXPECT_EQ(skip(2, kNow + 9), kNow);
  EXPECT_EQ(skip(3, kNow - 9), kNow + 1'000'000'000);
}

}  // namespace

}  // namespace jaco::kv::testing
