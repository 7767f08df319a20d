#include "jaco/cmd/config/etcd_addresses.h"

#include <algorithm>
#include <set>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/host_port.h"
#include "jaco/cli/io/host_address.h"
#include "jaco/cmd/config/setting_values.h"

namespace jaco::cmd {
namespace {

// The number of ports after the highest known port that are left free for other
// servers on this host.
constexpr int kReservedClientPorts = 20;

enum class UrlUse { kClients, kPeers };

absl::Status ParseEtcdUrl(absl::string_view text, UrlUse use, EtcdUrl* url) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(text, absl::MaxSplits("://", 1));
  const auto& [scheme, rest] = parts;
  url->scheme = scheme;
  if ((scheme == "unix" || scheme == "unixs") && !rest.empty()) {
    url->path = rest;
    if (use == UrlUse::kClients) return absl::OkStatus();
    return InvalidValue(
        "members connect to each other only by TCP; use a URL such as "
        "http://127.0.0.1:2380");
  }
  // As in Go, a missing host means all interfaces.
  const auto address = ParseHostPort(absl::StrCat(
      rest.starts_with(':') ? "0.0.0.0" : "", absl::StripSuffix(rest, "/")));
  if ((scheme != "http" && scheme != "https") || !address.ok()) {
    return InvalidValue(QuotedValue(text) +
                        " is not a URL such as http://10.0.0.5:2379");
  }
  url->host = address->host == "localhost" ? "127.0.0.1" : address->host;
  url->port = address->port;
  return absl::OkStatus();
}

// Returns true if one of this server's listeners has `port` on `host`.
bool ListensAt(const EtcdAddresses& addresses, const std::string& host,
               uint16_t port) {
  for (const auto* urls :
       {&addresses.clients, &addresses.http, &addresses.metrics}) {
    for (const EtcdUrl& url : *urls) {
      if (url.port == port &&
          (url.host == host || IsAnyAddress(url.host) || IsAnyAddress(host))) {
        return true;
      }
    }
  }
  return addresses.peers.front().port == port;
}

// The Raft port must avoid the client ports of the other members. No flag gives
// those ports, so assume the common choice: the peer port minus one. Members
// whose preferred Raft port is taken each search from a different port, so that
// they do not pick the same one when they start together.
uint16_t FirstRaftPort(const EtcdAddresses& addresses) {
  const int peer_port = addresses.peers.front().port;
  std::set<int> taken = {peer_port};
  int rank = 0;
  for (const auto& [name, url] : addresses.members) {
    if (url.host != addresses.advertised_peers.front().host) continue;
    taken.insert({url.port - 1, url.port});
    if (url.port < peer_port) ++rank;
  }
  for (const EtcdUrl& url : addresses.clients) taken.insert(url.port);
  const auto next = static_cast<uint16_t>(peer_port + 1);
  if (!taken.contains(next) && !ListensAt(addresses, "0.0.0.0", next)) {
    return next;
  }
  return static_cast<uint16_t>(*taken.rbegin() + kReservedClientPorts + rank);
}

}  // namespace

std::string EtcdUrl::ToString() const {
  return absl::StrCat(scheme, "://",
                      is_unix() ? path : JoinHostPort(host, port));
}

absl::StatusOr<EtcdAddresses> ParseEtcdAddresses(const EtcdFlags& flags) {
  EtcdAddresses all;
  const struct {
    const char* flag;
    UrlUse use;
    std::vector<EtcdUrl>* urls;
  } lists[] = {
      {"listen-client-urls", UrlUse::kClients, &all.clients},
      {"listen-client-http-urls", UrlUse::kClients, &all.http},
      {"listen-metrics-urls", UrlUse::kClients, &all.metrics},
      {"advertise-client-urls", UrlUse::kClients, &all.advertised_clients},
      {"listen-peer-urls", UrlUse::kPeers, &all.peers},
      {"initial-advertise-peer-urls", UrlUse::kPeers, &all.advertised_peers},
  };
  for (const auto& [flag, use, urls] : lists) {
    for (const std::string& text : flags.List(flag)) {
      const absl::Status status =
          ParseEtcdUrl(text, use, &urls->emplace_back());
      if (!status.ok()) return flags.Invalid(flag, status.message());
    }
  }
  for (const std::string& text : flags.List("initial-cluster")) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(text, absl::MaxSplits('=', 1));
    EtcdUrl url;
    const absl::Status status =
        ParseEtcdUrl(parts.second, UrlUse::kPeers, &url);
    if (!status.ok()) return flags.Invalid("initial-cluster", status.message());
    all.members.emplace_back(parts.first, std::move(url));
  }
  return all;
}

bool IsLoopbackCluster(const EtcdAddresses& addresses) {
  const std::string& own = addresses.peers.front().host;
  return (IsAnyAddress(own) || IsLoopbackAddress(own)) &&
         std::ranges::all_of(addresses.members, [](const auto& member) {
           return IsLoopbackAddress(member.second.host);
         });
}

std::string PeerListenHost(const EtcdAddresses& addresses) {
  const std::string& host = addresses.peers.front().host;
  return IsAnyAddress(host) && IsLoopbackCluster(addresses) ? "127.0.0.1"
                                                            : host;
}

uint16_t ChooseRaftPort(const EtcdAddresses& addresses,
                        std::optional<uint16_t> saved,
                        absl::FunctionRef<bool(uint16_t)> is_free) {
  const std::string host = PeerListenHost(addresses);
  if (saved.has_value() && !ListensAt(addresses, host, *saved)) return *saved;
  const uint16_t first = FirstRaftPort(addresses);
  uint16_t port = first;
  while (port == 0 || ListensAt(addresses, host, port) || !is_free(port)) {
    if (++port == first) break;
  }
  return port;
}

}  // namespace jaco::cmd
