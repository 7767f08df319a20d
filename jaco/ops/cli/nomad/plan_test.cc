#include "jaco/ops/cli/nomad/plan.h"

#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/ops/cli/nomad/connection.h"
#include "jaco/ops/cli/nomad/report.h"

namespace jaco::cmd::nomad {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;

constexpr char kWeb[] = "/v1/job/web?namespace=default";
constexpr char kWebPlan[] = "/v1/job/web/plan?namespace=default";
constexpr char kSecret[] = "/v1/var/db?namespace=default";

// Both servers are tables of responses by target. A response that does not
// begin with a bracket is an error, and begins with its status.
class NomadImportTest : public ::testing::Test {
 protected:
  using Responses = std::map<std::string, std::string>;

  static Reply Respond(const Responses& responses, const std::string& target) {
    const auto found = responses.find(target);
    if (found == responses.end()) return ReplyOf(404, "");
    const std::string& text = found->second;
    if (text[0] == '{' || text[0] == '[') return ReplyOf(200, text);
    return ReplyOf(std::stoi(text), text.substr(4));
  }

  absl::StatusOr<Plan> TryPlan() {
    return MakePlan(
        [this](const std::string& target) { return Respond(nomad_, target); },
        [this](absl::string_view method, const std::string& target,
               const std::string& /*body*/) {
          EXPECT_TRUE(method == "GET" || target.starts_with("/v1/validate/") ||
                      target.find("/plan?") != target.npos)
              << target;
          return Respond(cluster_, target);
        },
        choices_);
  }
  // Makes the plan, and returns the action and name of each item.
  std::string Planned() {
    plan_ = TryPlan().value();
    std::vector<std::string> rows;
    for (const Json& item :
         (*Json::Parse(PlanToJson(plan_)))["items"].Items()) {
      rows.push_back(absl::StrCat(item["action"].Text(), " ",
                                  item["name"].Text(),
                                  item["starts"].IsTrue() ? " started" : ""));
    }
    return absl::StrJoin(rows, ", ");
  }
  Json Body() const { return Json::Parse(plan_.items.back().body).value(); }

  // A write makes its object readable after `lag` pauses.
  absl::Status Apply(int lag = 0) {
    Responses pending;
    const auto cluster = [&](absl::string_view method,
                             const std::string& target, const std::string&) {
      if (method == "GET") return Respond(cluster_, target);
      events_.push_back(target);
      (lag == 0 ? cluster_ : pending)[target.substr(0, target.find("?cas"))] =
          "{}";
      return refusals_.contains(target) ? Respond(refusals_, target)
                                        : ReplyOf(200, "{}");
    };
    const auto pause = [&] {
      events_.emplace_back("pause");
      if (--lag == 0) cluster_.merge(pending);
    };
    return ApplyPlan(cluster, {.before_write = absl::OkStatus, .pause = pause},
                     plan_);
  }

  void AddJob(const std::string& members) {
    nomad_["/v1/jobs?namespace=default"] =
        R"([{"ID":"web"},{"ID":"web/periodic-1","ParentID":"web"}])";
    nomad_[kWeb] = R"({"ID":"web","Region":"east",)" + members + "}";
    cluster_[kWebPlan] =
        R"({"Diff":{"Fields":[{"Type":"Edited","Name":"Stop"}]}})";
  }
  void AddVariable() {
    nomad_["/v1/vars?namespace=default"] = R"([{"Path":"db"}])";
    nomad_[kSecret] = R"({"Path":"db","Items":{"password":"hunter2"}})";
  }

  Responses nomad_ = {
      {"/v1/acl/token/self", R"({"Type":"management"})"},
      {"/v1/namespaces", R"([{"Name":"default","ModifyIndex":1}])"},
      {"/v1/node/pools", R"([{"Name":"all"},{"Name":"default"}])"},
      {"/v1/acl/policies", "[]"},
      {"/v1/acl/roles", "[]"},
      {"/v1/vars?namespace=default", "[]"},
      {"/v1/jobs?namespace=default", "[]"}};
  Responses cluster_ = [this] {
    Responses responses = nomad_;
    responses["/v1/cluster/status"] =
        R"({"cluster_id":"c1","feature_level":10})";
    return responses;
  }();
  Responses refusals_;
  Choices choices_;
  Plan plan_;
  std::vector<std::string> events_;
};

TEST_F(NomadImportTest, RefusesClustersThatItCannotUse) {
  EXPECT_EQ(Planned(), "");
  EXPECT_TRUE(IsComplete(plan_));
  nomad_["/v1/acl/token/self"] = R"({"AccessorID":"anonymous"})";
  EXPECT_THAT(TryPlan().status().message(), HasSubstr("missing or invalid"));
  nomad_["/v1/cluster/status"] = R"({"cluster_id":"c1"})";
  EXPECT_THAT(TryPlan().status().message(), HasSubstr("cluster itself"));
  cluster_["/v1/cluster/status"] = R"({"feature_level":9})";
  EXPECT_THAT(TryPlan().status().message(), HasSubstr("feature level 10"));
  cluster_["/v1/acl/token/self"] = R"({"Type":"client"})";
  EXPECT_THAT(TryPlan().status().message(), HasSubstr("operator token"));
}

TEST_F(NomadImportTest, RefusesToMixUpRegions) {
  nomad_["/v1/agent/self"] = R"({"config":{"Region":"east"}})";
  nomad_["/v1/regions"] = R"(["east"])";
  cluster_["/v1/federation"] = R"({"region":"west","regions":[]})";
  EXPECT_EQ(Planned(), "");  // The only region gets a new name.
  EXPECT_THAT(plan_.notes, IsEmpty());

  cluster_["/v1/federation"] =
      R"({"region":"west","regions":[{"name":"east"}]})";
  EXPECT_THAT(TryPlan().status().message(), HasSubstr("into jaco's region"));
  cluster_["/v1/federation"] = R"({"region":"west","regions":[]})";
  nomad_["/v1/regions"] = R"(["east","west"])";
  EXPECT_THAT(TryPlan().status().message(), HasSubstr("into jaco's region"));

  choices_.nomad_region = "west";
  EXPECT_EQ(Planned(), "");
  EXPECT_THAT(plan_.notes, ElementsAre(HasSubstr("separately: east.")));
  choices_.nomad_region = "east";
  EXPECT_FALSE(TryPlan().ok());
  choices_.across_regions = true;
  EXPECT_TRUE(TryPlan().ok());
}

TEST_F(NomadImportTest, WhatMayBeHiddenIsNotTakenForEmpty) {
  nomad_["/v1/acl/token/self"] = R"({"Type":"client"})";
  nomad_["/v1/acl/roles"] = "403 Permission denied";
  nomad_["/v1/node/pools"] = "{}";
  choices_.namespaces = {"default", "typo"};
  AddVariable();
  EXPECT_EQ(Planned(), "create db");
  EXPECT_THAT(
      plan_.gaps,
      ElementsAre(HasSubstr("not a management token"), HasSubstr("typo"),
                  HasSubstr("not a list"), HasSubstr("Permission denied")));
  EXPECT_FALSE(IsComplete(plan_));
}

TEST_F(NomadImportTest, AJobArrivesStoppedAndWithoutItsRegion) {
  AddJob(R"("Version":3)");
  nomad_["/v1/job/web/submission?namespace=default&version=3"] =
      R"({"Source":"job {}"})";
  EXPECT_EQ(Planned(), "create web");
  EXPECT_TRUE(Body()["Job"]["Stop"].IsTrue());
  EXPECT_TRUE(Body()["Job"]["Region"].IsNull());
  EXPECT_TRUE(Body()["EnforceIndex"].IsTrue());
  EXPECT_EQ(Body()["Submission"]["Source"].Text(), "job {}");
  EXPECT_THAT(plan_.notes, ElementsAre(HasSubstr("1 child job")));
}

TEST_F(NomadImportTest, DropsOnlyTheConstraintsThatNomadAdds) {
  const std::string constraints = R"("Constraints":[
      {"LTarget":"${attr.consul.version}","RTarget":">= 1.8.0","Operand":"semver"},
      {"LTarget":"${attr.nomad.version}","RTarget":">= 1.9.9","Operand":"semver"},
      {"LTarget":"${attr.os.signals}","RTarget":"SIGHUP","Operand":"set_contains"}])";
  AddJob(absl::StrCat(R"("TaskGroups":[{)", constraints, R"(,"Tasks":[{)",
                      constraints, "}]}]"));
  cluster_[kWebPlan] =
      R"({"FailedTGAllocs":{"g":{"ConstraintFiltered":{"1.9.9":1}}}})";
  EXPECT_EQ(Planned(), "create web");
  const Json group = Body()["Job"]["TaskGroups"].Items().at(0);
  for (const Json& owner : {group, group["Tasks"].Items().at(0)}) {
    ASSERT_EQ(owner["Constraints"].Items().size(), 1U);
    EXPECT_EQ(owner["Constraints"].Items()[0]["RTarget"].Text(), ">= 1.9.9");
  }
  EXPECT_THAT(plan_.items[0].notes, ElementsAre(HasSubstr("group g: 1.9.9")));
}

TEST_F(NomadImportTest, StartsOnlyJobsThatRunInNomadWithoutData) {
  choices_.start = true;
  const auto with_config = [](const std::string& config) {
    return R"("TaskGroups":[{"Tasks":[{"Config":)" + config + "}]}]";
  };
  const std::map<std::string, bool> cases = {
      {R"("Type":"service","Status":"dead")", true},
      {R"("Type":"batch","Status":"running")", true},
      {with_config(R"({"volumes":["local/a:/a"]})"), true},
      {R"("Stop":true)", false},
      {R"("Type":"batch","Status":"dead")", false},
      {R"("Type":"sysbatch","Status":"dead")", false},
      {R"("TaskGroups":[{"Volumes":{"v":{"Source":"db"}}}])", false},
      {R"("TaskGroups":[{"EphemeralDisk":{"Sticky":true}}])", false},
      {with_config(R"({"volumes":["/srv:/a"]})"), false},
      {with_config(R"({"volumes":["db:/a"],"volume_driver":"local"})"), false},
      {with_config(R"({"mount":[{"type":"volume","source":"db"}]})"), false}};
  for (const auto& [members, starts] : cases) {
    AddJob(members);
    EXPECT_EQ(Planned(), starts ? "create web started" : "create web")
        << members;
    EXPECT_EQ(Body()["Job"]["Stop"].IsTrue(), !starts) << members;
  }
}

TEST_F(NomadImportTest, StartsAnImportedJobButNotOneThatWasStoppedHere) {
  AddJob(R"("Type":"service")");
  cluster_[kWeb] = R"({"ID":"web","Stop":true,"JobModifyIndex":7})";
  std::string& versions = cluster_["/v1/job/web/versions?namespace=default"];
  versions = R"({"Versions":[{"Stop":true}]})";
  EXPECT_EQ(Planned(), "unchanged web");
  choices_.start = true;
  EXPECT_EQ(Planned(), "start web started");
  EXPECT_EQ(Body()["JobModifyIndex"].Number(), 7);
  versions = R"({"Versions":[{"Stop":true},{"Stop":false}]})";
  EXPECT_EQ(Planned(), "unchanged web");
}

TEST_F(NomadImportTest, OverwritingNeitherStopsNorRerunsAJob) {
  AddJob(R"("Stop":true)");
  cluster_[kWebPlan] = R"({"Diff":{"TaskGroups":[{"Type":"Edited","Name":"g",
      "Fields":[{"Type":"Edited","Name":"Count","New":"hunter2"}]}]}})";
  cluster_[kWeb] = R"({"ID":"web","Type":"batch","Status":"running"})";
  EXPECT_EQ(Planned(), "differs web");
  EXPECT_EQ(plan_.items[0].reason, "it differs in g.Count");
  choices_.overwrite = true;
  EXPECT_EQ(Planned(), "update web");
  EXPECT_FALSE(Body()["Job"]["Stop"].IsTrue());
  cluster_[kWeb] = R"({"ID":"web","Type":"batch","Status":"dead"})";
  EXPECT_EQ(Planned(), "update web");
  EXPECT_TRUE(Body()["Job"]["Stop"].IsTrue());
}

TEST_F(NomadImportTest, AJobThatTheTokenCannotRunIsRefused) {
  AddJob(R"("Type":"service")");
  cluster_[kWebPlan] =
      R"({"Warnings":"1 warning:\n\n* this token cannot run the job: no"})";
  EXPECT_EQ(Planned(), "refused web");
}

TEST_F(NomadImportTest, AVariableIsWrittenConditionallyAndNeverShown) {
  AddVariable();
  EXPECT_EQ(Planned(), "create db");
  EXPECT_EQ(plan_.items[0].target, absl::StrCat(kSecret, "&cas=0"));
  cluster_[kSecret] = nomad_[kSecret];
  EXPECT_EQ(Planned(), "unchanged db");
  cluster_[kSecret] =
      R"({"Path":"db","ModifyIndex":5,"Items":{"a":"hunter3"}})";
  EXPECT_EQ(Planned(), "differs db");
  choices_.overwrite = true;
  EXPECT_EQ(Planned(), "update db");
  refusals_[absl::StrCat(kSecret, "&cas=5")] = "409 hunter3";
  EXPECT_TRUE(Apply().ok());
  EXPECT_THAT(plan_.items[0].reason, HasSubstr("has changed in jaco"));
  EXPECT_THAT(FormatPlan(plan_) + FormatResult(plan_, 1) + PlanToJson(plan_),
              Not(HasSubstr("hunter")));
}

TEST_F(NomadImportTest, RestrictionsAreNotDroppedSilently) {
  nomad_["/v1/namespaces"] =
      R"([{"Name":"a","Capabilities":{"DisabledTaskDrivers":["raw_exec"]}}])";
  nomad_["/v1/vars?namespace=a"] = R"([{"Path":"v"}])";
  nomad_["/v1/var/v?namespace=a"] = R"({"Path":"v","Items":{"k":""}})";
  nomad_["/v1/acl/policies"] = R"([{"Name":"bad"},{"Name":"good"}])";
  nomad_["/v1/acl/policy/bad"] = R"({"Name":"bad","Rules":"node {"})";
  nomad_["/v1/acl/policy/good"] =
      R"({"Name":"good","Rules":"node { policy = \"read\" }"})";
  nomad_["/v1/acl/roles"] =
      R"([{"Name":"r","Policies":[{"Name":"good"},{"Name":"bad"}]}])";
  EXPECT_EQ(Planned(),
            "refused a, refused bad, create good, refused r, refused v");
  cluster_["/v1/namespaces"] = R"([{"Name":"a"}])";
  choices_.kinds = {Kind::kNamespace, Kind::kVariable};
  EXPECT_EQ(Planned(), "unchanged a, create v");
  EXPECT_THAT(plan_.items[0].notes, ElementsAre(HasSubstr("Capabilities")));
}

TEST_F(NomadImportTest, WaitsForANewPoolAndContinuesAfterAFailure) {
  nomad_["/v1/node/pools"] = R"([{"Name":"p"},{"Name":"q"}])";
  AddVariable();
  EXPECT_EQ(Planned(), "create p, create q, create db");
  refusals_["/v1/node/pool/p?cas=0"] = "400 no";
  EXPECT_TRUE(Apply(/*lag=*/2).ok());
  EXPECT_THAT(events_,
              ElementsAre("/v1/node/pool/p?cas=0", "/v1/node/pool/q?cas=0",
                          "pause", "pause", HasSubstr("/v1/var/db")));
  EXPECT_THAT(FormatResult(plan_, 3), HasSubstr("Imported 2 of 3 objects"));
  EXPECT_FALSE(IsComplete(plan_));
}

TEST_F(NomadImportTest, KeepsWhatWasCreatedAfterThePlan) {
  nomad_["/v1/node/pools"] = R"([{"Name":"p"}])";
  EXPECT_EQ(Planned(), "create p");
  cluster_["/v1/node/pool/p?authoritative"] = R"({"Name":"p","ModifyIndex":9})";
  EXPECT_TRUE(Apply().ok());
  EXPECT_THAT(events_, IsEmpty());
  EXPECT_EQ(plan_.items[0].action, Action::kFailed);
}

TEST_F(NomadImportTest, OverwritesOnlyTheVersionThatTheAuthorityHas) {
  choices_.overwrite = true;
  nomad_["/v1/node/pools"] = R"([{"Name":"p","Description":"new"}])";
  cluster_["/v1/node/pools"] = R"([{"Name":"p","ModifyIndex":3}])";
  cluster_["/v1/node/pool/p?authoritative"] = R"({"Name":"p","ModifyIndex":9})";
  refusals_["/v1/node/pool/p?cas=9"] = "409 cas is 9, but the index is 12";
  EXPECT_EQ(Planned(), "update p");
  EXPECT_TRUE(Apply().ok());
  EXPECT_THAT(plan_.items[0].reason, HasSubstr("has changed in jaco"));
}

TEST(NomadAddressTest, TakesTheUrlsOfNomadsCli) {
  const auto parse = [](const char* url) {
    const auto remote = ParseAddress(url);
    if (!remote.ok()) return std::string(remote.status().message());
    return absl::StrCat(remote->tls, " ", remote->host, " ", remote->port);
  };
  EXPECT_EQ(parse("http://10.0.0.9:4646/\r\n"), "0 10.0.0.9 4646");
  EXPECT_EQ(parse("HTTPS://Nomad.example"), "1 nomad.example 443");
  EXPECT_EQ(parse("http://[::1]"), "0 ::1 80");
  for (const char* url :
       {"", "a:4646", "unix:///a", "http://a/ui", "http://"}) {
    EXPECT_THAT(parse(url), HasSubstr("must have the form")) << url;
  }
  EXPECT_THAT(parse("http://a:hunter2@b"), Not(HasSubstr("hunter2")));
}

}  // namespace
}  // namespace jaco::cmd::nomad
