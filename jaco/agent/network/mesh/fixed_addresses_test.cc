#include "jaco/agent/network/mesh/fixed_addresses.h"

#include <string>

#include "absl/strings/str_replace.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/agent/network/mesh/mesh_hosts.h"

namespace jaco::agent {
namespace {

TEST(FixedAddressesTest, ANameGetsTheAddressOnlyIfThatLeadsToItsMembers) {
  const MeshLayout layout = {"m", *ParseSubnet("10.0.0.0/16"),
                             *ParseSubnet("10.0.0.0/24")};
  const MeshSpec client = {"10.0.0.2", "shop", {"n"}};
  const std::string plain = MeshHostsOf(
      client,
      {{"10.0.0.3", "shop", {{"n", {"172.20.0.5", "web"}}}, "first"},
       {"10.0.0.4", "shop", {{"n", {"172.20.0.5", "web"}}}},
       {"10.0.0.5", "blog", {{"n", {"172.20.0.5", "blog"}}}},
       {"10.0.0.6", "shop", {{"n", {"10.0.0.3", "127.0.0.11", "odd"}}}}});
  const std::string hosts = FixedAddresses(layout, client, plain).Hosts();
  for (const char* line :
       {"172.20.0.5 web\n", "10.0.0.4 tasks.web\n", "10.0.0.3 first\n",
        "10.0.0.5 blog\n", "10.0.0.6 odd\n"})
    EXPECT_THAT(hosts, testing::HasSubstr(line));
  EXPECT_THAT(absl::StrReplaceAll(hosts, {{"172.20.0.5 web\n", ""},
                                          {"172.20.0.5 web.n\n", ""}}),
              testing::Not(testing::HasSubstr("172.")));
  EXPECT_EQ(hosts.find(" web\n"), hosts.rfind(" web\n"));
}

}  // namespace
}  // namespace jaco::agent
