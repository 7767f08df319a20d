#include "jaco/agent/checks/http_redirect.h"

#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/host_port.h"

namespace jaco::agent {
namespace {

// Removes and returns the text before the first of `delimiters`.
absl::string_view TakeUrlPart(absl::string_view& url,
                              absl::string_view delimiters) {
  const absl::string_view part = url.substr(0, url.find_first_of(delimiters));
  url.remove_prefix(part.size());
  return part;
}

std::optional<HostPort> ParseHttpAuthority(absl::string_view authority,
                                           bool tls) {
  auto parsed = ParseHostPort(authority);
  if (!parsed.ok()) {
    parsed = ParseHostPort(absl::StrCat(authority, tls ? ":443" : ":80"));
  }
  if (!parsed.ok()) return std::nullopt;
  return *parsed;
}

// Returns true if `authority` names the server that `probe` checks. Servers
// build locations from the Host header, and some add the port they listen on.
bool NamesProbedServer(absl::string_view authority, const Probe& probe) {
  const auto target = ParseHttpAuthority(authority, probe.tls);
  if (!target) return false;
  const auto matches = [&](const HostPort& server) {
    return absl::EqualsIgnoreCase(target->host, server.host) &&
           (target->port == server.port || target->port == probe.port);
  };
  for (const auto& [name, value] : probe.headers) {
    if (!absl::EqualsIgnoreCase(name, "Host")) continue;
    const auto server = ParseHttpAuthority(value, probe.tls);
    if (server && matches(*server)) return true;
  }
  return matches({probe.address, probe.port});
}

std::string WithoutDotSegments(absl::string_view path) {
  std::vector<absl::string_view> kept;
  bool ends_with_dots = false;
  for (const absl::string_view segment :
       absl::StrSplit(absl::StripPrefix(path, "/"), '/')) {
    ends_with_dots = segment == "." || segment == "..";
    if (!ends_with_dots) kept.push_back(segment);
    if (segment == ".." && !kept.empty()) kept.pop_back();
  }
  if (ends_with_dots) kept.emplace_back("");
  return absl::StrCat("/", absl::StrJoin(kept, "/"));
}

// Resolves a path and query against those of `base` (RFC 3986, section 5.2).
std::string ResolveReference(absl::string_view base,
                             absl::string_view reference) {
  const absl::string_view base_path = TakeUrlPart(base, "?");
  const absl::string_view path = TakeUrlPart(reference, "?");
  if (path.empty()) {
    return absl::StrCat(WithoutDotSegments(base_path),
                        reference.empty() ? base : reference);
  }
  const size_t inherited = path.front() == '/' ? 0 : base_path.rfind('/') + 1;
  return absl::StrCat(
      WithoutDotSegments(absl::StrCat(base_path.substr(0, inherited), path)),
      reference);
}

void RemoveProbeHeader(absl::string_view name, Probe& probe) {
  std::erase_if(probe.headers, [name](const auto& header) {
    return absl::EqualsIgnoreCase(header.first, name);
  });
}

void RemoveProbeBody(Probe& probe) {
  probe.body.clear();
  for (const char* name : {"Content-Encoding", "Content-Length", "Content-Type",
                           "Transfer-Encoding"}) {
    RemoveProbeHeader(name, probe);
  }
}

}  // namespace

std::optional<Probe> FollowRedirect(Probe probe, const HttpRedirect& redirect) {
  absl::string_view url = redirect.location;
  url = url.substr(0, url.find('#'));
  if (absl::StartsWithIgnoreCase(url, probe.tls ? "https://" : "http://")) {
    TakeUrlPart(url, "/");
  }
  const bool has_scheme = url.find(':') < url.find_first_of("/?");
  if (has_scheme) return std::nullopt;
  if (absl::ConsumePrefix(&url, "//")) {
    const absl::string_view authority = TakeUrlPart(url, "/?");
    if (!NamesProbedServer(authority, probe)) return std::nullopt;
    RemoveProbeHeader("Host", probe);
    probe.headers.emplace_back("Host", authority);
    probe.path = "/";
  }
  probe.path = ResolveReference(probe.path, url);
  if (!redirect.keeps_method) {
    if (probe.method != "HEAD") probe.method = "GET";
    RemoveProbeBody(probe);
  }
  return probe;
}

}  // namespace jaco::agent
