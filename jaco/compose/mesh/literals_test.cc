#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/compose/compose.h"
#include "jaco/jobs/model/variables.h"
#include "jaco/jobs/template/template.h"

namespace jaco::compose {
namespace {

TEST(ComposeLiteralsTest, OnlyDeliberateReferencesLookUpServices) {
  ComposeFiles files = {.workstation = {.working_directory = "/src/shop"}};
  files.workstation.read =
      [](const std::string& path) -> absl::StatusOr<std::string> {
    if (path != "compose.yaml") return MakeError(ErrorCode::kNotFound, path);
    return "services: {web: {image: i, environment: {A: '$${service.name}'}, "
           "command: ['$${service.a_b:-$${service.x.y}} $${service.', "
           "'$${service.web} $${service.db|any}']}}";
  };
  const auto read = ReadCompose(files);
  ASSERT_TRUE(read.ok()) << read.status();
  const jobs::Group& group = read->job.groups(0);
  const jobs::Task& task = group.tasks(0);
  EXPECT_THAT(jobs::ServicesInVariables(task),
              ::testing::ElementsAre("db|any", "shop.web"));
  jobs::Variables variables(
      {"node", jobs::HostFacts::default_instance(), "id", 0, group.ports()},
      read->job, group, &task);
  EXPECT_EQ(variables.Replace(task.env(0).value()), "${service.name}");
  EXPECT_EQ(variables.Replace(task.args(0)),
            "${service.a_b:-${service.x.y}} ${service.");
}

}  // namespace
}  // namespace jaco::compose
