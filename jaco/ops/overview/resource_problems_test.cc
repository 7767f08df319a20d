#include "jaco/ops/overview/resource_problems.h"

#include <gtest/gtest.h>

#include <optional>

#include "absl/strings/match.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::server {
namespace {

constexpr absl::Time kToday = absl::FromUnixSeconds(1'800'000'000);
constexpr absl::Duration kOneDay = absl::Hours(24);

absl::string_view LevelOf(const std::optional<Problem>& problem) {
  return problem ? SeverityName(problem->severity) : "none";
}

TEST(ResourceProblemsTest, NotesUnknownNodesForAWeekAfterARestore) {
  const int64_t restore_ms = absl::ToUnixMillis(kToday);
  EXPECT_EQ(LevelOf(RestoreProblem(0, absl::UnixEpoch())), "none");
  EXPECT_EQ(LevelOf(RestoreProblem(restore_ms, kToday + 6 * kOneDay)), "note");
  EXPECT_EQ(LevelOf(RestoreProblem(restore_ms, kToday + 7 * kOneDay)), "none");
}

TEST(ResourceProblemsTest, ANodeThatIsDownAfterARestoreMayHaveNewerData) {
  jobs::Host host;
  EXPECT_EQ(LevelOf(NodeProblem(host, absl::ToUnixMillis(kToday))), "none");
  host.set_down_index(5);
  host.set_status_unix_ms(absl::ToUnixMillis(kToday));
  const auto warns = [&host](absl::Time restore) {
    return absl::StrContains(
        NodeProblem(host, absl::ToUnixMillis(restore))->what, "newer data");
  };
  EXPECT_FALSE(warns(absl::UnixEpoch()));
  EXPECT_FALSE(warns(kToday - 2 * kOneDay));
  EXPECT_TRUE(warns(kToday - absl::Minutes(1)));
  EXPECT_TRUE(warns(kToday + 9 * kOneDay));
}

TEST(ResourceProblemsTest, NotesADrainedNodeThatStillHoldsData) {
  jobs::testing::JobRig rig;
  rig.AddHostWith("volumes { name: 'db' path: '/srv/db' }");
  rig.AddHosts(1);
  const auto level = [&rig](int number, const char* drain) {
    jobs::Host host = *rig.tables.FindHost(rig.HostId(number));
    host.set_ineligible(true);
    host.mutable_last_drain()->set_status(drain);
    return LevelOf(DrainedNodeProblem(rig.tables, host));
  };
  EXPECT_EQ(level(1, "draining"), "none");
  EXPECT_EQ(level(1, "complete"), "note");
  EXPECT_EQ(level(2, "complete"), "none");
}

TEST(ResourceProblemsTest, AVolumeWarnsBeforeItIsFull) {
  jobs::testing::JobRig rig;
  rig.AddHosts(1);
  const auto at = [&rig](uint32_t percent) {
    return VolumeProblem(rig.tables, {rig.HostId(1), "", "db", percent, 1024});
  };
  EXPECT_EQ(LevelOf(at(89)), "none");
  EXPECT_EQ(LevelOf(at(90)), "warning");
  EXPECT_EQ(LevelOf(at(99)), "broken");
  EXPECT_EQ(at(90)->what, "volume db on h1 is 90 % full, with 1.0 KiB left");
}

TEST(ResourceProblemsTest, ABackupIsOverdueAfterTwoIntervals) {
  BackupStatus backup;
  EXPECT_EQ(LevelOf(BackupProblem("a", backup, kToday)), "none");
  backup.interval = Seconds(86'400);
  backup.since = kToday - 3 * kOneDay;
  EXPECT_EQ(LevelOf(BackupProblem("a", backup, kToday)), "broken");
  backup.last_success = kToday - 2 * kOneDay;
  EXPECT_EQ(LevelOf(BackupProblem("a", backup, kToday)), "none");
  EXPECT_EQ(BackupProblem("a", backup, kToday + absl::Hours(1))->what,
            "the last backup of a is 49h old");
  backup.error = "no space";
  EXPECT_EQ(LevelOf(BackupProblem("a", backup, kToday)), "warning");
}

TEST(ResourceProblemsTest, AnAcmeCertificateHasTimeToBeIssuedAndRenewed) {
  ingress::Order order;
  const auto level = [&order](const ingress::Certificate* row, int day) {
    return LevelOf(IngressProblem("a.example", {"web", true}, row, &order,
                                  kToday + day * kOneDay));
  };
  EXPECT_EQ(level(nullptr, 0), "none");
  const jobs::HttpsDomain use = {"web", true, absl::ToUnixMillis(kToday)};
  EXPECT_EQ(LevelOf(IngressProblem("a", use, nullptr, nullptr, kToday)),
            "none");
  EXPECT_EQ(LevelOf(IngressProblem("a", use, nullptr, nullptr,
                                   kToday + absl::Minutes(1))),
            "broken");
  order.set_failures(1);
  EXPECT_EQ(level(nullptr, 0), "broken");
  ingress::Certificate row;
  row.set_not_before_unix_ms(absl::ToUnixMillis(kToday));
  row.set_not_after_unix_ms(absl::ToUnixMillis(kToday + 6 * kOneDay));
  EXPECT_EQ(level(&row, 4), "none");
  EXPECT_EQ(level(&row, 5), "warning");
  EXPECT_EQ(level(&row, 6), "broken");
  row.set_from_operator(true);
  EXPECT_EQ(level(&row, 0), "warning");
}

TEST(ResourceProblemsTest, ABrowserCertificateMustLoadAndLast) {
  const auto level = [](int days, const char* error) {
    return LevelOf(
        BrowserCertificateProblem("a", kToday + days * kOneDay, error, kToday));
  };
  EXPECT_EQ(level(15, ""), "none");
  EXPECT_EQ(level(15, "no such file"), "warning");
  EXPECT_EQ(level(14, ""), "warning");
  EXPECT_EQ(level(0, ""), "broken");
}

}  // namespace
}  // namespace jaco::server
