#include <boost/json/serialize.hpp>
#include <string>

#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/file/testing/reading.h"
#include "jaco/jobs/model/validate.h"

namespace jaco::jobs {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::Not;
using ::testing::StartsWith;

std::string WithVolumeOptions(const std::string& options) {
  return InDocker("mount { volume_options { driver_config { options = {" +
                  options + "} } }\ntarget = \"/a\"\n}");
}

TEST(ContainersTest, AShareNeedsHostAccessAndKeepsItsPasswordOutOfDiffs) {
  const std::string file = WithVolumeOptions(
      R"(type = "cifs", device = "//h/a", o = "password=sesame")");
  EXPECT_THAT(Read(file), HasSubstr(R"(KIND_FILE_SYSTEM source: "//h/a")"));
  const Job job = JobOf(file);
  EXPECT_THAT(ValidationErrorsOf(job), IsEmpty());
  EXPECT_TRUE(RequiredCapabilities(job).host_access());
  const std::string diff = boost::json::serialize(JobDiff(nullptr, &job));
  EXPECT_THAT(diff, HasSubstr("cifs"));
  EXPECT_THAT(diff, Not(HasSubstr("sesame")));
}

TEST(ContainersTest, ATemplateMayWatchAServiceOfItsOwnGroup) {
  const std::string file = InGroup(R"(service { name = "db" }
    task t {
      driver = "docker"
      config { image = "i" }
      template = { destination = "a", data = "{{ nomadService `db` }}" }
    })");
  EXPECT_THAT(Read(file), HasSubstr(R"(any_health_queries: "db")"));
  EXPECT_THAT(ValidationErrorsOf(JobOf(file)), IsEmpty());
}

TEST(ContainersTest, EveryKeyReachesItsField) {
  const std::string job =
      absl::StrReplaceAll(Read(Sample("containers.nomad")), {{"\"", "'"}});
  for (const absl::string_view wanted :
       absl::StrSplit(Sample("containers.txt"), '\n', absl::SkipEmpty())) {
    EXPECT_THAT(job, HasSubstr(std::string(wanted)));
  }
  EXPECT_THAT(ValidationErrorsOf(JobOf(Sample("containers.nomad"))), IsEmpty());
}

TEST(ContainersTest, NomadsJsonGivesTheSameJob) {
  EXPECT_EQ(Read(Sample("containers.json")), Read(Sample("containers.nomad")));
  EXPECT_THAT(WarningsOf(Sample("containers.json")), IsEmpty());
}

TEST(ContainersTest, TasksMayUseTheSamePortLabel) {
  const std::string task = R"( {
    driver = "docker"
    config { port_map { http = 80 } }
    resources { network { port "http" {} } }
    service { port = "http" }
  }
  )";
  const std::string job = Read(InGroup("task a" + task + "task b" + task));
  for (const char* wanted :
       {R"(ports { label: "b_http" to: 80 } ports { label: "http" to: 80 })",
        R"({ ports: "b_http" } own_ports { key: "http" value: "b_http" })",
        R"(task: "a" port: "http")", R"(task: "b" port: "b_http")"}) {
    EXPECT_THAT(job, HasSubstr(wanted));
  }
}

TEST(ContainersTest, EqualMeaningGivesEqualBytes) {
  for (const auto& [one, other] : Cases{
           {InDocker("labels { a = 1 }\nlabels { b = 2 }"),
            InDocker("labels = [{ a = 1, b = 2 }]")},
           {InDocker(R"(volumes = ["${NOMAD_TASK_DIR}//a/:/a:rw,z"])"),
            InDocker(R"(volumes = ["local/b/../a:/a"])")},
           {InDocker(
                "volume_driver = \"local\"\nvolumes = [\"a:/a\", \"/b:/b\"]"),
            InDocker("mount = { source = \"a\", target = \"/a\" }\nvolumes = "
                     "[\"/b:/b\"]")},
           {InGroup("network { port a { to = -1 } }\nnetwork { port b {} }"),
            InGroup("network { port = { b = {}, a = {} } }")},
           {InDocker(R"(volumes = ["/a:/a:rshared"])"),
            InDocker(R"(volumes = ["/a:/a:rslave"])")},
           {InGroup("network { cni { args = { A = 1 } } }"), InGroup("")},
           {WithVolumeOptions(R"(type = "none", device = "/b", o = "bind")"),
            InDocker(
                R"(mount = { type = "bind", source = "/b", target = "/a" })")},
           {InGroup(R"(task t { lifecycle { hook = "poststart" } })"),
            InGroup("task t {}")},
           {InTask("identity {}\nconsul {}"), InTask("")},
           {InTask(R"(template = { destination = "/local/a", uid = -1 })"),
            InTask(R"(template { destination = "local/a" })")},
           {InTask("kill_signal = \"term\"\nkill_timeout = \"1h\""),
            InTask("kill_signal = \"SIGTERM\"\nkill_timeout = \"5m\"")},
           {InGroup("update = { max_parallel = 0, auto_revert = true }"),
            InGroup("update { max_parallel = 0 }")},
           {InGroup(R"(service { check = { type = "HTTP", path = "a" } })"),
            InGroup(R"(service { check = { type = "http", path = "/a" } })")},
       }) {
    EXPECT_EQ(Read(one), Read(other)) << one;
  }
}

TEST(ContainersTest, Defaults) {
  for (const auto& [file, wanted] : Cases{
           {InTask("driver = \"docker\"\nkill_signal = \"SIGINT\""), "SIGINT"},
           {InDocker("network_mode = \"lan\""), "${meta.network.lan}"},
           {InDocker("network_aliases = [1]"), "network_aliases: \"1\""},
           {InDocker("cgroupns = \"host\""), "host_cgroups: true"},
           {InDocker("cpuset_cpus = \"0-1\""), "cpuset: \"0-1\""},
           {InDocker("oom_score_adj = 5"), "oom_score_adj: 5"},
           {InDocker("memory_swap = \"1k\""), "swap_bytes: 1024"},
           {InDocker("memory_reservation = \"1k\""), "reservation_bytes: 1024"},
           {InTask("artifact {}"), R"(destination: "local/")"},
           {InTask(
                R"(artifact = { source = "http://h/a?b/c", mode = "file" })"),
            R"(destination: "local/a")"},
           {InTask("resources { memory_max = -1 }"), "max_mb: 2147483647"},
           {InGroup("count = 3\nscaling { max = 4 }"), "{ min: 3 max: 4 }"},
           {InGroup("vault {}\ntask t {}"), "vault { env: true file: true }"},
           {InGroup(
                R"(service { check = { type = "http", protocol = "https" } })"),
            "tls: true"},
       }) {
    EXPECT_THAT(Read(file), HasSubstr(wanted));
  }
}

TEST(ContainersTest, RefusesByNameAndLine) {
  for (const auto& [file, wanted] : Cases{
           {InTask("config { volumes = [] }"), "unknown key \"volumes\""},
           {InDocker("runtime = \"runsc\""), "runtime \"runsc\""},
           {InDocker("network_mode = \"task:a\""),
            "network_mode \"task:a\" is"},
           {WithVolumeOptions("size = 1"), "the volume option \"size\""},
           {InDocker("logging { type = \"gelf\" }"), "logging's type \"gelf\""},
           {InDocker("volumes = [\"/a\"]"), "volumes takes SOURCE:TARGET"},
           {InDocker("volumes = [\"a:/a:U\"]"), "the mount option \"U\""},
           {InDocker("mount { tmpfs_options { size = 1 } }"),
            "tmpfs_options needs the type tmpfs"},
           {InDocker("shm_size = \"9999999999g\""), "shm_size takes a size"},
           {InDocker("ports = [\"${meta.a}\"]"), "ports names"},
           {InGroup("network { cni { args = { MAC = 1 } } }"), "the CNI arg"},
           {InGroup("volume a { type = \"csi\" }"), "volume's type \"csi\""},
           {InTask("lifecycle { sidecar = true }"), "lifecycle needs a hook"},
           {InTask("vault { cluster = \"b\" }"), "vault's cluster \"b\""},
           {"\njob j { id = \"team\\u001fj\" }",
            "Job ID or namespace contains"},
       }) {
    EXPECT_THAT(ErrorOf(file), StartsWith("f:2: " + wanted)) << file;
  }
}

TEST(ContainersTest, KeysWithoutEffectGetAWarning) {
  for (const auto& [file, wanted] : Cases{
           {InDocker("ports = [\"a\"]"), "ports names \"a\", which no network"},
           {InDocker("logging { type = \"journald\" }"), "\"logging\" has no"},
           {InTask("resources { network { mode = \"bridge\" } }"), "\"mode\""},
           {InDocker(R"(volumes = ["db:/a", "local:/b", "c:/c:ro"])"),
            "\"db\" is a directory that is deleted"},
           {InTask("kill_timeout = \"1h\""), "kill_timeout is reduced"},
           {InTask(
                R"(service { tags = ["${A}${NOMAD_DC}${node.class}", "${B}"] }
                      env { A = "a" }
                      template = { destination = "e", env = true })"),
            "services do not see the variables of templates, so \"B\""},
       }) {
    EXPECT_THAT(WarningsOf(file), ElementsAre(StartsWith("f:2: " + wanted)));
  }
}

TEST(ContainersTest, ADiffNamesTheChangesButNoPassword) {
  const std::string text = Sample("containers.nomad");
  const Job before = JobOf(text);
  // The names that the user chooses may be those of Nomad's members.
  const Job after = JobOf(
      absl::StrReplaceAll(text, {{"sesame", "sesame2"},
                                 {"64:128", "9"},
                                 {"\"cache\"", "\"c\""},
                                 {"volume \"certs\"", "volume \"Header\""},
                                 {"check \"load\"", "Checks"}}));
  const std::string diff = boost::json::serialize(JobDiff(&before, &after));
  EXPECT_THAT(diff, Not(HasSubstr("sesame")));
  for (const char* wanted :
       {R"("ID":"shop")", R"("ulimit[nofile]","Old":"64:128","New":"9")",
        R"("source","Old":"cache","New":"c")", R"("Added","Name":"Volume")",
        R"("Added","Name":"auth")", "Policy[Checks]"}) {
    EXPECT_THAT(diff, HasSubstr(wanted));
  }
}

}  // namespace
}  // namespace jaco::jobs
