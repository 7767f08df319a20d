// A reference model of docs/manual/reference/networking.md. It builds names
// from their meaning, so unlike the server it never parses one.

#ifndef JACO_SIM_CLUSTER_JOBS_DNS_DNS_MODEL_H_
#define JACO_SIM_CLUSTER_JOBS_DNS_DNS_MODEL_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/dns/dns_zone.h"

namespace jaco::sim {

// The healthy instances of each service, by its name as registered.
using DnsServices = std::map<std::string, std::vector<jobs::DnsInstance>>;

inline constexpr char kSimDnsDomain[] = "sim.jaco";

// A question, with the response that it must get.
struct DnsLookup {
  std::string name;
  uint16_t id = 0;
  uint16_t type = 0;
  bool over_tcp = false;
  uint16_t edns_bytes = 0;  // 0 if the query has no EDNS record.
  std::string query;        // In wire format.

  int code = 0;
  // Records as text, such as "A 10.0.0.1" or "SRV 80 db.example".
  std::set<std::string> answers;
  // The same, preceded by the owner's name.
  std::set<std::string> additions;
};

// Returns a random lookup, most often of one of `services`. `is_ready` is false
// for a server that must fail lookups of services.
DnsLookup DrawDnsLookup(const DnsServices& services, bool is_ready, Prng& prng);

// Returns what is wrong with `response`, or an empty string.
std::string CheckDnsResponse(const DnsLookup& lookup,
                             absl::string_view response);

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_JOBS_DNS_DNS_MODEL_H_
