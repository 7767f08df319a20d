#include "jaco/compose/compose.h"

#include <fstream>
#include <iterator>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::compose {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;
using Cases = std::vector<std::pair<std::string, std::string>>;

class ComposeTest : public ::testing::Test {
 protected:
  absl::StatusOr<ComposedJob> Read() {
    options_.workstation.read =
        [this](const std::string& path) -> absl::StatusOr<std::string> {
      if (files_.contains(path)) return files_[path];
      return MakeError(ErrorCode::kNotFound, "no " + path);
    };
    options_.form = ComposeForm::kHost;
    return ReadCompose(options_);
  }
  std::string Error() { return std::string(Read().status().message()); }

  // Returns the job, and checks that it survives a round trip through JSON.
  jobs::Job Good() {
    const auto read = Read();
    EXPECT_TRUE(read.ok()) << read.status();
    if (!read.ok()) return jobs::ReadJobFile("", "task: {t: {}}")->job;
    const auto again = jobs::JobFromJson(jobs::JobToJson(read->job));
    EXPECT_EQ(again.value_or(jobs::ReadJob()).job.DebugString(),
              read->job.DebugString());
    return read->job;
  }

  // Writes a compose file in which the service "web" has `keys`, starting at
  // line 4.
  void SetWeb(absl::string_view keys) {
    files_["d/compose.yml"] =
        absl::StrCat("services:\n  web:\n    image: i\n    ",
                     absl::StrReplaceAll(keys, {{"\n", "\n    "}}), "\n");
  }
  jobs::Group Web(absl::string_view keys) {
    SetWeb(keys);
    return Good().groups(0);
  }
  std::string Environment(absl::string_view keys) {
    const jobs::Group group = Web(keys);
    std::string text;
    for (const jobs::Pair& pair : group.tasks(0).env())
      absl::StrAppend(&text, pair.key(), "=", pair.value(), ";");
    return text;
  }
  void Override(absl::string_view entry) {
    files_["d/jaco.yaml"] =
        absl::StrCat("deployment: shop\nservices: [{", entry, "}]");
  }

  ComposeFiles options_ = {.overlay = "d/jaco.yaml"};
  std::map<std::string, std::string> files_ = {
      {"d/jaco.yaml", "deployment: shop"}};
};

TEST_F(ComposeTest, IsTheJobThatOneWouldWrite) {
  files_["d/compose.yaml"] = R"(
version: "3.8"
x-usual: &usual {image: "db:1", x-note: 1}
services:
  main_db:
    <<: *usual
    user: "70:70"
    working_dir: /data
    labels: [tier=back]
    ports: ["5432:5432", "0.0.0.0:53:53/udp"]
    expose: [53-54]
    restart: always
    stop_signal: quit
    stop_grace_period: 1m30s
    healthcheck: {test: ready, interval: 5s, retries: 5, start_period: 10m}
    deploy:
      replicas: 3
      resources: {limits: {cpus: "0.25", memory: 1.5G}}
      update_config: {parallelism: 2, failure_action: rollback, monitor: 25s}
)";
  const auto wanted = jobs::ReadJobFile("", R"(job "shop" {
    meta = { "jaco.compose" = true }
    group "main_db" {
      count = 3
      meta { tier = "back" }
      spread = { attribute = "${node.unique.name}", weight = 100 }
      network = { port = { "53" = { static = 53 }, "54" = { static = 54 }
                           "5432" = { static = 5432 } } }
      restart = { attempts = 10, interval = "1m", delay = "1s", mode = "delay" }
      update = { max_parallel = 2, auto_revert = true, min_healthy_time = "25s"
                 healthy_deadline = "1390s", progress_deadline = "2780s" }
      service = { name = "main-db", port = 5432, tags = ["shop"], check = {
        name = "healthcheck", type = "script", interval = "5s", timeout = "30s"
        command = "/bin/sh", args = ["-c", "ready"]
        check_restart = { limit = 5, grace = "10m" } } }
      task "main_db" {
        driver = "exec"
        user = "70:70"
        config = { image = "db:1", work_dir = "/data" }
        resources = { cpu = 250, memory = 1536 }
        kill_signal = "SIGQUIT"
        kill_timeout = "90s"
      }
    }
  })");
  ASSERT_TRUE(wanted.ok()) << wanted.status();
  EXPECT_EQ(Good().DebugString(), wanted->job.DebugString());
}

TEST_F(ComposeTest, TheExampleIsGoodAsEditorsSaveIt) {
  for (const char* name : {"jaco.yaml", "compose.yml", "shop.env"}) {
    std::ifstream file(absl::StrCat("examples/compose/", name));
    files_[absl::StrCat("d/", name)].assign(std::istreambuf_iterator(file), {});
  }
  const jobs::Job plain = Good();
  EXPECT_THAT(Read()->warnings, IsEmpty());
  EXPECT_EQ(plain.groups(1).count(), 2);
  EXPECT_EQ(*jobs::FindValue(plain.groups(0).tasks(0).env(), "MOTTO"),
            "Open all night");
  for (auto& [path, bytes] : files_) {
    std::string wide = "\xff\xfe";
    for (const char c : absl::StrReplaceAll(bytes, {{"\n", "\r\n"}}))
      wide += {c, '\0'};
    bytes = wide;
  }
  EXPECT_EQ(Good().DebugString(), plain.DebugString());
}

TEST_F(ComposeTest, CommandAndEntrypoint) {
  for (const auto& [keys, wanted] : Cases{
           {"", ": "},
           {"command: $UNSET", ": "},
           {"command: [a, b c]", ": a|b c"},
           {R"(command: a  "b \" \c" '\d'e f\ g '')", R"(: a|b " \c|\de|f g|)"},
           {"entrypoint: a b\ncommand: [c]", "a: b|c"},
           {"entrypoint: []\ncommand: a b", "a: b"},
           {"entrypoint: ['']\ncommand: a b", "a: b"},
       }) {
    const jobs::Task task = Web(keys).tasks(0);
    EXPECT_EQ(task.command() + ": " + absl::StrJoin(task.args(), "|"), wanted);
  }
}

TEST_F(ComposeTest, Interpolation) {
  files_["d/.env"] = "A=a\nE=";
  for (const auto& [text, wanted] : Cases{
           {"$A-${A}b$$A $ 5$", "a-ab$A $ 5$"},
           {"${U:-x}${E:-y}${E-z}${A:-w}", "xya"},
           {"${U+x}${E:+y}${E+z}${A:+w}", "zw"},
           {"${U:-${V:-${A}}}${A:-${U:?no}}${E?no}", "aa"},
           {"${U:-{b}}${A:-{b}}}", "{b}a}"},
           {"$${service.db}", "${service.db}"},
           {"$${service.web}", "${service.shop.web}"},
           {"$${service.web|any}", "${service.shop.web|any}"},
           {"$${service.prod.web}", "${service.prod.web}"},
       }) {
    EXPECT_EQ(Environment("environment: {X: '" + text + "'}"),
              "X=" + wanted + ";");
    EXPECT_THAT(Read()->warnings, IsEmpty());
  }
  EXPECT_EQ(Environment("environment: [A, U, X=$V]"), "A=a;X=;");
  EXPECT_THAT(Read()->warnings, ElementsAre(HasSubstr("\"U\" is not set"),
                                            HasSubstr("\"V\" is not set")));
}

TEST_F(ComposeTest, FilesOfVariables) {
  files_["d/jaco.yaml"] = "deployment: shop\nenvironment: /etc/shop";
  files_["/etc/shop"] = "O=outer";
  files_["d/.env"] = "O=unused";
  files_["d/a"] =
      "# note\n\nexport A = b#c # d\nB='$A\\n' # "
      "e\nC=\"$A\\t\\$O\n\"\nO\nY=1\nZ=1";
  files_["d/b"] = "Y=$O\nZ=2";
  EXPECT_EQ(Environment("env_file: [a, b, {path: c, required: "
                        "false}]\nenvironment: {Z: 3.0}"),
            "A=b#c;B=$A\\n;C=b#c\t$O\n;O=outer;Y=outer;Z=3.0;");
  files_["d/b"] = "A='1\n2'\nsecret word\nB=\"secret";
  EXPECT_EQ(Error(),
            "2 problems:\n  d/b:3: expected NAME=VALUE\n  d/b:4: the quote is "
            "not closed");
  files_.erase("/etc/shop");
  EXPECT_EQ(Error(), "no /etc/shop");
}

TEST_F(ComposeTest, RestartsThatEnd) {
  for (const auto& [word, attempts] :
       {std::pair("no", 0), {"on-failure:4", 4}}) {
    const jobs::Group group = Web(absl::StrCat("restart: ", word));
    EXPECT_EQ(group.tasks(0).restart().attempts(), attempts);
    EXPECT_FALSE(group.tasks(0).restart().waits());
    EXPECT_FALSE(group.reschedule().unlimited());
    EXPECT_THAT(Read()->warnings, ElementsAre(HasSubstr("exit status 0")));
  }
}

TEST_F(ComposeTest, ServicesOfTheFileAreThoseOfTheDeployment) {
  SetWeb("command: a $${service.my_db} $${service.my-db}");
  files_["d/compose.yml"] += "  my_db: {image: i}";
  EXPECT_THAT(
      Good().groups(1).tasks(0).args(),
      ElementsAre("a", "${service.shop.my-db}", "${service.shop.my-db}"));
}

TEST_F(ComposeTest, HarmlessKeysWarn) {
  Web("init: true\ntty: true\nlogging: {driver: local}");
  EXPECT_THAT(Read()->warnings, ::testing::SizeIs(3));
}

TEST_F(ComposeTest, ReportsIgnoredComposeFiles) {
  files_["d/compose.yaml"] = "services: {first: {image: i}}";
  EXPECT_EQ(Web("").name(), "first");
  EXPECT_THAT(Read()->warnings,
              ElementsAre(StartsWith("d/compose.yml: this file is ignored")));
}

TEST_F(ComposeTest, RefusalsKeepTheirFileThroughMerges) {
  SetWeb("extends: {file: s/base.yml, service: b}\nports: [80]\nbuild: .");
  files_["d/s/base.yml"] = "services:\n  b:\n    privileged: true";
  files_["d/compose.override.yml"] =
      "include: [more.yml]\nservices:\n  web:\n    build: !reset\n    ports: "
      "[1-9:11-19]";
  files_["d/more.yml"] = "\nservices: {db: {image: i, cpus: many}}";
  EXPECT_THAT(Error(), ::testing::MatchesRegex(
                           "3 problems:\n"
                           "  d/compose.override.yml:5: the port .*\n"
                           "  d/more.yml:2: \"cpus\" .*\n"
                           "  d/s/base.yml:3: \"privileged\" .*"));
}

TEST_F(ComposeTest, NamesInOrderOfPrecedence) {
  options_ = {.workstation = {.working_directory = "/_My.Shop/src"}};
  files_ = {{"../compose.yaml", "services: {a: {image: i}}"}};
  EXPECT_EQ(Good().id(), "myshop");
  for (const auto& [path, text] : Cases{{"compose.override.yml", "name: a"},
                                        {".env", "COMPOSE_PROJECT_NAME=b"},
                                        {"jaco.yaml", "deployment: C"}}) {
    files_["../" + path] = text;
    EXPECT_EQ(Good().id(), text.substr(text.size() - 1));
  }
  options_.standalone = true;
  EXPECT_EQ(Good().id(), "compose");
  options_.project.name = "d";
  EXPECT_EQ(Good().id(), "d");
}

TEST_F(ComposeTest, AnOverlayMustAskForTheShellsVariables) {
  options_ = {.project = {.directory = "d"},
              .workstation = {.environment = {{"A", "shell"}, {"B", "!"}}}};
  files_["d/.env"] = "A=file";
  EXPECT_EQ(Environment("environment: [X=$A$B]"), "X=file;");
  EXPECT_THAT(Read()->warnings, ElementsAre(HasSubstr("shell_environment")));
  for (const char* use : {"environment: ['X=${B:-old}']", "environment: [B]"}) {
    Environment(use);
    EXPECT_THAT(Read()->warnings, ElementsAre(HasSubstr("shell_environment")));
  }
  files_["d/jaco.yaml"] = "shell_environment: true";
  EXPECT_EQ(Environment("environment: [X=$A$B]"), "X=shell!;");
  files_.erase("d/jaco.yaml");
  EXPECT_EQ(Environment("environment: [X=$A$B]"), "X=shell!;");
}

TEST_F(ComposeTest, TheOverlayMayNameAnInactiveService) {
  SetWeb("");
  files_["d/compose.yml"] += "  db: {image: i, profiles: [p]}";
  Override("name: db, placement: hosts, hosts: [a]");
  EXPECT_EQ(Good().groups_size(), 1);
  EXPECT_THAT(Read()->hosts, IsEmpty());
  options_.project.profiles = {"p"};
  EXPECT_EQ(Good().groups_size(), 2);
}

TEST_F(ComposeTest, WarnsOfServiceNamesAsHosts) {
  for (const char* pair : {"A=pg://u:p@web:5432/x", "A=web:80", "A=http://web/",
                           "DB_HOST=web", "A=user=u host=web"}) {
    Web(absl::StrCat("environment: ['", pair, "']"));
    EXPECT_THAT(Read()->warnings,
                ElementsAre(StartsWith(
                    "d/compose.yml:4: the service name \"web\" does not")))
        << pair;
  }
  for (const char* pair : {"USER=web", "A=web://web:123@x/web", "A=web:1.2",
                           "A=http://web.example", "A=cobweb:80"}) {
    Web(absl::StrCat("environment: ['", pair, "']"));
    EXPECT_THAT(Read()->warnings, IsEmpty()) << pair;
  }
}

TEST_F(ComposeTest, SaysWhatAnOverlayIs) {
  files_["d/jaco.yaml"] = "services: {web: {image: i}}";
  EXPECT_THAT(Error(), StartsWith("d/jaco.yaml: this is a compose file"));
  files_.clear();
  EXPECT_EQ(Error(), "no d/jaco.yaml");
}

TEST_F(ComposeTest, Memory) {
  for (const auto& [keys, megabytes] : {std::pair("mem_limit: 64MB", 64),
                                        {"mem_limit: 20971521", 21},
                                        {"mem_reservation: 64m", 300},
                                        {"mem_reservation: 1g", 1024}}) {
    EXPECT_EQ(Web(keys).tasks(0).memory_mb(), megabytes) << keys;
  }
}

TEST_F(ComposeTest, Placement) {
  Override("name: web, replicas: 2, placement: hosts, hosts: [b, a]");
  const jobs::Group pinned = Web("deploy: {replicas: 5}");
  EXPECT_EQ(pinned.count(), 2);
  ASSERT_EQ(pinned.constraints_size(), 2);
  EXPECT_EQ(pinned.constraints(0).right(), "a,b");
  EXPECT_THAT(Read()->hosts, ElementsAre("a", "b"));
  Override("name: web, placement: pack");
  EXPECT_THAT(Good().groups(0).spreads(), IsEmpty());
  Override("name: web, placement: global");
  EXPECT_EQ(Good().type(), jobs::JOB_TYPE_SYSTEM);
  files_["d/compose.yml"] += "  db: {image: i}";
  EXPECT_THAT(Error(), HasSubstr("\"web\" is global and \"db\" is not"));
}

TEST_F(ComposeTest, RefusesByNameAndLine) {
  for (const auto& [keys, wanted] : Cases{
           {"volumes: [./a:/b]",
            "\"volumes\" in service \"web\" is not supported: tasks"},
           {"privileged: true",
            "\"privileged\" in service \"web\" is not supp"},
           {"comand: a",
            "unknown key \"comand\" in service \"web\"; did you mean"},
           {"ports: [8080:80]",
            "the port \"80\" cannot be published as \"8080\""},
           {"ports: [{target: 80, published: 81}]",
            "the port \"80\" cannot be"},
           {"ports: ['127.0.0.1:80:80']",
            "a port cannot be restricted to the address"},
           {"ports: [http]", "\"http\" is not a port"},
           {"expose: [1-65535]", "a service can have at most 256 ports"},
           {"ports: 80", "\"ports\" takes a list"},
           {"command: a 'b", "a quote in command is not closed"},
           {"networks: {default: {aliases: [a]}}", "\"networks\" in service"},
           {"entrypoint: ['']", "an empty entrypoint needs a command"},
           {"user: ${U:?who}", "the variable \"U\" needs a value: \"who\""},
           {"user: ${U", "invalid \"${\": expected"},
           {"user: ${U/a/b}", "invalid \"${\": expected"},
           {"env_file: none", "env_file: no d/none"},
           {"healthcheck: {test: [curl]}", "test takes a string, [CMD"},
           {"healthcheck: {interval: 1s}", "healthcheck needs a test"},
           {"stop_grace_period: 10", "\"stop_grace_period\" takes a duration"},
           {"mem_limit: lots", "\"mem_limit\" takes a size"},
           {"cpus: [1]", "\"cpus\" takes text, not a list"},
           {"cpus: nan", "\"cpus\" takes a number of CPUs"},
           {"restart: never", "\"restart\" takes no, always"},
           {"network_mode: none", "\"network_mode\" takes host, not \"none\""},
           {"deploy: {update_config: {order: start-first}}",
            "\"order\" takes stop"},
       }) {
    SetWeb(keys);
    EXPECT_THAT(Error(), StartsWith("d/compose.yml:4: " + wanted));
  }
  Web("privileged: false\nshm_size: 0\nvolumes: {}\nbuild: ''");
  for (const auto& [entry, wanted] : Cases{
           {"name: wbe",
            "the compose file has no service \"wbe\"; did you mean"},
           {"name: web, placement: hosts", "placement: hosts needs a list"},
           {"name: web, placement: hosts, hosts: [a], replicas: 2",
            "cannot place 2 replicas on 1 pinned hosts"},
           {"name: web, placement: global, replicas: 1",
            "service \"web\" uses pla"},
           {"name: web}, {name: web", "service \"web\" has two entries"},
       }) {
    Override(entry);
    EXPECT_THAT(Error(), StartsWith("d/jaco.yaml:2: " + wanted));
  }
}

TEST_F(ComposeTest, AllProblemsComeAtOnce) {
  files_["d/jaco.yaml"] = "deployment: shop\nroutes: [{domain: a, service: a}]";
  files_["d/compose.yml"] =
      "services:\n  a: {image: i, usr: u}\n  b: {build: .}\nnetworks:\n  "
      "default: {internal: true}";
  EXPECT_EQ(CodeOf(Read().status()), ErrorCode::kValidationFailed);
  EXPECT_THAT(Error(),
              ::testing::MatchesRegex("4 problems:\n"
                                      "  d/compose.yml:2: unknown key .*\n"
                                      "  d/compose.yml:3: \"build\" .*\n  "
                                      "d/compose.yml:4: \"networks\" .*\n"
                                      "  d/jaco.yaml:2: \"routes\" .*"));
}

TEST_F(ComposeTest, VariablesCannotGrowWithoutBounds) {
  files_["d/.env"] = "A=a\n";
  for (int i = 0; i < 100; ++i) files_["d/.env"] += "A=$A$A\n";
  SetWeb("user: $A");
  EXPECT_EQ(CodeOf(Read().status()), ErrorCode::kTooLarge);
}

}  // namespace
}  // namespace jaco::compose
