// Feeds arbitrary bytes to the zone, as any client that reaches the port can.

#include <arpa/nameser.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "jaco/base/check.h"
#include "jaco/jobs/dns/dns_zone.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace jobs = jaco::jobs;
  std::vector<jobs::DnsInstance> instances = {{"::1", 1, {"a"}}, {"a.b", 2}};
  for (int i = 0; i < 50; ++i) {
    instances.push_back({"10.0.0." + std::to_string(i), 80});
  }
  jobs::DnsZone zone(
      "jaco", [&](const std::string&) { return &instances; }, jaco::Prng(size));
  for (const bool over_tcp : {false, true}) {
    const std::string answer =
        zone.Answer({reinterpret_cast<const char*>(data), size}, over_tcp);
    if (answer.empty()) continue;
    ns_msg parsed;
    JACO_CHECK(over_tcp || answer.size() <= 1232);
    JACO_CHECK(ns_initparse(reinterpret_cast<const uint8_t*>(answer.data()),
                            static_cast<int>(answer.size()), &parsed) == 0);
    JACO_CHECK(zone.Answer(answer, over_tcp).empty());
  }
  return 0;
}
