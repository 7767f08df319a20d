#include "jaco/jobs/cli/catalog_commands.h"

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/host_port.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_client.h"
#include "jaco/jobs/cli/output/command_deployment.h"
#include "jaco/jobs/cli/output/command_tables.h"

namespace jaco::cmd {
namespace {

struct ServiceOptions {
  std::string name;
  bool passing = false;
};

int ListServices(JobClient& client) {
  const auto spaces = client.Get("/v1/services");
  if (!spaces) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(spaces->Serialize());
  Rows rows = {{"NAME", "TAGS"}};
  std::vector<Json> space_of_row;
  for (const Json& space : spaces->Items()) {
    for (const Json& one : space["Services"].Items()) {
      rows.push_back({one["ServiceName"].Text(), Joined(one["Tags"])});
      space_of_row.push_back(space);
    }
  }
  AddNamespaceColumn(space_of_row, rows);
  if (rows.size() > 1) return client.Say(Columns(rows));
  return client.Say(
      "No services. Running jobs register the services in their `service` "
      "blocks.\n");
}

std::string AddressOf(const Json& entry) {
  const auto port = static_cast<uint16_t>(entry["Port"].Number());
  const std::string host = entry["Address"].Text();
  return port == 0 ? host : JoinHostPort(host, port);
}

std::string VerdictOf(const Json& entry) {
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
  Rows rows = {{"ADDRESS", "JOB", "ALLOCATION", "NODE", "TAGS", "HEALTH"}};
  for (const Json& one : entries->Items()) {
    rows.push_back({AddressOf(one), one["JobID"].Text(),
                    ShortId(one["AllocID"]), ShortId(one["NodeID"]),
                    Joined(one["Tags"]), VerdictOf(one)});
  }
  AddNamespaceColumn(entries->Items(), rows);
  return client.Say(Columns(rows));
}

}  // namespace

void AddCatalogCommands(CommandLine& line) {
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

}  // namespace jaco::cmd
