#ifndef JACO_AGENT_NETWORK_TESTING_DNS_CLIENT_H_
#define JACO_AGENT_NETWORK_TESTING_DNS_CLIENT_H_

#include <arpa/inet.h>
#include <arpa/nameser.h>

#include <cstdint>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/jobs/dns/dns_message.h"

namespace jaco::agent {

inline std::string DnsQueryFor(const std::string& name, int type = ns_t_a) {
  using jobs::DnsNumber;
  return absl::StrCat("id", DnsNumber(0x100), DnsNumber(1),
                      std::string(6, '\0'), jobs::DnsName(name),
                      DnsNumber(static_cast<uint16_t>(type)),
                      DnsNumber(ns_c_in));
}

// Returns the sorted A and SRV records of a response, or its error.
inline std::string DnsSummary(const std::string& bytes) {
  ns_msg message = {};
  if (ns_initparse(reinterpret_cast<const uint8_t*>(bytes.data()),
                   static_cast<int>(bytes.size()), &message) != 0) {
    return "invalid: " + bytes;
  }
  const int code = ns_msg_getflag(message, ns_f_rcode);
  if (code == ns_r_nxdomain) return "NXDOMAIN";
  if (code != ns_r_noerror) return code == ns_r_servfail ? "SERVFAIL" : "error";
  std::set<std::string> records;
  ns_rr record;
  char text[NS_MAXDNAME];
  for (int i = 0; ns_parserr(&message, ns_s_an, i, &record) == 0; ++i) {
    if (record.type == ns_t_a) {
      records.insert(inet_ntop(AF_INET, record.rdata, text, sizeof(text)));
      continue;
    }
    ns_name_uncompress(ns_msg_base(message), ns_msg_end(message),
                       record.rdata + 6, text, sizeof(text));
    records.insert(absl::StrCat(text, ":", ns_get16(record.rdata + 4)));
  }
  return absl::StrJoin(records, " ");
}

}  // namespace jaco::agent

#endif  // JACO_AGENT_NETWORK_TESTING_DNS_CLIENT_H_
