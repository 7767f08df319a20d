#include "jaco/resources/job/catalog_commands.h"

#include <cstdint>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/base/host_port.h"
#include "jaco/resources/job/command_client.h"
#include "jaco/resources/job/command_deployment.h"
#include "jaco/resources/job/command_words.h"

namespace jaco::cmd {
namespace {

struct ServiceOptions {
  std::string name;
  bool passing = false;
};

int List(CliSession& session) {
  JobClient client(&session);
  const auto spaces = client.Get("/v1/services");
  if (!spaces) return 1;
  if (!client.wants_table()) return session.PrintBody(spaces->Serialize());
  Rows rows = {{"NAME", "TAGS"}};
  for (const Json& space : spaces->Items()) {
    for (const Json& one : space["Services"].Items()) {
      rows.push_back({one["ServiceName"].Text(), Joined(one["Tags"])});
    }
  }
  if (rows.size() > 1) return client.Say(Columns(rows));
  return client.Say(
      "No services. A job that runs has those of its `service` "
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

int Show(JobClient& client, const ServiceOptions& options) {
  const auto entries = client.Get(
      PathOf("service", options.name, options.passing ? "?passing=true" : ""));
  if (!entries) return 1;
  if (entries->Items().empty()) {
    return client.Fail(
        ErrorCode::kNotFound,
        options.passing
            ? absl::StrCat("no copy of a service \"", options.name,
                           "\" passes its checks; `jaco service info ",
                           options.name, "` lists all copies")
            : absl::StrCat("no service \"", options.name,
                           "\" runs; `jaco service list` has those that do"));
  }
  if (!client.wants_table())
    return client.session().PrintBody(entries->Serialize());
  Rows rows = {{"ADDRESS", "JOB", "ALLOCATION", "NODE", "TAGS", "HEALTH"}};
  for (const Json& one : entries->Items()) {
    rows.push_back({AddressOf(one), one["JobID"].Text(),
                    ShortId(one["AllocID"]), ShortId(one["NodeID"]),
                    Joined(one["Tags"]), VerdictOf(one)});
  }
  return client.Say(Columns(rows));
}

}  // namespace

void AddCatalogCommands(CommandLine& line) {
  const auto options = std::make_shared<ServiceOptions>();
  line.Group("service", "Find the services of jobs that run");
  line.Add("service list", "List the services and their tags", "service list",
           List)
      .Output();
  line.Add("service info", "List the addresses of a service, with their health",
           "service info web --passing", WithClient(options, Show))
      .Required("name", &options->name, "The service's whole name")
      .Flag("--passing", &options->passing, "Only those whose checks pass")
      .Output();
}

}  // namespace jaco::cmd
