#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/base/prng.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/kv/etcd_snapshot/testing/in_memory.h"
#include "jaco/kv/migration/archive_decoder.h"
#include "jaco/kv/migration/import_plan.h"
#include "jaco/kv/migration/sorted_history.h"
#include "jaco/kv/migration/testing/busy_source.h"
#include "jaco/kv/mvcc/testing.h"
#include "jaco/kv/store/rows_image.h"
#include "jaco/server/crypto/parted_archive.h"

namespace jaco::kv::testing {
namespace {

using ::testing::ElementsAre;

class MigrationTest : public ::testing::Test {
 protected:
  std::unique_ptr<SortedHistory> NewHistory() {
    return std::make_unique<SortedHistory>(
        &fs_, ::testing::TempDir() + "/sorted", /*buffer_bytes=*/40);
  }

  std::unique_ptr<SortedHistory> HistoryOf(TestKvStore& store) {
    server::PartedArchiveWriter writer;
    std::string archive = writer.Add("head");
    archive += writer.Add(std::string(16, '\0') + *EncodeRows(store.rows()));
    archive += writer.Finish();
    auto history = NewHistory();
    ArchiveDecoder decoder(history.get());
    EXPECT_EQ(decoder.Add(archive), absl::OkStatus());
    EXPECT_EQ(decoder.Finish(), absl::OkStatus());
    return history;
  }

  // Returns the number of pieces.
  static int64_t Import(History& history, const ImportPlan::Options& options,
                        TestKvStore& target) {
    ImportPlan plan = ImportPlan::Make(&history, options).value();
    Command command;
    ImportStep& step = *command.mutable_import_step();
    step.set_id(target.machine().applied().Next().value());
    while (!plan.done()) {
      *step.mutable_piece() = plan.NextPiece().value();
      target.Apply(command);
    }
    EXPECT_EQ(plan.bytes_taken(), plan.bytes());
    *step.mutable_commit() = plan.commit();
    target.Apply(command);
    return plan.commit().pieces();
  }

  env::PosixFileSystem fs_;
};

TEST_F(MigrationTest, RandomStoresSurviveAnEtcdSnapshot) {
  for (uint64_t seed = 0; seed < 200; ++seed) {
    SCOPED_TRACE(seed);
    Prng prng(seed);
    TestKvStore source;
    for (uint64_t i = 0; i < seed % 50; ++i) {
      source.Do(RandomRequest(prng, source.rows().revision()));
    }
    const std::string file = DatabaseOf(*HistoryOf(source));
    TestKvStore target;
    Import(*OpenSnapshot(file).value(), {.with_history = true}, target);
    ASSERT_EQ(target.machine().digest(), source.machine().digest());
    EXPECT_EQ(LinesOf(*HistoryOf(target)), LinesOf(*HistoryOf(source)));
    for (Revision at = 1; at <= source.rows().revision(); ++at) {
      const std::string range =
          absl::StrCat("range { key: 'a' range_end: '~' revision: ", at, " }");
      ASSERT_EQ(target.Do(range), source.Do(range));
    }
  }
}

TEST_F(MigrationTest, ChangesKeepTheirOrderWithinARevision) {
  VectorHistory puts;
  const auto history = NewHistory();
  EXPECT_TRUE(history->AddPut(puts.Put(5, "a", "1")).ok());
  EXPECT_TRUE(history->AddPut(puts.Put(2, "b", "2")).ok());
  for (const char* key : {"z", "a", "b"}) {
    EXPECT_TRUE(history->AddChange(5, key).ok());
  }
  history->Finish({});
  EXPECT_THAT(LinesOf(*history),
              ElementsAre("2 b=2 2/1/0", "5 -z", "5 a=1 5/1/0", "5 -b"));
}

TEST_F(MigrationTest, AnImportWithoutHistoryDeletesNothing) {
  VectorHistory source;
  source.Put(7, "p/a", "old");
  source.Put(8, "p/a", "new").set_lease(1);
  source.Put(9, "q", "other").set_lease(2);
  source.Delete(10, "p/mine");
  source.mutable_summary().leases = {{1, 60}, {2, 60}};
  TestKvStore target;
  target.Do("put { key: 'p/mine' value: 'x' }");
  Import(source, {.prefix = "p/"}, target);
  EXPECT_THAT(LinesOf(*HistoryOf(target)),
              ElementsAre("2 p/mine=x 2/1/0", "8 p/a=new 8/1/1"));
  EXPECT_EQ(HistoryOf(target)->summary(), (HistorySummary{11, 11, {{1, 60}}}));
}

TEST_F(MigrationTest, LimitsTheSizeOfPieces) {
  VectorHistory source;
  for (int i = 0; i < 5000; ++i) source.Put(2, absl::StrCat(i), "");
  source.Put(3, "large", std::string(1'600'000, 'x'));
  TestKvStore target;
  EXPECT_EQ(Import(source, {.with_history = true}, target), 7);
  EXPECT_EQ(target.rows().revision(), 3);
  EXPECT_EQ(target.rows().Get("large").value()->value.size(), 1'600'000u);
  source.Put(4, std::string(3'000'000, 'x'), "");
  EXPECT_EQ(CodeOf(ImportPlan::Make(&source, {}).status()),
            ErrorCode::kTooLarge);
}

}  // namespace

}  // namespace jaco::kv::testing
