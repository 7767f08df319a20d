#include "jaco/server/node/advertise_address.h"

#include <algorithm>
#include <tuple>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/ip_address.h"
#include "jaco/env/pki.h"

namespace jaco::server {
namespace {

constexpr absl::string_view kLoopback = "127.0.0.1";

// Returns the port with its colon, such as ":7001".
absl::string_view PortOf(absl::string_view address) {
  return address.substr(std::min(address.rfind(':'), address.size()));
}

std::string Join(absl::string_view host, absl::string_view port) {
  return absl::StrContains(host, ':') ? absl::StrCat("[", host, "]", port)
                                      : absl::StrCat(host, port);
}

bool IsLinkLocal(absl::string_view address) {
  return absl::StartsWith(address, "169.254.") ||
         absl::StartsWith(address, "fe8") || absl::StartsWith(address, "fe9") ||
         absl::StartsWith(address, "fea") || absl::StartsWith(address, "feb");
}

bool Has(const std::vector<env::HostAddress>& addresses,
         absl::string_view host) {
  return std::any_of(
      addresses.begin(), addresses.end(),
      [host](const env::HostAddress& at) { return at.address == host; });
}

}  // namespace

std::string HostOf(absl::string_view address) {
  address.remove_suffix(PortOf(address).size());
  if (!address.empty() && address.front() == '[') {
    address = address.substr(1, address.size() - 2);
  }
  return std::string(address);
}

bool IsAnyHost(absl::string_view host) {
  return host == "0.0.0.0" || host == "::";
}

bool IsLoopbackHost(absl::string_view host) {
  const bool ipv4 = absl::StartsWith(host, "127.") &&
                    std::all_of(host.begin(), host.end(), [](char c) {
                      return c == '.' || ('0' <= c && c <= '9');
                    });
  return ipv4 || host == "::1" || host == "localhost";
}

bool IsExternalInterface(absl::string_view interface) {
  for (const char* inside :
       {"docker", "br-", "veth", "virbr", "lo", "cni", "podman", "lxc", "lxd",
        "flannel", "cali", "cilium", "weave", "kube", "nerdctl", "vnet",
        "jaco"}) {
    if (absl::StartsWith(interface, inside)) return false;
  }
  return true;
}

std::string BestExternalAddress(const std::vector<env::HostAddress>& addresses,
                                bool ipv6,
                                const std::vector<std::string>& near) {
  std::string best;
  std::tuple<bool, bool, size_t> best_rank;
  for (const env::HostAddress& at : addresses) {
    if ((at.ipv6 && !ipv6) || !IsExternalInterface(at.interface) ||
        IsLoopbackHost(at.address) || IsLinkLocal(at.address)) {
      continue;
    }
    size_t common = 0;
    for (const std::string& host : near) {
      common = std::max(common, CommonIpBits(at.address, host));
    }
    const std::tuple rank(at.is_private, !at.ipv6, common);
    if (!best.empty() && rank <= best_rank) continue;
    best = at.address;
    best_rank = rank;
  }
  return best;
}

AdvertiseAddress::AdvertiseAddress(std::string peer_address,
                                   std::string api_address,
                                   std::vector<std::string> certificate_hosts,
                                   env::Host* host,
                                   const std::vector<std::string>& others)
    : peer_address_(std::move(peer_address)),
      api_address_(std::move(api_address)),
      certificate_hosts_(std::move(certificate_hosts)),
      host_(host) {
  for (const std::string& address : others) others_.push_back(HostOf(address));
}

std::string AdvertiseAddress::Outward(
    const std::vector<env::HostAddress>& present, bool ipv6,
    absl::string_view known) const {
  const bool led_out = !known.empty() && !IsLoopbackHost(known);
  return BestExternalAddress(
      present, ipv6,
      led_out ? std::vector<std::string>{std::string(known)} : others_);
}

std::vector<env::HostAddress> AdvertiseAddress::Addresses() const {
  return host_ == nullptr ? std::vector<env::HostAddress>()
                          : host_->Addresses();
}

std::string AdvertiseAddress::ForPeers(absl::string_view known) const {
  const std::string said = HostOf(peer_address_);
  if (!IsAnyHost(said)) return peer_address_;
  const std::vector<env::HostAddress> present = Addresses();
  std::string host = HostOf(known);
  const bool stays = !IsLoopbackHost(host) && Has(present, host);
  if (!stays) {
    const std::string found = Outward(present, said == "::", host);
    if (!found.empty()) host = found;
  }
  if (host.empty()) host = std::string(kLoopback);
  return Join(host, PortOf(peer_address_));
}

std::string AdvertiseAddress::Before(absl::string_view known) const {
  const std::string host = HostOf(known);
  if (!IsAnyHost(HostOf(peer_address_)) || host.empty() ||
      IsLoopbackHost(host)) {
    return ForPeers(known);
  }
  return Join(host, PortOf(peer_address_));
}

std::string AdvertiseAddress::ForClients(absl::string_view peer_address) const {
  const std::string said = HostOf(api_address_);
  if (!IsAnyHost(said)) return api_address_;
  std::string host = HostOf(peer_address);
  // Clients may be on other hosts even if peers use a loopback address.
  if (IsLoopbackHost(host)) {
    const std::string found = Outward(Addresses(), said == "::", "");
    if (!found.empty()) host = found;
  }
  return Join(host, PortOf(api_address_));
}

std::vector<std::string> AdvertiseAddress::ForCertificate(
    const std::vector<std::string>& told) const {
  std::vector<std::string> hosts;
  const auto add = [&hosts](const std::string& host) {
    const bool known =
        std::find(hosts.begin(), hosts.end(), host) != hosts.end();
    if (!known && !host.empty() && !IsAnyHost(host) &&
        hosts.size() < env::kCertificateHostsMax) {
      hosts.push_back(host);
    }
  };
  for (const std::string& host : certificate_hosts_) add(host);
  if (host_ != nullptr) add(host_->FullName());
  const bool any = std::any_of(certificate_hosts_.begin(),
                               certificate_hosts_.end(), IsAnyHost);
  if (!any) return hosts;
  for (const std::string& address : told) add(HostOf(address));
  const bool ipv6 =
      std::find(certificate_hosts_.begin(), certificate_hosts_.end(), "::") !=
      certificate_hosts_.end();
  for (const env::HostAddress& at : Addresses()) {
    if (at.ipv6 && (!ipv6 || IsLinkLocal(at.address))) continue;
    if (IsExternalInterface(at.interface)) add(at.address);
  }
  return hosts;
}

}  // namespace jaco::server
