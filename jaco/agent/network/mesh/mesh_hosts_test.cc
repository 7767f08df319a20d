#include "jaco/agent/network/mesh/mesh_hosts.h"

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "gtest/gtest.h"

namespace jaco::agent {
namespace {

std::string AddressesInHosts(const std::string& hosts,
                             const std::string& name) {
  std::multiset<absl::string_view> addresses;
  for (absl::string_view line : absl::StrSplit(hosts, '\n')) {
    if (absl::ConsumeSuffix(&line, " " + name)) addresses.insert(line);
  }
  return absl::StrJoin(addresses, " ");
}

TEST(MeshHostsTest, NamesLeadToTheNearestHealthyMembers) {
  constexpr auto kHealthy = MeshMember::State::kHealthy;
  const std::string hosts = MeshHostsOf(
      {"10.0.0.2", "shop", {"own", "shared"}},
      {{"10.0.0.2",
        "shop",
        {{"own", {"web"}}, {"shared", {"web"}}},
        "",
        kHealthy},
       {"10.0.0.3", "shop", {{"own", {"web", "db"}}}, "3f2a"},
       {"10.0.0.4", "shop", {{"own", {"db"}}, {"back", {"admin"}}}},
       {"", "shop", {{"own", {"cache"}}}},
       {"10.0.0.5",
        "blog",
        {{"shared", {"db", "cache", "tasks.web", "a_b.c", "x\n10.0.0.9 y"}}},
        "web",
        kHealthy},
       {"10.0.0.6", "blog", {{"other", {"far"}}}, "77aa", kHealthy}});
  const std::vector<std::pair<std::string, std::string>> cases = {
      {"web", "10.0.0.2"},
      {"tasks.web", "10.0.0.2 10.0.0.3"},
      {"db", "10.0.0.3 10.0.0.4"},
      {"3f2a", "10.0.0.3"},
      {"a_b.c", "10.0.0.5"},
      {"web.own", "10.0.0.2"},
      {"db.shared", "10.0.0.5"},
      {"3f2a.own", "10.0.0.3"},
      {"web.shared", "10.0.0.2"},
      {"admin.back", ""},
      {"cache", ""},
      {"admin", ""},
      {"far", ""},
      {"77aa", ""},
      {"y", ""}};
  for (const auto& [name, addresses] : cases)
    EXPECT_EQ(AddressesInHosts(hosts, name), addresses) << name;
}

TEST(MeshHostsTest, AChangeAffectsOnlyTheNetworksOfItsMember) {
  const std::vector<MeshMember> before = {{"10.0.0.2", "shop", {{"a"}, {"b"}}},
                                          {"10.0.0.3", "shop", {{"b"}, {"c"}}},
                                          {"10.0.0.4", "blog", {{"d"}}}};
  std::vector<MeshMember> after = before;
  EXPECT_TRUE(ChangedNetworks(before, after).empty());
  after[0].state = MeshMember::State::kHealthy;
  EXPECT_EQ(absl::StrJoin(ChangedNetworks(before, after), ""), "ab");
  after[2].networks[0].network = "e";
  EXPECT_EQ(absl::StrJoin(ChangedNetworks(before, after), ""), "abde");
}

}  // namespace
}  // namespace jaco::agent
