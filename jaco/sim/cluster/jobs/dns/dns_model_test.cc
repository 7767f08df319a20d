#include "jaco/sim/cluster/jobs/dns/dns_model.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/dns/dns_zone.h"

namespace jaco::sim {
namespace {

// Returns how many lookups get a wrong response from a zone that has `served`
// for the service "web".
int CountWrongDnsResponses(const std::vector<jobs::DnsInstance>& served) {
  const DnsServices services = {{"web", {{"10.0.0.1", 80, {"v1.2"}}}}};
  const std::vector<jobs::DnsInstance> none;
  Prng prng(1);
  jobs::DnsZone zone(
      kSimDnsDomain,
      [&](const std::string& name) { return name == "web" ? &served : &none; },
      prng);
  int wrong = 0;
  for (int i = 0; i < 300; ++i) {
    const DnsLookup lookup = DrawDnsLookup(services, true, prng);
    const std::string response = zone.Answer(lookup.query, lookup.over_tcp);
    if (!CheckDnsResponse(lookup, response).empty()) ++wrong;
  }
  return wrong;
}

TEST(DnsModelTest, AcceptsTheRegisteredInstances) {
  EXPECT_EQ(CountWrongDnsResponses({{"10.0.0.1", 80, {"v1.2"}}}), 0);
}

TEST(DnsModelTest, ReportsAnyOtherInstances) {
  EXPECT_GT(CountWrongDnsResponses({}), 0);
  EXPECT_GT(CountWrongDnsResponses({{"10.0.0.1", 81, {"v1.2"}}}), 0);
  EXPECT_GT(CountWrongDnsResponses({{"10.0.0.1", 80, {}}}), 0);
  EXPECT_GT(CountWrongDnsResponses(
                {{"10.0.0.1", 80, {"v1.2"}}, {"10.0.0.2", 80, {}}}),
            0);
}

}  // namespace
}  // namespace jaco::sim
