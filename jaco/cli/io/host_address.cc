#include "jaco/cli/io/host_address.h"

#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netinet/in.h>
#include <unistd.h>

#include <algorithm>
#include <boost/asio/ip/address.hpp>

#include "jaco/server/node/advertise_address.h"

namespace jaco::cmd {
std::string CanonicalHost(const std::string& host) {
  for (const int family : {AF_INET, AF_INET6}) {
    in6_addr address = {};  // there is room for either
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

std::string HostName() {
  char name[256] = {};
  if (gethostname(name, sizeof(name) - 1) != 0 || name[0] == '\0') {
    return "localhost";
  }
  return name;
}

InterfaceAddresses ListInterfaceAddresses() {
  InterfaceAddresses found;
  ifaddrs* list = nullptr;
  if (getifaddrs(&list) != 0) return found;
  for (const ifaddrs* entry = list; entry != nullptr; entry = entry->ifa_next) {
    if (entry->ifa_addr == nullptr || (entry->ifa_flags & IFF_UP) == 0 ||
        entry->ifa_addr->sa_family != AF_INET) {
      continue;
    }
    const auto* address = reinterpret_cast<const sockaddr_in*>(entry->ifa_addr);
    char text[INET_ADDRSTRLEN] = {};
    inet_ntop(AF_INET, &address->sin_addr, text, sizeof(text));
    found.emplace_back(entry->ifa_name, text);
  }
  freeifaddrs(list);
  return found;
}

bool IsAddress(const std::string& host) {
  boost::system::error_code error;
  boost::asio::ip::make_address(host, error);
  return !error;
}

bool IsLoopbackAddress(const std::string& host) {
  boost::system::error_code error;
  const auto address = boost::asio::ip::make_address(host, error);
  return !error && address.is_loopback();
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
