#include "jaco/cmd/repair/unit_environment.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fstream>
#include <string>

#include "jaco/cmd/daemon/data_dir.h"

namespace jaco::cmd {
namespace {

TEST(UnitEnvironmentTest, ReadsQuotedVariables) {
  EXPECT_THAT(
      VariablesOfUnit("Environment=A=b=c \"JACO_CONFIG=/my \\\"x\\\"\" C=\n"),
      ::testing::ElementsAre(::testing::Pair("A", "b=c"),
                             ::testing::Pair("JACO_CONFIG", "/my \"x\"")));
  EXPECT_THAT(VariablesOfUnit("Environment=\n"), ::testing::IsEmpty());
}

TEST(UnitEnvironmentTest, EnvironmentFilesTakePrecedence) {
  const TemporaryDir directory = TemporaryDir::Create().value();
  const std::string file = directory.path() + "/default";
  std::ofstream(file) << "JACO_CONFIG = '/b c'\r\n# JACO_CONFIG=/old\n";
  EXPECT_THAT(
      VariablesOfUnit("EnvironmentFiles=" + file +
                      " (ignore_errors=no)\n"
                      "EnvironmentFiles=/no/such/file (ignore_errors=yes)\n"
                      "Environment=JACO_CONFIG=/a\n"),
      ::testing::Contains(::testing::Pair("JACO_CONFIG", "/b c")));
}

}  // namespace
}  // namespace jaco::cmd
