#include "jaco/jobs/cli/catalog_commands.h"

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/host_port.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_deployment.h"
#include "jaco/jobs/cli/output/command_tables.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {
namespace {

struct ServiceOptions {
  std::string name;
  bool passing = false;
};

struct ListedService {
  std::string tags;
  int64_t healthy = 0;
  int64_t desired = 0;
};
// Keyed by namespace and name.
using ListedServices =
    std::map<std::pair<std::string, std::string>, ListedService>;

// The report adds the services that have no instance in the catalog.
ListedServices MergeServices(const cmd::Json& spaces,
                             const HealthReport& report) {
  ListedServices services;
  for (const cmd::Json& space : spaces.Items()) {
    for (const cmd::Json& one : space["Services"].Items())
      services[{space["Namespace"].Text(), one["ServiceName"].Text()}].tags =
          cmd::Joined(one["Tags"]);
  }
  for (const cmd::Json& job : report.jobs()) {
    for (const cmd::Json& one : job["services"].Items()) {
      ListedService& service =
          services[{job["namespace"].Text(), one["name"].Text()}];
      service.healthy += one["healthy"].Number();
      service.desired += one["desired"].Number();
    }
  }
  return services;
}

int ListServices(JobClient& client) {
  const auto spaces = client.Get("/v1/services");
  if (!spaces) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(spaces->Serialize());
  const HealthReport report = HealthReport::Fetch(client);
  const ListedServices services = MergeServices(*spaces, report);
  cmd::Rows rows = {{"NAME", "TAGS", "NAMESPACE", "HEALTHY"}};
  bool has_namespaces = false;
  for (const auto& [key, one] : services) {
    rows.push_back({key.second, one.tags, key.first,
                    absl::StrCat(one.healthy, "/", one.desired)});
    has_namespaces |= !key.first.empty() && key.first != "default";
  }
  for (auto& row : rows) {
    if (report.jobs().empty()) row.pop_back();
    if (!has_namespaces) row.erase(row.begin() + 2);
  }
  if (rows.size() > 1) return client.Say(cmd::Columns(rows));
  return client.Say(
      "No services. Running jobs register the services in their `service` "
      "blocks.\n");
}

std::string AddressOf(const cmd::Json& entry) {
  const auto port = static_cast<uint16_t>(entry["Port"].Number());
  const std::string host = entry["Address"].Text();
  return port == 0 ? host : JoinHostPort(host, port);
}

std::string VerdictOf(const cmd::Json& entry) {
  if (entry["Healthy"].IsTrue()) return "passing";
  const std::string why = WhyChecksFail(entry["Checks"]);
  return why.empty() ? "pending" : why;
}

int ShowService(JobClient& client, const ServiceOptions& options) {
  const auto entries = client.Get(
      PathOf("service", options.name, options.passing ? "?passing=true" : ""));
  if (!entries) return 1;
  if (entries->Items().empty()) {
    return client.Fail(
        ErrorCode::kNotFound,
        options.passing
            ? absl::StrCat("no instance of service \"", options.name,
                           "\" passes its checks; `jaco service info ",
                           options.name, "` lists all instances")
            : absl::StrCat("no service \"", options.name,
                           "\" is running; `jaco service list` lists the "
                           "running services"));
  }
  if (!client.wants_table())
    return client.session().PrintBody(entries->Serialize());
  cmd::Rows rows = {{"ADDRESS", "JOB", "ALLOCATION", "NODE", "TAGS", "HEALTH"}};
  for (const cmd::Json& one : entries->Items()) {
    rows.push_back({AddressOf(one), one["JobID"].Text(),
                    cmd::ShortId(one["AllocID"]), cmd::ShortId(one["NodeID"]),
                    cmd::Joined(one["Tags"]), VerdictOf(one)});
  }
  AddNamespaceColumn(entries->Items(), rows);
  return client.Say(cmd::Columns(rows));
}

}  // namespace

void AddCatalogCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<ServiceOptions>();
  line.Group("service",
             "Look up the services of running jobs (service discovery)");
  AddNamespaced(line, "service list", "List the services and their tags",
                "service list", ListServices)
      .Output();
  AddNamespaced(line, "service info",
                "List the addresses of a service, with their health",
                "service info web --passing", WithOptions(options, ShowService))
      .Required("name", &options->name, "Exact service name")
      .Flag("--passing", &options->passing,
            "List only instances whose health checks pass")
      .Output();
}

}  // namespace jaco::jobs::cli
