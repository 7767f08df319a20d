#include "jaco/agent/network/resolver/resolv_conf.h"

#include <string>
#include <vector>

#include "absl/strings/str_split.h"

namespace jaco::agent {

DnsSettings ParseResolvConf(absl::string_view text) {
  DnsSettings dns;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::vector<std::string> words =
        absl::StrSplit(line.substr(0, line.find_first_of("#;")),
                       absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
    if (words.size() < 2) continue;
    if (words[0] == "nameserver") {
      dns.servers.push_back(words[1]);
    } else if (words[0] == "search" || words[0] == "domain") {
      dns.searches.assign(words.begin() + 1, words.end());
    } else if (words[0] == "options") {
      dns.options.insert(dns.options.end(), words.begin() + 1, words.end());
    }
  }
  if (dns.servers.empty()) dns.servers = {"127.0.0.1"};
  return dns;
}

}  // namespace jaco::agent
