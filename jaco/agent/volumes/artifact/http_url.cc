#include "jaco/agent/volumes/artifact/http_url.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/base/host_port.h"
#include "jaco/base/ip_address.h"
#include "jaco/net/api/query.h"

namespace jaco::agent {
namespace {

absl::string_view DefaultPortSuffix(bool tls) { return tls ? ":443" : ":80"; }

bool IsUnambiguousHost(absl::string_view host, bool has_brackets) {
  if (has_brackets) return IpBytes(host).size() == 16;
  return !absl::EndsWith(host, ".") && !absl::StartsWith(host, "-") &&
         std::all_of(host.begin(), host.end(), [](char c) {
           return absl::ascii_isalnum(c) || absl::StrContains(".-_", c);
         });
}

bool ParseAuthority(absl::string_view text, HttpUrl* url) {
  if (absl::StrContains(text, '\\')) return false;
  if (const size_t at = text.find('@'); at != text.npos) {
    auto credentials = net::PercentDecode(text.substr(0, at));
    if (!credentials.ok()) return false;
    url->credentials = *std::move(credentials);
    if (!absl::StrContains(url->credentials, ':')) url->credentials += ':';
    text.remove_prefix(at + 1);
  }
  const bool has_port =
      absl::StrContains(text, ':') && !absl::EndsWith(text, "]");
  const auto address = ParseHostPort(
      absl::StrCat(text, has_port ? "" : DefaultPortSuffix(url->tls)));
  if (!address.ok()) return false;
  url->host = absl::AsciiStrToLower(address->host);
  url->port = address->port;
  return url->port != 0 &&
         IsUnambiguousHost(url->host, absl::StartsWith(text, "["));
}

}  // namespace

std::string HttpUrl::Origin() const {
  return absl::StrCat(
      tls ? "https://" : "http://",
      absl::StripSuffix(JoinHostPort(host, port), DefaultPortSuffix(tls)));
}

std::string HttpUrl::Text() const {
  return absl::StrCat(Origin(), path, query.empty() ? "" : "?", query);
}

absl::StatusOr<HttpUrl> ParseHttpUrl(absl::string_view text) {
  HttpUrl url;
  url.tls = absl::ConsumePrefix(&text, "https://");
  if (!url.tls && !absl::ConsumePrefix(&text, "http://")) {
    return absl::InvalidArgumentError(
        "only http:// and https:// URLs are supported");
  }
  if (std::any_of(text.begin(), text.end(), absl::ascii_iscntrl)) {
    return absl::InvalidArgumentError("the URL contains a control character");
  }
  const std::string encoded =
      absl::StrReplaceAll(text.substr(0, text.find('#')), {{" ", "%20"}});
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(encoded, absl::MaxSplits('?', 1));
  const size_t slash = parts.first.find('/');
  if (!ParseAuthority(parts.first.substr(0, slash), &url)) {
    return absl::InvalidArgumentError(
        "the URL has an invalid user, host or port");
  }
  url.path = slash == text.npos ? "/" : std::string(parts.first.substr(slash));
  url.query = std::string(parts.second);
  return url;
}

bool IsMetadataAddress(absl::string_view address) {
  constexpr std::pair<absl::string_view, size_t> kRanges[] = {
      {"169.254.0.0", 16},
      {"::ffff:a9fe:0", 112},    // The same range, mapped to IPv6.
      {"64:ff9b::a9fe:0", 112},  // The same range through NAT64.
      {"fe80::", 10},
      {"fd00:ec2::", 32},  // Amazon EC2.
  };
  return std::any_of(
      std::begin(kRanges), std::end(kRanges), [address](const auto& range) {
        return CommonIpBits(address, range.first) >= range.second;
      });
}

}  // namespace jaco::agent
