#include "jaco/jobs/model/constraint.h"

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::jobs {
namespace {

using ::testing::HasSubstr;

Constraint Of(const std::string& left, const std::string& operand,
              const std::string& right) {
  Constraint constraint;
  constraint.set_left(left);
  constraint.set_operand(operand);
  constraint.set_right(right);
  return constraint;
}

bool Is(const std::string& left, const std::string& operand,
        const std::string& right) {
  return Holds(Of(left, operand, right), Host());
}

TEST(ConstraintTest, AnExpressionMatchesAnywhere) {
  EXPECT_TRUE(Is("rack-12", "regexp", "k-\\d+$"));
  EXPECT_FALSE(Is("rack-12", "regexp", "^k"));
  EXPECT_FALSE(Is("${meta.none}", "regexp", ""));
}

TEST(ConstraintTest, VersionsAreComparedByTheirNumbers) {
  EXPECT_TRUE(Is("1.10", "version", ">= 1.2, < 2"));
  EXPECT_FALSE(Is("2.0.0", "version", ">= 1.2, < 2"));
  EXPECT_TRUE(Is("v1.2.0+build", "version", "1.2"));
  EXPECT_TRUE(Is("1.2.9", "version", "~> 1.2.3"));
  EXPECT_FALSE(Is("1.3.0", "version", "~> 1.2.3"));
  EXPECT_FALSE(Is("bookworm", "version", "!= 1"));
}

TEST(ConstraintTest, OnlySemverPutsPreReleasesAmongTheOthers) {
  EXPECT_FALSE(Is("1.3.0-beta", "version", ">= 1.2"));
  EXPECT_TRUE(Is("1.3.0-beta", "version", ">= 1.3.0-alpha"));
  EXPECT_TRUE(Is("1.3.0-beta", "semver", ">= 1.2, < 1.3.0"));
  EXPECT_TRUE(Is("1.0.0-rc.10", "semver", "> 1.0.0-rc.9"));
}

TEST(ConstraintTest, ReportsValidationErrors) {
  EXPECT_THAT(ValidationErrorOf(Of("a", "regexp", "(")), HasSubstr("compile"));
  EXPECT_THAT(ValidationErrorOf(Of("a", "regexp", "\\pL{40}")),
              HasSubstr("too large"));
  EXPECT_THAT(ValidationErrorOf(Of("a", "semver", "~> 1")),
              HasSubstr("Malformed"));
  EXPECT_THAT(ValidationErrorOf(Of("a", "version", ">= 1 < 2")),
              HasSubstr("Malformed"));
  EXPECT_THAT(ValidationErrorOf(Of("a", "distinct_property", "0")),
              HasSubstr("count"));
  EXPECT_EQ(ValidationErrorOf(Of("a", "version", "${meta.wanted}")), "");
}

}  // namespace
}  // namespace jaco::jobs
