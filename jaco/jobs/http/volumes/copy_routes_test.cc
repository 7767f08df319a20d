#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/app/testing/route_fixture.h"
#include "jaco/base/error.h"
#include "jaco/server/permissions.h"

namespace jaco::jobs::http {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

// The nodes a and b are ready, and c is down. The volume "db" is on a.
class CopyRoutesTest : public net::JobRoutesTest {
 protected:
  static constexpr char kOperations[] = "/v1/volumes/operations";
  static constexpr char kRepository[] = "/v1/volumes/repository/r";

  CopyRoutesTest() {
    for (const std::string name : {"a", "b", "c"}) {
      PutRow(Host(), absl::StrCat("id: '", name, "' secret_hash: '", name,
                                  "' down_index: ", name == "c",
                                  " create_index: ", jobs_.rows.hosts().size(),
                                  " facts { name: '", name,
                                  "' attributes "
                                  "{ key: 'jaco.agent_level' value: '10' } }"));
    }
    AddCopy("db-current", "");
    PutRow(BackupRepository(),
           "name: 'r' host_id: 'b' secrets: 'hunter2' undo: 'hunter2'");
  }

  void AddCopy(const std::string& id, const std::string& text) {
    Volume copy;
    copy.set_id(id);
    copy.set_name("db");
    copy.set_name_space("default");
    copy.set_origin_id("db-current");
    copy.set_host_id("a");
    copy.set_implicit(true);
    PutRow(copy, text);
  }

  static std::string Saved(const char* id, const char* name, const char* host,
                           const char* name_space = "default") {
    return absl::StrCat("snapshots { id: '", id, "' unix_ms: ", id,
                        " volume { implicit: true name: '", name,
                        "' host_id: '", host, "' name_space: '", name_space,
                        "' } }");
  }
  void AddListing(const std::string& backups) {
    PutRow(
        VolumeOperation(),
        "id: 'list' kind: COPY_KIND_LIST phase: PHASE_DONE name_space: "
        "'default' repository: 'r' lists_connected: true items { name: 'db' } "
        "items { name: 'web' } result {" +
            backups + "}");
  }

  // The page begins after "db".
  void AddLaterPage(const std::string& backups) {
    AddListing(backups);
    VolumeOperation listing = *jobs_.rows.FindOperation("list");
    listing.clear_items();
    PutRow(listing, "page_start: 'db'");
  }

  void Grant(uint64_t granted, const char* name_space = "default") {
    caller_.rights = std::make_shared<server::Permissions>(server::Permissions{
        .granted = server::kReadHosts, .namespaces = {{name_space, granted}}});
  }

  std::string Start(const char* kind, const char* volume,
                    const char* more = "") {
    return Asked(kOperations,
                 absl::StrCat(R"({"Listing":"list","Kind":")", kind,
                              R"(","Volume":")", volume, "\"", more, "}"));
  }
};

TEST_F(CopyRoutesTest, NomadsRoutesHaveOnlyCurrentCopies) {
  AddCopy("db-retired", "state: VOLUME_STATE_RETIRED");
  EXPECT_THAT(Get("/v1/volumes").Ids(), ElementsAre("db-current"));
  EXPECT_EQ(Get("/v1/volume/host/db-retired").status, 404);
  EXPECT_EQ(Ask({"DELETE", "/v1/volume/host/db-retired", ""}).status, 404);
  const auto only_current =
      AllOf(HasSubstr("db-current"), Not(HasSubstr("db-retired")));
  EXPECT_THAT(Get("/v1/node/a").body, only_current);
  EXPECT_THAT(Put("/v1/search", R"({"Prefix":"db"})").body, only_current);
  EXPECT_THAT(Get("/v1/volumes/copies").Ids(),
              ElementsAre("db-current", "db-retired"));
}

TEST_F(CopyRoutesTest, ADrainedNodeWarnsOfTheDataThatRemains) {
  const auto warns = HasSubstr("must not be wiped");
  EXPECT_THAT(Get("/v1/node/a").body, Not(warns));
  for (const char* id : {"a", "b", "c"}) {
    PutRow(*jobs_.rows.FindHost(id),
           "ineligible: true last_drain { status: 'complete' }");
  }
  Grant(0);
  EXPECT_THAT(Get("/v1/node/a").body, AllOf(warns, Not(HasSubstr("db"))));
  EXPECT_THAT(Get("/v1/node/b").body, warns);  // It has the repository.
  EXPECT_THAT(Get("/v1/node/c").body, Not(warns));
  AddCopy("db-current", "host_id: 'c'");
  EXPECT_THAT(Get("/v1/node/a").body, Not(warns));
}

TEST_F(CopyRoutesTest, ATenantReachesNoForeignOrNamelessData) {
  AddCopy("secret-copy", "name: 'secret' name_space: 'dev'");
  AddCopy("secret-found", "name: '' state: VOLUME_STATE_FOUND");
  PutRow(VolumeOperation(), "id: 'secret-copy' name_space: 'dev'");
  PutRow(VolumeOperation(), "id: 'secret-found' kind: COPY_KIND_OPEN");
  AddListing(Saved("1", "secret", "a", "dev"));
  EXPECT_THAT(Start("adopt", "secret-found", R"(,"Name":"x")"),
              HasSubstr("COPY_KIND_ADOPT"));
  Grant(~server::kClusterWide);
  for (const char* path :
       {"/v1/volumes/copies", kOperations, "/v1/volumes/operation/list",
        "/v1/node/a/drain/plan"}) {
    EXPECT_THAT(Get(absl::StrCat(path, "?namespace=*")).Said(),
                AllOf(HasSubstr("200 "), Not(HasSubstr("secret"))));
  }
  EXPECT_THAT(Start("adopt", "", R"(,"All":true)"), Not(HasSubstr("secret")));
  EXPECT_THAT(Start("restore", "", R"(,"All":true)"), Not(HasSubstr("secret")));
  EXPECT_THAT(Start("move", "secret", R"(,"Namespace":"dev")"),
              HasSubstr("403 "));
  for (const char* id : {"secret-copy", "secret-found"}) {
    for (const char* kind : {"adopt", "move", "backup", "restore", "standby"})
      EXPECT_THAT(Start(kind, id, R"(,"Name":"x")"), HasSubstr("404 "));
    EXPECT_EQ(Get(absl::StrCat("/v1/volumes/operation/", id)).status, 404);
    Ask({"DELETE", absl::StrCat("/v1/volumes/operation/", id), ""});
    Ask({"DELETE", absl::StrCat("/v1/volumes/copy/", id), ""});
    EXPECT_TRUE(jobs_.commands.empty());
  }
}

TEST_F(CopyRoutesTest, ANamespaceDoesNotInheritDataWithItsName) {
  constexpr char kInDev[] = R"(,"Namespace":"dev")";
  PutRow(Namespace(), "name: 'dev' create_index: 5");
  AddListing(
      "snapshots { id: '1' volume { name: 'db' name_space: 'dev' origin_id: "
      "'db-current' } }");
  PutRow(*jobs_.rows.FindOperation("list"), "name_space: 'dev'");
  const auto expect = [&](const std::string& fields, bool is_allowed) {
    AddCopy("dev-copy",
            "name_space: 'dev' state: VOLUME_STATE_DELETED " + fields);
    const auto outcome = HasSubstr(is_allowed ? "COPY_KIND" : "403 ");
    EXPECT_THAT(Start("undelete", "db", kInDev), outcome) << fields;
    EXPECT_THAT(Start("adopt", "dev-copy", kInDev), outcome) << fields;
    EXPECT_THAT(Start("restore", "db", kInDev), outcome) << fields;
    if (is_allowed) return;
    EXPECT_THAT(
        Ask({"DELETE", "/v1/volumes/copy/dev-copy?namespace=dev", ""}).Said(),
        outcome);
  };
  expect("create_index: 4", true);
  Grant(~server::kClusterWide, "dev");
  AddCopy("successor", "name_space: 'dev' origin_id: 'new' create_index: 7");
  expect("create_index: 4", false);
  expect("create_index: 6 directory: 'found'", false);
  expect("create_index: 6", true);
}

TEST_F(CopyRoutesTest, ANamespaceDoesNotSeeTheVolumesOfItsPredecessor) {
  PutRow(Namespace(), "name: 'dev' create_index: 5");
  for (const std::string state : {"DELETED", "FOUND"}) {
    AddCopy(state,
            "name: 'secret' name_space: 'dev' create_index: 4 state: "
            "VOLUME_STATE_" +
                state);
  }
  AddCopy("own",
          "name: 'mine' name_space: 'dev' create_index: 6 state: "
          "VOLUME_STATE_DELETED");
  PutRow(VolumeOperation(),
         "id: 'old' name_space: 'dev' create_index: 4 phase: PHASE_DONE "
         "items { name: 'secret' }");
  AddListing(Saved("2", "secret", "a", "dev") +
             "snapshots { id: '3' volume { name: 'secret-too' name_space: "
             "'dev' per_node: true } } snapshots { id: '1' volume { name: "
             "'mine' name_space: 'dev' origin_id: 'db-current' } }");
  PutRow(*jobs_.rows.FindOperation("list"),
         "name_space: 'dev' create_index: 7");
  const auto expect = [&](const testing::Matcher<std::string>& outcome) {
    for (const char* path :
         {"/v1/volumes/copies", kOperations, "/v1/volumes/operation/old",
          "/v1/volumes/operation/list", "/v1/node/a/drain/plan"}) {
      EXPECT_THAT(Get(absl::StrCat(path, "?namespace=dev")).Said(), outcome)
          << path;
    }
    for (const char* kind : {"adopt", "restore"}) {
      const std::string body = absl::StrCat(
          R"({"Namespace":"dev","All":true,"Listing":"list","Kind":")", kind,
          "\"}");
      EXPECT_THAT(Ask({"PUT", kOperations, body, /*wants_json=*/true}).Said(),
                  outcome)
          << kind;
    }
  };
  expect(HasSubstr("secret"));
  Grant(~server::kClusterWide, "dev");
  expect(Not(HasSubstr("secret")));
  EXPECT_THAT(Get("/v1/volumes/copies?namespace=dev").Ids(),
              ElementsAre("own"));
  EXPECT_THAT(Get("/v1/volumes/operation/list?namespace=dev").body,
              AllOf(HasSubstr("mine"), HasSubstr("operator's token")));
}

// The new copy would take the origin of the found one, and thus vouch for it.
TEST_F(CopyRoutesTest, ANamespaceCannotTakeOverFoundDataByReplacingIt) {
  PutRow(Namespace(), "name: 'dev' create_index: 5");
  AddCopy("own",
          "name_space: 'dev' origin_id: 'own' create_index: 6 state: "
          "VOLUME_STATE_DELETED");
  AddListing(
      "snapshots { id: '1' volume { name: 'db' name_space: 'dev' origin_id: "
      "'own' } }");
  PutRow(*jobs_.rows.FindOperation("list"), "name_space: 'dev'");
  const auto expect = [&](const std::string& fields, bool is_allowed) {
    AddCopy("found", "name_space: 'dev' state: VOLUME_STATE_FOUND " + fields);
    const auto outcome = HasSubstr(is_allowed ? "COPY_KIND" : "403 ");
    EXPECT_THAT(
        Start("restore", "db", R"(,"Namespace":"dev","AcceptLoss":true)"),
        outcome);
    EXPECT_THAT(Asked("/v1/volumes/files?name=db&namespace=dev",
                      R"({"Node":"b","AcceptLoss":true})"),
                outcome);
  };
  expect("create_index: 4", true);
  PutRow(*jobs_.rows.FindNamespace("dev"), "grants { restricted: true }");
  Grant(~server::kClusterWide, "dev");
  expect("create_index: 4", false);
  expect("create_index: 6", true);
}

TEST_F(CopyRoutesTest, AMoveAvoidsTheNodesOfTheBackupsAndTheStandby) {
  const auto goes_to = [](const char* id) {
    return testing::ContainsRegex(absl::StrCat("host_id: .?", id));
  };
  EXPECT_THAT(Start("move", "db"), goes_to("b"));
  PutRow(*jobs_.rows.FindHost("b"),
         "id: 'd' secret_hash: 'd' create_index: 9 facts { name: 'd' }");
  EXPECT_THAT(Start("move", "db"), goes_to("d"));
  PutRow(*jobs_.rows.FindRepository("r"), "host_id: 'd'");
  EXPECT_THAT(Start("move", "db"), goes_to("b"));
  PutRow(*jobs_.rows.FindRepository("r"), "host_id: 'c'");
  for (const auto& [standby, other] : {std::pair("b", "d"), {"d", "b"}}) {
    AddCopy("db-current", absl::StrCat("standby { host_id: '", standby, "' }"));
    EXPECT_THAT(Start("move", "db"), goes_to(other));
  }
}

TEST_F(CopyRoutesTest, ReplacingDataNeedsThePermissionToDelete) {
  Grant(server::kReadVolumes);
  EXPECT_THAT(Start("list", "db"), HasSubstr("COPY_KIND_LIST"));
  EXPECT_THAT(Start("backup", "db"), HasSubstr("403 "));
  Grant(server::kReadVolumes | server::kCreateVolumes);
  EXPECT_THAT(
      Start("backup", "db", R"(,"Scheduled":true)"),
      AllOf(HasSubstr("COPY_KIND_BACKUP"), Not(HasSubstr("scheduled"))));
  EXPECT_THAT(Start("restore", "db", R"(,"AcceptLoss":true)"),
              HasSubstr("403 "));
  EXPECT_THAT(Start("standby", "db", R"(,"Off":true)"), HasSubstr("403 "));
  AddCopy("db-current", "standby { host_id: 'b' interval_ns: 2000000000 }");
  EXPECT_THAT(Start("standby", "db", R"(,"Interval":3000000000)"),
              AllOf(HasSubstr("403 "), Not(HasSubstr("set_standby"))));
  EXPECT_THAT(Start("standby", "db", R"(,"Interval":1000000000)"),
              HasSubstr("set_standby"));
  EXPECT_THAT(Start("check", ""), HasSubstr("403 "));
  PutRow(*jobs_.rows.FindRepository("r"), "volumes: 'dev/*'");
  EXPECT_THAT(Start("backup", "db"), HasSubstr("403 "));
}

TEST_F(CopyRoutesTest, RepositoriesGuardSecretsAndPrivileges) {
  const auto put = [this](const char* members) {
    return Asked(
        kRepository,
        absl::StrCat(R"({"Passphrase":"12345678","Location":)", members, "}"));
  };
  PutRow(*jobs_.rows.FindRepository("r"),
         "statuses { kind: COPY_KIND_OPEN success_unix_ms: 1 }");
  EXPECT_THAT(Get("/v1/volumes/repositories").body,
              AllOf(HasSubstr("node:b"), Not(HasSubstr("hunter2"))));
  EXPECT_THAT(put(R"("s3:https://s3.test/b")"),
              HasSubstr("needs an access key"));
  EXPECT_THAT(put(R"("s3:https://u:p@s3.test/b")"),
              HasSubstr("must not contain credentials"));
  EXPECT_THAT(put(R"("sftp:host:/b")"), HasSubstr("400 "));
  EXPECT_THAT(put(R"("node:c")"), HasSubstr("is down"));
  EXPECT_THAT(put(R"("node:b")"), HasSubstr("keep_daily: 7"));
  EXPECT_THAT(put(R"("node:b","KeepLast":0)"), Not(HasSubstr("keep")));
  EXPECT_THAT(put(R"("/backups")"), HasSubstr("403 "));
  EXPECT_THAT(put(R"("node:b","Cluster":true)"), HasSubstr("403 "));
  caller_.privileged = true;
  EXPECT_THAT(put(R"("node:b","Cluster":true)"), HasSubstr("not a server"));
  PutRow(*jobs_.rows.FindHost("a"), "server_address: 'a:7000'");
  EXPECT_THAT(put(R"("/backups","Cluster":true)"), HasSubstr("repository_put"));
}

TEST_F(CopyRoutesTest, AServerIsTheFirstToGetThePassphraseOfARepository) {
  caller_.privileged = true;
  const auto opener = [this](const std::string& location,
                             const char* more = "") {
    jobs_.commands.clear();
    const std::string said =
        Put("/v1/volumes/repository/new",
            absl::StrCat(R"({"Passphrase":"12345678","Location":")", location,
                         "\"", more, "}"))
            .Said();
    return jobs_.commands.empty()
               ? said
               : jobs_.commands.back().volume().start().host_id();
  };
  constexpr char kAnyNode[] = R"(,"OpenOnAnyNode":true)";
  PutRow(*jobs_.rows.FindHost("c"), "server_address: 'c:7000'");
  for (const char* location : {"/backups", "node:a"}) {
    EXPECT_THAT(opener(location), HasSubstr("--open-on-any-node"));
    EXPECT_EQ(opener(location, kAnyNode), "a");
  }
  PutRow(*jobs_.rows.FindHost("b"), "server_address: 'b:7000'");
  EXPECT_EQ(opener("/backups"), "b");
  EXPECT_EQ(opener("node:a"), "b");
  EXPECT_EQ(opener("node:a", kAnyNode), "a");
  EXPECT_THAT(opener("node:a", R"(,"Cluster":true)"),
              HasSubstr("not a server"));
  PutRow(*jobs_.rows.FindHost("a"), "server_address: 'a:7000'");
  EXPECT_EQ(opener("node:b"), "b");
}

TEST_F(CopyRoutesTest, ARequestedCheckDoesNotJoinAScheduledOne) {
  PutRow(VolumeOperation(),
         "id: 'daily' kind: COPY_KIND_PRUNE repository: 'r' scheduled: true");
  EXPECT_THAT(Start("check", ""), HasSubstr("kind: COPY_KIND_PRUNE"));
}

TEST_F(CopyRoutesTest, OnlyAClientThatAsksForPagesGetsOne) {
  EXPECT_THAT(Start("list", ""), Not(HasSubstr("page_start")));
  EXPECT_THAT(Asked(kOperations, R"({"Kind":"list","Paged":true})"),
              HasSubstr("page_start"));
}

TEST_F(CopyRoutesTest, TheServersChooseTheNodeThatReadsARepository) {
  for (const char* kind : {"list", "check"})
    EXPECT_THAT(Start(kind, "", R"(,"Node":"a")"),
                HasSubstr(R"(host_id: "b")"));
}

TEST_F(CopyRoutesTest, AServerReadsTheRepositoryOfTheClustersBackup) {
  PutRow(BackupRepository(), "name: 'r' location: '/b' backs_up_cluster: true");
  PutRow(*jobs_.rows.FindHost("b"), "server_address: 'b:7000'");
  AddCopy("db-current", "host_id: 'c'");
  AddListing(Saved("1", "db", "a"));
  for (const char* kind : {"list", "check", "restore"})
    EXPECT_THAT(Start(kind, "db"), HasSubstr(R"(host_id: "b")"));
}

TEST_F(CopyRoutesTest, ARepositoryOnAReinstalledNodeMustBeAddedAgain) {
  const auto advises = HasSubstr("`jaco volume repository remove r`");
  PutRow(*jobs_.rows.FindRepository("r"), "host_id: 'c'");
  EXPECT_THAT(Start("backup", "db"), Not(advises));
  PutRow(*jobs_.rows.FindHost("b"), "facts { name: 'c' }");
  for (const char* kind : {"backup", "list", "check"})
    EXPECT_THAT(Start(kind, "db"), advises);
}

TEST_F(CopyRoutesTest, TheAdviceToAddARepositoryNamesATeamsNamespace) {
  jobs_.rows.Remove(*jobs_.rows.FindRepository("r"));
  EXPECT_THAT(Start("list", ""), HasSubstr("repository add` adds one"));
  PutRow(Namespace(),
         "name: 'dev' grants { restricted: true node_pools: 'edge' }");
  EXPECT_THAT(Start("list", "", R"(,"Namespace":"dev")"),
              HasSubstr("repository add --volumes 'dev/*'`"));
}

TEST_F(CopyRoutesTest, ARepeatedRequestStartsNothing) {
  PutRow(
      VolumeOperation(),
      "id: 'first' name_space: 'default' create_index: 9 items { name: 'db' }");
  EXPECT_THAT(Start("move", "db"), HasSubstr(R"("ID":"first")"));
  PutRow(*jobs_.rows.FindOperation("first"), "phase: PHASE_DONE");
  EXPECT_THAT(Start("move", "db", R"(,"After":8)"),
              HasSubstr(R"("ID":"first")"));
  EXPECT_THAT(Start("move", "db", R"(,"After":9)"),
              HasSubstr(R"(host_id: "b")"));
  AddCopy("db-retired", "state: VOLUME_STATE_RETIRED data_unix_ms: 5");
  AddCopy("db-deleted", "state: VOLUME_STATE_DELETED");
  EXPECT_THAT(Start("adopt", "db"), HasSubstr("already in use"));
  EXPECT_THAT(Start("undelete", "db"), HasSubstr("is not deleted"));
}

TEST_F(CopyRoutesTest, AdoptionDoesNotGuessBetweenFoundCopies) {
  AddCopy("db-current", "state: VOLUME_STATE_FOUND");
  AddCopy("db-another", "state: VOLUME_STATE_FOUND host_id: 'b'");
  EXPECT_THAT(Start("adopt", "db"), HasSubstr("select one by its ID"));
  EXPECT_THAT(Start("adopt", "", R"(,"All":true)"),
              HasSubstr("select one by its ID"));
  AddCopy("db-current", "state: VOLUME_STATE_FOUND data_unix_ms: 5");
  EXPECT_THAT(Start("adopt", "db"), HasSubstr(R"(id: "db-another")"));
}

TEST_F(CopyRoutesTest, ARefusalNamesTheAgeAndANewerCopy) {
  AddCopy("db-current",
          "host_id: 'c' statuses { kind: COPY_KIND_BACKUP repository: 'r' "
          "success_unix_ms: 9000 }");
  AddCopy("db-standby", "state: VOLUME_STATE_STANDBY data_unix_ms: 5000");
  jobs_.failure = MakeError(ErrorCode::kDataLoss, "give --accept-loss");
  EXPECT_THAT(
      Put(kOperations, R"({"Kind":"promote","Volume":"db"})").Said(),
      AllOf(HasSubstr("409 give --accept-loss"), HasSubstr("00:00:05Z"),
            HasSubstr("must really be off"), HasSubstr("A backup is newer")));
}

TEST_F(CopyRoutesTest, FoundCopiesSayWhenTheyWerePutIntoUse) {
  AddCopy("db-current", "state: VOLUME_STATE_FOUND create_unix_ms: 1");
  AddCopy("db-another",
          "state: VOLUME_STATE_FOUND host_id: 'b' history { unix_ms: 2 } "
          "history { unix_ms: 3 message: 'Deleted' } "
          "history { unix_ms: 4 message: 'Waiting for its tasks to exit' }");
  EXPECT_THAT(Get("/v1/volumes/copies").body,
              AllOf(HasSubstr(R"("UseTime":1000000)"),
                    HasSubstr(R"("UseTime":2000000)")));
  EXPECT_THAT(Start("adopt", "db"), HasSubstr("on node b, put into use "));
}

TEST_F(CopyRoutesTest, ARestoreOfALostVolumeNamesANewerRetiredCopy) {
  AddListing(
      "snapshots { id: '1' bytes: 31457280 volume { name: 'db' name_space: "
      "'default' } }");
  AddCopy("db-retired",
          "state: VOLUME_STATE_RETIRED data_unix_ms: 5 "
          "history { message: 'Stopped for a move' } history {}");
  AddCopy("db-rejected",
          "state: VOLUME_STATE_RETIRED data_unix_ms: 6 "
          "history { message: 'Restored' } history {}");
  const auto refusal = [this] {
    jobs_.failure = MakeError(ErrorCode::kDataLoss, "give --accept-loss");
    return Put(kOperations,
               R"({"Kind":"restore","Volume":"db","Listing":"list"})")
        .Said();
  };
  EXPECT_THAT(refusal(),
              AllOf(HasSubstr("has 30 MiB."), Not(HasSubstr("retired"))));
  AddCopy("db-current", "missing: true");
  EXPECT_THAT(refusal(), AllOf(HasSubstr("A retired copy is newer"),
                               HasSubstr("adopt db-retir")));
  EXPECT_THAT(Start("adopt", "db"), AllOf(HasSubstr("select one by its ID"),
                                          HasSubstr(", replaced ")));
}

TEST_F(CopyRoutesTest, ARestoreStaysOnItsNodeUnlessThatIsDown) {
  AddListing(Saved("22", "db", "a") + Saved("21", "db", "a"));
  EXPECT_THAT(Start("restore", "db"),
              HasSubstr(R"(snapshot: "22" } host_id: "a")"));
  EXPECT_THAT(Start("restore", "db", R"(,"Backup":"2")"),
              HasSubstr("several backups"));
  AddCopy("db-current", "host_id: 'c'");
  PutRow(*jobs_.rows.FindHost("a"), "ineligible: true");
  EXPECT_THAT(Start("restore", "db", R"(,"Backup":"21")"),
              HasSubstr(R"(snapshot: "21" } host_id: "b")"));
}

TEST_F(CopyRoutesTest, ARestorePrefersTheBackupsOfTheVolumeInUse) {
  const auto saved = [](int id, const char* origin, const char* directory) {
    return absl::StrCat("snapshots { id: '", id, "' unix_ms: ", id,
                        " volume { name: 'db' name_space: 'default' ",
                        "origin_id: '", origin, "' directory: '", directory,
                        "' } }");
  };
  AddListing(saved(3, "other", "x") + saved(2, "db-current", "moved-from"));
  EXPECT_THAT(Start("restore", "db"), HasSubstr(R"(snapshot: "2")"));
  // The volume was undeleted in place of an empty one, and took its origin.
  AddListing(saved(3, "db-current", "empty") + saved(2, "old", "db-current"));
  EXPECT_THAT(Start("restore", "db"), HasSubstr(R"(snapshot: "2")"));
  EXPECT_THAT(Start("restore", "db", R"(,"Backup":"3")"),
              HasSubstr(R"(snapshot: "3")"));
  AddCopy("db-current", "host_id: 'c'");
  EXPECT_THAT(Start("restore", "", R"(,"All":true)"),
              HasSubstr(R"(snapshot: "2")"));
}

TEST_F(CopyRoutesTest, ABackupFromTheFutureIsNotTheNewest) {
  AddListing(Saved("9000000000000", "db", "a") + Saved("21", "db", "a"));
  EXPECT_THAT(Start("restore", "db"), HasSubstr(R"(snapshot: "21")"));
  EXPECT_THAT(Start("restore", "db", R"(,"Backup":"9")"),
              HasSubstr(R"(snapshot: "9000)"));
}

TEST_F(CopyRoutesTest, RestoringAllReportsAnIncompleteListing) {
  AddListing(Saved("1", "db", "a") + " snapshots {}");
  EXPECT_THAT(
      Put(kOperations, R"({"Listing":"list","Kind":"restore","All":true})")
          .Said(),
      HasSubstr("too many volumes"));
}

TEST_F(CopyRoutesTest, ARestoreNeedsAListingWithTheConnectedVolumes) {
  constexpr char kAlone[] = R"(,"Alone":true)";
  EXPECT_THAT(Start("list", "web"), HasSubstr("lists_connected"));
  EXPECT_THAT(Start("list", "web", kAlone), Not(HasSubstr("lists_connected")));
  AddListing(Saved("2", "db", "a") + Saved("1", "web", "a"));
  VolumeOperation listing = *jobs_.rows.FindOperation("list");
  listing.clear_lists_connected();
  listing.mutable_items()->DeleteSubrange(0, 1);
  PutRow(listing, "");
  for (const char* name : {"db", "web"})
    EXPECT_THAT(Start("restore", name), HasSubstr("the listing lacks"));
  EXPECT_THAT(Start("restore", "web", kAlone), HasSubstr(R"(snapshot: "1")"));
}

TEST_F(CopyRoutesTest, OnlyAClientThatPagesMayGetAPartOfTheVolumes) {
  constexpr char kPaged[] = R"(,"All":true,"Paged":true)";
  const auto is_incomplete = HasSubstr("is incomplete");
  const auto restore_all = [this](const char* paged) {
    return Put(kOperations,
               absl::StrCat(R"({"Listing":"list","Kind":"restore")", paged,
                            "}"))
        .Said();
  };
  AddListing(Saved("1", "db", "a") + "snapshots {} next_page_start: 'db'");
  EXPECT_THAT(Get("/v1/volumes/operation/list").body,
              AllOf(HasSubstr(R"("More":true)"), is_incomplete));
  EXPECT_THAT(restore_all(kPaged), Not(is_incomplete));
  EXPECT_THAT(restore_all(R"(,"All":true)"), is_incomplete);
  EXPECT_THAT(restore_all(R"(,"Volume":"web")"), is_incomplete);
  EXPECT_THAT(Start("list", "", kPaged), HasSubstr(R"(page_start: "db")"));
  AddListing(Saved("1", "db", "a") + "snapshots {}");
  EXPECT_THAT(restore_all(kPaged), is_incomplete);
  EXPECT_THAT(Start("list", "", kPaged), HasSubstr("no further page"));
}

TEST_F(CopyRoutesTest, AClientDoesNotSeeTheStartOfAPage) {
  AddLaterPage(Saved("1", "web", "a"));
  EXPECT_THAT(Get("/v1/volumes/operation/list").body,
              Not(HasSubstr(R"("db")")));
}

TEST_F(CopyRoutesTest, ALaterPageJoinsTheVolumesOfItsFormerNode) {
  for (const std::string host : {"a", "b"}) {
    AddCopy("db-current", "host_id: '" + host + "'");
    AddLaterPage(Saved("3", "db", "old") + Saved("2", "cache", "old") +
                 Saved("1", "web", "old"));
    EXPECT_THAT(Start("restore", "", R"(,"All":true,"Paged":true)"),
                AllOf(HasSubstr(R"(snapshot: "1" } host_id: ")" + host),
                      Not(HasSubstr("cache"))));
  }
}

TEST_F(CopyRoutesTest, RestoringAllKeepsTheVolumesOfANodeTogether) {
  AddCopy("deleted-copy", "name: 'old' state: VOLUME_STATE_DELETED");
  AddListing(Saved("6", "db", "a") + Saved("5", "x", "one") +
             Saved("4", "y", "two") + Saved("3", "z", "one") +
             Saved("2", "x", "two") + Saved("1", "old", "one"));
  Start("restore", "", R"(,"All":true,"AcceptLoss":true)");
  std::map<std::string, std::string> by_host;
  for (const Command& command : jobs_.commands) {
    const VolumeStart& start = command.volume().start();
    for (const auto& item : start.items())
      by_host[start.host_id()] += item.volume().name() + item.snapshot();
  }
  EXPECT_THAT((std::set{by_host["a"], by_host["b"]}),
              ElementsAre("x5z3", "y4"));
}

}  // namespace

}  // namespace jaco::jobs::http
