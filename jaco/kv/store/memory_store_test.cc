#include "jaco/kv/store/memory_store.h"

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"

namespace jaco::kv {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

using raft::LogIndex;

class MemoryStoreTest : public ::testing::Test {
 protected:
  // Writes `value` at the next revision, or deletes the key if it is nullopt.
  void Write(const std::string& key, std::optional<std::string> value) {
    const Revision revision = rows_.revision() + 1;
    Change change{.key = key, .before = *rows_.Get(key)};
    if (value.has_value()) {
      change.now = Row{.mod_revision = revision, .value = *std::move(value)};
    }
    Batch batch{.applied = rows_.applied() + 1, .revision = revision};
    batch.changes.push_back(std::move(change));
    ASSERT_TRUE(rows_.Write(std::move(batch)).ok());
  }

  std::vector<std::string> Scan(const KeyRange& range, Revision at) {
    std::vector<std::string> found;
    const auto visit = [&](absl::string_view key, const Row& row) {
      found.push_back(absl::StrCat(key, "=", row.value.view()));
      return true;
    };
    EXPECT_TRUE(rows_.Scan(range, at, visit).ok());
    return found;
  }

  std::vector<std::string> Replay(Revision from) {
    const auto text = [](const std::optional<Row>& row) {
      return row.has_value() ? row->value.view() : "none";
    };
    std::vector<std::string> found;
    const auto visit = [&](Revision revision, const Change& change) {
      found.push_back(absl::StrCat(revision, " ", change.key, ": ",
                                   text(change.before), " to ",
                                   text(change.now)));
      return true;
    };
    EXPECT_TRUE(rows_.Replay(from, visit).ok());
    return found;
  }

  MemoryStore rows_;
};

TEST_F(MemoryStoreTest, AnswersForEveryRevision) {
  Write("a", "1");
  Write("b", "2");
  Write("a", "3");
  Write("b", std::nullopt);
  EXPECT_THAT(Scan({}, 1), IsEmpty());
  EXPECT_THAT(Scan({}, 3), ElementsAre("a=1", "b=2"));
  EXPECT_THAT(Scan({}, 4), ElementsAre("a=3", "b=2"));
  EXPECT_THAT(Scan({}, 5), ElementsAre("a=3"));
  EXPECT_THAT(Scan({.begin = "a", .end = "b"}, 4), ElementsAre("a=3"));
  EXPECT_THAT(Replay(4), ElementsAre("4 a: 1 to 3", "5 b: 2 to none"));
}

TEST_F(MemoryStoreTest, KeepsWhatACompactionMustKeep) {
  Write("a", "1");
  Write("b", "2");
  Write("b", std::nullopt);
  Write("a", "3");
  Write("a", "4");
  ASSERT_TRUE(rows_.Compact(rows_.applied() + 1, 5).ok());
  EXPECT_THAT(Scan({}, 5), ElementsAre("a=3"));
  EXPECT_THAT(Replay(1), ElementsAre("5 a: 1 to 3", "6 a: 3 to 4"));
  EXPECT_EQ(*rows_.Get("b"), std::nullopt);
  EXPECT_EQ(rows_.compacted(), 5);
}

TEST_F(MemoryStoreTest, FindsMetadataByPrefix) {
  Batch batch{.applied = LogIndex(1), .revision = kFirstRevision};
  batch.notes = {{"lease/1", "x"}, {"lease/2", "y"}, {"alarm", "z"}};
  ASSERT_TRUE(rows_.Write(batch).ok());
  batch.applied = LogIndex(2);
  batch.notes = {{"lease/1", std::nullopt}};
  ASSERT_TRUE(rows_.Write(batch).ok());
  std::vector<std::string> found;
  const auto visit = [&](absl::string_view name, absl::string_view value) {
    found.push_back(absl::StrCat(name, "=", value));
    return true;
  };
  ASSERT_TRUE(rows_.ScanMetadata("lease/", visit).ok());
  EXPECT_THAT(found, ElementsAre("lease/2=y"));
}

TEST_F(MemoryStoreTest, MaySkipRevisions) {
  Write("a", "1");
  Write("a", "2");
  Write("b", "1");
  Write("b", std::nullopt);
  ASSERT_TRUE(rows_.SkipTo(LogIndex(100), 1000).ok());
  EXPECT_EQ(rows_.applied(), LogIndex(100));
  EXPECT_EQ(rows_.revision(), 1000);
  EXPECT_EQ(rows_.compacted(), 1000);
  EXPECT_THAT(Scan({}, 1000), ElementsAre("a=2"));
  EXPECT_THAT(Replay(1000), IsEmpty());
  Write("b", "3");
  EXPECT_THAT(Replay(1000), ElementsAre("1001 b: none to 3"));
}

}  // namespace
}  // namespace jaco::kv
