#include "jaco/cli/api_client.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/base/secret_text.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/net/api/host_names.h"
#include "jaco/net/api/nomad_members.h"
#include "jaco/net/api/region_routing.h"

namespace jaco::cmd {
namespace {

absl::Status Invalid(absl::string_view message) {
  return MakeError(ErrorCode::kValidationFailed, message);
}

// For a server that may be down, when there are others.
constexpr absl::Duration kChoiceTimeout = absl::Seconds(3);

absl::Status ParseServer(absl::string_view server, net::HttpRemote* remote) {
  absl::string_view rest = server;
  remote->tls = !absl::ConsumePrefix(&rest, "http://");
  if (!remote->tls) absl::ConsumeSuffix(&rest, "/");
  const auto address = ApiAddress(rest);
  if (!address.ok()) {
    return Invalid(absl::StrCat("--server: ", address.status().message()));
  }
  const auto target = ParseHostPort(*address);
  remote->host = target->host;
  remote->port = target->port;
  if (!remote->tls && !IsLoopbackAddress(remote->host)) {
    return Invalid(
        "--server: plain http is allowed only for 127.0.0.1 and [::1], because "
        "the token would be sent unencrypted; use https");
  }
  return absl::OkStatus();
}

absl::StatusOr<std::string> FindToken(const ApiClientOptions& options) {
  std::optional<std::string> token = options.token_variable;
  if (!options.token_file.empty()) {
    auto text =
        ReadInput(options.token_file, kSecretBytesMax, options.standard_input);
    if (!text.ok()) return text.status();
    token = *std::move(text);
  }
  if (!token && !options.context_name.empty()) token = options.context_token;
  if (!token && !options.token_needed) return "";
  if (!token) {
    return Invalid(
        "--token-file or JACO_TOKEN env is required when --server is set");
  }
  const auto cleaned = CleanSecret(*token);
  if (!cleaned.ok()) {
    return Invalid(absl::StrCat("the token: ", cleaned.status().message()));
  }
  const std::string& stripped = *cleaned;
  const std::string& from =
      options.token_file.empty() ? "JACO_TOKEN" : options.token_file;
  if (stripped.empty()) return Invalid(absl::StrCat(from, " holds no token"));
  // It becomes part of a header.
  const bool fits = std::all_of(stripped.begin(), stripped.end(),
                                [](char c) { return c > ' ' && c < 127; });
  if (fits) return stripped;
  return Invalid(absl::StrCat(
      from,
      " must contain only a token, which is one line of printable ASCII"));
}

// The socket needs no token, except for what it forwards. Unless that is
// certain, standard input is left to the command and a bad token is ignored.
absl::StatusOr<std::string> FindSocketToken(ApiClientOptions options,
                                            bool names_region) {
  options.token_needed = false;
  if (names_region) return FindToken(options);
  if (options.token_file == "-") return "";
  return FindToken(options).value_or("");
}

absl::StatusOr<std::string> FindAuthorities(const ApiClientOptions& options) {
  std::string path = options.ca_cert;
  if (path.empty()) path = options.ca_cert_variable.value_or("");
  const bool is_default = path.empty();
  if (is_default && !options.context_name.empty()) {
    return options.context_ca_cert;
  }
  if (is_default) path = options.default_ca_cert;
  auto text = ReadInput(path, kSecretBytesMax, nullptr);
  if (is_default && absl::IsPermissionDenied(text.status())) {
    return MakeError(
        ErrorCode::kPermissionDenied,
        absl::StrCat("no CA certificate was given, and this user cannot read ",
                     path, "; pass --ca-cert or set JACO_CA_CERT"));
  }
  if (absl::IsNotFound(text.status())) {
    return MakeError(ErrorCode::kNotFound,
                     absl::StrCat("ca cert not found at ", path,
                                  " — pass --ca-cert or set JACO_CA_CERT"));
  }
  if (!text.ok()) return text;
  auto certificate = ReadText(*text);
  if (certificate.ok()) return certificate;
  return Invalid(absl::StrCat(path, ": ", certificate.status().message()));
}

bool ListsOnlyGlobalRegion(const net::HttpAnswer& regions) {
  return regions.body == absl::StrCat("[\"", net::kRegion, "\"]");
}

}  // namespace

absl::StatusOr<ApiClient> ApiClient::Create(const ApiClientOptions& options) {
  ApiClient client;
  const bool local = !options.socket_flag.empty();
  client.name_ = local ? options.socket_flag : options.socket;
  std::string servers = options.server;
  if (servers.empty() && !local) {
    servers = options.server_variable.value_or("");
  }
  client.region_ = options.region.empty() ? options.region_variable.value_or("")
                                          : options.region;
  if (client.region_.empty() && options.default_region != net::kRegion) {
    client.default_region_ = options.default_region;
  }
  client.context_name_ = options.context_name;
  if (servers.empty()) {
    auto token = FindSocketToken(options, !client.region_.empty());
    if (!token.ok()) return token.status();
    client.socket_token_ = *std::move(token);
    return client;
  }
  for (const absl::string_view server :
       absl::StrSplit(servers, absl::ByAnyChar(", "), absl::SkipEmpty())) {
    const absl::Status parsed =
        ParseServer(server, &client.remotes_.emplace_back());
    if (!parsed.ok()) return parsed;
  }
  if (client.remotes_.empty()) return Invalid("--server names no server");
  const auto token = FindToken(options);
  if (!token.ok()) return token.status();
  const bool tls = std::any_of(client.remotes_.begin(), client.remotes_.end(),
                               [](const auto& remote) { return remote.tls; });
  const absl::StatusOr<std::string> authorities =
      tls ? FindAuthorities(options) : "";
  if (!authorities.ok()) return authorities.status();
  for (net::HttpRemote& remote : client.remotes_) {
    remote.token = *token;
    if (remote.tls) remote.authorities = *authorities;
  }
  client.name_ = servers;
  return client;
}

void ApiClient::KeepConnection() {
  if (remotes_.empty()) return;
  Choose().IgnoreError();
  kept_ = std::make_unique<net::HttpConversation>(remotes_[remote_]);
}

absl::StatusOr<net::HttpAnswer> ApiClient::Call(absl::string_view method,
                                                absl::string_view target,
                                                absl::string_view body,
                                                absl::Duration timeout,
                                                const net::TakePiece& take) {
  const absl::Status status = CheckServerHasRegion(timeout);
  if (!status.ok()) return status;
  const auto region = ResolveDefaultRegion(timeout);
  if (!region.ok()) return region.status();
  return Send(
      method,
      region->empty() ? InRegion(target) : net::WithRegion(target, *region),
      body, timeout, take);
}

// Releases up to 0.3.0 ignored $NOMAD_REGION, and had no regions.
absl::StatusOr<std::string> ApiClient::ResolveDefaultRegion(
    absl::Duration timeout) {
  if (default_region_.empty() || !region_.empty()) return "";
  const auto regions = Send("GET", "/v1/regions", "", timeout, nullptr);
  if (!regions.ok()) return regions.status();
  if (regions->status == 404 || ListsOnlyGlobalRegion(*regions)) {
    default_region_.clear();
  } else if (regions->status == 200) {
    region_ = std::exchange(default_region_, "");
    server_has_region_ = true;
  }
  return default_region_;
}

std::string ApiClient::InRegion(absl::string_view target) const {
  return region_.empty() ? std::string(target)
                         : net::WithRegion(target, region_);
}

// A cluster without a region lists only "global". If it refuses the token here,
// it also refuses the request itself.
absl::Status ApiClient::CheckServerHasRegion(absl::Duration timeout) {
  if (server_has_region_ || region_.empty() || region_ == net::kRegion)
    return absl::OkStatus();
  const auto regions = Send("GET", "/v1/regions", "", timeout, nullptr);
  if (!regions.ok()) return regions.status();
  if (ListsOnlyGlobalRegion(*regions)) {
    return net::NoPathToRegion(region_,
                               "the server knows only the region \"global\"");
  }
  server_has_region_ = regions->status == 200;
  return absl::OkStatus();
}

absl::StatusOr<net::HttpAnswer> ApiClient::Send(absl::string_view method,
                                                absl::string_view target,
                                                absl::string_view body,
                                                absl::Duration timeout,
                                                const net::TakePiece& take) {
  if (kept_ != nullptr && take == nullptr) {
    return kept_->Call(method, target, body, timeout);
  }
  if (remotes_.empty()) {
    return net::CallUnixSocket(name_, method, target, body, timeout, take,
                               socket_token_);
  }
  if (absl::Status chosen = Choose(); !chosen.ok()) return chosen;
  auto answer =
      net::CallRemote(remotes_[remote_], method, target, body, timeout, take);
  // The next call may find another one.
  if (!answer.ok()) chosen_ = false;
  return answer;
}

// Asks before the call, which may be a write: one that got lost midway must not
// be sent to another server.
absl::Status ApiClient::Choose() {
  if (chosen_ || remotes_.size() < 2) return absl::OkStatus();
  bool are_silent = !context_name_.empty();
  for (size_t i = 0; i < remotes_.size() && !chosen_; ++i) {
    const size_t candidate = (remote_ + i) % remotes_.size();
    const auto health = net::CallRemote(remotes_[candidate], "GET",
                                        "/v1/health", "", kChoiceTimeout);
    // A context may list a server that another operator has removed.
    chosen_ = health.ok() && (context_name_.empty() ||
                              !absl::StrContains(health->body, "\"removed\""));
    if (chosen_) remote_ = candidate;
    are_silent = are_silent && !health.ok() &&
                 CodeOf(health.status()) == ErrorCode::kTimeout;
  }
  if (!are_silent) return absl::OkStatus();
  // The link or the name server may be slow.
  chosen_ = net::CallRemote(remotes_[remote_], "GET", "/v1/health", "",
                            4 * kChoiceTimeout)
                .ok();
  if (chosen_) return absl::OkStatus();
  return absl::UnavailableError(
      "no server responds; check that they run, and that the firewall lets "
      "this machine reach their API port");
}

absl::StatusOr<net::UpgradedConnection> ApiClient::Upgrade(
    absl::string_view target, absl::Duration timeout) const {
  return net::RequestUpgrade(remotes_.empty() ? nullptr : &remotes_[remote_],
                             name_, InRegion(target), timeout, socket_token_);
}

void ApiClient::TryNext() {
  if (remotes_.size() < 2 || kept_ != nullptr) return;
  remote_ = (remote_ + 1) % remotes_.size();
  chosen_ = false;
}

std::string ApiClient::remote_address() const {
  if (remotes_.empty()) return "";
  return JoinHostPort(remotes_[remote_].host, remotes_[remote_].port);
}

}  // namespace jaco::cmd
