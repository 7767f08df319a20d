#include "jaco/server/permissions.h"

#include <gtest/gtest.h>

#include <memory>

namespace jaco::server {
namespace {

Caller With(Permissions rights) {
  return {.rights = std::make_shared<Permissions>(std::move(rights))};
}

TEST(PermissionsTest, GlobsMatchWholeTexts) {
  EXPECT_EQ(GlobDistance("a/b", "a/b"), 0);
  EXPECT_EQ(GlobDistance("a/b*", "a/b"), 1);
  EXPECT_EQ(GlobDistance("*", "a/b"), 7);
  EXPECT_GE(GlobDistance("a*c*e", "abcde"), 0);
  for (const char* glob : {"a", "b*", "*a", "a/b*b", "a*/*/*"})
    EXPECT_EQ(GlobDistance(glob, "a/b"), -1) << glob;
}

TEST(PermissionsTest, TheClosestRuleCountsAndADenialWins) {
  const Caller caller = With({.variables = {{"*", kReadVariable},
                                            {"ops/*", kListVariable},
                                            {"ops/*", kWriteVariable},
                                            {"root/*", kReadVariable},
                                            {"root/*", kDenyVariable}}});
  EXPECT_TRUE(May(caller, kReadVariable, "shop/db"));
  EXPECT_FALSE(May(caller, kWriteVariable, "shop/db"));
  EXPECT_FALSE(May(caller, kReadVariable, "ops/key"));
  EXPECT_TRUE(May(caller, kListVariable, "ops/key"));
  EXPECT_TRUE(May(caller, kWriteVariable, "ops/key"));
  EXPECT_FALSE(May(caller, kReadVariable, "root/key"));
}

TEST(PermissionsTest, StarsCountByWhatTheyStandFor) {
  const Caller caller = With(
      {.variables = {{"shop/*", kWriteVariable}, {"*/prod/*", kListVariable}}});
  EXPECT_FALSE(May(caller, kWriteVariable, "shop/prod/db"));
}

TEST(PermissionsTest, OnlyDenyOverridesRole) {
  const Caller caller = With(
      {.all_variables = true,
       .variables = {{"shop/*", kReadVariable}, {"root/*", kDenyVariable}}});
  EXPECT_TRUE(May(caller, kWriteVariable, "shop/db"));
  EXPECT_FALSE(May(caller, kReadVariable, "root/key"));
}

TEST(PermissionsTest, RolesGiveTheirOwnPermissionsOnly) {
  Permissions rights;
  EXPECT_FALSE(AddRole("job", &rights));
  EXPECT_TRUE(AddRole("metrics", &rights));
  EXPECT_FALSE(May(With(rights), kListJobs));
  EXPECT_TRUE(AddRole("jobs", &rights));
  EXPECT_TRUE(May(With(rights), kSubmitJobs));
  EXPECT_FALSE(May(With(rights), kWriteHosts));
  EXPECT_FALSE(May(With(rights), kListVariable, "a"));
  EXPECT_TRUE(May(Caller(), kWriteCluster));
}

}  // namespace
}  // namespace jaco::server
