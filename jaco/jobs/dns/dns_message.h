// The parts of DNS messages (RFC 1035, and RFC 6891 for EDNS) that a server of
// one zone needs. Parsing is done by the C library.

#ifndef JACO_JOBS_DNS_DNS_MESSAGE_H_
#define JACO_JOBS_DNS_DNS_MESSAGE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/strings/string_view.h"

namespace jaco::jobs {

struct DnsRequest {
  std::string message;
  bool over_tcp = false;
  std::string client = {};  // The numeric address of the sender.
};
// Sends a response. An empty string sends none.
using DnsReply = absl::AnyInvocable<void(std::string)>;
// Calls the reply at most once, either before it returns or later.
using DnsHandler = absl::AnyInvocable<void(DnsRequest, DnsReply)>;

struct DnsQuery {
  uint16_t id = 0;
  uint16_t flags = 0;
  int error = 0;  // response code if the query is invalid
  // The queried name in wire format, with its original case. May be empty.
  std::string name;
  uint16_t type = 0;
  uint16_t net_class = 0;
  bool has_edns = false;
  size_t udp_bytes_max = 512;  // size limit of the response
};
// Parses a query. Returns nullopt if `message` is a response or is shorter than
// a header.
std::optional<DnsQuery> ReadDnsQuery(absl::string_view message);

// Returns the labels of a wire-format name, in lower case.
std::vector<std::string> DnsLabels(absl::string_view name);
// Converts a dotted name to wire format. Returns an empty string if it is
// invalid.
std::string DnsName(const std::string& text);
std::string DnsNumber(uint16_t number);

// A record of class IN with a TTL of 0, so that it is not cached.
struct DnsRecord {
  std::string owner;  // wire format; empty means the queried name
  uint16_t type = 0;
  std::string data;
};
struct DnsAnswer {
  int code = 0;
  std::vector<DnsRecord> answers = {}, authorities = {}, additions = {};
};
// Encodes a response, omitting records that do not fit. Over UDP this sets the
// truncation flag, unless only additional records were omitted.
std::string WriteDnsAnswer(const DnsQuery& query, const DnsAnswer& answer,
                           bool over_tcp);

}  // namespace jaco::jobs

#endif  // JACO_JOBS_DNS_DNS_MESSAGE_H_
