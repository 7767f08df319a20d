#include "jaco/jobs/http/job_advice.h"

#include <cstdint>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/jobs/file/routers/tag_routes.h"
#include "jaco/jobs/http/consul/consul_warning.h"
#include "jaco/jobs/model/route_rules.h"
#include "jaco/jobs/model/switches.h"
#include "jaco/jobs/model/validate.h"
#include "jaco/jobs/state/mesh/published.h"

namespace jaco::jobs::http {
namespace {

bool HasPortAtEnd(const IngressPort& range, const std::string& address) {
  uint32_t port = 0;
  return absl::SimpleAtoi(address.substr(address.rfind(':') + 1), &port) &&
         Covers(range, port);
}

// Returns why a node cannot serve the port, or an empty string.
std::string WhyNotServed(const JobTables& tables, const IngressPort& port) {
  if (port.udp() && port.address().starts_with("127."))
    return "UDP cannot be published on a loopback address";
  for (const auto& [subnet, host] : tables.index().mesh.by_subnet) {
    if (host->mesh().ingress() &&
        HasPortAtEnd(port, port.udp() ? host->mesh().endpoint()
                                      : host->server_address()))
      return "jaco itself uses that port on node " + host->facts().name();
  }
  return "";
}

void AddTaskWarnings(const JobTables& tables, const Task& task,
                     std::vector<std::string>& warnings) {
  const std::string label = absl::StrCat("task \"", task.name(), "\" ");
  for (const Mount& mount : task.container().mounts()) {
    if (!absl::EndsWith(mount.source(), "/docker.sock")) continue;
    warnings.push_back(label +
                       "mounts the Docker socket, but Docker does not run "
                       "jaco's containers and cannot see them; the task fails "
                       "on a node without that socket");
  }
  for (const Identity& identity : task.identities()) {
    if (!identity.name().empty() || tables.hosts().empty() ||
        tables.config().task_api() == kSwitchOn)
      continue;
    warnings.push_back(label +
                       "cannot use its identity as a token until an operator "
                       "runs `jaco operator scheduler set-config "
                       "--task-api=true`");
  }
}

}  // namespace

// A cluster's own proxy reads the tags itself, so they need no warning then.
void ApplyTags(const JobTables& tables, Job& job,
               std::vector<std::string>& warnings) {
  if (tables.config().label_routes() != kSwitchOn) return;
  Job routed = job;
  std::vector<std::string> found = AddTagRoutes(routed);
  std::set<std::string> domains;
  std::set<std::string> open_paths;
  for (const Group& group : routed.groups()) {
    for (const IngressRoute& route : group.routes()) {
      if (!route.from_tags()) continue;
      domains.insert(route.domain());
      if (route.users().empty() && route.allowed().empty() &&
          route.redirect().empty())
        open_paths.insert(route.domain() + route.path());
    }
  }
  if ((found.empty() && domains.empty()) || ListensOn(job, 80) ||
      ListensOn(job, 443) || HasOwnProxy(tables, job.id()))
    return;
  warnings.insert(warnings.end(), found.begin(), found.end());
  if (domains.empty()) return;
  const auto errors = ValidationErrorsOf(routed);
  const std::string why =
      errors.empty() ? std::string(CheckPublished(tables, routed).message())
                     : DescribeProblems(errors);
  if (!why.empty())
    return warnings.push_back("the services' tags create no routes: " + why);
  job = std::move(routed);
  warnings.push_back(
      "the ingress serves these domains of the services' tags: " +
      absl::StrJoin(domains, ", "));
  if (open_paths.empty()) return;
  warnings.push_back(absl::StrCat(
      "the tags make ", absl::StrJoin(open_paths, ", "),
      " reachable without a password or an address list, even if a former "
      "proxy kept clients out"));
}

void AddJobWarnings(const JobTables& tables, const Job& job,
                    std::vector<std::string>& warnings) {
  if (auto warning = ConsulWarning(tables, job))
    warnings.push_back(*std::move(warning));
  for (const Group& group : job.groups()) {
    for (const Task& task : group.tasks())
      AddTaskWarnings(tables, task, warnings);
    for (const IngressPort& port : group.ingress_ports()) {
      const std::string why = WhyNotServed(tables, port);
      if (why.empty()) continue;
      warnings.push_back(absl::StrCat("the published port ", port.published(),
                                      " will not work: ", why));
    }
  }
}

}  // namespace jaco::jobs::http
