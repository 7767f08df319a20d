#include "jaco/cmd/repair/unit_environment.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace jaco::cmd {
namespace {

std::string TextOfUnitFile(const std::string& path) {
  return path == "/a b" ? "JACO_CONFIG = '/b c'\r\n# JACO_CONFIG=/old\n" : "";
}

TEST(UnitEnvironmentTest, ReadsQuotedVariables) {
  EXPECT_THAT(
      VariablesOfUnit("Environment=A=b=c \"JACO_CONFIG=/my \\\"x\\\"\" C=\n",
                      TextOfUnitFile),
      ::testing::ElementsAre(::testing::Pair("A", "b=c"),
                             ::testing::Pair("JACO_CONFIG", "/my \"x\"")));
  EXPECT_THAT(VariablesOfUnit("Environment=\n", TextOfUnitFile),
              ::testing::IsEmpty());
}

TEST(UnitEnvironmentTest, EnvironmentFilesTakePrecedence) {
  EXPECT_THAT(
      VariablesOfUnit("EnvironmentFiles=/a b (ignore_errors=no)\n"
                      "EnvironmentFiles=/no/such/file (ignore_errors=yes)\n"
                      "Environment=JACO_CONFIG=/a\n",
                      TextOfUnitFile),
      ::testing::Contains(::testing::Pair("JACO_CONFIG", "/b c")));
}

}  // namespace
}  // namespace jaco::cmd
