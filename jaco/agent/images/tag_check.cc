#include "jaco/agent/images/tag_check.h"

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/images/manifest_text.h"

namespace jaco::agent {
namespace {

constexpr char kManifestTypes[] =
    "Accept: application/vnd.oci.image.index.v1+json, "
    "application/vnd.oci.image.manifest.v1+json, "
    "application/vnd.docker.distribution.manifest.list.v2+json, "
    "application/vnd.docker.distribution.manifest.v2+json";

// Only skopeo knows where such a registry is, and whether it may be contacted.
bool IsConfiguredOnHost(const std::string& registry) {
  for (const std::string path : {"/etc/containers/registries.conf",
                                 "/root/.config/containers/registries.conf"}) {
    if (ConfiguresRegistry(ReadOrEmpty(path), registry)) return true;
    for (const std::string& name : NamesInPath(path + ".d")) {
      if (ConfiguresRegistry(ReadOrEmpty(absl::StrCat(path, ".d/", name)),
                             registry))
        return true;
    }
  }
  return false;
}

class TagCheck {
 public:
  explicit TagCheck(const ImageSource& source)
      : source_(source), host_(source.name.registry) {
    absl::string_view path = source.name.reference;
    if (absl::StartsWithIgnoreCase(path, host_ + "/"))
      path.remove_prefix(host_.size() + 1);
    repository_ = std::string(path.substr(0, path.find_first_of(":@")));
    if (repository_ != path)
      tag_ = std::string(path.substr(repository_.size() + 1));
    if (host_ != "docker.io") return;
    host_ = "registry-1.docker.io";
    if (!absl::StrContains(repository_, '/')) repository_.insert(0, "library/");
  }

  // Returns an empty string if the registry does not name a digest.
  absl::StatusOr<std::string> Run(const char* scheme) const {
    const std::vector<std::string> head = {
        "--head", "--header", kManifestTypes, "--url",
        absl::StrCat(scheme, host_, "/v2/", repository_, "/manifests/", tag_)};
    auto text = Curl(head, "");
    if (!text.ok()) return text;
    if (const RegistryHeaders first = ParseRegistryHeaders(*text);
        first.wants_login)
      text = Curl(head, AuthorizationFor(first));
    return text.ok() ? ParseRegistryHeaders(*text).digest : text;
  }

 private:
  std::string AuthorizationFor(const RegistryHeaders& challenge) const {
    std::string basic = source_.login.empty() ? "" : "Basic " + source_.login;
    if (challenge.realm.empty()) return basic;
    const auto response =
        Curl({"--get", "--data-urlencode", "service=" + challenge.service,
              "--data-urlencode",
              absl::StrCat("scope=repository:", repository_, ":pull"), "--url",
              challenge.realm},
             basic);
    return "Bearer " + ParseRegistryToken(response.value_or(""));
  }

  absl::StatusOr<std::string> Curl(const std::vector<std::string>& arguments,
                                   const std::string& authorization) const {
    ToolCall call = {
        .arguments = {"curl", "--disable", "--silent", "--show-error",
                      "--globoff", "--config", "-", "--max-time",
                      absl::StrCat(source_.check_timeout.milliseconds() / 1000),
                      "--proto",
                      source_.is_insecure ? "=https,http" : "=https"}};
    if (source_.is_insecure) call.arguments.emplace_back("--insecure");
    call.arguments.insert(call.arguments.end(), arguments.begin(),
                          arguments.end());
    if (!authorization.empty())
      call.input =
          absl::StrCat("header = \"Authorization: ", authorization, "\"\n");
    return RunWatchedTool(call, [this] {
      return source_.watch ? source_.watch() : absl::OkStatus();
    });
  }

  const ImageSource& source_;
  std::string host_, repository_, tag_ = "latest";
};

}  // namespace

absl::StatusOr<std::string> CurrentDigestOf(const ImageSource& source) {
  if (!source.name.registry.empty() &&
      !IsConfiguredOnHost(source.name.registry)) {
    for (const char* scheme : {"https://", "http://"}) {
      auto digest = TagCheck(source).Run(scheme);
      const bool timed_out =
          absl::StartsWith(digest.status().message(), "curl: (28)");
      if (timed_out || !digest.value_or("").empty()) return digest;
      if (digest.ok() || !source.is_insecure) break;
    }
  }
  const auto manifest = InspectSource(source, /*config=*/false);
  return manifest.ok() ? "sha256:" + HexDigestOf(*manifest) : manifest;
}

}  // namespace jaco::agent
