#include "jaco/compose/overlay.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/cron.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/mesh_names.h"
#include "jaco/jobs/model/route_rules.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::compose {
namespace {

// Returns the value of a key that needs the mesh, or null if it is empty.
const Value* MeshKey(Keys& keys, const char* name, Overlay& overlay) {
  const Value* value = keys[name];
  if (value == nullptr || hcl::IsZero(*value)) return nullptr;
  overlay.mesh_keys.emplace_back(value->line, name);
  return value;
}

void AddHosts(const Document& document, const Value* hosts, Override& service) {
  if (service.placement != "hosts") {
    if (hosts != nullptr)
      document.Warn(hosts->line,
                    "hosts has no effect without placement: hosts");
    return;
  }
  for (const Value& host : document.Items(hosts)) {
    const std::string name = document.Text(&host);
    if (name.empty() || name.find_first_of(", ") != name.npos)
      document.Misfit(host, "the name of a node", name);
    service.hosts.insert(name);
  }
  if (service.hosts.empty())
    document.Refuse(service.line, "placement: hosts needs a list of hosts");
}

// Runs the script in $1, for the hook named $0. A dump that fails must fail the
// backup, even in a pipeline or before other commands. Debian 12's sh lacks
// pipefail. The hook after a backup always runs, because it may release a lock.
constexpr char kStrictShell[] =
    "for shell in /bin/sh bash; do "
    "if $shell -o pipefail -c : 2>/dev/null; then "
    "exec $shell -o pipefail -ec \"$1\"; fi; done; "
    "case $0:$1 in pre-backup:*[!\\|]\\|[!\\|]*) "
    "echo 'this image has no shell with pipefail, so a pipeline could hide a "
    "failed dump; write pre_backup without |, or add bash to the image' >&2; "
    "exit 1;; esac; "
    "exec /bin/sh -ec \"$1\"";

void AddBackupHook(const Document& document, const Value* script,
                   absl::string_view name, Override& service) {
  if (script == nullptr) return;
  jobs::Action& action = service.backup_hooks.emplace_back();
  action.set_name(std::string(name));
  action.set_command("/bin/sh");
  for (const char* word : {"-c", kStrictShell}) action.add_args(word);
  action.add_args(action.name());
  action.add_args(document.Text(script));
}

// Returns the end of a message, or an empty string for a usable pattern.
std::string FaultOfSchedule(const std::string& pattern) {
  const std::vector<absl::string_view> fields =
      absl::StrSplit(pattern, absl::ByAnyChar(" \t"), absl::SkipEmpty());
  // The extra field is the second for ofelia, but the year for Nomad.
  if (fields.size() == 6)
    return " has six fields; write five, or seven with the second first and "
           "the year last";
  if (const std::string why = jobs::ValidateCron(pattern); !why.empty())
    return " is not a cron pattern: " + why;
  jobs::Periodic periodic;
  periodic.add_crons(pattern);
  const auto no_zones = [](absl::string_view, absl::Time) {
    return std::optional<int32_t>();
  };
  return jobs::NextMatch(periodic, 0, no_zones) == 0 ? " matches no date" : "";
}

void ReadSchedule(const Document& document, Keys& keys, Overlay& overlay,
                  Override& service) {
  const Value* schedule = MeshKey(keys, "schedule", overlay);
  service.schedule = document.Text(schedule);
  service.time_zone = document.Text(keys["time_zone"]);
  if (schedule == nullptr) {
    if (!service.time_zone.empty())
      document.Refuse(service.line, "time_zone needs a schedule");
    return;
  }
  if (const std::string why = FaultOfSchedule(service.schedule); !why.empty())
    document.Refuse(schedule->line, "the schedule ", Quoted(service.schedule),
                    why);
  if (service.replicas || service.placement == "global") {
    document.Refuse(schedule->line,
                    "a service with a schedule runs once each time; remove "
                    "replicas and placement: global");
  } else {
    service.replicas = 0;
  }
}

void AddOverride(const Document& document, const Value& given,
                 Overlay& overlay) {
  Keys keys(document, &given, "an entry of services");
  Override service{.line = given.line};
  const std::string name = document.Text(keys["name"]);
  if (const Value* replicas = keys["replicas"])
    service.replicas = document.Count(replicas, 1);
  service.placement =
      document.Choice(keys["placement"], {"spread", "pack", "hosts", "global"});
  AddHosts(document, keys["hosts"], service);
  service.waits_for_node =
      document.Flag(MeshKey(keys, "wait_for_node", overlay), false);
  for (const Value& one : document.Items(MeshKey(keys, "networks", overlay)))
    service.networks.insert(document.Text(&one));
  AddBackupHook(document, MeshKey(keys, "pre_backup", overlay),
                jobs::kPreBackupAction, service);
  AddBackupHook(document, MeshKey(keys, "post_backup", overlay),
                jobs::kPostBackupAction, service);
  ReadSchedule(document, keys, overlay, service);
  keys.RefuseRest();
  if (service.placement == "global" && service.replicas.has_value()) {
    document.Refuse(given.line, "service ", Quoted(name),
                    " uses placement=global; remove replicas");
  }
  if (name.empty()) {
    document.Refuse(given.line, "an entry of services needs a name");
  } else if (!overlay.services.emplace(name, std::move(service)).second) {
    document.Refuse(given.line, "service ", Quoted(name), " has two entries");
  }
}

void ReadRouteRules(const Document& document, Keys& keys,
                    jobs::IngressRoute& route) {
  route.set_match(jobs::RouteMatchNamed(document.Choice(
      keys["match"], {"segments", "prefix", "exact", "below"})));
  for (const auto& [key, list] :
       {std::pair("basic_auth", route.mutable_users()),
        std::pair("allow", route.mutable_allowed())}) {
    const Value* const given = keys[key];
    for (const Value& item : document.Items(given))
      list->Add(document.Text(&item));
    if (given != nullptr && list->empty())
      document.Refuse(given->line, Quoted(key),
                      " is empty; remove it to admit everyone");
  }
  route.set_redirect(
      std::string(absl::StripSuffix(document.Text(keys["redirect"]), "/")));
}

Route RouteOf(const Document& document, const Value& given, bool acme) {
  Keys keys(document, &given, "an entry of routes");
  jobs::IngressRoute route;
  const std::string service = document.Text(keys["service"]);
  const Value* domain = keys["domain"];
  route.set_domain(absl::AsciiStrToLower(document.Text(domain)));
  if (domain == nullptr || service.empty()) {
    document.Refuse(given.line, "a route needs a domain and a service");
  } else if (!jobs::IsDomainOrWildcard(route.domain())) {
    document.Misfit(*domain, "a name such as shop.example.com", domain->text);
  }
  if (const Value* path = keys["path"]) {
    route.set_path(std::string(absl::StripSuffix(document.Text(path), "/")));
    if (!jobs::IsRoutePath(route.path()))
      document.Misfit(*path, "a prefix such as /api", path->text);
  }
  route.set_strips_path(document.Flag(keys["strip_path"], false) &&
                        !route.path().empty());
  if (const Value* port = keys["port"]) {
    route.set_port(document.Count(port, 0));
    if (route.port() == 0 || route.port() > UINT16_MAX)
      document.Misfit(*port, "a port from 1 to 65535", port->text);
  }
  const std::string tls =
      document.Choice(keys["tls"], {"auto", "operator", "off"});
  if (tls == "operator" || !acme)
    route.set_tls(jobs::IngressRoute::TLS_OPERATOR);
  if (tls == "off") route.set_tls(jobs::IngressRoute::TLS_OFF);
  ReadRouteRules(document, keys, route);
  if (const std::string error = jobs::RouteRulesError(route); !error.empty())
    document.Refuse(given.line, error);
  keys.RefuseRest();
  return {given.line, service, route};
}

void ReadRoutes(const Document& document, Keys& keys, Overlay& overlay) {
  const bool acme = document.Flag(keys["acme"], true);
  const Value* email = MeshKey(keys, "acme_email", overlay);
  const std::string address = document.Text(email);
  if (email != nullptr && !jobs::IsAcmeEmail(address))
    document.Misfit(*email, "an e-mail address", address);
  overlay.acme = acme;
  overlay.acme_email = address;
  if (const Value* labels = keys["label_routes"])
    overlay.label_routes = document.Flag(labels, false);
  std::set<std::string> urls;
  for (const Value& given : document.Items(MeshKey(keys, "routes", overlay))) {
    if (overlay.routes.size() == jobs::kRoutesMax)
      return document.Refuse(given.line, "a deployment can have at most ",
                             jobs::kRoutesMax, " routes");
    Route one = RouteOf(document, given, acme);
    if (one.route.tls() == jobs::IngressRoute::TLS_ACME)
      one.route.set_acme_email(address);
    const std::string url = jobs::RouteKey(one.route);
    if (!urls.insert(url).second)
      document.Refuse(given.line, "there are two routes for ", Quoted(url));
    if (!one.service.empty()) overlay.routes.push_back(std::move(one));
  }
}

void ReadPathChoices(const Document& document, Keys& keys, Overlay& overlay) {
  const Value* paths = MeshKey(keys, "paths", overlay);
  if (paths == nullptr) return;
  if (paths->kind != Value::kObject)
    return document.Misfit(*paths, "keys and values", paths->text);
  for (const Value& one : paths->items) {
    overlay.paths.push_back(
        {one.line, one.name,
         document.Choice(&one, {"files", "volume", "seeded_volume", "host"})});
  }
}

}  // namespace

Overlay OverlayOf(const Document& document, const Value& root) {
  Keys keys(document, &root, "the overlay");
  Overlay overlay;
  const Value* name = keys["deployment"];
  overlay.deployment = document.Text(name);
  if (name != nullptr && !IsName(overlay.deployment)) {
    document.Misfit(*name, kNameRule, overlay.deployment);
  }
  overlay.environment = document.Text(keys["environment"]);
  overlay.shell_environment = document.Flag(keys["shell_environment"], false);
  for (const Value& service : document.Items(keys["services"]))
    AddOverride(document, service, overlay);
  const std::string form = document.Choice(keys["network"], {"mesh", "host"});
  if (!form.empty())
    overlay.form = form == "host" ? ComposeForm::kHost : ComposeForm::kMesh;
  overlay.node_pool = document.Text(keys["node_pool"]);
  ReadRoutes(document, keys, overlay);
  ReadPathChoices(document, keys, overlay);
  keys.RefuseRest();
  return overlay;
}

}  // namespace jaco::compose
