// Finds the settings of a proxy that may guard its routes. The labels and
// variables of the other services do not show those guards.

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "jaco/hcl/tree.h"
#include "jaco/jobs/file/routers/routers.h"
#include "jaco/jobs/file/settings.h"
#include "jaco/jobs/model/mounts.h"
#include "re2/re2.h"

namespace jaco::jobs {
namespace {

// Only the options below `providers` and `entrypoints` decide what Traefik
// serves. Of those, these keep nobody out. Addresses are checked separately.
constexpr LazyRE2 kHarmlessTraefikOption = {
    R"(providers\.(providersthrottleduration|(docker|swarm|nomad|consulcatalog))"
    R"((\.(endpoint|network|watch|swarmmode|exposedbydefault|defaultrule|tls|)"
    R"(usebindportip|allowemptyservices|httpclienttimeout|refresh|stale|cache))"
    R"(.*)?)|entrypoints\.(web|websecure|https?)\.asdefault|)"
    R"(entrypoints\.[^.]+\.(address|reuseport|http\.tls|(http2|http3|udp|)"
    R"(allowacmebypass|transport|forwardedheaders|proxyprotocol|observability|)"
    R"(http\.(encode|sanitizepath|)"
    R"(maxheaderbytes|redirections|tls\.certresolver|tls\.domains)).*))"};
// Where Traefik looks without --configFile. Elsewhere, a traefik.yml may be
// that of a program which monitors Traefik.
constexpr LazyRE2 kTraefikConfigPath = {
    R"(/etc/traefik|(/etc/traefik|.*/\.config)?/traefik\.(yml|yaml|toml))"};
constexpr LazyRE2 kHarmlessProxyPath = {
    R"(.*\.sock|(/var)?/run|/etc/(localtime|timezone)|)"
    R"((/var/(log|cache|www)|/run/secrets|/usr/share/(nginx/html|zoneinfo)|)"
    R"(/etc/(nginx/dhparam|acme\.sh|letsencrypt)|/root/\.aws)(/.*)?)"};
constexpr LazyRE2 kTraefikDataPath = {
    R"(.*/(acme|letsencrypt|(ca-)?cert|ssl|tls|log|plugins-).*)"};

struct TraefikOption {
  std::string name;  // As it was written.
  std::string key;   // In lower case, such as "providers.docker".
  std::string value;
};

std::string LastPartOf(const std::string& path) {
  return path.substr(path.rfind('/') + 1);
}

bool MeansTrue(const std::string& text) {
  bool value = false;
  return absl::SimpleAtob(text, &value) && value;
}

class ProxyExamination {
 public:
  explicit ProxyExamination(const FormerProxy& proxy)
      : proxy_(proxy), program_(LastPartOf(proxy.image)) {
    program_ = program_.substr(0, program_.find_first_of(":@"));
    const std::vector<std::string> words = absl::StrSplit(
        proxy.command, absl::ByAnyChar(" \t\n\"'"), absl::SkipEmpty());
    if (!words.empty() && LastPartOf(words[0]) == "traefik")
      program_ = "traefik";
    for (size_t i = 0; i < words.size(); ++i) {
      if (!words[i].starts_with("--")) continue;
      const std::string name = words[i].substr(0, words[i].find('='));
      std::string value = "true";
      if (name != words[i]) {
        value = words[i].substr(name.size() + 1);
      } else if (i + 1 < words.size() && !words[i + 1].starts_with('-')) {
        value = words[i + 1];
      }
      options_.push_back({name, absl::AsciiStrToLower(name.substr(2)), value});
    }
    for (const auto& [name, value] : proxy.variables) {
      const std::string key =
          absl::StrReplaceAll(absl::AsciiStrToLower(name), {{"_", "."}});
      options_.push_back(
          {name, key.starts_with("traefik.") ? key.substr(8) : "", value});
    }
  }

  ProxyGuards Run(ProxyKind kind) && {
    if (kind == ProxyKind::kNginx) {
      if (!IsNginxProxy()) return {};
      ExamineNginxProxy();
    } else {
      if (!IsTraefik() && !HasTraefikVariables()) return {};
      ExamineTraefikOptions();
      // An application may share Traefik's variables, but has its own files.
      if (IsTraefik()) ExamineTraefikFiles();
    }
    ExamineListeners(proxy_.listeners);
    return guards_;
  }

 private:
  static bool DecidesRoutes(const TraefikOption& option) {
    return option.key.starts_with("providers.") ||
           option.key.starts_with("entrypoints.") || option.key == "configfile";
  }

  bool Mounts(const RE2& pattern) const {
    return absl::c_any_of(proxy_.mounts, [&](const FormerProxy::Mount& mount) {
      return RE2::FullMatch(mount.target, pattern);
    });
  }

  // Returns true if the service is connected as a proxy is.
  bool IsInFront() const {
    static constexpr LazyRE2 kSocket = {R"(.*/(docker|podman)\.sock)"};
    return Mounts(*kSocket) || proxy_.variables.contains("DOCKER_HOST") ||
           proxy_.variables.contains("TRAEFIK_PROVIDERS_DOCKER_ENDPOINT") ||
           absl::c_any_of(proxy_.listeners, [](const auto& one) {
             return one.published == "80" || one.published == "443";
           });
  }

  // Other programs have --configfile too.
  bool IsTraefik() const {
    static constexpr LazyRE2 kAnyConfig = {
        R"(/etc/traefik/.*|.*/traefik\.(yml|yaml|toml))"};
    static constexpr LazyRE2 kMonitorConfig = {
        R"(/etc/(crowdsec|grafana|prometheus|promtail)/.*)"};
    const bool is_in_front = IsInFront();
    const auto is_config = [](const FormerProxy::Mount& mount) {
      return RE2::FullMatch(mount.target, *kAnyConfig) &&
             !RE2::FullMatch(mount.target, *kMonitorConfig);
    };
    return program_ == "traefik" || Mounts(*kTraefikConfigPath) ||
           (is_in_front && absl::c_any_of(proxy_.mounts, is_config)) ||
           absl::c_any_of(options_, [&](const TraefikOption& option) {
             return DecidesRoutes(option) && option.name.starts_with("--") &&
                    (is_in_front || option.key != "configfile" ||
                     absl::StrContains(option.value, "traefik"));
           });
  }

  bool HasTraefikVariables() const {
    return program_ != "nginx-proxy" && IsInFront() &&
           absl::c_any_of(options_, DecidesRoutes);
  }

  // An nginx behind the proxy keeps its own guards.
  bool IsNginxProxy() const {
    static constexpr LazyRE2 kOwnPath = {R"(/etc/nginx/.*|.*/nginx\.tmpl)"};
    if (program_ == "nginx-proxy") return true;
    return program_ != "traefik" && IsInFront() && Mounts(*kOwnPath) &&
           !proxy_.variables.contains("VIRTUAL_HOST") &&
           !absl::StrContains(program_, "companion");
  }

  // Names only the setting, because its value may be secret.
  void Found(const std::string& setting) {
    if (!guards_.clause.empty() || setting.empty()) return;
    guards_.clause =
        absl::StrCat("jaco cannot apply the guards that ", proxy_.name,
                     " may have in ", hcl::Quoted(setting));
  }

  void ExamineTraefikOptions() {
    static constexpr LazyRE2 kWebEntry = {
        R"(entrypoints\.[^.]*(web|http|sec))"};
    std::vector<FormerProxy::Listener> entries;
    for (const TraefikOption& option : options_) {
      if (!DecidesRoutes(option) ||
          (option.key.ends_with(".prefix") && option.value == "traefik"))
        continue;
      if (!RE2::FullMatch(option.key, *kHarmlessTraefikOption)) {
        Found(option.name);
      } else if (option.key.ends_with(".exposedbydefault")) {
        guards_.needs_enable |= !MeansTrue(option.value);
      } else if (option.key.starts_with("entrypoints.") &&
                 option.key.ends_with(".address")) {
        const std::string text = option.value.substr(0, option.value.find('/'));
        const size_t colon = text.rfind(':');
        entries.push_back({text.substr(0, colon), text.substr(colon + 1), ""});
        if (RE2::PartialMatch(option.key, *kWebEntry))
          web_ports_.insert(entries.back().port);
      }
    }
    ExamineListeners(entries);
    Found(proxy_.unread_variables);
  }

  void ExamineTraefikFiles() {
    for (const FormerProxy::Mount& mount : proxy_.mounts) {
      if (RE2::FullMatch(mount.target, *kTraefikConfigPath) ||
          (mount.is_volume && mount.target.ends_with("/.config")) ||
          !IsTraefikData(mount))
        Found(mount.target);
    }
  }

  // A path that an option or label names has certificates, logs or passwords.
  bool IsTraefikData(const FormerProxy::Mount& mount) const {
    const auto is_named = [&](const std::string& value) {
      return value.starts_with('/') && IsWithin(value, mount.target);
    };
    return mount.is_volume ||
           RE2::FullMatch(mount.target, *kHarmlessProxyPath) ||
           RE2::FullMatch(mount.target, *kTraefikDataPath) ||
           absl::c_any_of(proxy_.label_values, is_named) ||
           absl::c_any_of(options_, [&](const TraefikOption& option) {
             // Traefik's working directory is the root.
             if (option.key.ends_with(".storage") ||
                 option.key.ends_with(".filepath")) {
               if (is_named("/" + option.value)) return true;
             }
             return (!option.key.empty() || option.name.ends_with("_FILE")) &&
                    is_named(option.value);
           });
  }

  void ExamineNginxProxy() {
    for (const FormerProxy::Mount& mount : proxy_.mounts) {
      const std::string& target = mount.target;
      // A CA makes nginx-proxy require client certificates.
      const bool is_harmless =
          IsWithin(target, "/etc/nginx/certs")
              ? !target.ends_with("ca.crt")
              : RE2::FullMatch(target, *kHarmlessProxyPath);
      if (!is_harmless) Found(target);
    }
  }

  // A private dashboard next to public ports guards no route.
  void ExamineListeners(const std::vector<FormerProxy::Listener>& listeners) {
    const auto is_public = [](const FormerProxy::Listener& one) {
      return one.address.empty() ||
             file::IsListed(one.address, "0.0.0.0, ::, [::]");
    };
    const bool has_public = absl::c_any_of(listeners, is_public);
    for (const FormerProxy::Listener& one : listeners) {
      if (!is_public(one) && (!has_public || web_ports_.contains(one.port)))
        Found(absl::StrCat(one.address, ":", one.port));
    }
  }

  const FormerProxy& proxy_;
  std::string program_;  // The image without its registry, owner and tag.
  std::vector<TraefikOption> options_;
  std::set<std::string> web_ports_ = {"80", "443"};
  ProxyGuards guards_;
};

}  // namespace

ProxyGuards GuardsOfProxy(const FormerProxy& proxy, ProxyKind kind) {
  return ProxyExamination(proxy).Run(kind);
}

void WithholdRouters(const FormerProxy& proxy, ProxyKind kind,
                     const std::vector<LabeledService>& services,
                     std::vector<Router>& routers) {
  const ProxyGuards guards = GuardsOfProxy(proxy, kind);
  if (guards.clause.empty() && !guards.needs_enable) return;
  std::set<std::string> enabled;
  for (const LabeledService& service : services) {
    for (const Pair& label : service.labels) {
      if (absl::EqualsIgnoreCase(label.key(), "traefik.enable") &&
          MeansTrue(std::string(absl::StripAsciiWhitespace(label.value()))))
        enabled.insert(service.name);
    }
  }
  for (Router& router : routers) {
    router.may_guard |= !guards.clause.empty();
    if (!router.error.empty()) continue;
    if (!guards.clause.empty()) {
      router.error = absl::StrCat(
          guards.clause, "; if the route may be public, remove ", proxy.name);
    } else if (guards.needs_enable && !(enabled.contains(router.service) &&
                                        enabled.contains(router.target))) {
      router.error = proxy.name + " serves only what has traefik.enable=true";
    }
    router.is_withheld = !router.error.empty();
  }
}

}  // namespace jaco::jobs
