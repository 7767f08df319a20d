#include "jaco/cmd/sim/system/system_file.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"

namespace jaco::sim {
namespace {

using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

// `server` and `section` add keys to a small valid file.
absl::StatusOr<SystemDescription> LoadWith(absl::string_view server,
                                           absl::string_view section = "") {
  const std::string text = absl::StrCat(
      "services:\n  tester: {command: [test]}\n  db: {command: db -x 'a b', ",
      server, "}\nx-sim: {clients: [tester], ", section, "}\n");
  const compose::Workstation workstation{
      .read = [&text](const std::string& path) -> absl::StatusOr<std::string> {
        if (path == "s.yaml") return text;
        return MakeError(ErrorCode::kNotFound, "no such file");
      },
      .working_directory = "/home",
      .environment = {{"TIME", "3s"}},
      .kind_of =
          [](const std::string& path) {
            return path == "/home/db" ? compose::PathKind::kFile
                                      : compose::PathKind::kMissing;
          }};
  return LoadSystem("s.yaml", workstation);
}

std::string ErrorWith(absl::string_view server,
                      absl::string_view section = "") {
  return std::string(LoadWith(server, section).status().message());
}

TEST(SystemFileTest, ReadsComposeKeys) {
  const auto system = LoadWith(
      "entrypoint: env, environment: [A=1], hostname: one, cpus: 4, restart: "
      "always, "
      "volumes: ['./db:/bin/db'], ports: [80]",
      "fault_time: '${TIME}', faults: [crash], power_loss: no");
  ASSERT_TRUE(system.ok()) << system.status();
  EXPECT_THAT(system->NodeNames(), ElementsAre("db", "tester"));
  const GuestSpec& db = system->services[0].guest;
  EXPECT_THAT(db.command, ElementsAre("env", "db", "-x", "a b"));
  EXPECT_THAT(db.environment, Contains("A=1"));
  EXPECT_THAT(db.hosts_file, HasSubstr("10.0.0.1 one db\n10.0.0.2 tester\n"));
  EXPECT_EQ(db.cpus, 4);
  EXPECT_EQ(db.mounts.at(0).source, "/home/db");
  EXPECT_TRUE(system->services[0].may_exit);
  EXPECT_EQ(system->fault_time, Seconds(3));
  EXPECT_THAT(system->faults, ElementsAre(FaultKind::kCrash));
  EXPECT_FALSE(system->power_loss);
  EXPECT_THAT(system->warnings,
              ElementsAre(HasSubstr("\"ports\" has no effect")));
}

TEST(SystemFileTest, ErrorsNameTheLineAndTheCause) {
  EXPECT_THAT(ErrorWith("image: redis"), HasSubstr("s.yaml:3: \"image\""));
  EXPECT_THAT(ErrorWith("volumes: ['./gone:/x']"), HasSubstr("does not exist"));
  EXPECT_THAT(ErrorWith("volumes: ['./db:/data/x']"),
              HasSubstr("outside /data"));
  EXPECT_THAT(ErrorWith("volumes: [/var/lib/db]"), HasSubstr("only /data"));
  EXPECT_THAT(ErrorWith("cpus: 0.5"), HasSubstr("whole number"));
  EXPECT_THAT(ErrorWith("hostname: 'a b'"), HasSubstr("host name"));
  EXPECT_THAT(ErrorWith("", "cheker: set"),
              HasSubstr("did you mean \"checker\""));
  EXPECT_THAT(ErrorWith("", "checker: queue"), HasSubstr("register or set"));
  EXPECT_THAT(ErrorWith("", "faults: [bit-rot]"),
              HasSubstr("valid faults: crash"));
  EXPECT_THAT(ErrorWith("", "roles: {leader: '('}"),
              HasSubstr("regular expression"));
  EXPECT_THAT(ErrorWith("", "date: tomorrow"), HasSubstr("2030-01-31"));
  EXPECT_THAT(ErrorWith("", "fault_time: 0s"), HasSubstr("from 1ms"));
}

}  // namespace
}  // namespace jaco::sim
