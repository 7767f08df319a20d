// Tests validate.h and requirements.h on jobs that come from job files.

#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/file/testing/reading.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/model/validate.h"

namespace jaco::jobs {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

// Returns a valid job with additions to its task, its group and the job itself.
std::string ExecJob(absl::string_view task, absl::string_view group = "",
                    absl::string_view job = "") {
  return InJob(absl::StrCat(job, "\ngroup g {\n", group,
                            "\ntask t {\ndriver = \"exec\"\n",
                            "config { command = \"a\" }\n", task, "\n}\n}"));
}

constexpr absl::string_view kTightRestart =
    R"(restart = { attempts = 2, delay = "15s", interval = "10s" })";

TEST(ValidationTest, NamesTheProblem) {
  for (const auto& [file, wanted] : Cases{
           {InTask("driver = \"docker\""), "Missing image"},
           {InDocker(R"(volumes = ["../../a:/a"])"), "is not inside"},
           {InDocker(R"(volumes = ["/a:/"])"), "cannot be /"},
           {InDocker("volumes = [\"/a:/a:rshared\"]\nprivileged = true"),
            "\"rshared\" is not"},
           {InDocker(R"(mount = { source = "..", target = "/a" })"),
            "needs a source"},
           {InDocker(R"(cap_add = ["fly"])"), "Unknown capability \"FLY\""},
           {InDocker(R"(security_opt = ["seccomp=a.json"])"), "security_opt"},
           {InDocker(R"(sysctl = { "vm.swappiness" = 1 })"), "vm.swappiness"},
           {InDocker("network_mode = \"host\"\nsysctl = { \"net.a\" = 1 }"),
            "net.a"},
           {InDocker(R"(ulimit { nofile = "1:2:3" })"), "SOFT:HARD"},
           {InDocker(R"(dns_servers = ["a\nb"])"), "A DNS setting"},
           {InDocker(R"(extra_hosts = ["a"])"), "NAME:ADDRESS"},
           {InDocker("network_aliases = [1]"), "needs a network's name"},
           {InDocker(R"(network_mode = "a b")"), "A network's name"},
           {InDocker("oom_score_adj = 1001"), "oom_score_adj"},
           {InDocker(R"(cpuset_cpus = "all")"), "cpuset_cpus"},
           {InDocker(R"(memory_swap = "1m")"), "memory_swap"},
           {InDocker(R"(memory_reservation = "1g")"), "memory_reservation"},
           {InDocker(R"(load = "../a")"), "inside local/"},
           {InTask("driver = \"raw_exec\"\nconfig = { command = 1, pid_mode = "
                   "\"host\" }"),
            "raw_exec driver does not"},
           {ExecJob(R"(artifact { source = "s3::https://a" })"), "\"s3\""},
           {ExecJob(
                R"(artifact = { source = "http://a", destination = "../.." })"),
            "escapes"},
           {ExecJob(R"(template { destination = "../other/a" })"),
            "the destination must"},
           {ExecJob(R"(template = { source = "/a", destination = "a" })"),
            "the source must"},
           {ExecJob(
                R"(template = { change_mode = "script", destination = "a" })"),
            "needs a change_script"},
           {ExecJob(R"(volume_mount = { volume = "a", destination = "/a" })"),
            "undefined volume a"},
           {ExecJob(R"(identity { name = "../a" })"), "Identity name"},
           {ExecJob(R"(lifecycle { hook = "prestart" })"), "needs a main task"},
           {ExecJob("resources {\ndevice gpu {}\n}"),
            "needs the driver docker"},
           {ExecJob("resources = { cpu = 1, cores = 1 }"), "not both"},
           {ExecJob("resources { memory_max = 20 }"), "memory_max"},
           {ExecJob("action a {}"), "needs a command"},
           {ExecJob("", kTightRestart), "Restart interval is shorter"},
           {ExecJob("", "count = 3\nscaling { max = 2 }"), "the maximum 2"},
           {ExecJob("", "network { port a { to = 65536 } }"), "65535"},
           {ExecJob("", "volume a {}"), "empty source"},
           {ExecJob("", "", "namespace = \"a/b\""), "The namespace"},
       }) {
    EXPECT_THAT(ValidationErrorsOf(JobOf(file)), ElementsAre(HasSubstr(wanted)))
        << file;
  }
}

void ExpectLevel8(const Cases& cases, bool needs_agent) {
  for (const auto& [file, wanted] : cases) {
    Job job = JobOf(file);
    EXPECT_THAT(ValidationErrorsOf(job), IsEmpty()) << file;
    EXPECT_FALSE(DropWhatLevel7Ignores(job)) << file;
    EXPECT_THAT(WhyLevel8IsNeeded(job), HasSubstr(wanted)) << file;
    EXPECT_EQ(NeedsLevel8Agent(job, job.groups(0)), needs_agent) << file;
  }
}

TEST(RequirementsTest, NewFieldsAndRelaxedRulesNeedLevel8) {
  ExpectLevel8(
      {{InDocker(""), "the docker driver"},
       {ExecJob("vault {}"), "vault"},
       {ExecJob(kTightRestart), "the restart policy"},
       {ExecJob(R"(template { destination = "a" })"), "the destination a"},
       {ExecJob(R"(template { destination = "${NOMAD_ALLOC_DIR}/a" })"),
        "../alloc/a"},
       {ExecJob(R"(template = { destination = "local/a", uid = 0 })"), "uid"},
       {ExecJob(R"(service { name = "a-${node.class}" })"), "service name"},
       {ExecJob(R"(service { check = { type = "grpc", port = 1 } })"), "gRPC"},
       {ExecJob("", "network { port a { to = 1 } }"), "Port.to"},
       {ExecJob("", "", "namespace = \"a\""), "a namespace"}},
      /*needs_agent=*/true);
  ExpectLevel8(
      {{ExecJob("", "scaling { max = 1 }"), "scaling"},
       {ExecJob("", "", "node_pool = \"a\""), "a node pool"},
       {ExecJob("", "update { auto_revert = true }", "type = \"system\""),
        "system job"}},
      /*needs_agent=*/false);
}

TEST(RequirementsTest, OlderFilesRunAtLevel7) {
  for (const char* name : {"full.nomad", "served.nomad"}) {
    EXPECT_EQ(WhyLevel8IsNeeded(JobOf(Sample(name))), "") << name;
  }
  Job job = JobOf(
      ExecJob("resources { memory_max = 400 }\nservice { meta { a = 1 } }",
              "update { healthy_deadline = \"1m\" }\nrestart { "
              "render_templates = true }",
              "type = \"system\"\nnode_pool = \"all\""));
  EXPECT_FALSE(NeedsLevel8Agent(job, job.groups(0)));
  EXPECT_TRUE(DropWhatLevel7Ignores(job));
  EXPECT_EQ(job.ShortDebugString(),
            Read(ExecJob("service {}", "", "type = \"system\"")));
}

TEST(ValidationTest, DeviceRequests) {
  const auto with = [](absl::string_view keys) {
    return JobOf(
        InTask(absl::StrCat("driver = \"docker\"\nconfig { image = \"i\" }\n",
                            "resources {\ndevice gpu {\n", keys, "\n}\n}")));
  };
  EXPECT_TRUE(RequiredCapabilities(with("")).host_access());
  for (const auto& [keys, wanted] : Cases{
           {"count = 0", "at least 1"},
           {"constraint { distinct_hosts = true }", "not allowed in a device"},
           {R"(constraint { attribute = "${meta.a}" })", "no property"}}) {
    EXPECT_THAT(ValidationErrorsOf(with(keys)), ElementsAre(HasSubstr(wanted)));
  }
}

TEST(RequirementsTest, HostAccess) {
  const auto needs = [](const char* config) {
    return RequiredCapabilities(JobOf(InDocker(config))).host_access();
  };
  for (const char* config :
       {"privileged = true", R"(pid_mode = "host")", R"(ipc_mode = "host")",
        R"(uts_mode = "host")", R"(devices = ["/dev/a"])",
        R"(runtime = "nvidia")", R"(cap_add = ["all"])",
        "cap_add = [\"net_raw\"]\nnetwork_mode = \"host\"",
        R"(security_opt = ["seccomp:unconfined"])", "ulimit { rtprio = 1 }",
        R"(volumes = ["/a:/a"])", R"(volumes = ["${meta.a}:/a"])",
        R"(volumes = ["a/../..:/a"])"}) {
    EXPECT_TRUE(needs(config)) << config;
  }
  for (const char* config :
       {R"(network_mode = "host")", R"(cap_add = ["chown"])",
        R"(volumes = ["local/a:/a", "${NOMAD_ALLOC_DIR}/b:/b"])",
        R"(mount { source = "a" })"}) {
    EXPECT_FALSE(needs(config)) << config;
  }
}

TEST(RequirementsTest, UsersAndRawExec) {
  for (const auto& [driver, wanted] :
       Cases{{"docker", ""},
             {"exec", "names_users: true"},
             {"raw_exec", "names_users: true raw_exec: true"}}) {
    const Job job = JobOf(InTask("user = 0\ndriver = \"" + driver + "\""));
    EXPECT_EQ(RequiredCapabilities(job).ShortDebugString(), wanted);
  }
}

}  // namespace
}  // namespace jaco::jobs
