#include "jaco/cmd/sim/system/system_file.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "jaco/cmd/sim/system/history/history_checker.h"
#include "jaco/compose/loader/document.h"
#include "jaco/compose/loader/interpolation.h"
#include "jaco/compose/loader/project.h"
#include "jaco/compose/loader/values.h"
#include "jaco/sim/env/sim_clock.h"
#include "jaco/sim/process/process_faults.h"
#include "jaco/sim/process/sockets/ip_network.h"
#include "re2/re2.h"

namespace jaco::sim {
namespace {

using compose::Document;
using compose::Keys;
using compose::Quoted;
using compose::Value;

constexpr int kGuestCpusMax = 32;
constexpr Duration kSystemPhaseMax = Seconds(1'000'000);

constexpr compose::Refused kRefusedServiceKeys[] = {
    {"image build",
     "the simulator runs programs of this host; name one in \"command\", and "
     "mount "
     "it with \"volumes\" unless it is below /usr or /opt"},
    {"deploy scale", "list each node as a service of its own"},
    {"user group_add cap_add privileged", "programs run as an ordinary user"},
    {"network_mode extra_hosts links dns",
     "each service is reached by its name"}};

void InterpolateTree(const Document& document,
                     const compose::Environment& variables, Value& value) {
  if (absl::StrContains(value.text, '$')) {
    value.text =
        compose::Interpolate(document, value.line, value.text, {&variables});
  }
  for (Value& item : value.items) InterpolateTree(document, variables, item);
}

// The Compose loader drops extensions.
Value LoadSimSection(const Document& document, const std::string& path,
                     const compose::Environment& variables) {
  Value section;
  section.line = document.reading().StartOf(path);
  for (const Value& root : document.reading().LoadYaml(path)) {
    if (const Value* found = compose::Find(root, "x-sim")) section = *found;
  }
  InterpolateTree(document, variables, section);
  return section;
}

void ReadGuestMount(const Document& document, const Value& volume,
                    GuestSpec& guest) {
  const GuestMount mount{compose::TextAt(volume, "source"),
                         compose::TextAt(volume, "target")};
  if (compose::TextAt(volume, "type") != "bind") {
    if (mount.target == kGuestDataDirectory) return;
    return document.Refuse(
        volume.line,
        "only /data is a simulated disk; make the server store "
        "its files there instead of in ",
        Quoted(mount.target));
  }
  if (!absl::StartsWith(mount.target, "/") || mount.target == "/" ||
      absl::StartsWith(mount.target + "/",
                       absl::StrCat(kGuestDataDirectory, "/"))) {
    return document.Refuse(volume.line, "cannot mount a file of the host at ",
                           Quoted(mount.target),
                           "; choose an absolute path outside /data");
  }
  if (document.reading().workstation().kind_of(mount.source) ==
      compose::PathKind::kMissing) {
    return document.Refuse(volume.line, Quoted(mount.source),
                           " does not exist");
  }
  guest.mounts.push_back(mount);
}

std::vector<std::string> ReadGuestEnvironment(const Document& document,
                                              const Value* given,
                                              const std::string& host_name) {
  std::map<std::string, std::string> variables = {
      {"HOME", "/tmp"},
      {"HOSTNAME", host_name},
      {"LANG", "C.UTF-8"},
      {"PATH", "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"},
      // Python would otherwise write caches that a power loss can corrupt.
      {"PYTHONDONTWRITEBYTECODE", "1"}};
  for (const Value& variable :
       given == nullptr ? std::vector<Value>() : given->items) {
    if (variable.kind != Value::kNull)
      variables[variable.name] = document.Text(&variable);
  }
  std::vector<std::string> environment;
  environment.reserve(variables.size());
  for (const auto& [name, value] : variables) {
    environment.push_back(absl::StrCat(name, "=", value));
  }
  return environment;
}

SystemService ReadSystemService(const Document& document, const Value& value) {
  Keys keys(document, &value, "service " + Quoted(value.name));
  SystemService service{.name = value.name};
  GuestSpec& guest = service.guest;
  for (const char* key : {"entrypoint", "command"}) {
    for (const Value& word : document.Items(keys[key]))
      guest.command.push_back(word.text);
  }
  if (guest.command.empty()) {
    document.Refuse(value.line, "service ", Quoted(value.name),
                    " has no command");
  }
  const Value* const host_name = keys["hostname"];
  guest.host_name =
      host_name == nullptr ? value.name : document.Text(host_name);
  for (const std::string& name : {value.name, guest.host_name}) {
    if (compose::IsName(name)) continue;
    document.Refuse(value.line, "the host name ", Quoted(name), " must have ",
                    compose::kNameRule);
  }
  guest.environment =
      ReadGuestEnvironment(document, keys["environment"], guest.host_name);
  if (const Value* directory = keys["working_dir"])
    guest.working_directory = document.Text(directory);
  for (const Value& volume : document.Items(keys["volumes"]))
    ReadGuestMount(document, volume, guest);
  if (const Value* cpus = keys["cpus"]) {
    if (!absl::SimpleAtoi(cpus->text, &guest.cpus) || guest.cpus < 1 ||
        guest.cpus > kGuestCpusMax) {
      document.Misfit(*cpus, "a whole number from 1 to 32", cpus->text);
    }
  }
  const std::string restart = document.Text(keys["restart"]);
  service.may_exit = !restart.empty() && restart != "no" && restart != "false";
  keys["networks"];  // The loader adds the default network.
  keys.WarnOfUseless({"container_name", "depends_on", "expose", "healthcheck",
                      "init", "labels", "logging", "mem_limit", "ports",
                      "stop_grace_period", "tmpfs", "ulimits"});
  keys.RefuseRest(kRefusedServiceKeys);
  return service;
}

void ChooseClients(const Document& document, const Value* names, int line,
                   std::vector<SystemService>& services) {
  for (const Value& name : document.Items(names)) {
    const auto found =
        std::ranges::find(services, name.text, &SystemService::name);
    if (found == services.end()) {
      document.Refuse(name.line, "there is no service ", Quoted(name.text));
    } else {
      found->is_client = true;
    }
  }
  std::ranges::stable_sort(services, {}, &SystemService::is_client);
  if (services.size() > kNodesMax) {
    document.Refuse(line, "a system may have at most ", kNodesMax,
                    " services, including clients");
  } else if (document.reading().ok() &&
             (services.empty() || !services.back().is_client)) {
    document.Refuse(line,
                    "no service is a client; add a section such as \"x-sim: "
                    "{clients: [NAME]}\"");
  } else if (document.reading().ok() && services.front().is_client) {
    document.Refuse(line,
                    "every service is a client, so there is nothing to test");
  }
}

std::set<FaultKind> ReadSystemFaults(const Document& document,
                                     const Value* names) {
  std::set<FaultKind> all;
  std::vector<std::string> known;
  for (int i = 0; i < kFaultKinds; ++i) {
    const auto kind = static_cast<FaultKind>(i);
    if (!IsSystemFault(kind)) continue;
    all.insert(kind);
    known.emplace_back(FaultKindName(kind));
  }
  if (names == nullptr) return all;
  std::set<FaultKind> chosen;
  for (const Value& name : document.Items(names)) {
    const auto kind = FaultKindOf(document.Text(&name));
    if (kind.has_value() && all.contains(*kind)) {
      chosen.insert(*kind);
    } else {
      document.Refuse(name.line, "unknown fault ", Quoted(name.text),
                      "; valid faults: ", absl::StrJoin(known, " "));
    }
  }
  return chosen;
}

std::vector<RolePattern> ReadRolePatterns(const Document& document,
                                          const Value* value) {
  std::vector<RolePattern> roles;
  Keys keys(document, value, "\"roles\"");
  for (const char* role : {"leader", "candidate", "follower"}) {
    const Value* const text = keys[role];
    if (text == nullptr) continue;
    const auto pattern = std::make_shared<RE2>(document.Text(text), RE2::Quiet);
    if (!pattern->ok())
      document.Misfit(*text, "a regular expression", text->text);
    roles.push_back({role, pattern});
  }
  keys.RefuseRest();
  return roles;
}

Duration ReadWallOffset(const Document& document, const Value* date) {
  if (date == nullptr) return {};
  absl::Time time;
  if (!absl::ParseTime("%Y-%m-%d", document.Text(date), &time, nullptr) ||
      time < absl::FromUnixSeconds(946'684'800) ||
      time > absl::FromUnixSeconds(4'102'444'800)) {
    document.Misfit(*date, "a date from 2000 to 2099, such as 2030-01-31",
                    date->text);
    return {};
  }
  return Seconds(absl::ToInt64Seconds(time - SimClock::WallOrigin()));
}

void ReadSimSection(const Document& document, const Value& section,
                    SystemDescription& system) {
  Keys keys(document, &section, "\"x-sim\"");
  ChooseClients(document, keys["clients"], section.line, system.services);
  if (const Value* checker = keys["checker"]) {
    system.checker = document.Text(checker);
    const std::vector<std::string> known = HistoryCheckerNames();
    if (std::ranges::find(known, system.checker) == known.end()) {
      document.Misfit(*checker, absl::StrJoin(known, " or "), system.checker);
    }
  }
  system.faults = ReadSystemFaults(document, keys["faults"]);
  system.power_loss = document.Flag(keys["power_loss"], system.power_loss);
  system.strict_names =
      document.Flag(keys["strict_names"], system.strict_names);
  system.roles = ReadRolePatterns(document, keys["roles"]);
  system.wall_offset = ReadWallOffset(document, keys["date"]);
  for (const auto& [key, time] :
       {std::pair("start_time", &system.start_time),
        std::pair("fault_time", &system.fault_time),
        std::pair("recovery_time", &system.recovery_time)}) {
    const Value* const value = keys[key];
    *time = Milliseconds(
        Nanoseconds(document.Nanoseconds(value, time->nanoseconds()))
            .milliseconds());
    if (*time == Duration() || *time > kSystemPhaseMax) {
      document.Misfit(*value, "a duration from 1ms to 277h", value->text);
    }
  }
  keys.RefuseRest();
}

void AssignAddresses(std::vector<SystemService>& services) {
  std::string hosts = "127.0.0.1 localhost\n";
  NodeNumber node = 0;
  for (SystemService& service : services) {
    GuestSpec& guest = service.guest;
    guest.ip = IpOfNode(++node);
    absl::StrAppend(&hosts, IpText(guest.ip), " ", guest.host_name,
                    guest.host_name == service.name ? "" : " " + service.name,
                    "\n");
  }
  for (SystemService& service : services) service.guest.hosts_file = hosts;
}

}  // namespace

std::vector<std::string> SystemDescription::NodeNames() const {
  std::vector<std::string> names;
  names.reserve(services.size());
  for (const SystemService& service : services) names.push_back(service.name);
  return names;
}

int SystemDescription::servers() const {
  return static_cast<int>(
      std::ranges::count(services, false, &SystemService::is_client));
}

// The other two single out jaco's own messages and disk jobs.
bool IsSystemFault(FaultKind kind) {
  return ProcessFaults::Includes(kind) && kind != FaultKind::kKeepBack &&
         kind != FaultKind::kLaneStall;
}

absl::StatusOr<SystemDescription> LoadSystem(
    const std::string& path, const compose::Workstation& workstation) {
  compose::Reading reading(&workstation);
  const Document document(&reading);
  const compose::ProjectOptions options{
      .files = {path}, .name = "system", .needs_images = false};
  const compose::Project project = compose::LoadProject(
      document, options,
      compose::FindDirectory(document, options, workstation.environment),
      workstation.environment);
  if (!reading.ok()) return reading.Verdict();
  SystemDescription system;
  for (const Value& service : compose::ItemsAt(project.root, "services")) {
    system.services.push_back(ReadSystemService(document, service));
  }
  ReadSimSection(document, LoadSimSection(document, path, project.variables),
                 system);
  if (!reading.ok()) return reading.Verdict();
  AssignAddresses(system.services);
  system.warnings = reading.warnings();
  return system;
}

}  // namespace jaco::sim
