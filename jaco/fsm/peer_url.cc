#include "jaco/fsm/peer_url.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/strip.h"
#include "jaco/base/host_port.h"

namespace jaco::fsm {

std::string CanonicalPeerAddress(absl::string_view url) {
  if (!absl::ConsumePrefix(&url, "http://")) {
    absl::ConsumePrefix(&url, "https://");
  }
  const auto address = ParseHostPort(absl::StripSuffix(url, "/"));
  if (!address.ok()) return "";
  const std::string host = absl::AsciiStrToLower(address->host);
  return JoinHostPort(host == "localhost" ? "127.0.0.1" : host, address->port);
}

bool HasPeerUrl(const Node& node, absl::string_view url) {
  const std::string wanted = CanonicalPeerAddress(url);
  if (wanted.empty()) return false;
  const auto matches = [&wanted](const std::string& own) {
    return CanonicalPeerAddress(own) == wanted;
  };
  return matches(node.address()) ||
         std::any_of(node.peer_urls().begin(), node.peer_urls().end(), matches);
}

}  // namespace jaco::fsm
