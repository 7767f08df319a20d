#include "jaco/cmd/config/etcd_addresses.h"

#include <algorithm>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/app/config/setting_values.h"
#include "jaco/base/host_port.h"
#include "jaco/net/api/host_names.h"

namespace jaco::cmd {
namespace {

enum class UrlUse { kClients, kPeers, kOnlyMember };

absl::Status ParseEtcdUrl(absl::string_view text, UrlUse use, EtcdUrl* url) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(text, absl::MaxSplits("://", 1));
  const auto& [scheme, rest] = parts;
  url->scheme = scheme;
  if ((scheme == "unix" || scheme == "unixs") && !rest.empty()) {
    url->path = rest;
    if (use == UrlUse::kClients) return absl::OkStatus();
    if (use == UrlUse::kOnlyMember) {
      *url = {.scheme = "http", .host = "127.0.0.1", .port = 0};
      return absl::OkStatus();
    }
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

}  // namespace

std::string EtcdUrl::ToString() const {
  return absl::StrCat(scheme, "://",
                      is_unix() ? path : JoinHostPort(host, port));
}

absl::StatusOr<EtcdAddresses> ParseEtcdAddresses(const EtcdFlags& flags) {
  EtcdAddresses all;
  const UrlUse peers = flags.List("initial-cluster").size() == 1
                           ? UrlUse::kOnlyMember
                           : UrlUse::kPeers;
  const struct {
    const char* flag;
    UrlUse use;
    std::vector<EtcdUrl>* urls;
  } lists[] = {
      {"listen-client-urls", UrlUse::kClients, &all.clients},
      {"listen-client-http-urls", UrlUse::kClients, &all.http},
      {"listen-metrics-urls", UrlUse::kClients, &all.metrics},
      {"advertise-client-urls", UrlUse::kClients, &all.advertised_clients},
      {"listen-peer-urls", peers, &all.peers},
      {"initial-advertise-peer-urls", peers, &all.advertised_peers},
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
    const absl::Status status = ParseEtcdUrl(parts.second, peers, &url);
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
                        std::optional<uint16_t> saved) {
  const bool keeps = saved.has_value() &&
                     !ListensAt(addresses, PeerListenHost(addresses), *saved);
  return keeps ? *saved : addresses.peers.front().port;
}

}  // namespace jaco::cmd
