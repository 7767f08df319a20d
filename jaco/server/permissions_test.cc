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

TEST(PermissionsTest, TheClosestNamespaceRuleApplies) {
  const Caller caller =
      With({.granted = kReadHosts | kListJobs,
            .namespaces = {{"*", kReadJobs},
                           {.glob = "dev-*",
                            .granted = kSubmitJobs,
                            .variables = {{"*", kReadVariable}}},
                           {.glob = "dev-secret", .denies = true}}});
  EXPECT_TRUE(May(caller, kReadJobs));
  EXPECT_FALSE(May(caller, kStopJobs));
  EXPECT_FALSE(May(caller, kReadVariable, "a"));
  const Caller in_dev = InNamespace(caller, "dev-1");
  EXPECT_TRUE(May(in_dev, kStopJobs));
  EXPECT_TRUE(May(in_dev, kListJobs));
  EXPECT_FALSE(May(in_dev, kReadJobs));
  EXPECT_TRUE(May(in_dev, kReadVariable, "a"));
  EXPECT_FALSE(MayIn(caller, "dev-secret", kListJobs));
  EXPECT_FALSE(MayIn(caller, "dev-secret", kReadVariable, "a"));
  EXPECT_TRUE(MayIn(caller, "dev-secret", kReadHosts));
  EXPECT_FALSE(MaySee(caller, "dev-secret"));
  EXPECT_TRUE(MayIn(caller, kAllNamespaces, kStopJobs));
  EXPECT_FALSE(MayIn(caller, kAllNamespaces, kReadLogs));
}

TEST(PermissionsTest, MountingNeedsARuleOrTheJobsRole) {
  Permissions rights{
      .volumes = {{"certs", kReadVariable}, {"db*", kDenyVariable}}};
  EXPECT_TRUE(MayMount(With(rights), "certs", /*read_only=*/true));
  EXPECT_FALSE(MayMount(With(rights), "certs", /*read_only=*/false));
  EXPECT_FALSE(MayMount(With(rights), "other", /*read_only=*/true));
  AddRole("jobs", &rights);
  EXPECT_TRUE(MayMount(With(rights), "other", /*read_only=*/false));
  EXPECT_FALSE(MayMount(With(rights), "db", /*read_only=*/true));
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
