// Tests what a team's nodes may do with repositories and labels.

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/state/copies/copy_queries.h"
#include "jaco/jobs/testing/copy_fixture.h"

namespace jaco::jobs {
namespace {

using ::testing::HasSubstr;

class TeamCopiesTest : public testing::CopyFixture {
 protected:
  std::string PutRepository(const std::string& fields) {
    return ErrorOf(
        "volume { repository_put { name: 'r' location: '/b' secrets: 's' " +
        fields + " } }");
  }
  // Makes the node one of the team "red".
  void GiveToTeam(int number) {
    Do("namespace_put { name: 'red' grants { restricted: true node_pools: "
       "'edge' } }");
    Host host = *tables.FindHost(HostId(number));
    host.set_bound_pool("edge");
    tables.Put(host);
  }
};

TEST_F(TeamCopiesTest, ATeamsNodeOpensNoSharedRepository) {
  GiveToTeam(3);
  for (const char* shared : {"", "volumes: '*/data'", "volumes: 're*/*'",
                             "volumes: ['red/*', 'default/data']"}) {
    for (const char* volumes : {shared, "volumes: 'red/*'"}) {
      ASSERT_EQ(PutRepository(volumes), "");
      EXPECT_THAT(Start("PRUNE", "", 3, "repository: 'r'"),
                  HasSubstr("backups of other teams"));
    }
    Do("volume { repository_delete: 'r' }");
  }
}

TEST_F(TeamCopiesTest, TheAdviceForATeamsNodeNamesItsNamespaces) {
  GiveToTeam(3);
  ASSERT_EQ(PutRepository(""), "");
  EXPECT_THAT(Start("PRUNE", "", 3, "repository: 'r'"),
              HasSubstr("`--volumes 'red/*'`"));
}

TEST_F(TeamCopiesTest, ATeamsRepositoryGetsNoOtherBackups) {
  GiveToTeam(3);
  ASSERT_EQ(PutRepository("volumes: 'red/*'"), "");
  for (const char* wider : {"", "volumes: 'red/*' backs_up_cluster: true"})
    EXPECT_THAT(PutRepository(wider), HasSubstr("pool edge can read"));
  for (const char* kind : {"BACKUP", "RESTORE"}) {
    EXPECT_THAT(Start(kind, first_, 1, "repository: 'r' accepts_loss: true"),
                HasSubstr("cannot have backups of namespace default"));
  }
  EXPECT_THAT(Start("OPEN", "", 3, "repository: 'r'"),
              HasSubstr("must first check"));
  for (const std::string owner : {"default", "red"}) {
    ASSERT_EQ(Start("OPEN", "", 1, "repository: 'r'"), "");
    FinishStep("snapshots { id: 'ab' volume { name: 'v' name_space: '" + owner +
               "' } }");
    EXPECT_EQ(Phase(), owner == "red" ? VolumeOperation::PHASE_DONE
                                      : VolumeOperation::PHASE_FAILED);
  }
  EXPECT_THAT(ErrorOf("volume { repository_put { name: 'alias' location: '/b/' "
                      "secrets: 's' } }"),
              HasSubstr("needs one of its own"));
  EXPECT_EQ(Start("PRUNE", "", 3, "repository: 'r'"), "");
}

TEST_F(TeamCopiesTest, ATeamsRepositoryDoesNotFollowItsPool) {
  GiveToTeam(3);
  ASSERT_EQ(PutRepository("volumes: 'red/*'"), "");
  Do("namespace_put { name: 'red' grants { restricted: true } }");
  Do("namespace_put { name: 'default' grants { restricted: true node_pools: "
     "'edge' } }");
  EXPECT_THAT(PutRepository("volumes: 'default/*'"), HasSubstr("former"));
  EXPECT_THAT(Start("BACKUP", first_, 1, "repository: 'r'"),
              HasSubstr("cannot have backups of namespace default"));
}

TEST_F(TeamCopiesTest, ATeamMayDeleteOneOfItsNamespaces) {
  GiveToTeam(3);
  Do("namespace_put { name: 'stage' grants { restricted: true node_pools: "
     "'edge' } }");
  ASSERT_EQ(PutRepository("volumes: ['red/*', 'stage/*']"), "");
  ASSERT_EQ(Start("OPEN", "", 1, "repository: 'r'"), "");
  FinishStep();
  Do("namespace_delete: 'stage'");
  EXPECT_EQ(PutRepository("volumes: 'red/*'"), "");
  EXPECT_EQ(Start("PRUNE", "", 3, "repository: 'r'"), "");
}

TEST_F(TeamCopiesTest, ATeamsBackupsDoNotBecomeASharedRepository) {
  GiveToTeam(3);
  ASSERT_EQ(PutRepository(""), "");
  const std::string red =
      "snapshots { id: 'ab' volume { name: 'v' name_space: 'red' } }";
  for (const std::string more : {"",
                                 "snapshots { id: 'cd' volume { name: 'v' "
                                 "name_space: 'default' } }"}) {
    ASSERT_EQ(Start("OPEN", "", 1, "repository: 'r'"), "");
    FinishStep(red + more);
    EXPECT_EQ(Phase(), more.empty() ? VolumeOperation::PHASE_FAILED
                                    : VolumeOperation::PHASE_DONE);
  }
}

TEST_F(TeamCopiesTest, ATeamThatHasLostItsPoolCanStillRestore) {
  Do("namespace_put { name: 'red' grants { restricted: true node_pools: "
     "'edge' } }");
  ASSERT_EQ(PutRepository("volumes: 'red/*'"), "");
  Do("namespace_put { name: 'red' grants { restricted: true } }");
  EXPECT_EQ(
      ErrorOf("volume { start { kind: COPY_KIND_RESTORE name_space: 'red' "
              "repository: 'r' host_id: '" +
              HostId(1) +
              "' items { volume { name: 'v' implicit: true } } } }"),
      "");
}

TEST_F(TeamCopiesTest, ATeamsNodeCannotClaimTheVolumesOfOthers) {
  GiveToTeam(3);
  Volume label = LabelOf(First());
  label.add_history()->set_unix_ms(now_ms);
  for (const std::string& directory : {first_, UuidOf(7, 7)}) {
    label.set_directory(directory);
    ReportLabel(HostId(3), label, 0);
    const Volume& row = *tables.copies().On(HostId(3)).at(directory);
    EXPECT_EQ(row.name(), "");
    Volume changed = label;
    changed.add_history()->set_id(5);
    ReportLabel(HostId(3), changed, row.modify_index());
  }
  label.set_name("other");
  label.set_directory(UuidOf(8, 7));
  ReportLabel(HostId(3), label, 0);
  Launch(JobWithVolume("app", "other"));
  EXPECT_EQ(WhyBlocked("app"), "");
  EXPECT_EQ(Layout("db"), "h1");

  label.set_name_space("red");
  label.set_directory(UuidOf(9, 7));
  ReportLabel(HostId(3), label, 0);
  EXPECT_EQ(FullNameOf(*tables.FindVolume(label.directory())), "red/other");
}

}  // namespace
}  // namespace jaco::jobs
