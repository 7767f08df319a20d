// The answers to questions of DNS about services; docs/manual/dns.md has the
// names. No socket.

#ifndef JACO_NET_DNS_ZONE_H_
#define JACO_NET_DNS_ZONE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/net/dns_message.h"

namespace jaco::net {

struct DnsInstance {
  std::string address;  // numeric, or a name
  uint16_t port = 0;    // 0: it has none
  std::vector<std::string> tags;
};

class DnsZone {
 public:
  // Gives the healthy instances of a service, whose name is in lower case, and
  // null while they cannot be known. The result lives until the next call.
  using Catalog =
      absl::AnyInvocable<const std::vector<DnsInstance>*(const std::string&)>;

  // `domain` is a valid name in lower case, without a dot at its end.
  DnsZone(std::string domain, Catalog catalog, Prng prng);

  // The result is empty for a message that gets no answer.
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

}  // namespace jaco::net

#endif  // JACO_NET_DNS_ZONE_H_
