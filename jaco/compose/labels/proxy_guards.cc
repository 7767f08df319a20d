#include "jaco/compose/labels/proxy_guards.h"

#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/compose/loader/values.h"

namespace jaco::compose {
namespace {

std::vector<std::string> MountTargetsOf(const Value& service) {
  std::vector<std::string> targets;
  for (const char* key : {"volumes", "configs", "secrets"}) {
    for (const Value& mount : ItemsAt(service, key))
      targets.emplace_back(absl::StripSuffix(TextAt(mount, "target"), "/"));
  }
  return targets;
}

// Returns the names of the options and variables. Values may be secret.
std::vector<std::string> SettingNamesOf(const Value& service) {
  std::vector<std::string> names;
  for (const char* key : {"entrypoint", "command"}) {
    std::string line = TextAt(service, key);
    for (const Value& word : ItemsAt(service, key))
      absl::StrAppend(&line, " ", word.text);
    for (const absl::string_view word :
         absl::StrSplit(line, absl::ByAnyChar(" \t\n\"'")))
      names.emplace_back(word.substr(0, word.find('=')));
  }
  for (const Value& variable : ItemsAt(service, "environment"))
    names.push_back(variable.name);
  return names;
}

// Returns the name of the image without its registry, owner and tag.
std::string ProgramOfImage(const Value& service) {
  std::string image = TextAt(service, "image");
  image.erase(0, image.rfind('/') + 1);
  return image.substr(0, image.find_first_of(":@"));
}

std::string FindTraefikGuard(const Value& service) {
  for (const std::string& name : SettingNamesOf(service)) {
    const std::string option = absl::StrReplaceAll(
        absl::AsciiStrToLower(name), {{"traefik_", "--"}, {"_", "."}});
    if (option.starts_with("--providers.file") ||
        (option == "--configfile" && ProgramOfImage(service) == "traefik") ||
        (option.starts_with("--entrypoints.") &&
         (absl::StrContains(option, ".http.middlewares") ||
          option.ends_with(".http.tls.options"))))
      return name;
  }
  for (const std::string& target : MountTargetsOf(service)) {
    if (target == "/etc/traefik" ||
        IsOneOf(target.substr(target.rfind('/') + 1),
                "traefik.yml traefik.yaml traefik.toml"))
      return target;
  }
  return "";
}

std::string FindNginxGuard(const Value& service) {
  const bool is_proxy = ProgramOfImage(service) == "nginx-proxy";
  // An nginx behind the proxy keeps its own guards.
  if (!is_proxy &&
      ByName(ItemsAt(service, "environment")).contains("VIRTUAL_HOST"))
    return "";
  for (const std::string& target : MountTargetsOf(service)) {
    const auto is_in = [&target](const std::string& directory) {
      return (target + "/").starts_with(directory + "/");
    };
    if (is_in("/etc/nginx/htpasswd") || is_in("/etc/nginx/vhost.d"))
      return target;
    // A CA makes nginx-proxy require client certificates.
    if (is_proxy && (is_in("/etc/nginx/certs")
                         ? target.ends_with("ca.crt")
                         : is_in("/etc/nginx") && !is_in("/etc/nginx/dhparam")))
      return target;
  }
  return "";
}

}  // namespace

std::string DescribeProxyGuards(const Value& service, ProxyKind kind) {
  const std::string setting = kind == ProxyKind::kTraefik
                                  ? FindTraefikGuard(service)
                                  : FindNginxGuard(service);
  if (setting.empty()) return "";
  return absl::StrCat("jaco cannot apply the guards that service ",
                      Quoted(service.name), " may have in ", Quoted(setting));
}

std::string AdviceOnProxyGuards(const Value& service) {
  for (const ProxyKind kind : {ProxyKind::kTraefik, ProxyKind::kNginx}) {
    const std::string guards = DescribeProxyGuards(service, kind);
    if (!guards.empty())
      return absl::StrCat("; ", guards,
                          ", so add them to routes in jaco.yaml "
                          "before you remove that service");
  }
  return "";
}

}  // namespace jaco::compose
