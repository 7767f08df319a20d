#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/app/server_routes.h"
#include "jaco/app/testing/route_fixture.h"
#include "jaco/base/error.h"
#include "jaco/cluster/cluster_api.h"
#include "jaco/fsm/validate.h"

namespace jaco::jobs::http {
namespace {

using net::JobRoutesTest;

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;
using ::testing::Return;
using ::testing::StartsWith;

static_assert(net::kRouteWaitMax >= Jobs::kWaitMax);

TEST_F(JobRoutesTest, AJobIsRegisteredByPutAndPost) {
  net::Got got =
      Put("/v1/jobs", Body(R"(,"enforceindex":true,"JobModifyIndex":7,
      "PreserveCounts":true,"Region":null,
      "Submission":{"Source":"s","VariableFlags":{"b":"2","a":"1"}})"));
  ASSERT_EQ(got.status, 200) << got.body;
  EXPECT_THAT(got.At("/EvalID"), HasSubstr(RouteJobs::kEvaluation));
  EXPECT_EQ(got.headers["X-Nomad-Index"], "77");
  const JobRegister asked = jobs_.commands.at(0).job_register();
  EXPECT_EQ(asked.job().id(), "a/b");
  EXPECT_TRUE(asked.enforce_index() && asked.preserve_counts());
  EXPECT_EQ(asked.version_index(), 7u);
  EXPECT_EQ(asked.submission().variable_flags(0).key(), "a");
  EXPECT_EQ(Ask({"POST", "/v1/job/a/b", Body()}).status, 200);
  EXPECT_EQ(Put("/v1/job/a%2Fb", Body()).status, 200);
}

TEST_F(JobRoutesTest, RejectsBadJobsWithNomadErrors) {
  EXPECT_EQ(Put("/v1/jobs", "{}").Said(), "400 Job must be specified");
  EXPECT_EQ(Put("/v1/jobs", R"({"Job":{}})").Said(),
            "400 Job ID hasn't been provided");
  EXPECT_EQ(Put("/v1/job/c", Body()).Said(), "400 Job ID does not match name");
  EXPECT_EQ(Put("/v1/jobs", Body(R"(,"EnforceIndex":1)")).status, 400);
  const std::string empty = R"({"Job":{"ID":"a"}})";
  EXPECT_THAT(Put("/v1/jobs", empty).Said(),
              StartsWith("500 1 error occurred:\n\t* "));
  EXPECT_EQ(Ask({"PUT", "/v1/jobs", empty, true}).At("/code"),
            R"("validation_failed")");
  EXPECT_THAT(Put("/v1/validate/job", empty).At("/Error"),
              HasSubstr("1 error occurred"));
  EXPECT_EQ(Ask({"DELETE", "/v1/job/%FF", ""}).status, 400);
  EXPECT_TRUE(jobs_.commands.empty());
}

TEST_F(JobRoutesTest, ParsingLeavesTheNamespaceOpenIfAsked) {
  const auto parse = [this](const char* lines, const char* canonical) {
    net::Got got = Put("/v1/jobs/parse",
                       absl::StrCat(R"({"JobHCL":"job \"x\" {)", lines,
                                    R"(}","Canonicalize":)", canonical, "}"));
    return absl::StrCat(got.At("/Namespace"), " ", got.At("/Region"));
  };
  EXPECT_EQ(parse("", "false"), "null null");
  EXPECT_EQ(parse("", "true"), R"("default" "global")");
  EXPECT_EQ(parse("", "null"), R"("default" "global")");
  EXPECT_EQ(parse(R"(namespace = \"default\")", "false"), R"("default" null)");
  EXPECT_EQ(parse(R"(region = \"east\")", "false"), R"(null "east")");
}

TEST_F(JobRoutesTest, AFailedCasIsAConflictAndADeletionRefusesIt) {
  EXPECT_EQ(Ask({"DELETE", "/v1/node/pool/p?cas=1", ""}).status, 400);
  EXPECT_TRUE(jobs_.commands.empty());
  jobs_.failure = fsm::CheckModifyIndex(1, 2);
  EXPECT_EQ(Put("/v1/node/pools?cas=1", R"({"Name":"p"})").status, 409);
}

TEST_F(JobRoutesTest, ParsingKeepsAnUnknownRegionInTheNameOfAService) {
  const auto name_with = [this](const char* line) {
    return Put("/v1/jobs/parse",
               absl::StrCat(R"({"JobHCL":"job \"x\" {\n)", line,
                            R"(\ngroup \"g\" {\nservice {\n)",
                            R"(name = \"a-${NOMAD_REGION}\"\n}\n}\n}"})"))
        .At("/TaskGroups/0/Services/0/Name");
  };
  EXPECT_EQ(name_with(""), R"("a-${NOMAD_REGION}")");
  EXPECT_EQ(name_with(R"(region = \"east\")"), R"("a-east")");
}

TEST_F(JobRoutesTest, APoolKeepsItsNodeIdentityTtl) {
  const auto put = [this](const char* ttl) {
    return Put("/v1/node/pools",
               absl::StrCat(R"({"Name":"p","NodeIdentityTTL":)", ttl, "}"))
        .status;
  };
  for (const char* ttl : {R"("1m")", "60000000000", R"("24h0m0s")"}) {
    ASSERT_EQ(put(ttl), 200) << ttl;
  }
  EXPECT_EQ(put(R"("soon")"), 400);
  EXPECT_EQ(jobs_.commands.at(2).pool_put().node_identity_ttl_ns(), 0);
  EXPECT_EQ(jobs_.commands.at(1).pool_put().node_identity_ttl_ns(),
            60'000'000'000);
  jobs_.rows.Put(jobs_.commands.at(0).pool_put());
  EXPECT_EQ(Ask({"GET", "/v1/node/pool/p", ""}).At("/NodeIdentityTTL"),
            "60000000000");
}

TEST_F(JobRoutesTest, ADenialOfAJobReportsWhy) {
  jobs_.failure = MakeError(ErrorCode::kPermissionDenied, "it names a user");
  EXPECT_EQ(Put("/v1/jobs", Body()).Said(),
            "403 it names a user: Permission denied");
}

TEST_F(JobRoutesTest, TokensForReadingMayAskAndNotChange) {
  caller_.read_only = true;
  const net::Got plan = Put("/v1/job/a/b/plan", Body(R"(,"Diff":true)"));
  EXPECT_EQ(plan.At("/Annotations/DesiredTGUpdates/g/Place"), "2");
  EXPECT_EQ(plan.At("/Diff/TaskGroups/0/Updates"), R"({"create":2})");
  EXPECT_EQ(Put("/v1/validate/job", Body()).At("/ValidationErrors"), "[]");
  EXPECT_EQ(Put("/v1/search", R"({"Prefix":"w","Context":"jobs"})").body,
            R"({"Matches":{"jobs":["web"]},"Truncations":{"jobs":false}})");
  EXPECT_EQ(Put("/v1/jobs/parse", R"({"JobHCL":"job \"x\" {}"})").At("/ID"),
            R"("x")");
  for (const std::string& target :
       {std::string("/v1/jobs"), std::string("/v1/system/gc"), host_ + "/drain",
        "/v1/client/allocation/" + allocation_ + "/signal"}) {
    EXPECT_EQ(Put(target, Body()).status, 403) << target;
  }
}

TEST_F(JobRoutesTest, AnAgentMayCallAndNothingElse) {
  caller_.agent = server::Caller::Agent::kHost;
  AgentCall call;
  call.set_host_id("h");
  Work work;
  ASSERT_TRUE(work.ParseFromString(
      Ask({"POST", "/v1/agent/call", call.SerializeAsString()}).body));
  EXPECT_EQ(work.listed(0).id(), "h");
  EXPECT_EQ(Ask({"POST", "/v1/agent/call", "\xff"}).At("/code"),
            R"("parse_failed")");
  EXPECT_EQ(Get("/v1/jobs").status, 403);
}

TEST_F(JobRoutesTest, AReadWaitsAsAsked) {
  net::Got got = Get("/v1/job/web?index=5&wait=1m30s&stale");
  EXPECT_EQ(got.At("/Status"), R"("running")");
  EXPECT_EQ(got.headers["X-Nomad-Index"], "77");
  EXPECT_EQ(got.headers["X-Nomad-KnownLeader"], "false");
  const RouteJobs::Wait wait = jobs_.waits.at(0);
  EXPECT_EQ(wait.topic.id, "web");
  EXPECT_TRUE(wait.after == 5 && wait.wait == Seconds(90) && wait.stale);
  Get("/v1/jobs?wait=999h");
  EXPECT_TRUE(jobs_.waits.back().wait == Jobs::kWaitMax);
  EXPECT_EQ(Get("/v1/jobs?wait=x").Said(), "400 Invalid wait time");
  EXPECT_EQ(Get("/v1/jobs?index=x").Said(), "400 Invalid index");
  EXPECT_TRUE(net::ServerRoutes().MayWait("GET", "/v1/jobs"));
  EXPECT_TRUE(net::ServerRoutes().MayWait("POST", "/v1/search"));
}

TEST_F(JobRoutesTest, AbsentThingsAre404) {
  EXPECT_EQ(Get("/v1/job/x").Said(), "404 job not found");
  EXPECT_EQ(Get("/v1/job/x").headers["X-Nomad-Index"], "77");
  EXPECT_EQ(Get("/v1/evaluation/x").Said(), "404 eval not found");
  EXPECT_EQ(Get("/v1/allocation/x").Said(), "404 alloc not found");
  EXPECT_EQ(Get("/v1/node/x").Said(), "404 node not found");
  EXPECT_EQ(Get("/v1/job/web/submission").status, 404);
  EXPECT_EQ(Get("/v1/job/x/allocations").Said(), "200 []");
  EXPECT_EQ(Get("/v1/job/web?region=eu").status, 200);
}

TEST_F(JobRoutesTest, NothingIsIgnoredInSilence) {
  for (const char* target : {"/v1/job/web?filter=a", "/v1/services?filter=a"}) {
    const net::Got got = Get(target);
    EXPECT_GE(got.status, 400) << target;
    EXPECT_THAT(got.body, HasSubstr("not supported yet"));
  }
  EXPECT_EQ(Put("/v1/jobs", Body(R"(,"Namespace":"d.v")")).status, 400);
  EXPECT_EQ(Get("/v1/jobs?namespace=d.v").status, 400);
  EXPECT_EQ(Get("/v1/jobs?namespace=*&filter=").status, 200);
}

TEST_F(JobRoutesTest, AnEarlierJobOfTheSameIdDoesNotCount) {
  EXPECT_EQ(Get("/v1/job/web/summary").At("/Summary/g/Running"), "1");
  jobs_.AddJob("web", 20);
  EXPECT_EQ(Get("/v1/job/web/summary").At("/Summary/g/Running"), "0");
  EXPECT_EQ(Get("/v1/job/web/allocations").body, "[]");
  EXPECT_THAT(Get("/v1/job/web/allocations?all=true").Ids(),
              ElementsAre(allocation_));
  EXPECT_EQ(Get("/v1/allocation/" + allocation_).At("/Job/Status"),
            R"("dead")");
}

TEST_F(JobRoutesTest, OpenEvaluationsExplainWhatIsMissing) {
  Evaluation blocked;
  blocked.set_id("b");
  blocked.set_job_id("web");
  blocked.set_create_index(11);
  blocked.set_status(EVALUATION_STATUS_BLOCKED);
  blocked.set_wait_until_unix_ms(1500);
  blocked.set_previous_id(RouteJobs::kEvaluation);
  Unplaced& unplaced = *blocked.add_unplaced();
  unplaced.set_group("g");
  unplaced.set_count(3);
  unplaced.add_exhausted()->set_name("memory");
  unplaced.mutable_exhausted(0)->set_hosts(2);
  jobs_.rows.Put(blocked);
  Allocation failed = *jobs_.rows.FindAllocation(allocation_);
  failed.set_status(CLIENT_STATUS_FAILED);
  jobs_.rows.Put(failed);
  const net::Got got = Get("/v1/evaluation/b?related=true");
  EXPECT_EQ(got.At("/FailedTGAllocs/g/NodesExhausted"), "2");
  EXPECT_EQ(got.At("/FailedTGAllocs/g/CoalescedFailures"), "2");
  EXPECT_EQ(got.At("/WaitUntil"), R"("1970-01-01T00:00:01.5Z")");
  EXPECT_EQ(got.At("/RelatedEvals/0/Status"), R"("complete")");
  EXPECT_EQ(Get("/v1/jobs").At("/0/JobSummary/Summary/g/Queued"), "3");
  EXPECT_EQ(Get("/v1/allocations").At("/0/FollowupEvalID"), R"("b")");
  net::Got page = Get("/v1/evaluations?status=blocked&per_page=1");
  EXPECT_THAT(page.Ids(), ElementsAre("b"));
  EXPECT_EQ(page.headers.count("X-Nomad-NextToken"), 0u);
}

TEST_F(JobRoutesTest, PagesHaveEveryRowOnce) {
  uint64_t index = 20;
  for (const char* id : {"a", "b\r\n1", "b%2", "b3", "c"}) {
    jobs_.AddJob(id, index++);
  }
  const auto pages = [this](const std::string& target) {
    std::vector<std::string> ids;
    std::string token;
    do {
      net::Got got = Get(target + "&next_token=" + net::PercentEncode(token));
      for (const std::string& id : got.Ids()) ids.push_back(id);
      ids.emplace_back("|");
      token = got.headers["X-Nomad-NextToken"];
      EXPECT_THAT(token, Not(HasSubstr("\n")));
    } while (!token.empty());
    return ids;
  };
  EXPECT_THAT(pages("/v1/jobs?prefix=b&per_page=1"),
              ElementsAre("b\r\n1", "|", "b%2", "|", "b3", "|"));
  EXPECT_THAT(pages("/v1/jobs?prefix=b&per_page=2&reverse=true"),
              ElementsAre("b3", "b%2", "|", "b\r\n1", "|"));
  jobs_.AddAllocation("x");
  EXPECT_THAT(pages("/v1/job/web/allocations?per_page=1"),
              ElementsAre(allocation_, "|", "x", "|"));
}

TEST_F(JobRoutesTest, StreamsLongListDuringChanges) {
  for (int i = 1000; i < 2000; ++i) jobs_.AddAllocation(absl::StrCat("a", i));
  const net::Got whole = Get("/v1/allocations");
  EXPECT_GT(whole.pieces, 3);
  EXPECT_EQ(whole.Ids().size(), 1001u);
  for (const char* target : {"/v1/allocations", "/v1/job/web/allocations"}) {
    for (int i = 1000; i < 2000; ++i) jobs_.AddAllocation(absl::StrCat("a", i));
    const net::HttpResponse response = Begin({"GET", target, ""});
    while (!jobs_.rows.allocations().empty()) {
      jobs_.rows.Remove(jobs_.rows.allocations().begin()->second);
    }
    net::Got got;
    while (const auto piece = response.stream->Next([] {})) got.body += *piece;
    EXPECT_LT(got.Ids().size(), 500u);
  }
}

TEST_F(JobRoutesTest, ANodeShowsNoSecretAndNoAddressToCall) {
  const net::Got got = Get(host_);
  EXPECT_EQ(got.At("/Status"), R"("ready")");
  EXPECT_EQ(got.At("/HTTPAddr"), R"("")");
  EXPECT_THAT(got.body, Not(HasSubstr("secret")));
  EXPECT_EQ(Get(host_ + "/allocations").At("/0/Job/ID"), R"("web")");
}

TEST_F(JobRoutesTest, DrainsInBothForms) {
  const auto drain = [this](const char* query, const char* body) {
    EXPECT_EQ(Put(host_ + "/drain" + query, body).status, 200);
    const HostDrain& d = jobs_.commands.back().host_drain();
    return absl::StrCat(d.enable(), " ", d.deadline_ns(), " ",
                        d.mark_eligible());
  };
  EXPECT_EQ(drain("", R"({"DrainSpec":{"Deadline":5}})"), "1 5 0");
  EXPECT_EQ(drain("", R"({"DrainSpec":null,"MarkEligible":true})"), "0 0 1");
  EXPECT_EQ(drain("?enable=True", ""), "1 -1 0");
  EXPECT_EQ(drain("?enable=False", ""), "0 0 1");
  EXPECT_EQ(Put(host_ + "/eligibility", R"({"Eligibility":"x"})").Said(),
            R"(400 invalid scheduling eligibility "x")");
}

TEST_F(JobRoutesTest, TheListOfNodesServesBothKindsOfClient) {
  server::StatusResponse status;
  status.nodes.resize(2);
  status.nodes[0].hostname = "n1";
  status.nodes[0].status = "READY";
  status.nodes[1].hostname = "n2";
  ON_CALL(cluster_, Status).WillByDefault(Return(status));
  const net::Got members = Get("/v1/nodes");
  EXPECT_EQ(members.At("/0/status"), R"("active")");
  EXPECT_EQ(members.At("/0/Status"), R"("ready")");
  EXPECT_EQ(members.At("/1/hostname"), R"("n2")");
  EXPECT_EQ(members.At("/1/ID"), "absent");
  for (const net::Got& hosts : {Get("/v1/nodes?prefix="), Ask({.method = "GET",
                                                          .target = "/v1/nodes",
                                                          .body = "",
                                                          .of_nomad = true})}) {
    EXPECT_THAT(hosts.Ids(), ElementsAre(RouteJobs::kHost));
    EXPECT_EQ(hosts.At("/0/uid"), "absent");
  }
}

TEST_F(JobRoutesTest, SignalsAreChecked) {
  const std::string target = "/v1/client/allocation/" + allocation_ + "/signal";
  EXPECT_EQ(Put(target, R"({"Task":"t","Signal":"sighup"})").Said(), "200 {}");
  EXPECT_EQ(jobs_.agent_requests.at(0).signal(), "SIGHUP");
  EXPECT_EQ(jobs_.agent_requests.at(0).task(), "t");
  EXPECT_EQ(Put(target, R"({"Signal":"x"})").status, 400);
}

TEST_F(JobRoutesTest, ALogEndsWhereItEndedWhenItWasAskedFor) {
  jobs_.results = {RouteJobs::Piece(4, "ab", 8), RouteJobs::Piece(6, "cd", 99)};
  EXPECT_EQ(Get(log_ + "&origin=end&offset=4").body,
            R"({"File":"alloc/logs/t.stdout.0","Offset":6,"Data":"YWI="})"
            R"({"File":"alloc/logs/t.stdout.0","Offset":8,"Data":"Y2Q="})");
  ASSERT_EQ(jobs_.agent_requests.size(), 2u);
  EXPECT_TRUE(jobs_.agent_requests[0].log().from_end());
  EXPECT_FALSE(jobs_.agent_requests[1].log().from_end());
  EXPECT_EQ(jobs_.agent_requests[1].log().offset(), 6u);
}

TEST_F(JobRoutesTest, AFollowedLogSurvivesAnElectionAndEndsWithItsTask) {
  jobs_.results = {
      RouteJobs::Piece(0, "a", 1), MakeError(ErrorCode::kNoLeader, "none"),
      RouteJobs::Piece(1, "", 1), RouteJobs::Piece(1, "b", 3, true),
      RouteJobs::Piece(2, "c", 3, true)};
  EXPECT_EQ(Get(log_ + "&follow=true&plain=true").body, "abc");
  EXPECT_EQ(jobs_.agent_requests.size(), 5u);
  // The stream does not pause while more bytes are available.
  EXPECT_EQ(jobs_.waits.size(), 3u);
}

TEST_F(JobRoutesTest, UsageIsEmptyOnAnOlderAgent) {
  jobs_.results = {
      MakeError(ErrorCode::kValidationFailed, "the agent does not know this")};
  EXPECT_EQ(Get("/v1/client/allocation/" + allocation_ + "/stats").At("/Tasks"),
            "{}");
}

TEST_F(JobRoutesTest, ALogThatCannotBeReadSaysSo) {
  const absl::Status gone = MakeError(ErrorCode::kPeerUnreachable, "gone");
  jobs_.results = {gone};
  EXPECT_EQ(Get(log_).Said(), "500 gone");
  jobs_.results.assign(100, gone);
  jobs_.results.emplace_front(RouteJobs::Piece(0, "a", 2));
  EXPECT_EQ(Get(log_ + "&plain").body,
            "a\njaco: the log breaks off here: gone\n");
  EXPECT_EQ(Get("/v1/client/fs/logs/x").Said(), "400 must provide task name");
}

}  // namespace
}  // namespace jaco::jobs::http
