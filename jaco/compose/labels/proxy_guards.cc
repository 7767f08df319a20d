#include "jaco/compose/labels/proxy_guards.h"

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/compose/loader/env_file.h"
#include "jaco/compose/loader/scope.h"
#include "jaco/compose/loader/values.h"

namespace jaco::compose {
namespace {

// Returns false if a file cannot be read, which is no error in an inactive
// service. The loader has already read the files of the others.
bool TryEnvFiles(const Stack& stack, Value& service) {
  Reading reading(&stack.files().workstation);
  const Document document(&reading);
  Extract(service, "label_file");
  InlineEnvFiles({document, stack.project().variables, ""}, service);
  return reading.ok();
}

// Returns the name of a file in `directory` against which nginx-proxy would
// verify client certificates, or an empty string.
std::string FindClientCa(const Stack& stack, const std::string& directory) {
  const auto exists = [&](const std::string& name) {
    return stack.files().workstation.kind_of(PathIn(directory, name)) !=
           PathKind::kMissing;
  };
  for (const auto& [name, service] : stack.services()) {
    const Value* variables = Find(*service, "environment");
    if (variables == nullptr) continue;
    for (const std::string& domain :
         jobs::SplitLabelList(TextAt(*variables, "VIRTUAL_HOST"))) {
      if (exists(domain + ".ca.crt")) return domain + ".ca.crt";
    }
  }
  return exists("ca.crt") ? "ca.crt" : "";
}

// Returns the paths at which Traefik looks for its configuration by default,
// apart from /etc/traefik.
std::vector<std::string> TraefikConfigPaths(const Value& service,
                                            const jobs::FormerProxy& proxy) {
  const auto variable = [&](const char* name, const char* otherwise) {
    const auto found = proxy.variables.find(name);
    return found == proxy.variables.end() ? otherwise : found->second;
  };
  std::vector<std::string> paths;
  for (const std::string& directory :
       {TextAt(service, "working_dir"), variable("XDG_CONFIG_HOME", ""),
        variable("HOME", "/root") + "/.config"}) {
    for (const char* name : {"traefik.yml", "traefik.yaml", "traefik.toml"}) {
      if (directory.starts_with('/')) paths.push_back(PathIn(directory, name));
    }
  }
  return paths;
}

// Returns `service` and the services whose volumes it takes.
std::vector<const Value*> OwnersOfMounts(const Stack& stack,
                                         const Value& service) {
  std::vector<const Value*> owners = {&service};
  std::set<std::string> seen = {service.name};
  for (size_t i = 0; i < owners.size(); ++i) {
    for (const Value& from : ItemsAt(*owners[i], "volumes_from")) {
      const std::string name = from.text.substr(0, from.text.find(':'));
      const auto inactive = stack.project().inactive.find(name);
      const Value* owner = inactive == stack.project().inactive.end()
                               ? stack.Lookup("services", name)
                               : &inactive->second;
      if (owner != nullptr && seen.insert(name).second) owners.push_back(owner);
    }
  }
  return owners;
}

// Also adds the files in a bind mount that the proxy reads without being told.
void AddProxyMount(const Stack& stack, const std::string& key,
                   const Value& mount, const std::vector<std::string>& configs,
                   jobs::FormerProxy& proxy) {
  const std::string source = TextAt(mount, "source");
  std::string target(absl::StripSuffix(TextAt(mount, "target"), "/"));
  if (target.empty()) target = source;
  if (!target.starts_with('/'))
    target.insert(0, key == "secrets" ? "/run/secrets/" : "/");
  const std::string type = TextAt(mount, "type");
  proxy.mounts.push_back({target, type == "volume" || type == "tmpfs"});
  if (type != "bind") return;
  for (const std::string& config : configs) {
    if (config.starts_with(target + "/") &&
        stack.files().workstation.kind_of(
            source + config.substr(target.size())) == PathKind::kFile)
      proxy.mounts.push_back({config});
  }
  if (target != "/etc/nginx/certs") return;
  if (const std::string ca = FindClientCa(stack, source); !ca.empty())
    proxy.mounts.push_back({PathIn(target, ca)});
}

void AddProxyMounts(const Stack& stack, const Value& service,
                    jobs::FormerProxy& proxy) {
  const std::vector<std::string> configs = TraefikConfigPaths(service, proxy);
  for (const Value* owner : OwnersOfMounts(stack, service)) {
    for (const Value& mount : ItemsAt(*owner, "volumes"))
      AddProxyMount(stack, "volumes", mount, configs, proxy);
  }
  for (const std::string key : {"configs", "secrets"}) {
    for (const Value& mount : ItemsAt(service, key))
      AddProxyMount(stack, key, mount, configs, proxy);
  }
}

}  // namespace

jobs::FormerProxy FormerProxyOf(const Stack& stack, Value service) {
  jobs::FormerProxy proxy = {"service " + Quoted(service.name),
                             TextAt(service, "image")};
  if (!TryEnvFiles(stack, service)) proxy.unread_variables = "env_file";
  for (const char* key : {"entrypoint", "command"}) {
    absl::StrAppend(&proxy.command, " ", TextAt(service, key));
    for (const Value& word : ItemsAt(service, key))
      absl::StrAppend(&proxy.command, " ", word.text);
  }
  for (const Value& variable : ItemsAt(service, "environment"))
    proxy.variables[variable.name] = variable.text;
  for (const Value& label : ItemsAt(service, "labels"))
    proxy.label_values.push_back(label.text);
  for (const Value& port : ItemsAt(service, "ports")) {
    proxy.listeners.push_back({TextAt(port, "host_ip"), TextAt(port, "target"),
                               TextAt(port, "published")});
  }
  if (TextAt(service, "network_mode") == "host")
    proxy.listeners.push_back({"", "80", "80"});
  AddProxyMounts(stack, service, proxy);
  return proxy;
}

std::string AdviceOnProxyGuards(const Stack& stack, const Value& service) {
  const jobs::FormerProxy proxy = FormerProxyOf(stack, service);
  jobs::ProxyGuards guards =
      jobs::GuardsOfProxy(proxy, jobs::ProxyKind::kTraefik);
  if (guards.clause.empty())
    guards = jobs::GuardsOfProxy(proxy, jobs::ProxyKind::kNginx);
  if (guards.clause.empty()) return "";
  return absl::StrCat("; ", guards.clause,
                      ", so add them to routes in jaco.yaml "
                      "before you remove that service");
}

}  // namespace jaco::compose
