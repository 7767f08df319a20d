#include "jaco/cluster/membership/etcd_urls.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/host_port.h"
#include "jaco/fsm/peer_url.h"
#include "jaco/server/node/advertise_address.h"

namespace jaco::server {

std::string UrlAt(absl::string_view url, absl::string_view address) {
  const size_t scheme = url.find("://");
  if (scheme == url.npos) return std::string(url);
  const auto place = ParseHostPort(url.substr(scheme + 3));
  if (!place.ok() || !IsAnyHost(place->host)) return std::string(url);
  return absl::StrCat(url.substr(0, scheme), "://",
                      JoinHostPort(HostOf(address), place->port));
}

EtcdUrls EtcdUrlsOf(const Node& node) {
  EtcdUrls urls = node.etcd_urls();
  for (auto* const list : {&urls.clients, &urls.peers}) {
    for (std::string& url : *list) url = UrlAt(url, node.address());
  }
  return urls;
}

bool IsPlaceholder(const fsm::Node& node, const EtcdUrls& urls) {
  return node.status() == fsm::NODE_STATUS_JOINING &&
         node.leaving() == fsm::NODE_LEAVING_NO && node.version().empty() &&
         std::any_of(urls.peers.begin(), urls.peers.end(),
                     [&node](const std::string& url) {
                       return fsm::HasPeerUrl(node, url);
                     });
}

bool IsPlaceholderConflict(const absl::Status& refusal) {
  return absl::StrContains(refusal.message(), "address of node \"member-");
}

std::string RespelledAddress(const std::string& address) {
  constexpr int kFiveDigits = 10'000;
  const auto parsed = ParseHostPort(address);
  if (!parsed.ok()) return address;
  if (parsed->port < kFiveDigits) {
    return std::string(address).insert(address.rfind(':') + 1, "0");
  }
  std::string upper = absl::AsciiStrToUpper(address);
  if (upper != address) return upper;
  return absl::StrCat("[", parsed->host, "]:", parsed->port);
}

}  // namespace jaco::server
