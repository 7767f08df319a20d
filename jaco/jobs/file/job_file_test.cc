#include "jaco/jobs/file/job_file.h"

#include <boost/json/parse.hpp>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "google/protobuf/text_format.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/jobs/file/testing/reading.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/validate.h"

namespace jaco::jobs {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

TEST(JobFileTest, EveryKeyReachesItsField) {
  Job wanted;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(
      Sample("full.txtpb"), &wanted));
  EXPECT_EQ(JobOf(Sample("full.nomad")).DebugString(), wanted.DebugString());
}

TEST(JobFileTest, AllFormsGiveTheSameJob) {
  EXPECT_EQ(Read(Sample("full.json")), Read(Sample("full.nomad")));
  EXPECT_EQ(Read(Sample("full.yaml")), Read(Sample("full.nomad")));
  EXPECT_EQ(Read(Sample("report.json")),
            Read(BytesOf("examples/jobs/report.nomad")));
}

TEST(JobFileTest, ExamplesAreGoodAndComeBackFromJson) {
  for (const char* path :
       {"examples/jobs/web.nomad", "examples/jobs/report.nomad",
        "examples/jobs/canary.nomad", "examples/jobs/count.nomad",
        "examples/jobs/everywhere.nomad", "examples/jobs/nightly.nomad",
        "jaco/jobs/file/testdata/served.nomad",
        "jaco/jobs/file/testdata/full.nomad"}) {
    const Job job = JobOf(BytesOf(path));
    EXPECT_THAT(ValidationErrorsOf(job), IsEmpty());
    const auto again = JobFromJson(JobToJson(job));
    ASSERT_TRUE(again.ok()) << again.status();
    EXPECT_EQ(again->job.DebugString(), job.DebugString());
    EXPECT_THAT(again->warnings, IsEmpty());
  }
}

TEST(JobFileTest, TheManualsExampleIsGood) {
  const std::string page = BytesOf("docs/manual/reference/job-keys.md");
  for (const std::string fence : {"```hcl\n", "```yaml\n"}) {
    const size_t start = page.find(fence) + fence.size();
    const Job job = JobOf(page.substr(start, page.find("```", start) - start));
    EXPECT_THAT(ValidationErrorsOf(job), IsEmpty());
  }
}

TEST(JobFileTest, DefaultsOfAService) {
  const std::string restart =
      "restart { attempts: 2 interval_ns: 1800000000000 delay_ns: 15000000000 "
      "} ";
  EXPECT_EQ(
      Read(InTask("")),
      "id: \"j\" name: \"j\" priority: 50 datacenters: \"*\" groups { name: "
      "\"t\" count: 1 tasks { name: \"t\" cpu_mhz: 100 memory_mb: 300 " +
          restart +
          "kill_timeout_ns: 5000000000 log_files: 10 log_file_mb: 10 } "
          "disk_mb: 300 " +
          restart +
          "reschedule { delay_ns: 30000000000 delay_function: "
          "DELAY_FUNCTION_EXPONENTIAL max_delay_ns: 3600000000000 unlimited: "
          "true } update { max_parallel: 1 min_healthy_time_ns: 10000000000 "
          "healthy_deadline_ns: 300000000000 progress_deadline_ns: "
          "600000000000 } "
          "migrate { max_parallel: 1 min_healthy_time_ns: 10000000000 } }");
}

TEST(JobFileTest, DefaultsOfABatchJob) {
  EXPECT_THAT(
      Read(InJob("type = \"batch\"\ngroup g {}")),
      ::testing::EndsWith(
          "restart { attempts: 3 interval_ns: 86400000000000 delay_ns: "
          "15000000000 } reschedule { attempts: 1 interval_ns: 86400000000000 "
          "delay_ns: 5000000000 } }"));
}

TEST(JobFileTest, TasksInheritFromTheJob) {
  EXPECT_THAT(Read(InJob("restart { attempts = 7 }\n"
                         "reschedule { attempts = 8 }\ntask t {}")),
              ::testing::AllOf(HasSubstr("300 restart { attempts: 7"),
                               HasSubstr("reschedule { attempts: 8"),
                               ::testing::Not(HasSubstr("attempts: 2")),
                               ::testing::Not(HasSubstr("unlimited"))));
}

TEST(JobFileTest, EqualMeaningGivesEqualBytes) {
  for (const auto& [one, other] : Cases{
           {InTask("kill_signal = \"sigint\""), InTask("")},
           {InTask("env = {B = 1, A = true}"),
            InTask("env {\nA = \"true\"\nB = \"1\"\n}")},
           {InGroup("count = \"2\""), InGroup("count = 2.0")},
           {InGroup("count = null\nnetwork {}"), InGroup("")},
           {InJob("constraint { distinct_hosts = false }"), InJob("")},
           {InJob("constraint { operator = \"distinct_hosts\" }"),
            InJob("constraint { distinct_hosts = true }")},
           {InJob("region = \"global\"\nnode_pool = \"default\"\ndatacenters = "
                  "[]"),
            R"({"id": "j", "PRIORITY": 0, "Type": "", "Meta": {}})"},
       }) {
    EXPECT_EQ(Read(one), Read(other)) << one;
  }
}

TEST(JobFileTest, RefusesByNameAndLine) {
  for (const auto& [file, wanted] : Cases{
           {InGroup("cuont = 1"),
            "unknown key \"cuont\" in group; did you mean \"count\"?"},
           {InJob("Status = \"x\""), "unknown key \"Status\" in job"},
           {InJob("type = \"daemon\""), "type \"daemon\" is unknown"},
           {InJob("migrate { health_check = \"manual\" }"), "health_check \"m"},
           {InJob("migrate {}\ntype = \"batch\""), "Job type \"batch\" does"},
           {InJob("constraint { operator = \"~\" }"), "the operator \"~\" is"},
           {InJob("constraint = {set_contains = 1, value = 2}"),
            "set_contains already sets the operator and the value"},
           {InJob("group {}"), "group needs a name"},
           {InGroup("scaling {}"), "scaling needs max"},
           {InGroup("network { mode = \"cni/a\" }"), "mode \"cni/a\" is not"},
           {InGroup("disconnect { replace = false }"), "disconnect's replace"},
           {InGroup("restart { mode = \"x\" }"), "mode \"x\" is unknown; it"},
           {InGroup("count = -1"), "count takes a whole number from 0 to"},
           {InGroup("count = 4294967297"), "count takes a whole number"},
           {InGroup("count = 1.5"), "count takes a whole number"},
           {InTask("kill_timeout = \"30\""), "kill_timeout takes a duration"},
           {InTask("kill_timeout = \"inf\""), "kill_timeout takes a duration"},
           {InTask("leader = \"yes\""), "leader takes true or false"},
           {InTask("config { args = \"a\" }"), "args takes a list"},
           {InTask("env { A = [] }"), "env takes text, not a list"},
           {InTask("resources { numa {} }"), "resources' \"numa\" is not"},
           {InTask("constraint { distinct_hosts = true }"),
            "distinct_hosts is only allowed in a job or a group"},
           {InTask("driver = \"\x1b[2J\""), "driver \"\\u001b[2J\" is not"},
           {"{\"ID\": \"j\",\n\"id\": \"k\"}", "\"id\" is set twice"},
           {"{\"ID\": \"a\\\":\",\n\"ID\": \"k\"}", "\"ID\" is set twice"},
           {"{\"ID\": \"j\",\n\"Dispatched\": true}",
            "job can't be submitted with 'Dispatched' set"},
           {"{\"ID\": \"j\",\n\"Stop\": true}", "Stop true is not supported"},
           {"{\"Meta\": {\"a\": 1}, \"TaskGroups\": [\n{\"Cont\": 2}]}",
            "unknown key \"Cont\" in TaskGroups; did you mean \"Count\"?"},
           {"{\"Job\": {},\n\"EnforceIndex\": true}", "unknown key \"Enforce"},
           {"{\"Type\": \"batch\",\n\"Update\": {\"MaxParallel\": 2}}",
            "Job type \"batch\" does not allow update block"},
           {"{\"ID\": \"j\",\n}", "invalid JSON"},
           {"id: j\nprioity: 0", "unknown key \"prioity\" in job; did you"},
           {"id: j\nid: k", "\"id\" is set twice"},
           {"id: j\nname: a: b", "invalid YAML"},
           {"id: j\nname: 'a\npriority: 3\n", "a quote here or below is not"},
           {"id: j\nname: !!binary YQ==", "the tag"},
           {"id: j\nname: \"\\_\"", "name takes text in UTF-8"},
           {"id: j\nmeta: &a {b: *a}", "the alias is within its own anchor"},
           {"id: j\n--- {id: k}", "a file can have only one YAML document"},
       }) {
    EXPECT_THAT(ErrorOf(file), StartsWith("f:2: " + wanted)) << file;
  }
}

TEST(JobFileTest, TheDriverIsNamedBeforeItsConfig) {
  EXPECT_EQ(ErrorOf(InTask("config { jar_path = \"a\" }\ndriver = \"java\"")),
            "f:3: driver \"java\" is not supported yet; it can be: docker, "
            "podman, exec, raw_exec");
  EXPECT_THAT(ErrorOf(InGroup("network { ip = 1 }\nservice {}\n"
                              "task t { driver = \"java\" }")),
              StartsWith("f:4: driver \"java\""));
}

TEST(JobFileTest, AServiceOnAnUnpublishedPortGetsAWarning) {
  const auto warnings = [](const char* network, const char* config) {
    return WarningsOf(InGroup(absl::StrCat(
        "service { port = \"http\" }\nnetwork {\nport http {}\n", network,
        "\n}\ntask t {\ndriver = \"docker\"\nconfig {\nimage = \"i\"\n", config,
        "\n}\n}")));
  };
  EXPECT_THAT(warnings("", ""),
              ElementsAre(HasSubstr("add \"http\" to ports")));
  EXPECT_THAT(warnings("", "ports = [\"http\"]"), IsEmpty());
  EXPECT_THAT(warnings("", "network_mode = \"host\""), IsEmpty());
  EXPECT_THAT(warnings("mode = \"bridge\"", ""), IsEmpty());
}

TEST(JobFileTest, AnAttributeWithoutBracesGetsAWarning) {
  const auto read =
      ReadJobFile("f", InJob("constraint { attribute = \"meta.rack\" }\n"
                             "constraint { attribute = \"${meta.rack}\" }\n"
                             "constraint { value = \"node.example\" }"));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_THAT(read->warnings,
              ElementsAre("f:2: \"meta.rack\" is compared as plain text; the "
                          "node's value is written \"${meta.rack}\""));
}

TEST(JobFileTest, Warnings) {
  const auto read =
      ReadJobFile("f", InTask("resources { iops = 500 }\nkill_timeout = 30"));
  ASSERT_TRUE(read.ok());
  EXPECT_THAT(read->warnings,
              ElementsAre("f:2: \"iops\" has no effect here",
                          StartsWith("f:3: kill_timeout is 30 nanoseconds")));
}

TEST(JobFileTest, JsonMayHaveZerosDefaultsAndTheServersMembers) {
  const auto read = JobFromJson(boost::json::parse(R"({
    "ID": "j", "Type": "batch", "Status": "dead", "Version": 3, "Stop": false,
    "SubmitTime": 1700000000000000000, "Newer": "", "Spreads": [],
    "Update": {"MaxParallel": 0, "HealthCheck": "", "Stagger": 30000000000},
    "TaskGroups": [{"Name": "g", "Consul": {"Cluster": "default", "A": ""},
      "Disconnect": {"Replace": true, "Reconcile": "best_score"}}]})"));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_THAT(read->warnings, IsEmpty());
  EXPECT_EQ(read->job.ShortDebugString(),
            Read(InJob("type = \"batch\"\ngroup g {}")));
}

TEST(JobFileTest, JsonWithoutLinesNamesThePath) {
  const auto read = JobFromJson(boost::json::parse(
      R"({"TaskGroups": [{}, {"Tasks": [{"Secrets": [{}]}]}]})"));
  ASSERT_FALSE(read.ok());
  EXPECT_EQ(CodeOf(read.status()), ErrorCode::kParseFailed);
  EXPECT_EQ(read.status().message(),
            "Job.TaskGroups[1].Tasks[0].Secrets: task's \"Secrets\" is not "
            "supported yet");
}

TEST(JobFileTest, YamlKeepsTheTextOfNumbers) {
  EXPECT_THAT(Read("id: 1.10\nname: 007"),
              StartsWith("id: \"1.10\" name: \"007\""));
}

TEST(JobFileTest, FilesAsEditorsSaveThem) {
  for (const auto& [name, format] : Cases{{"full.nomad", "hcl2"},
                                          {"full.json", "json"},
                                          {"full.yaml", "yaml"}}) {
    const std::string plain = Sample(name);
    const std::string windows = absl::StrReplaceAll(plain, {{"\n", "\r\n"}});
    std::string wide = "\xff\xfe";
    for (const char c : windows) wide += {c, '\0'};
    for (const std::string& saved : {"\xef\xbb\xbf" + plain, windows, wide}) {
      EXPECT_EQ(Read(saved), Read(plain)) << name;
    }
    for (const char* other : {"a.nomad", "a.json", "a.yaml", "a.txt"}) {
      const auto read = ReadJobFile(other, plain);
      ASSERT_TRUE(read.ok()) << read.status();
      EXPECT_EQ(read->format, format) << other;
    }
  }
}

TEST(JobFileTest, LookalikesAreNamed) {
  for (const char* file : {"job “j” {}", "{“ID”: 1}", "id: “j”"}) {
    EXPECT_THAT(ErrorOf(file), HasSubstr("typographic quote")) << file;
  }
  for (const char* file : {"job\u00a0\"j\" {}", "id: j\n\u00a0name: k"}) {
    EXPECT_THAT(ErrorOf(file), HasSubstr("no-break space")) << file;
  }
  EXPECT_EQ(JobOf(InJob("name = \"“a”\"")).name(), "“a”");
}

TEST(JobFileTest, OnlyHclTakesVariables) {
  EXPECT_THAT(ErrorOf("id: j", {.flags = {{"a", "b"}}}),
              HasSubstr("only HCL job files"));
  EXPECT_EQ(ErrorOf("id: j", {.from_environment = {{"a", "b"}}}), "");
}

TEST(JobFileTest, Limits) {
  std::string aliases = "a0: &a0 [x]\n";
  for (int i = 1; i < 30; ++i) {
    absl::StrAppend(&aliases, "a", i, ": &a", i, " [*a", i - 1, ", *a", i - 1,
                    "]\n");
  }
  const std::string deep(100'000, '[');
  for (const std::string& file :
       {aliases, "a: " + deep, "{\"a\": " + deep,
        InJob(std::string(kSubmissionBytesMax, ' '))}) {
    const absl::Status status = ReadJobFile("f", file).status();
    ASSERT_FALSE(status.ok());
    EXPECT_EQ(CodeOf(status), ErrorCode::kTooLarge) << status;
  }
  std::string groups;
  for (int i = 0; i < 7'000; ++i) groups += "{},";
  EXPECT_THAT(ErrorOf("group: [" + groups + "]"),
              HasSubstr("more than 6000 groups and tasks"));
  EXPECT_EQ(ErrorOf("---\nid: j\n...\n"), "");
  EXPECT_NE(ErrorOf("---\n,"), "");
}

}  // namespace
}  // namespace jaco::jobs
