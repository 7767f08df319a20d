#include "jaco/compose/cli/route_changes.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::compose::cli {
namespace {

using ::testing::HasSubstr;

constexpr char kRoot[] = R"({"Domain":"a.test","Path":""})";
constexpr char kAdmin[] =
    R"({"Domain":"a.test","Path":"/admin","Allow":["10.0.0.0/8"]})";

std::string Opened(const std::string& before, const std::string& after) {
  const auto job = [](const std::string& routes) {
    return *cmd::Json::Parse(R"({"TaskGroups":[{"Routes":[)" + routes + "]}]}");
  };
  ComposedJob composed;
  composed.label_domains = {"a.test", "*.a.test"};
  return absl::StrJoin(DescribeOpenedRoutes(composed, job(before), job(after)),
                       "\n");
}

TEST(RouteChangesTest, NamesOnlyThePathsThatLabelsNewlyOpen) {
  EXPECT_THAT(Opened("", kRoot), HasSubstr("make a.test reachable"));
  EXPECT_EQ(Opened(kRoot, kRoot), "");
  EXPECT_EQ(Opened("", kAdmin), "");
  EXPECT_EQ(Opened("", R"({"Domain":"overlay.test"})"), "");
}

TEST(RouteChangesTest, NamesAPathThatLosesItsGuardToABroaderRoute) {
  const std::string both = std::string(kRoot) + "," + kAdmin;
  EXPECT_EQ(Opened(both, both), "");
  EXPECT_THAT(Opened(both, kRoot), HasSubstr("make a.test/admin reachable"));
}

TEST(RouteChangesTest, ChoosesRoutesAsTheIngressDoes) {
  const auto with_guard = [](const char* open, const char* path,
                             const char* match) {
    return absl::StrCat(open, R"(,{"Domain":"a.test","Allow":["::1"],"Path":")",
                        path, R"(","Match":")", match, R"("})");
  };
  const std::string admin = with_guard(kRoot, "/admin", "");
  EXPECT_THAT(Opened(admin, with_guard(kRoot, "/admin", "exact")),
              HasSubstr("make a.test/admin/* reachable"));
  EXPECT_THAT(Opened(with_guard(kRoot, "/admin", "prefix"), admin),
              HasSubstr("make a.test/admin* reachable"));
  EXPECT_EQ(Opened(with_guard(kRoot, "/admin/x", ""), admin), "");
  constexpr char kApi[] =
      R"({"Domain":"a.test","Path":"/api","Match":"prefix"})";
  EXPECT_THAT(Opened(with_guard(kApi, "/api", "exact"), kApi),
              HasSubstr("make a.test/api reachable"));
}

TEST(RouteChangesTest, NamesADomainThatFallsToAWildcard) {
  const std::string any = R"({"Domain":"*.a.test"})";
  EXPECT_THAT(
      Opened(any + R"(,{"Domain":"admin.a.test","Allow":["::1"]})", any),
      HasSubstr("make admin.a.test reachable"));
}

TEST(RouteChangesTest, NamesAnExactPathThatBecomesAPrefix) {
  EXPECT_THAT(Opened(R"({"Domain":"a.test","Path":"/api","Match":"exact"})",
                     R"({"Domain":"a.test","Path":"/api","Match":"prefix"})"),
              HasSubstr("make a.test/api reachable"));
}

}  // namespace
}  // namespace jaco::compose::cli
