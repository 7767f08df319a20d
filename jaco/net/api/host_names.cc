#include "jaco/net/api/host_names.h"

#include <arpa/inet.h>

#include <algorithm>
#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "jaco/base/ip_address.h"
#include "jaco/server/node/advertise_address.h"

namespace jaco::cmd {
namespace {

std::string BytesWithoutZone(absl::string_view host) {
  const absl::string_view address = host.substr(0, host.find('%'));
  return IpBytes(absl::StrContains(address, ':') ? address : host);
}

}  // namespace

bool IsAddress(const std::string& host) {
  return !BytesWithoutZone(host).empty();
}

bool IsLoopbackAddress(const std::string& host) {
  const std::string bytes = BytesWithoutZone(host);
  return bytes.size() == 4 ? bytes[0] == 127 : bytes == IpBytes("::1");
}

std::string CanonicalHost(const std::string& host) {
  for (const int family : {AF_INET, AF_INET6}) {
    in6_addr address = {};  // Large enough for both families.
    char text[INET6_ADDRSTRLEN] = {};
    if (inet_pton(family, host.c_str(), &address) == 1 &&
        inet_ntop(family, &address, text, sizeof(text)) != nullptr) {
      return text;
    }
  }
  return host;
}

bool IsAnyAddress(const std::string& host) {
  return server::IsAnyHost(CanonicalHost(host));
}

std::vector<std::string> CertificateHosts(const std::vector<std::string>& hosts,
                                          const InterfaceAddresses& interfaces,
                                          size_t max) {
  std::vector<std::string> result = {"localhost", "127.0.0.1", "::1"};
  const auto add = [&result, max](const std::string& spelled) {
    const std::string host = CanonicalHost(spelled);
    const bool known =
        std::find(result.begin(), result.end(), host) != result.end();
    if (!known && result.size() < max) result.push_back(host);
  };
  for (const std::string& host : hosts) {
    if (!IsAnyAddress(host)) add(host);
  }
  if (std::any_of(hosts.begin(), hosts.end(), IsAnyAddress)) {
    for (const auto& [interface, address] : interfaces) {
      if (server::IsExternalInterface(interface)) add(address);
    }
  }
  return result;
}

}  // namespace jaco::cmd
