#include <string>

#include "gmock/gmock.h"
#include "google/protobuf/text_format.h"
#include "gtest/gtest.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/file/testing/reading.h"

namespace jaco::jobs {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

std::string InCheck(absl::string_view text) {
  return InGroup(absl::StrCat("service { check { ", text, " } }"));
}

TEST(ServicesTest, EveryKeyReachesItsField) {
  Job wanted;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(
      Sample("served.txtpb"), &wanted));
  for (const char* name : {"served.nomad", "served.json"}) {
    EXPECT_EQ(Read(Sample(name)), wanted.ShortDebugString()) << name;
    EXPECT_THAT(WarningsOf(Sample(name)), IsEmpty());
  }
}

TEST(ServicesTest, AContainersCheckInheritsTheAddressUnlessItHasAMode) {
  const auto with = [](const std::string& driver, const std::string& mode) {
    return Read(InTask("driver = \"" + driver +
                       "\"\nconfig { image = \"i\" }\nservice {\naddress = "
                       "\"a\"\ncheck {\ntype = \"tcp\"\n" +
                       mode + "\n}\n}"));
  };
  const auto on_node =
      ::testing::AllOf(::testing::HasSubstr("checks {"),
                       ::testing::Not(::testing::HasSubstr("address_mode")));
  EXPECT_THAT(with("docker", ""),
              ::testing::HasSubstr("address_mode: \"auto\""));
  EXPECT_THAT(with("docker", "address_mode = \"host\""), on_node);
  EXPECT_THAT(with("exec", ""), on_node);
}

TEST(ServicesTest, JsonMayHaveNomadsDefaults) {
  const std::string filled = R"({"ID": "j", "TaskGroups": [{"Name": "t",
    "Tasks": [{"Name": "t",
      "Services": [{"Name": "j-t-t", "TaskName": "t", "AddressMode": "auto",
        "Provider": "consul", "Cluster": "default", "Meta": {},
        "Namespace": "default",
        "OnUpdate": "require_healthy", "Weights": {"Passing": 1, "Warning": 1},
        "Checks": [{"Type": "tcp", "TaskName": "t", "Interval": 0,
          "OnUpdate": "require_healthy", "CheckRestart": {"Limit": 0}}]}],
      "Templates": [{"SourcePath": "", "ChangeMode": "restart", "Once": false,
        "ChangeSignal": "", "Splay": 5000000000, "Perms": "0644", "Uid": null,
        "LeftDelim": "{{", "RightDelim": "}}", "VaultGrace": 0}]}]}]})";
  EXPECT_EQ(Read(filled),
            Read(InTask("service { check { type = \"tcp\" } }\ntemplate {}")));
  EXPECT_THAT(WarningsOf(filled), IsEmpty());
}

TEST(ServicesTest, ADefaultNameOfACheckIsNotTaken) {
  const Job job = JobOf(InGroup(R"(service {
    check { type = "tcp" }
    check = { type = "tcp", name = "service: \"j-g\" check" }
  })"));
  EXPECT_EQ(job.groups(0).services(0).checks(0).name(),
            "service: \"j-g\" check 2");
}

TEST(ServicesTest, RefusesByNameAndLine) {
  for (const auto& [file, wanted] : Cases{
           {InGroup("service { connect {} }"), "service's \"connect\" is not"},
           {InCheck("type = \"script\"\non_update = \"ignore_warnings\""),
            "on_update"},
           {InGroup("service { name = \"${TASK}\" }"), "the service name"},
           {InTask("service { task = \"u\" }"), "the service of a task cannot"},
           {InGroup("task = [{service = {}}]"), "a task with a service needs"},
           {InCheck(""), "a check needs a type"},
           {InCheck("type = \"udp\""), "a check needs a type"},
           {InCheck("protocol = \"ftp\"\ntype = \"http\""), "protocol can be"},
           {InCheck("header { A = [[]] }"), "header takes text, not a list"},
           {InTask("template { uid = -2 }"), "uid takes a whole number"},
           {InTask("template { perms = \"rw\" }"),
            "perms takes an octal number"},
           {InTask("template { perms = 77777 }"),
            "perms takes an octal number"},
           {InTask("config { image = \"a\" }\ndriver = \"raw_exec\""),
            "an image needs the driver exec"},
       }) {
    EXPECT_THAT(ErrorOf(file), StartsWith("f:2: " + wanted)) << file;
  }
}

TEST(ServicesTest, KeysWithoutEffectGetAWarning) {
  EXPECT_THAT(
      WarningsOf(InCheck("type = \"tcp\"\npath = \"/\"")),
      ElementsAre("f:3: \"path\" has no effect in a check of the type tcp"));
  EXPECT_THAT(
      WarningsOf(InTask("template { change_signal = \"SIGHUP\" }")),
      ElementsAre(StartsWith("f:2: change_signal has no effect without")));
}

TEST(ServicesTest, NamesCannotGrowWithoutBounds) {
  std::string name;
  for (int i = 0; i < 10'000; ++i) name += "${JOB}";
  EXPECT_THAT(ErrorOf(InJob(absl::StrCat("name = \"", std::string(10'000, 'a'),
                                         "\"\ngroup g { service { name = \"",
                                         name, "\" } }"))),
              HasSubstr("the values grow"));
}

}  // namespace
}  // namespace jaco::jobs
