// Tests the compose commands on deployments that consist of containers.

#include <sys/stat.h>

#include <cstdlib>
#include <fstream>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "jaco/cmd/client/testing/command_testing.h"
#include "jaco/compose/cli/docker_config.h"

namespace jaco::compose::cli {
namespace {

using testing::AllOf;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;
using testing::SizeIs;

class MeshCommandsTest : public cmd::JobCliTest {
 protected:
  static constexpr char kJob[] = "GET /v1/job/web";
  static constexpr char kGetVariable[] = "GET /v1/var/nomad/jobs/web/g/g";
  static constexpr char kPutVariable[] = "PUT /v1/var/nomad/jobs/web/g/g?cas=5";
  static constexpr char kPurge[] = "DELETE /v1/job/web?purge=true";

  MeshCommandsTest() {
    world_.environment = [this](const char* name) {
      return std::string(name) == "DOCKER_CONFIG" ? std::optional(root_)
                                                  : std::nullopt;
    };
    Write("jaco.yaml", "deployment: web");
    WriteService("");
    for (const char* request : {"PUT /v1/jobs", "PUT /v1/job/web/plan",
                                kPutVariable, "DELETE /v1/job/web", kPurge}) {
      On(request, {"{}"});
    }
    On("PUT /v1/jobs/images",
       {"[{'HasNodes':true,'Digest':'sha256:" + std::string(64, 'a') + "'}]"});
    On(kAllocs, {"[]"});
    On(kEvals, {"[]"});
    OnVariable("");
    OnRevision("");
  }

  void Write(const std::string& name, const std::string& text) {
    std::ofstream(root_ + "/" + name) << text;
  }
  void WriteService(const std::string& keys) {
    Write("compose.yaml",
          "secrets: {pw: {file: pw}}\nservices: {g: {image: r.test/i, " + keys +
              "}}");
  }
  // The arguments are further members, each with a leading comma.
  void OnRevision(const std::string& task, const std::string& group = "",
                  const std::string& more = "") {
    const std::string job = absl::StrCat(
        "{'ID':'web','Type':'service','Meta':{'jaco.compose':'true'},'"
        "JobModifyIndex':10,'TaskGroups':[{'Name':'g','Tasks':[{'Name':'g','"
        "Driver':'docker'",
        task, "}]", group, "}]", more, "}");
    On(kJob, {job});
    On("GET /v1/job/web/versions", {"{'Versions':[" + job + "]}"});
    On("GET /v1/jobs?meta=true&prefix=web", {List({job})});
  }
  void OnVariable(const std::string& items) {
    On(kGetVariable, {"{'ModifyIndex':5,'Items':{" + items + "}}"});
  }
  int Apply(std::vector<std::string> arguments = {}) {
    arguments.insert(arguments.begin(), {"apply", root_ + "/jaco.yaml"});
    return Run(arguments);
  }
  // Returns the task that a successful `jaco apply` submits.
  cmd::Json Applied(const std::vector<std::string>& flags = {}) {
    if (Apply(flags) != 0) {
      ADD_FAILURE() << err_.str();
      return {};
    }
    const cmd::Json body =
        cmd::Json::Parse(Sent("PUT /v1/jobs").back()).value();
    return body["Job"]["TaskGroups"].Items().at(0)["Tasks"].Items().at(0);
  }
  std::string DriverOfNewDeployment() {
    On("PUT /v1/jobs/images", {"[{'HasNodes':false}]"});
    On(kJob, {"!not_found job not found", "{}"});
    return Applied()["Driver"].Text();
  }
  // Makes the secret "one" part of the current revision. Returns its templates.
  std::string DeploySecret() {
    WriteService("secrets: [pw]");
    Write("pw", "one");
    std::string templates =
        ",'Templates':" + Applied()["Templates"].Serialize();
    OnRevision(templates);
    OnVariable("'jaco_compose_pw_1':'b25l'");
    return templates;
  }
};

TEST_F(MeshCommandsTest, ANewDeploymentUsesTheMeshIfTheClusterCan) {
  const std::string docker = "'Drivers':{'docker':{'Healthy':true}},'Mesh':";
  const std::string unable =
      Host(1, docker + "{'Unavailable':'ISOLATION_UNAVAILABLE'}");
  On(kHosts, {List({unable, Host(2, docker + "{'Unavailable':'no subnet'}")})});
  EXPECT_EQ(DriverOfNewDeployment(), "docker");
  On(kHosts, {List({unable})});
  EXPECT_EQ(DriverOfNewDeployment(), "exec");
  EXPECT_THAT(
      err_.str(),
      HasSubstr("(node-1: ISOLATION_UNAVAILABLE); the deployment uses"));
  On(kHosts, {"[]"});
  EXPECT_EQ(DriverOfNewDeployment(), "docker");
  On("GET /v1/cluster/status", {"{'feature_level':7}"});
  EXPECT_EQ(DriverOfNewDeployment(), "exec");
  WriteService("ports: ['81:80']");
  On(kJob, {"!not_found job not found"});
  EXPECT_EQ(Apply(), 1);
  EXPECT_THAT(err_.str(), HasSubstr("the cluster is at 7: upgrade"));
}

TEST_F(MeshCommandsTest, OnlyTheOverlayChangesTheFormOfADeployment) {
  On(kHosts, {List({Host(1)})});
  EXPECT_EQ(Applied()["Driver"].Text(), "docker");
  OnRevision(",'Driver':'exec'");
  EXPECT_EQ(Applied()["Driver"].Text(), "exec");
  WriteService("ports: ['81:80']");
  EXPECT_EQ(Apply(), 1);
  EXPECT_THAT(err_.str(), HasSubstr("`network: mesh`"));
  Write("jaco.yaml", "deployment: web\nnetwork: mesh");
  EXPECT_EQ(Applied()["Driver"].Text(), "docker");
  On("GET /v1/cluster/status", {"{'feature_level':7}"});
  EXPECT_EQ(Apply(), 1);
  EXPECT_THAT(err_.str(), HasSubstr("need feature level 8"));
}

TEST_F(MeshCommandsTest, AProjectCanComeFromStandardInput) {
  in_.str("services: {g: {image: piped}}");
  EXPECT_EQ(Applied({"-f", "-"})["Config"]["image"].Text(), "piped");
}

TEST_F(MeshCommandsTest, EachValueOfASecretHasItsOwnItem) {
  DeploySecret();
  EXPECT_THAT(Applied().Serialize(),
              AllOf(HasSubstr("pw_1"), Not(HasSubstr("b25l"))));
  Write("pw", "two");
  EXPECT_EQ(Apply({"--dry-run"}), 0) << err_.str();
  ASSERT_THAT(Sent(kPutVariable),
              ElementsAre(R"({"Items":{"jaco_compose_pw_1":"b25l"}})"));
  EXPECT_THAT(Applied().Serialize(), HasSubstr("pw_2"));
  EXPECT_THAT(Sent(kPutVariable).back(),
              HasSubstr(R"(pw_1":"b25l","jaco_compose_pw_2":"dHdv")"));
  Write("pw", std::string(48 << 10, 'a'));
  EXPECT_EQ(Apply(), 1);
  EXPECT_THAT(err_.str(), HasSubstr("exceed 48 KiB"));
}

TEST_F(MeshCommandsTest, AnItemIsRemovedOnlyIfNothingCanUseIt) {
  const std::string templates = DeploySecret();
  OnVariable("'jaco_compose_pw_1':'b25l','jaco_compose_old_1':'','mine':''");
  OnRevision(templates, "", ",'JobModifyIndex':4");
  Applied();
  OnRevision(templates);
  On(kAllocs, {List({Alloc("a", 0, 1, "running", "'JobVersion':7")}), "[]"});
  Applied();
  ASSERT_THAT(Sent(kPutVariable), SizeIs(1));
  Applied();
  EXPECT_EQ(Sent(kPutVariable).back(),
            R"({"Items":{"jaco_compose_pw_1":"b25l","mine":""}})");
  EXPECT_EQ(Run({"delete", "web"}), 0) << err_.str();
  EXPECT_EQ(Sent(kPutVariable).back(), R"({"Items":{"mine":""}})");
}

TEST_F(MeshCommandsTest, AMissingSecretChangesNothing) {
  WriteService("secrets: [pw]");
  EXPECT_EQ(Apply(), 1);
  EXPECT_THAT(err_.str(), HasSubstr("secret \"pw\": "));
  EXPECT_THAT(Sent("PUT /v1/jobs"), IsEmpty());
}

TEST_F(MeshCommandsTest, ALoginIsSentOnRequestAndThenKept) {
  Write("config.json", R"({"auths":{"https://r.test/v2/":{"auth":")" +
                           absl::Base64Escape("me:open:sesame") + R"("}}})");
  EXPECT_TRUE(Applied()["Config"]["auth"].IsNull());
  EXPECT_THAT(err_.str(), HasSubstr("r.test unless you add"));
  const cmd::Json task = Applied({"--with-registry-auth"});
  EXPECT_THAT(task.Serialize(),
              AllOf(HasSubstr(R"("Hidden":true)"), Not(HasSubstr("sesame"))));
  OnRevision(",'Templates':" + task["Templates"].Serialize());
  EXPECT_TRUE(Applied()["Config"]["auth"].IsNull()) << "the item is gone";
  On(kGetVariable, {Sent(kPutVariable).at(0)});
  EXPECT_EQ(Applied().Serialize(), task.Serialize());
  EXPECT_THAT(Sent(kPutVariable), ElementsAre(HasSubstr(absl::Base64Escape(
                                      "JACO_REGISTRY_USER=\"me\"\nJACO_"
                                      "REGISTRY_PASSWORD=\"open:sesame\""))));
  Write("compose.yaml", "services: {g: {image: other.test/i}}");
  EXPECT_TRUE(Applied()["Config"]["auth"].IsNull());
}

TEST_F(MeshCommandsTest, ACredentialHelperSuppliesTheLogin) {
  Write("docker-credential-mine", R"(#!/bin/sh
read -r url
[ "$url" = none.test ] && echo credentials not found in native keychain && exit 1
echo "{\"Username\":\"$1\",\"Secret\":\"$url\"}")");
  ASSERT_EQ(chmod((root_ + "/docker-credential-mine").c_str(), 0700), 0);
  const char* const path = getenv("PATH");
  setenv("PATH", absl::StrCat(path == nullptr ? "" : path, ":", root_).c_str(),
         1);
  Write("config.json", R"({"credsStore":"mine","credHelpers":{"r:1":"gone"}})");
  const DockerConfig config = DockerConfig::Read(world_).value();
  const auto login = config.Find(RegistryOfImage("team/app:1.2")).value();
  EXPECT_EQ(login->user + " " + login->password,
            "get https://index.docker.io/v1/");
  EXPECT_FALSE(config.Find("none.test").value().has_value());
  EXPECT_THAT(config.Find(RegistryOfImage("r:1/app")).status().ToString(),
              HasSubstr("cannot run docker-credential-gone"));
}

TEST_F(MeshCommandsTest, DeleteKeepsVolumesUnlessAsked) {
  OnRevision(
      ",'Config':{'mount':[{'type':'volume','source':'v-${NOMAD_ALLOC_INDEX}'}]"
      "}");
  On("GET /v1/volumes?type=host",
     {"[{'ID':'a','Name':'v-0','Named':true,'NodeName':'n'},{'ID':'b','Name':'"
      "v-x','Named':true},{'ID':'c','Name':'v-1','NodeName':'n'}]"});
  On("DELETE /v1/volume/host/a", {"!conflict in use", "{}"});
  EXPECT_EQ(Run({"delete", "web", "--volumes"}), 1);
  EXPECT_THAT(Sent(kPurge), IsEmpty());
  EXPECT_EQ(Run({"delete", "web"}), 0) << err_.str();
  EXPECT_THAT(Sent("DELETE /v1/volume/host/a"), SizeIs(1));
  EXPECT_EQ(Run({"delete", "web", "--volumes"}), 0) << err_.str();
  EXPECT_EQ(out_.str(),
            "Deleted volume: v-0 on n\nKept volume: v-1 on n\nDeleted "
            "deployment: web\n");
}

TEST_F(MeshCommandsTest, DeleteListsTheVolumesOfEarlierRevisions) {
  On("GET /v1/job/web/versions",
     {"{'Versions':[{'TaskGroups':[{'Tasks':[{'Config':"
      "{'mount':[{'type':'volume','source':'old'}]}}]}]}]}"});
  On("GET /v1/volumes?type=host",
     {"[{'ID':'a','Name':'old','Named':true,'NodeName':'n'}]"});
  EXPECT_EQ(Run({"delete", "web", "--volumes"}), 0) << err_.str();
  EXPECT_EQ(out_.str(), "Kept volume: old on n\nDeleted deployment: web\n");
}

TEST_F(MeshCommandsTest, ApplyRetriesOnlyAfterAFailure) {
  const auto mark = [this] {
    return Applied()["Config"]["labels"].Items().at(0)["jaco.retried"].Text();
  };
  EXPECT_EQ(mark(), "");
  On("GET /v1/job/web/deployment", {"{'JobVersion':0,'Status':'failed'}"});
  EXPECT_EQ(mark(), "2");
  OnRevision(",'Config':{'image':'r.test/i','labels':[{'jaco.retried':'2'}]}",
             "", ",'Version':1");
  EXPECT_EQ(mark(), "2");
  On(kAllocs, {List({Alloc("a", 0, 1, "failed", "'JobVersion':1")})});
  EXPECT_EQ(mark(), "3");
}

TEST_F(MeshCommandsTest, AServiceIsRecreatedOnlyOnRequest) {
  OnRevision("", ",'Meta':{'jaco.recreated':'2'}", ",'Version':4");
  Applied();
  Applied({"--recreate", "g"});
  EXPECT_EQ(Apply({"--recreate", "h"}), 1);
  EXPECT_THAT(Sent("PUT /v1/jobs"),
              ElementsAre(HasSubstr(R"("jaco.recreated":"2")"),
                          HasSubstr(R"("jaco.recreated":"6")")));
}

TEST_F(MeshCommandsTest, ApplyWarnsOfWhatItRemoves) {
  OnRevision(
      "},{'Name':'db','Config':{'mount':[{'type':'volume','source':'v'}]}");
  Applied();
  EXPECT_THAT(err_.str(), AllOf(HasSubstr("\"db\" will be removed"),
                                HasSubstr("\"v\" will no longer be mounted"),
                                Not(HasSubstr("\"g\""))));
}

TEST_F(MeshCommandsTest, ARestrictedTokenGetsExplanations) {
  On(kHosts, {"!permission_denied no"});
  On(kEvals, {"[{'Status':'blocked','FailedTGAllocs':{'g':"
              "{'NodesEvaluated':1,'DimensionExhausted':{'memory':1}}}}]"});
  EXPECT_EQ(Run({"status", "web"}), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr("No capacity on 1 of 1 node: memory."));
  DeploySecret();
  On(kGetVariable, {"!permission_denied no"});
  EXPECT_EQ(Apply(), 1);
  EXPECT_THAT(err_.str(), HasSubstr("web/g/g; the token needs the role"));
}

TEST_F(MeshCommandsTest, AFailedUpdateSuggestsComposeCommands) {
  OnRevision("", ",'Update':{'HealthyDeadline':1}", ",'Version':1");
  On("GET /v1/job/web/deployment", {"{'JobVersion':1,'Status':'failed'}"});
  EXPECT_EQ(Run({"status", "web"}), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr("again or `jaco rollback web`\n"));
  On("GET /v1/job/web/deployment",
     {"{'JobVersion':1,'Status':'failed','StatusDescription':'Failed - not "
      "rolling back to stable job version 0 as g would start without its "
      "data'}"});
  EXPECT_EQ(Run({"status", "web"}), 0) << err_.str();
  EXPECT_THAT(out_.str(), HasSubstr("then run `jaco apply` again\n"));
}

TEST_F(MeshCommandsTest, CommonMistakesInTheOverlayAreNamed) {
  WriteService("ports: ['81:80']");
  for (const auto& [overlay, wanted] :
       {std::pair{"routes: [{domain: a.test, service: g, port: 81}]",
                  "did you mean 80?"},
        {"routes:\n\t- domain: a.test\n", "line 2 is indented with a tab"},
        {"deployment:\u00a0web\n\nacme: off\n",
         "line 1 has a no-break space"}}) {
    Write("jaco.yaml", overlay);
    Run({"validate", root_ + "/jaco.yaml"});
    EXPECT_THAT(err_.str(), HasSubstr(wanted));
  }
}

TEST_F(MeshCommandsTest, StatusShowsEndpointsAndDependencies) {
  OnRevision(
      "},{'Name':'once'",
      ",'Routes':[{'Domain':'d','Path':'/"
      "a','Port':80}],'IngressPorts':[{'Published':5,'Target':7,'PortCount':2,'"
      "Protocol':'udp'}],'DependsOn':[{'Group':'db','Condition':'healthy'}],'"
      "Networks':[{'Mode':'mesh','DynamicPorts':[{}]}]",
      ",'WaitingGroups':{'g':['db']}");
  const std::string all =
      List({Alloc("a", 0, 1, "running",
                  "'MeshAddress':'10.248.0.2','TaskStates':{'once':{'State':'"
                  "dead'}},'AllocatedResources':{'Shared':{'Ports':[{'Value':9,"
                  "'To':8,'HostIP':'ip'}]}}")});
  On(kAllocs, {all});
  On(absl::StrCat(kAllocs, "?resources=true"), {all});
  On("GET /v1/ingress",
     {"{'Certificates':[{'Domain':'other'},{'Domain':'d','State':'failed','"
      "Error':'no'}],'Problems':[{'NodeName':'n','Problem':'busy'}]}"});
  EXPECT_EQ(Run({"status", "web/once"}), 0) << err_.str();
  EXPECT_EQ(out_.str(), R"(Deployments
DEPLOYMENT  REVISION  STATUS
web         1         updating

Replicas
REPLICA     ALLOCATION  HOST    REVISION  STATE     HEALTH  RESTARTS  ADDRESS
web-once-0  a           node-1  1         complete  -       0         10.248.0.2

Routes
URL          SERVICE  TARGET
https://d/a  web/g    80

Ports
PORT     HOST    SERVICE  TARGET
5-6/udp  all     web/g    7-8
ip:9     node-1  web/g    8

Certificates
DOMAIN  STATE   SOURCE  EXPIRES  ERROR
d       failed  -       -        no

Problems of the ingress
n: busy

Problems of web
Service "g" waits until "db" is healthy.

Note: stack web was applied below feature level 10, so a reboot or a drain can discard the data outside its volumes; run `jaco apply` once all servers and agents are upgraded
)");
  EXPECT_EQ(Run({"status", "web", "-o", "json"}), 0) << err_.str();
  const cmd::Json shown = cmd::Json::Parse(out_.str()).value().Items().at(0);
  EXPECT_EQ(shown["Routes"].Items().at(0)["Service"].Text(), "web/g");
}

TEST_F(MeshCommandsTest, NodeStatusSaysWhyANodeHasNoMesh) {
  const std::string host =
      Host(1, "'Mesh':{'Subnet':'10.248.0.0/24','Unavailable':'no nft'}");
  On(kHosts, {List({host})});
  On("GET /v1/node/n1", {host});
  On("GET /v1/node/n1/allocations", {"[]"});
  EXPECT_EQ(Run({"node", "status", "node-1"}), 0) << err_.str();
  EXPECT_THAT(out_.str(), AllOf(HasSubstr("no nft\nMesh subnet:"),
                                HasSubstr("10.248.0.0/24")));
}

}  // namespace
}  // namespace jaco::compose::cli
