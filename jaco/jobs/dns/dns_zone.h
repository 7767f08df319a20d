// Answers DNS queries for service discovery, without any I/O.
// docs/manual/reference/networking.md lists the names.

#ifndef JACO_JOBS_DNS_DNS_ZONE_H_
#define JACO_JOBS_DNS_DNS_ZONE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/dns/dns_message.h"

namespace jaco::jobs {

struct DnsInstance {
  std::string address;  // an IP address or a host name
  uint16_t port = 0;    // 0 if it has none
  std::vector<std::string> tags;
};

class DnsZone {
 public:
  // Returns the healthy instances of a service, given its lower-case name, or
  // null while they are unknown. The result is valid until the next call.
  using Catalog =
      absl::AnyInvocable<const std::vector<DnsInstance>*(const std::string&)>;

  // `domain` must be a valid lower-case name without a trailing dot.
  DnsZone(std::string domain, Catalog catalog, Prng prng);

  // Returns the response to `message`, or an empty string if none should be
  // sent.
  std::string Answer(absl::string_view message, bool over_tcp);

 private:
  DnsAnswer Find(const DnsQuery& query, size_t records_max);
  DnsAnswer FindInstances(const std::vector<std::string>& labels, int type,
                          size_t records_max);

  const std::string domain_;
  const std::vector<std::string> domain_labels_;
  Catalog catalog_;
  Prng prng_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_DNS_DNS_ZONE_H_
