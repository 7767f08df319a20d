#include "jaco/compose/cli/docker_config.h"

#include <unistd.h>

#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/env/posix/program/run_program.h"

namespace jaco::compose::cli {
namespace {

using MaybeLogin = absl::StatusOr<std::optional<DockerConfig::Login>>;

constexpr size_t kDockerConfigBytesMax = 1 << 20;
// The name under which Docker stores the login for Docker Hub.
constexpr char kDockerHubUrl[] = "https://index.docker.io/v1/";

std::string RegistryOfUrl(absl::string_view url) {
  url = absl::StripPrefix(absl::StripPrefix(url, "https://"), "http://");
  const std::string host = absl::AsciiStrToLower(url.substr(0, url.find('/')));
  return host == "index.docker.io" || host == "registry-1.docker.io"
             ? kDockerHub
             : host;
}

cmd::Json EntryOfRegistry(const cmd::Json& entries,
                          const std::string& registry) {
  const cmd::Json exact =
      entries[registry == kDockerHub ? kDockerHubUrl : registry];
  if (!exact.IsNull()) return exact;
  for (const auto& [url, entry] : entries.Members()) {
    if (RegistryOfUrl(url) == registry) return entry;
  }
  return {};
}

absl::Status UnusableLogin(const std::string& registry, absl::string_view why) {
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat("cannot use your Docker login for ", registry, ": ", why));
}

absl::Status IdentityTokenError(const std::string& registry) {
  return UnusableLogin(
      registry,
      "it is an identity token; log in with a password or an access token");
}

MaybeLogin LoginFromHelper(const std::string& helper,
                           const std::string& registry) {
  const std::string program = "docker-credential-" + helper;
  // There is no deadline, because the program may ask for a passphrase.
  const auto result = env::RunProgram(
      {.path = program,
       .arguments = {program, "get"},
       .input = registry == kDockerHub ? kDockerHubUrl : registry,
       .streams = {env::Program::kInMemory, env::Program::kInMemory,
                   STDERR_FILENO},
       .output_bytes_max = cmd::kSecretBytesMax,
       .in_foreground = true});
  if (!result.ok()) return UnusableLogin(registry, "cannot run " + program);
  if (result->output.starts_with("credentials not found")) return std::nullopt;
  const auto login = cmd::Json::Parse(result->output);
  if (!login) return UnusableLogin(registry, "`" + program + " get` failed");
  const std::string user = (*login)["Username"].Text();
  if (user == "<token>") return IdentityTokenError(registry);
  if (user.empty()) return std::nullopt;
  return DockerConfig::Login{user, (*login)["Secret"].Text()};
}

MaybeLogin LoginFromEntry(const cmd::Json& entry, const std::string& registry) {
  if (!entry["identitytoken"].Text().empty())
    return IdentityTokenError(registry);
  std::string text;
  if (!absl::Base64Unescape(entry["auth"].Text(), &text)) {
    return UnusableLogin(registry, "its `auth` is not valid base64");
  }
  std::pair<std::string, std::string> parts =
      absl::StrSplit(text, absl::MaxSplits(':', 1));
  if (text.empty())
    parts = {entry["username"].Text(), entry["password"].Text()};
  if (parts.first.empty()) return std::nullopt;
  return DockerConfig::Login{parts.first, parts.second};
}

}  // namespace

std::string RegistryOfImage(absl::string_view image) {
  for (const char* transport : {"oci:", "oci-archive:", "docker-archive:"}) {
    if (absl::StartsWith(image, transport)) return "";
  }
  if (absl::StrContains(image, "${")) return "";
  image = absl::StripPrefix(absl::StripPrefix(image, "docker://"), "https://");
  const absl::string_view first = image.substr(0, image.find('/'));
  const bool is_host =
      first != image &&
      (first == "localhost" || first.find_first_of(".:") != first.npos);
  return is_host ? RegistryOfUrl(first) : kDockerHub;
}

absl::StatusOr<DockerConfig> DockerConfig::Read(const cmd::CliWorld& world) {
  const auto home = world.environment("HOME");
  const std::string directory = world.environment("DOCKER_CONFIG")
                                    .value_or(home ? *home + "/.docker" : "");
  if (directory.empty()) return DockerConfig(cmd::Json());
  const std::string path = directory + "/config.json";
  const auto text = cmd::ReadInput(path, kDockerConfigBytesMax, nullptr);
  if (!text.ok()) {
    if (CodeOf(text.status()) != ErrorCode::kNotFound) return text.status();
    return DockerConfig(cmd::Json());
  }
  if (const auto json = cmd::Json::Parse(*text)) return DockerConfig(*json);
  return MakeError(ErrorCode::kValidationFailed, path + " is not valid JSON");
}

bool DockerConfig::Mentions(const std::string& registry) const {
  return !EntryOfRegistry(json_["auths"], registry).IsNull() ||
         !EntryOfRegistry(json_["credHelpers"], registry).IsNull();
}

MaybeLogin DockerConfig::Find(const std::string& registry) const {
  const cmd::Json own = EntryOfRegistry(json_["credHelpers"], registry);
  const std::string helper = (own.IsNull() ? json_["credsStore"] : own).Text();
  if (!helper.empty()) return LoginFromHelper(helper, registry);
  return LoginFromEntry(EntryOfRegistry(json_["auths"], registry), registry);
}

}  // namespace jaco::compose::cli
