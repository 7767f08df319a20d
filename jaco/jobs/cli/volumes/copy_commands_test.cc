
#include "jaco/cmd/client/testing/command_testing.h"

namespace jaco::jobs::cli {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class CopyCommandsTest : public cmd::JobCliTest {
 protected:
  static constexpr char kStart[] = "PUT /v1/volumes/operations";

  CopyCommandsTest() {
    On("GET /v1/volumes/operations", {"[{'CreateIndex':7}]"});
  }
};

TEST_F(CopyCommandsTest, AMoveOutlastsAnElectionAndReportsItsFailure) {
  On(kStart,
     {"!timeout unknown", "{'Operations':[{'ID':'o','Phase':'copying'}]}"});
  On("GET /v1/volumes/operation/o",
     {"!timeout unknown", "{'Phase':'failed','Error':'the disk is full'}"});
  EXPECT_EQ(Run({"volume", "move", "db", "-o", "json"}), 1);
  EXPECT_THAT(Sent(kStart), ElementsAre(HasSubstr(R"("After":7)"),
                                        HasSubstr(R"("After":7)")));
  EXPECT_THAT(err_.str(), HasSubstr("has failed: the disk is full"));
  EXPECT_THAT(out_.str(), testing::StartsWith("{"));
}

TEST_F(CopyCommandsTest, ARestoreListsAgainIfTheNodeGoesDown) {
  On(kStart, {"{'Operations':[{'Phase':'failed','Error':'node a is down'}]}",
              "{'Operations':[{'ID':'second','Phase':'done'}]}"});
  EXPECT_EQ(Run({"volume", "restore", "db"}), 0) << err_.str();
  EXPECT_THAT(Sent(kStart).back(), HasSubstr(R"("Listing":"second")"));
}

TEST_F(CopyCommandsTest, RestoringAllFailsIfALaterPageDoes) {
  On("GET /v1/volumes/repositories", {"[]"});
  On(kStart, {"{'Operations':[{'ID':'first','Phase':'done','More':true}]}",
              "{'Operations':[{'ID':'o','Phase':'copying'}]}",
              "{'Operations':[{'Phase':'failed','Error':'no connection'}]}"});
  On("GET /v1/volumes/operation/o", {"{'Phase':'done'}"});
  EXPECT_EQ(Run({"volume", "restore", "--all", "--detach"}), 1);
  EXPECT_THAT(out_.str(), HasSubstr("Finished"));
  EXPECT_THAT(err_.str(), HasSubstr("no connection"));
  EXPECT_THAT(Sent(kStart).back(),
              testing::AllOf(HasSubstr(R"("Kind":"list")"),
                             HasSubstr(R"("Listing":"first")")));
}

TEST_F(CopyCommandsTest, RestoringAllFailsUnlessEveryNamespaceIsKnown) {
  On("GET /v1/namespaces?namespace=%2A", {"[{'Name':'default'}]"});
  On(kStart, {"{'Operations':[{'Phase':'done'}]}"});
  On("GET /v1/namespace/default?namespace=%2A", {"{}"});
  const auto restore = [this](const std::string& unrestored) {
    On("GET /v1/volumes/repositories?namespace=%2A",
       {"[{'Unrestored':" + unrestored + "}]"});
    return Run({"volume", "restore", "--all", "--namespace=*"});
  };
  EXPECT_EQ(restore("['*/*','default/*']"), 0) << err_.str();
  EXPECT_EQ(restore("['*/*','default/db']"), 1);
  EXPECT_THAT(err_.str(), HasSubstr("is incomplete"));
}

TEST_F(CopyCommandsTest, TheListDatesFoundCopies) {
  On("GET /v1/volumes/copies",
     {"[{'Name':'db','Copy':'found','UseTime':1750000000000000000}]"});
  EXPECT_EQ(Run({"volume", "list"}), 0) << err_.str();
  EXPECT_THAT(out_.str(), testing::ContainsRegex("db .*2025-06.* or later"));
}

TEST_F(CopyCommandsTest, ARepositoryClaimsNoMoreThanItsChecksHaveRead) {
  On("GET /v1/volumes/repositories",
     {"[{'Statuses':[{'Kind':'prune','ReadTime':0,"
      "'SuccessTime':1750000000000000000}]}]"});
  EXPECT_EQ(Run({"volume", "repository", "list"}), 0) << err_.str();
  EXPECT_THAT(out_.str(), testing::ContainsRegex("All data read: +never"));
}

TEST_F(CopyCommandsTest, APartialResultIsAFailure) {
  On(kStart, {"{'Operations':[{'Phase':'done'}],'Errors':['b is busy']}"});
  EXPECT_EQ(Run({"volume", "adopt", "--all"}), 1);
  EXPECT_THAT(err_.str(), HasSubstr("b is busy"));
}

}  // namespace

}  // namespace jaco::jobs::cli
