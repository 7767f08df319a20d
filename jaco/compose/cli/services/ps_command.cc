// Implements `jaco compose ps`.

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_text.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/project_command.h"
#include "jaco/compose/cli/services/container_list.h"
#include "jaco/compose/cli/services/service_commands.h"

namespace jaco::compose::cli {
namespace {

constexpr size_t kPsCommandBytesShown = 20;
constexpr char kContainerStates[] =
    "created, running, restarting, exited, scheduled, unknown, paused, "
    "removing, dead";

struct PsOptions {
  std::vector<std::string> services, states, filters;
  std::string format = "table";
  bool all = false;
  bool quiet = false;
  bool lists_services = false;
  bool no_trunc = false;
};

// Returns the states to list, or nothing for the default.
absl::StatusOr<std::set<std::string>> ChosenStates(const PsOptions& options) {
  std::set<std::string> states(options.states.begin(), options.states.end());
  for (absl::string_view filter : options.filters) {
    if (!absl::ConsumePrefix(&filter, "status="))
      return MakeError(ErrorCode::kValidationFailed,
                       "--filter takes only status=STATE");
    states.emplace(filter);
  }
  const std::set<std::string> known = absl::StrSplit(kContainerStates, ", ");
  for (const std::string& state : states) {
    if (!known.contains(state))
      return MakeError(ErrorCode::kValidationFailed,
                       absl::StrCat("there is no status \"", state,
                                    "\"; use one of ", kContainerStates));
  }
  return states;
}

std::string ListenAddressOfPort(const jobs::IngressPort& port) {
  return port.address().empty() ? "0.0.0.0" : port.address();
}

std::string FormatContainerPorts(const ListedContainer& one) {
  return absl::StrJoin(
      one.ports, ", ", [](std::string* out, const jobs::IngressPort& port) {
        const auto range = [&port](uint32_t first) {
          return port.count() == 1
                     ? absl::StrCat(first)
                     : absl::StrCat(first, "-", first + port.count() - 1);
        };
        absl::StrAppend(out, ListenAddressOfPort(port), ":",
                        range(port.published()), "->", range(port.target()),
                        port.udp() ? "/udp" : "/tcp");
      });
}

std::string AgeOfContainer(const ListedContainer& one) {
  return one.id.empty() ? "" : cmd::Roughly(absl::Now() - one.created) + " ago";
}

std::string FormatContainerTable(const std::vector<ListedContainer>& all,
                                 bool shortens) {
  cmd::Rows rows = {{"NAME", "IMAGE", "COMMAND", "SERVICE", "CREATED", "STATUS",
                     "PORTS", "NODE"}};
  for (const ListedContainer& one : all) {
    const std::string command =
        shortens && one.command.size() > kPsCommandBytesShown
            ? one.command.substr(0, kPsCommandBytesShown - 3) + "..."
            : one.command;
    rows.push_back({one.name, one.image,
                    command.empty() ? "" : absl::StrCat("\"", command, "\""),
                    one.service, AgeOfContainer(one), one.status,
                    FormatContainerPorts(one), one.node});
  }
  return cmd::Columns(rows);
}

// Has the members of Docker Compose's output, and "Node".
boost::json::object FieldsOfContainer(const std::string& project,
                                      const ListedContainer& one) {
  boost::json::array publishers;
  for (const jobs::IngressPort& port : one.ports) {
    for (uint32_t i = 0; i < port.count(); ++i) {
      publishers.push_back(
          boost::json::object{{"URL", ListenAddressOfPort(port)},
                              {"TargetPort", port.target() + i},
                              {"PublishedPort", port.published() + i},
                              {"Protocol", port.udp() ? "udp" : "tcp"}});
    }
  }
  const std::string created =
      one.id.empty() ? ""
                     : absl::FormatTime("%Y-%m-%d %H:%M:%S +0000 UTC",
                                        one.created, absl::UTCTimeZone());
  return {{"ID", one.id},
          {"Name", one.name},
          {"Project", project},
          {"Service", one.service},
          {"Image", one.image},
          {"Command", one.command},
          {"CreatedAt", created},
          {"RunningFor", AgeOfContainer(one)},
          {"State", one.state},
          {"Status", one.status},
          {"Health", one.health},
          {"ExitCode", one.exit_code},
          {"Ports", FormatContainerPorts(one)},
          {"Publishers", std::move(publishers)},
          {"Node", one.node}};
}

// `format` is "json", or text with placeholders such as {{.Name}}.
std::string FormatFields(const boost::json::object& fields,
                         const std::string& format) {
  if (format == "json") return boost::json::serialize(fields) + "\n";
  std::vector<std::pair<std::string, std::string>> replacements = {
      {"\\t", "\t"}};
  for (const auto& [key, value] : fields) {
    const std::string text = value.is_string()
                                 ? cmd::ShowText(value.get_string().c_str())
                                 : boost::json::serialize(value);
    replacements.emplace_back(absl::StrCat("{{.", std::string(key), "}}"),
                              text);
    replacements.emplace_back(absl::StrCat("{{ .", std::string(key), " }}"),
                              text);
  }
  return absl::StrReplaceAll(format, replacements) + "\n";
}

bool IsPsFormat(const std::string& format) {
  return format == "table" || format == "json" ||
         (absl::StrContains(format, "{{") && !format.starts_with("table") &&
          !absl::StrContains(FormatFields(FieldsOfContainer("", {}), format),
                             "{{"));
}

std::string FormatContainers(const std::string& project,
                             const std::vector<ListedContainer>& all,
                             const PsOptions& options) {
  if (!options.quiet && !options.lists_services && options.format == "table")
    return FormatContainerTable(all, !options.no_trunc);
  std::string text;
  std::set<std::string> services;
  for (const ListedContainer& one : all) {
    if (options.quiet) {
      if (!one.id.empty()) text += cmd::Line(one.id);
    } else if (!options.lists_services) {
      text += FormatFields(FieldsOfContainer(project, one), options.format);
    } else if (services.insert(one.service).second) {
      text += cmd::Line(one.service);
    }
  }
  return text;
}

int ListProjectContainers(jobs::cli::JobClient& client,
                          const ComposeFiles& files, const PsOptions& options) {
  if (!IsPsFormat(options.format)) {
    return client.Fail(ErrorCode::kValidationFailed,
                       "--format must be table, json, or text with members of "
                       "that JSON, such as '{{.Name}} {{.State}}'");
  }
  const auto states = client.Take(ChosenStates(options));
  const auto stack = states ? DeployedStack::Find(client, files) : std::nullopt;
  auto all =
      stack && stack->Select(files, options.services)
          ? ListContainers(client, *stack, options.all || !states->empty())
          : std::nullopt;
  if (!all) return 1;
  std::erase_if(*all, [&](const ListedContainer& one) {
    return (!options.services.empty() &&
            !absl::c_linear_search(options.services, one.service)) ||
           (states->empty() ? !options.all && one.state == "exited"
                            : !states->contains(one.state));
  });
  std::stable_sort(all->begin(), all->end(),
                   [](const ListedContainer& a, const ListedContainer& b) {
                     return a.service < b.service;
                   });
  return client.session().Say(FormatContainers(stack->name(), *all, options));
}

}  // namespace

void AddPsCommand(cmd::CommandLine& line) {
  const auto options = std::make_shared<PsOptions>();
  AddProjectCommand(line, "ps", "List the containers, runs and schedules",
                    "compose ps -a", InProject(options, ListProjectContainers))
      .Option("names", &options->services, kServicesHelp)
      .Flag("-a,--all", &options->all, "Also list stopped and exited ones")
      .Flag("-q,--quiet", &options->quiet, "Print only the allocation IDs")
      .Flag("--services", &options->lists_services,
            "Print only the names of the services")
      .Each("--status", &options->states,
            "List only this state: created, running, restarting, exited, "
            "scheduled or unknown; repeatable")
      .Each("--filter", &options->filters, "Like --status, as status=STATE")
      .Option("--format", &options->format,
              "table, json for one object per line, or text such as '{{.Name}} "
              "{{.State}}'")
      .Flag("--no-trunc", &options->no_trunc, "Do not shorten the commands");
}

}  // namespace jaco::compose::cli
