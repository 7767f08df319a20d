#include "jaco/agent/copier/snapshots.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "jaco/jobs/model/volume.pb.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::agent::copier {
namespace {

using ::testing::AllOf;
using ::testing::Contains;
using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::Key;
using ::testing::Pair;

std::string VolumeTags(const std::string& name_space, const std::string& name,
                       const std::string& origin = "o") {
  jobs::Volume label;
  label.set_name_space(name_space);
  label.set_name(name);
  label.set_origin_id(origin);
  label.set_directory("00000000-0000-4000-8000-000000000000");
  return absl::StrCat(kVolumeTag, ",", TagsOf(label, 7));
}

class SnapshotsTest : public ::testing::Test {
 protected:
  static constexpr int64_t kNowMs = int64_t{48} * 3600 * 1000;

  static std::string Id(char digit) { return std::string(64, digit); }

  void Add(char id, int hour, const std::string& tags) {
    const std::vector<std::string> list = absl::StrSplit(tags, ',');
    items_.push_back(
        absl::StrCat(R"({"id":")", Id(id), R"(","time":")",
                     absl::FormatTime(absl::UnixEpoch() + absl::Hours(hour)),
                     R"(","tags":[")", absl::StrJoin(list, "\",\""), "\"]}"));
  }

  Backups All() const {
    return ParseBackups("[" + absl::StrJoin(items_, ",") + "]").value();
  }

  std::vector<std::string> items_;
  jobs::VolumeStep step_;
  jobs::BackupRepository policy_;
};

TEST_F(SnapshotsTest, RestoresOnlyFinishedBackupsOfTheSameName) {
  Add('1', 1, VolumeTags("a", "db"));
  Add('2', 2, VolumeTags("a", "db"));
  Add('3', 3, VolumeTags("b", "db"));
  Add('4', 4, VolumeTags("a", "web"));
  Add('5', 5, kDraftTag);
  step_.set_name_space("a");
  jobs::VolumeStep::Item item;
  item.mutable_volume()->set_name("db");
  EXPECT_EQ(ChooseBackup(All(), step_, item)->snapshot.id(), Id('2'));
  item.set_snapshot("11");
  EXPECT_EQ(ChooseBackup(All(), step_, item)->snapshot.id(), Id('1'));
  for (const char id : {'3', '4', '5'}) {
    item.set_snapshot(Id(id));
    EXPECT_TRUE(absl::IsNotFound(ChooseBackup(All(), step_, item).status()));
  }
}

TEST_F(SnapshotsTest, OnlyAScheduledCheckOfALargeIntactRepositoryReadsAPart) {
  Add('1', 1, VolumeTags("a", "db"));
  Backups all = All();
  step_.set_scheduled(true);
  EXPECT_EQ(ReadDataOption(all, step_), "--read-data");
  all[0].snapshot.set_bytes(uint64_t{11} << 30);
  EXPECT_EQ(ReadDataOption(all, step_), "--read-data-subset=1/7");
  jobs::CopyStatus& check = *step_.mutable_repository()->add_statuses();
  check.set_kind(jobs::COPY_KIND_PRUNE);
  check.set_parts_read(6);
  EXPECT_EQ(ReadDataOption(all, step_), "--read-data-subset=7/7");
  check.set_is_damaged(true);
  EXPECT_EQ(ReadDataOption(all, step_), "--read-data");
  check.set_is_damaged(false);
  step_.set_scheduled(false);
  EXPECT_EQ(ReadDataOption(all, step_), "--read-data");
}

TEST_F(SnapshotsTest, ALongListHasTheNewestOfEachVolumeInTheNamespace) {
  Add('1', 0, VolumeTags("a", "old"));
  for (int i = 1; i < 600; ++i) Add('2', i, VolumeTags("a", "db"));
  Add('3', 600, VolumeTags("b", "db"));
  Add('4', 601, kDraftTag);
  step_.set_kind(jobs::COPY_KIND_LIST);
  step_.set_name_space("a");
  jobs::VolumeResult result;
  AddListed(All(), step_, result);
  ASSERT_EQ(result.snapshots_size(), jobs::kSnapshotsMax);
  EXPECT_EQ(result.snapshots(0).id(), Id('2'));
  EXPECT_EQ(result.snapshots().rbegin()->id(), Id('1'));

  Add('5', 0, VolumeTags("a", "db"));
  step_.add_items()->mutable_volume()->set_name("db");
  step_.mutable_items(0)->set_snapshot("55");
  result.Clear();
  AddListed(All(), step_, result);
  EXPECT_EQ(result.snapshots().rbegin()->id(), Id('5'));
}

TEST_F(SnapshotsTest, AListForARestoreHasAllOrNoneOfABackupsVolumes) {
  const std::vector<std::string> names = {"db", "logs", "wal"};
  for (int hour = 0; hour < 200; ++hour) {
    for (const std::string& name : names)
      Add(hour == 0 ? '1' : '2', hour, VolumeTags("a", name));
  }
  Add('3', 200, VolumeTags("a", "other"));
  Add('4', 0, VolumeTags("b", "db"));
  step_.set_kind(jobs::COPY_KIND_LIST);
  step_.set_name_space("a");
  step_.add_items()->mutable_volume()->set_name("db");
  step_.mutable_items(0)->set_snapshot("11");
  const auto listed = [this] {
    jobs::VolumeResult result;
    AddListed(All(), step_, result);
    std::map<int64_t, std::vector<std::string>> by_time;
    for (const jobs::VolumeSnapshot& one : result.snapshots())
      by_time[one.unix_ms()].push_back(one.volume().name());
    return by_time;
  };
  const auto each_has = [](const std::vector<std::string>& volumes) {
    return AllOf(Contains(Key(0)), Each(Pair(::testing::_, volumes)));
  };
  EXPECT_THAT(listed(), each_has({"db"}));
  step_.set_lists_connected(true);
  EXPECT_THAT(listed(), each_has(names));
  EXPECT_EQ(listed().size(), jobs::kSnapshotsMax / names.size());
  step_.set_lists_connected(false);
  for (const char* name : {"logs", "wal"})
    step_.add_items()->mutable_volume()->set_name(name);
  EXPECT_THAT(listed(), each_has(names));
}

TEST_F(SnapshotsTest, AListThatOmitsVolumesSaysSoAndHasTheCluster) {
  Add('1', 0, absl::StrCat(kClusterTag, ",", kClusterIdTag, "c"));
  for (int i = 1; i < 600; ++i) Add('2', i, VolumeTags("a", absl::StrCat(i)));
  step_.set_kind(jobs::COPY_KIND_OPEN);
  jobs::VolumeResult result;
  AddListed(All(), step_, result);
  ASSERT_EQ(result.snapshots_size(), jobs::kSnapshotsMax);
  EXPECT_EQ(result.snapshots(jobs::kSnapshotsMax - 2).id(), Id('1'));
  EXPECT_EQ(result.snapshots().rbegin()->id(), "");
}

TEST_F(SnapshotsTest, AListThatOmitsVolumesHasEveryNamespace) {
  Add('1', 0, VolumeTags("other", "db"));
  for (int i = 1; i < 600; ++i) Add('2', i, VolumeTags("a", absl::StrCat(i)));
  step_.set_kind(jobs::COPY_KIND_OPEN);
  jobs::VolumeResult result;
  AddListed(All(), step_, result);
  EXPECT_EQ(result.snapshots(jobs::kSnapshotsMax - 2).id(), Id('1'));
}

TEST_F(SnapshotsTest, PagesHaveEveryVolumeOfANamespace) {
  for (int i = 0; i < 1200; ++i) {
    for (const char* origin : {"first", "second"})
      Add('1', i, VolumeTags("a", absl::StrCat(i), origin));
    Add('2', -1, VolumeTags("a", absl::StrCat(i), "first"));
  }
  Add('3', 0, VolumeTags("b", "other"));
  step_.set_kind(jobs::COPY_KIND_LIST);
  step_.set_name_space("a");
  // Long labels fill a page before the number of entries does.
  for (const size_t label_bytes : {0, 3000}) {
    Backups all = All();
    for (Backup& one : all) {
      one.snapshot.mutable_volume()->set_host_id(std::string(label_bytes, 'h'));
      if (one.snapshot.id() == Id('1')) one.snapshot.set_id(one.series);
    }
    std::map<std::string, int> newest;
    std::string start;
    do {
      step_.set_page_start(start);
      jobs::VolumeOperation page;
      AddListed(all, step_, *page.mutable_result());
      ASSERT_LE(page.result().snapshots_size(), jobs::kSnapshotsMax);
      ASSERT_LT(page.ByteSizeLong(), jobs::kVolumeReportBytesMax);
      int earlier = 0;
      for (const jobs::VolumeSnapshot& one : page.result().snapshots()) {
        if (one.id().empty() || one.id() == Id('2')) continue;
        ++(one.volume().name() <= start ? earlier
                                        : newest[one.volume().name()]);
      }
      EXPECT_EQ(earlier, start.empty() ? 0 : 1);
      start = page.result().next_page_start();
    } while (!start.empty());
    EXPECT_EQ(newest.size(), 1200);
    EXPECT_THAT(newest, Each(Pair(::testing::_, 2)));
  }
}

TEST_F(SnapshotsTest, ALaterPageHasTheVolumesThatShareItsBackups) {
  Add('2', 2, VolumeTags("a", "cache"));
  for (const char* name : {"db", "web"}) Add('1', 1, VolumeTags("a", name));
  step_.set_kind(jobs::COPY_KIND_LIST);
  step_.set_name_space("a");
  step_.set_page_start("db");
  jobs::VolumeResult page;
  AddListed(All(), step_, page);
  EXPECT_EQ(page.snapshots_size(), 3);
}

TEST_F(SnapshotsTest, ANameWithTooManySeriesDoesNotHideTheNext) {
  for (int i = 0; i < 600; ++i)
    Add('1', i, VolumeTags("a", "logs", absl::StrCat(i)));
  Add('2', 0, VolumeTags("a", "web"));
  step_.set_kind(jobs::COPY_KIND_LIST);
  step_.set_name_space("a");
  step_.set_page_start("");
  jobs::VolumeOperation page;
  AddListed(All(), step_, *page.mutable_result());
  EXPECT_EQ(page.result().snapshots_size(), jobs::kSnapshotsMax);
  EXPECT_EQ(page.result().next_page_start(), "logs");
}

TEST_F(SnapshotsTest, KeepsWhatAnySeriesNeeds) {
  Add('0', 0, "made-by-hand");
  Add('1', 1, VolumeTags("a", "db", "deleted"));
  Add('2', 2, VolumeTags("a", "db") + "," + VolumeTags("a", "wal"));
  Add('3', 3, VolumeTags("a", "db"));
  Add('4', 4, VolumeTags("a", "db"));
  Add('5', 25, VolumeTags("a", "db"));
  Add('6', 26, "jaco-cluster,cluster=old");
  Add('7', 27, "jaco-cluster,cluster=new");
  EXPECT_THAT(ExpiredSnapshots(All(), policy_, kNowMs), IsEmpty());
  policy_.set_keep_last(1);
  EXPECT_THAT(ExpiredSnapshots(All(), policy_, kNowMs),
              ElementsAre(Id('3'), Id('4')));
  policy_.set_keep_daily(2);
  EXPECT_THAT(ExpiredSnapshots(All(), policy_, kNowMs), ElementsAre(Id('3')));
}

TEST_F(SnapshotsTest, ABackupFromTheFutureDisplacesNothing) {
  Add('1', 1, VolumeTags("a", "db"));
  Add('2', 2, VolumeTags("a", "db"));
  Add('3', 900, VolumeTags("a", "db"));
  Add('4', 901, VolumeTags("a", "db"));
  policy_.set_keep_last(1);
  EXPECT_THAT(ExpiredSnapshots(All(), policy_, kNowMs), ElementsAre(Id('1')));
}

TEST_F(SnapshotsTest, KeepsTheDraftOfARunningBackup) {
  Add('1', 1, kDraftTag);
  Add('2', 2, VolumeTags("a", "db"));
  Add('3', 3, kDraftTag);
  policy_.set_keep_last(1);
  EXPECT_THAT(ExpiredSnapshots(All(), policy_, kNowMs), ElementsAre(Id('1')));
  EXPECT_THAT(ExpiredSnapshots(All(), policy_, int64_t{1} << 40),
              ElementsAre(Id('1'), Id('3')));
}

TEST(MessageOfLineTest, UnwrapsTheErrorsOfNewerVersions) {
  EXPECT_EQ(MessageOfLine(R"({"code":1,"message":"Fatal: a"})"), "Fatal: a");
  EXPECT_EQ(MessageOfLine(R"({"error":{"message":"b"},"item":"/c"})"), "b");
  EXPECT_EQ(MessageOfLine(R"({"error":{},"item":"/c"})"),
            "cannot read /c, or its earlier backup");
  const std::string with_errno = R"({"error":{"Err":5},"item":"/c"})";
  EXPECT_EQ(MessageOfLine(with_errno), with_errno);
  EXPECT_EQ(MessageOfLine("rsync: {d}"), "rsync: {d}");
}

}  // namespace

}  // namespace jaco::agent::copier
