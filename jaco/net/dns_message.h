// Messages of DNS (RFC 1035, and RFC 6891 for EDNS), as far as a server of one
// zone needs them. The C library reads them.

#ifndef JACO_NET_DNS_MESSAGE_H_
#define JACO_NET_DNS_MESSAGE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace jaco::net {

struct DnsQuery {
  uint16_t id = 0;
  uint16_t flags = 0;
  int error = 0;     // the code that answers it, if it is no proper question
  std::string name;  // as on the wire, in its own case; empty: it has none
  uint16_t type = 0;
  uint16_t net_class = 0;
  bool has_edns = false;
  size_t udp_bytes_max = 512;  // of the answer
};
// The result is nullopt for an answer, and for less than a header.
std::optional<DnsQuery> ReadDnsQuery(absl::string_view message);

// The labels of a name on the wire, in lower case.
std::vector<std::string> DnsLabels(absl::string_view name);
// A name with dots as on the wire; empty for one that is not valid.
std::string DnsName(const std::string& text);
std::string DnsNumber(uint16_t number);

// A record of the class IN, which nobody is to keep.
struct DnsRecord {
  std::string owner;  // as on the wire; empty: the name that was asked for
  uint16_t type = 0;
  std::string data;
};
struct DnsAnswer {
  int code = 0;
  std::vector<DnsRecord> answers = {}, authorities = {}, additions = {};
};
// Leaves out the records that do not fit. Over UDP the answer says so, unless
// they are additions.
std::string WriteDnsAnswer(const DnsQuery& query, const DnsAnswer& answer,
                           bool over_tcp);

}  // namespace jaco::net

#endif  // JACO_NET_DNS_MESSAGE_H_
