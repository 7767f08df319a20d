#include "jaco/agent/runner/secrets/vault_protocol.h"

#include <algorithm>
#include <cstddef>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/base/unicode.h"
#include "jaco/hcl/data_tree.h"
#include "jaco/hcl/go_text.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::agent {
namespace {

using hcl::GoJsonString;
using JsonTree = hcl::Value;
using TextPair = std::pair<absl::string_view, absl::string_view>;

constexpr size_t kVaultErrorBytesMax = 256;
constexpr int64_t kTtlSecondsMax = jobs::kDurationMax.milliseconds() / 1000;

// Returns null if the text is not valid JSON.
JsonTree ParseResponse(absl::string_view text) {
  if (text.size() > jobs::kInputBytesMax) return {};
  hcl::Source source("", text);
  JsonTree tree = hcl::ReadJson(source);
  return source.ok() ? std::move(tree) : JsonTree();
}

const JsonTree& MemberOf(const JsonTree& object, absl::string_view name) {
  static const auto& none = *new JsonTree();
  for (const JsonTree& member : object.items) {
    if (member.name == name) return member;
  }
  return none;
}

// Returns 0 unless the member is a positive integer.
int64_t SecondsIn(const JsonTree& object, absl::string_view name) {
  int64_t seconds = 0;
  return absl::SimpleAtoi(MemberOf(object, name).text, &seconds) && seconds > 0
             ? seconds
             : 0;
}

// The parts of the name of a secret's input.
struct SecretName {
  explicit SecretName(absl::string_view name) {
    const std::vector<absl::string_view> parts = absl::StrSplit(name, '\0');
    const TextPair target = absl::StrSplit(parts[0], absl::MaxSplits('?', 1));
    // Vault responds to an empty component with a redirect.
    path =
        absl::StrJoin(absl::StrSplit(absl::StripAsciiWhitespace(target.first),
                                     '/', absl::SkipEmpty()),
                      "/");
    query = target.second;
    writes = parts.size() > 1;
    for (size_t i = 1; i < parts.size(); ++i) {
      if (parts[i].empty()) continue;
      const TextPair pair = absl::StrSplit(parts[i], absl::MaxSplits('=', 1));
      arguments[absl::StripAsciiWhitespace(pair.first)] =
          absl::StripAsciiWhitespace(pair.second);
    }
  }

  std::string path;
  absl::string_view query;
  bool writes = false;
  std::map<absl::string_view, absl::string_view> arguments;
};

std::string EncodeExcept(absl::string_view kept, absl::string_view text) {
  std::string encoded;
  for (const char c : text) {
    if (absl::StrContains(kept, c)) {
      encoded += c;
    } else {
      encoded += c == ' ' ? "%20" : hcl::QueryByte(c);
    }
  }
  return encoded;
}

// The name of a read is a URL's path and query, so it may already have escapes.
std::string EncodeSecretPath(const jobs::InputName& secret,
                             absl::string_view path) {
  const bool reads = secret.first == jobs::Input::KIND_SECRET &&
                     !absl::StrContains(secret.second, '\0');
  return EncodeExcept(reads ? "/%" : "/", path);
}

// `mount` ends with a slash. For an engine in a child namespace, it also begins
// with the task's own namespace, which `path` lacks.
std::string VersionedPath(absl::string_view path, absl::string_view mount,
                          bool lists) {
  const std::string whole = absl::StrCat(path, "/");
  while (!absl::StartsWith(whole, mount) &&
         absl::StrContains(absl::StripSuffix(mount, "/"), '/')) {
    mount.remove_prefix(mount.find('/') + 1);
  }
  absl::string_view rest = whole;
  if (!absl::ConsumePrefix(&rest, mount) || absl::StartsWith(rest, "data/") ||
      absl::StartsWith(rest, "metadata/") || absl::StartsWith(rest, "subkeys/"))
    return std::string(path);
  return absl::StrCat(mount, lists ? "metadata/" : "data/",
                      absl::StripSuffix(rest, "/"));
}

absl::Status RefusalOf(int status, const JsonTree& json,
                       const SecretName& name) {
  std::string errors;
  for (const JsonTree& error : MemberOf(json, "errors").items)
    absl::StrAppend(&errors, " ", error.text);
  std::vector<TextPair> hidden = {
      {"1 error occurred:\n\t*", ""}, {"\n", " "}, {"\t", " "}};
  for (const auto& [key, value] : name.arguments)
    hidden.emplace_back(value, "***");
  errors = absl::StrReplaceAll(errors, hidden);
  absl::RemoveExtraAsciiWhitespace(&errors);
  if (errors.empty() && status == 404) errors = "not found";
  const std::string message =
      absl::StrCat(hcl::Escaped(errors, kVaultErrorBytesMax),
                   errors.empty() ? "" : " ", "(HTTP ", status, ")");
  if (status == 404) return absl::NotFoundError(message);
  return status >= 400 && status <= 405 ? absl::PermissionDeniedError(message)
                                        : absl::UnavailableError(message);
}

// Certificates, static roles and AppRole secret IDs state their lifetime in the
// data.
int64_t LifetimeOf(const JsonTree& lease, const JsonTree& data,
                   int64_t now_unix_seconds) {
  const int64_t expiration = SecondsIn(data, "expiration");
  if (expiration > now_unix_seconds &&
      !MemberOf(data, "certificate").text.empty())
    return expiration - now_unix_seconds;
  if (!MemberOf(data, "last_vault_rotation").text.empty())
    return std::max<int64_t>(SecondsIn(data, "ttl"), 1);
  const int64_t secret_id_ttl = SecondsIn(data, "secret_id_ttl");
  if (secret_id_ttl > 0 && !MemberOf(data, "secret_id").text.empty())
    return secret_id_ttl;
  return SecondsIn(lease, "lease_duration");
}

bool FitsInHeader(absl::string_view token) {
  return std::all_of(token.begin(), token.end(), [](char c) {
    return absl::ascii_isgraph(static_cast<unsigned char>(c));
  });
}

}  // namespace

std::string EncodeVaultPath(absl::string_view path) {
  return EncodeExcept("/", path);
}

VaultRequest LoginRequest(absl::string_view auth_path, absl::string_view role,
                          absl::string_view jwt) {
  return {.method = "PUT",
          .path = absl::StrCat("auth/", EncodeVaultPath(auth_path), "/login"),
          .body = absl::StrCat(R"({"role":)", GoJsonString(role), R"(,"jwt":)",
                               GoJsonString(jwt), "}")};
}

VaultRequest RenewalRequest(const VaultGrant& grant) {
  const std::string body =
      absl::StrCat(R"({"increment":)", grant.ttl_seconds());
  if (!grant.token().empty())
    return {"PUT", "auth/token/renew-self", grant.token(), body + "}"};
  return {.method = "PUT",
          .path = "sys/leases/renew",
          .body = absl::StrCat(body, R"(,"lease_id":)",
                               GoJsonString(grant.lease_id()), "}")};
}

VaultRequest MountRequest(const jobs::InputName& secret) {
  return {"GET", "sys/internal/ui/mounts/" +
                     EncodeSecretPath(secret, SecretName(secret.second).path)};
}

VaultRequest SecretRequest(const jobs::InputName& secret,
                           absl::string_view mount) {
  const SecretName name(secret.second);
  const bool lists = secret.first == jobs::Input::KIND_SECRETS;
  const JsonTree json = ParseResponse(mount);
  const JsonTree& engine = MemberOf(json, "data");
  const bool versioned =
      MemberOf(MemberOf(engine, "options"), "version").text == "2";
  std::string path = EncodeSecretPath(
      secret,
      versioned ? VersionedPath(name.path, MemberOf(engine, "path").text, lists)
                : name.path);
  if (lists) return {"GET", path + "?list=true"};
  if (!name.query.empty())
    absl::StrAppend(&path, "?", EncodeExcept("=&%+", name.query));
  if (!name.writes) return {"GET", path};
  const auto member = [](std::string* out, const auto& argument) {
    absl::StrAppend(out, GoJsonString(argument.first), ":",
                    GoJsonString(argument.second));
  };
  return {.method = "PUT",
          .path = path,
          .body = absl::StrCat(versioned ? R"({"data":{)" : "{",
                               absl::StrJoin(name.arguments, ",", member),
                               versioned ? "}}" : "}")};
}

absl::StatusOr<VaultGrant> GrantOf(
    const absl::StatusOr<VaultResponse>& response,
    absl::string_view secret_name, int64_t now_unix_seconds) {
  if (!response.ok())
    return absl::UnavailableError(response.status().message());
  VaultGrant grant;
  grant.set_response(response->status == 204 ? "{}" : response->body);
  const JsonTree json = ParseResponse(grant.response());
  if (response->status / 100 != 2)
    return RefusalOf(response->status, json, SecretName(secret_name));
  const JsonTree& auth = MemberOf(json, "auth");
  const JsonTree& lease = auth.items.empty() ? json : auth;
  grant.set_name(std::string(secret_name));
  grant.set_token(MemberOf(auth, "client_token").text);
  grant.set_lease_id(MemberOf(json, "lease_id").text);
  grant.set_ttl_seconds(
      std::min(LifetimeOf(lease, MemberOf(json, "data"), now_unix_seconds),
               kTtlSecondsMax));
  grant.set_renewable(MemberOf(lease, "renewable").text == "true" &&
                      grant.ttl_seconds() > 0);
  if (json.kind != JsonTree::kObject || !FitsInHeader(grant.token()) ||
      !IsUtf8(grant.lease_id()))
    return absl::UnavailableError("the response is malformed or too large");
  return grant;
}

}  // namespace jaco::agent
