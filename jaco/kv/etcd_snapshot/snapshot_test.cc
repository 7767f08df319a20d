#include <cstddef>
#include <cstdint>
#include <fstream>
#include <iterator>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/endian.h"
#include "jaco/base/error.h"
#include "jaco/kv/etcd_snapshot/bolt_writer.h"
#include "jaco/kv/etcd_snapshot/restored_wal.h"
#include "jaco/kv/etcd_snapshot/testing/in_memory.h"
#include "jaco/kv/proto/kv.pb.h"

namespace jaco::kv::testing {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr size_t kPage = bolt::Writer::kPageBytes;

std::string SavedBy(const std::string& version) {
  std::ifstream file("testdata/fuzz/etcd_snapshot/etcd-" + version);
  return {std::istreambuf_iterator<char>(file), {}};
}

std::string ErrorOf(absl::string_view bytes) {
  const absl::Status status = OpenSnapshot(bytes).status();
  if (status.ok()) return "ok";
  return absl::StrCat(ErrorCodeName(CodeOf(status)), ": ", status.message());
}

void ExpectSavedContents(EtcdSnapshotReader& reader) {
  EXPECT_EQ(reader.summary(), (HistorySummary{7, 3, {{77, 600}}}));
  EXPECT_THAT(LinesOf(reader),
              ElementsAre("3 a=2 2/2/0", "4 b=1 4/1/0", "5 leased=x 5/1/77",
                          "6 -b", "7 a=3 2/3/0"));
  const EtcdAuth& auth = reader.auth();
  EXPECT_TRUE(auth.enabled);
  EXPECT_THAT(auth.users.at("ann").roles(), ElementsAre("reader"));
  EXPECT_THAT(auth.users.at("root").password(), StartsWith("$2a$"));
  EXPECT_EQ(auth.roles.at("reader").permissions(0).range_end(), "b");
}

TEST(EtcdSnapshotTest, ReadsAndRewritesFilesOfEtcd) {
  for (const char* version : {"3.4", "3.5"}) {
    const std::string bytes = SavedBy(version);
    const auto reader = OpenSnapshot(bytes).value();
    EXPECT_TRUE(reader->has_checksum());
    ExpectSavedContents(*reader);
    const std::string bare = DatabaseOf(*reader, reader->auth());
    const auto again = OpenSnapshot(bare).value();
    EXPECT_FALSE(again->has_checksum());
    ExpectSavedContents(*again);
  }
}

// Two values fill a leaf, and 123 leaves fill a branch.
TEST(EtcdSnapshotTest, WritesTreesOfEveryShape) {
  for (const int count : {0, 1, 2, 3, 4, 5, 246, 248, 249, 250, 252, 1200}) {
    VectorHistory history;
    for (int i = 0; i < count; ++i) {
      history.Put(2 + i / 3, absl::StrCat(i),
                  std::string(i == 4 ? 20'000 : 1900, 'v'));
    }
    history.mutable_summary().leases = {{-5, 10}, {5, 20}};
    const std::string bytes = DatabaseOf(history);
    const auto reader = OpenSnapshot(bytes).value();
    EXPECT_EQ(reader->summary(), history.summary());
    EXPECT_EQ(LinesOf(*reader), LinesOf(history));
  }
}

TEST(EtcdSnapshotTest, AllowsMissingRevisionsOnlyIfTheyAreCompacted) {
  VectorHistory history;
  history.Put(2, "a", "1");
  history.Put(9, "b", "1");
  EXPECT_THAT(ErrorOf(DatabaseOf(history)), HasSubstr("revision 3 is missing"));
  history.mutable_summary() = {.revision = 500, .compacted = 500};
  const std::string bytes = DatabaseOf(history);
  const auto reader = OpenSnapshot(bytes).value();
  EXPECT_EQ(reader->summary(), history.summary());
  EXPECT_EQ(LinesOf(*reader), LinesOf(history));
}

TEST(EtcdSnapshotTest, RejectsTruncatedAndCorruptFiles) {
  const std::string whole = SavedBy("3.5");
  for (const size_t size : {size_t{30}, kPage, 3 * kPage + 32,
                            whole.size() - 33, whole.size() - 1}) {
    EXPECT_THAT(ErrorOf(whole.substr(0, size)),
                StartsWith("data_loss: the file is truncated"));
  }
  for (size_t at = 20; at < whole.size(); at += 61) {
    std::string bytes = whole;
    bytes[at] ^= 1;
    EXPECT_THAT(ErrorOf(bytes), StartsWith("data_loss: ")) << at;
  }
}

TEST(EtcdSnapshotTest, RejectsOtherKindsOfFiles) {
  for (const std::string& bytes : {std::string(), std::string(9000, 'x')}) {
    EXPECT_EQ(ErrorOf(bytes),
              "validation_failed: the file is not an etcd snapshot");
  }
  bolt::Writer writer;
  writer.EndBucket("logs");
  const std::string head = writer.Finish();
  EXPECT_THAT(ErrorOf(head + writer.TakePages()), HasSubstr("has no bucket"));
}

TEST(EtcdSnapshotTest, RejectsABranchThatPointsToItself) {
  VectorHistory history;
  std::string bytes = DatabaseOf(history);
  char* const page = bytes.data() + 3 * kPage;
  StoreLittleEndian(bolt::kBranchPage, page + 8);
  StoreLittleEndian(uint16_t{1}, page + 10);
  StoreLittleEndian(bolt::PageId{3}, page + 24);
  EXPECT_THAT(ErrorOf(bytes), HasSubstr("uses pages twice"));
}

TEST(EtcdSnapshotTest, HashesOnlyTheContents) {
  const auto hash = [](absl::string_view bytes) {
    return OpenSnapshot(bytes).value()->HashContents().value();
  };
  const std::string bytes = SavedBy("3.5");
  const auto reader = OpenSnapshot(bytes).value();
  EtcdAuth auth = reader->auth();
  EXPECT_EQ(hash(DatabaseOf(*reader, auth)), hash(bytes));
  auth.users.erase("ann");
  EXPECT_NE(hash(DatabaseOf(*reader, auth)), hash(bytes));
}

TEST(EtcdSnapshotTest, AcceptsOnlyTheLogOfAFinishedRestore) {
  constexpr size_t kLastRecord = 0x160;
  constexpr size_t kEnd = 0x190;
  std::string wal = SavedBy("3.5.wal");
  const RestoredMembers members = ParseRestoredWal(wal).value();
  EXPECT_EQ(members.self.name(), "m1");
  ASSERT_EQ(members.others.size(), 1u);
  EXPECT_THAT(members.others[0].peer_urls(), ElementsAre("http://127.0.0.1:2"));
  for (size_t size = 0; size < kEnd; size += 4) {
    EXPECT_FALSE(ParseRestoredWal(wal.substr(0, size)).ok()) << size;
  }
  EXPECT_FALSE(
      ParseRestoredWal(wal.substr(0, kEnd) + wal.substr(kLastRecord)).ok());
  wal[wal.find("m2")] = 'x';
  EXPECT_EQ(CodeOf(ParseRestoredWal(wal).status()), ErrorCode::kDataLoss);
}

TEST(EtcdSnapshotTest, NoticesThatTheFileHasChanged) {
  VectorHistory history;
  std::string bytes = DatabaseOf(history);
  const auto reader = OpenSnapshot(bytes).value();
  SavedBy("3.5").copy(bytes.data(), 2 * kPage);
  mvccpb::Event event;
  EXPECT_EQ(CodeOf(reader->Next(&event).status()), ErrorCode::kConflict);
}

}  // namespace

}  // namespace jaco::kv::testing
