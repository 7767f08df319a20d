#include "jaco/jobs/cli/host_commands.h"

#include <algorithm>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_devices.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/cli/output/command_tables.h"
#include "jaco/jobs/cli/output/command_usage.h"
#include "jaco/jobs/client/command_client.h"

namespace jaco::jobs::cli {
namespace {

std::string EligibilityOf(const cmd::Json& host) {
  return host["Drain"].IsTrue() ? "draining"
                                : host["SchedulingEligibility"].Text();
}

// Returns the resources in use on each node, keyed by node ID.
std::map<std::string, Load> LoadsOf(const cmd::Json& allocations) {
  std::map<std::string, Load> loads;
  for (const cmd::Json& one : allocations.Items()) {
    if (!HasEnded(one)) loads[one["NodeID"].Text()].Add(one);
  }
  return loads;
}

// Returns the used and total CPU, memory and disk, such as "500/8000 MHz".
std::vector<std::string> SharesOf(const Load& load, const cmd::Json& host) {
  const cmd::Json all = host["NodeResources"];
  return {
      absl::StrCat(load.cpu_mhz, "/", all["Cpu"]["CpuShares"].Number(), " MHz"),
      absl::StrCat(load.memory_mb, "/", all["Memory"]["MemoryMB"].Number(),
                   " MB"),
      absl::StrCat(load.disk_mb, "/", all["Disk"]["DiskMB"].Number(), " MB")};
}

// Returns one line for each driver or mesh that cannot run tasks.
std::string FormatLacks(const cmd::Json& hosts) {
  std::vector<std::string> lines;
  for (const cmd::Json& host : hosts.Items()) {
    for (const auto& [name, driver] : host["Drivers"].Members()) {
      if (driver["Healthy"].IsTrue()) continue;
      lines.push_back(
          cmd::Line(host["Name"].Text(), " gets no ", name,
                    " tasks: ", driver["HealthDescription"].Text()));
    }
    const std::string why = host["Mesh"]["Unavailable"].Text();
    if (why.empty()) continue;
    lines.push_back(
        cmd::Line(host["Name"].Text(), " gets no mesh tasks: ", why));
  }
  std::ranges::sort(lines);
  return lines.empty() ? "" : "\n" + cmd::FirstLines(lines);
}

int ListHosts(JobClient& client) {
  const auto hosts = client.Hosts();
  if (!hosts) return 1;
  if (!client.wants_table())
    return client.session().PrintBody(hosts->Serialize());
  if (hosts->Items().empty()) {
    return client.Say(
        "No node has an agent. `jaco node list` shows the servers.\n");
  }
  client.UseNamespace("*");
  const auto all =
      client.Get("/v1/allocations?resources=true&task_states=false");
  if (!all) return 1;
  std::map<std::string, Load> loads = LoadsOf(*all);
  cmd::Rows rows = {{"NAME", "ID", "DATACENTER", "STATUS", "ELIGIBILITY",
                     "ALLOCATIONS", "CPU", "MEMORY"}};
  for (const cmd::Json& host : hosts->Items()) {
    const Load& load = loads[host["ID"].Text()];
    const std::vector<std::string> shares = SharesOf(load, host);
    rows.push_back({host["Name"].Text(), cmd::ShortId(host["ID"]),
                    host["Datacenter"].Text(), host["Status"].Text(),
                    EligibilityOf(host), absl::StrCat(load.allocations),
                    shares[0], shares[1]});
  }
  std::sort(rows.begin() + 1, rows.end());
  return client.Say(cmd::Columns(rows) + FormatLacks(*hosts));
}

void AddMeshRows(const cmd::Json& mesh, cmd::Rows& rows) {
  if (mesh.IsNull()) return;
  const std::string why = mesh["Unavailable"].Text();
  rows.push_back({"Mesh:", why.empty() ? "healthy" : why});
  if (mesh["Subnet"].Text().empty()) return;
  rows.push_back({"Mesh subnet:", mesh["Subnet"].Text()});
  rows.push_back({"Mesh endpoint:", mesh["Endpoint"].Text()});
  rows.push_back({"Ingress:", mesh["Ingress"].IsTrue() ? "yes" : "no"});
}

std::string FormatHostHead(const cmd::Json& host, const Load& load) {
  const std::vector<std::string> shares = SharesOf(load, host);
  cmd::Rows rows = {
      {"Name:", host["Name"].Text()},
      {"ID:", host["ID"].Text()},
      {"Address:", host["Attributes"]["unique.network.ip-address"].Text()},
      {"Datacenter:", host["Datacenter"].Text()},
      {"Node pool:", host["NodePool"].Text()},
      {"Class:", host["NodeClass"].Text()},
      {"Status:", host["Status"].Text()},
      {"Eligibility:", EligibilityOf(host)}};
  if (const cmd::Json drain = host["DrainStrategy"]; !drain.IsNull()) {
    const bool endless = drain["Deadline"].Number() == 0;
    rows.push_back(
        {"Deadline:", endless ? "none" : cmd::Moment(drain["ForceDeadline"])});
  }
  for (const auto& [name, driver] : host["Drivers"].Members()) {
    rows.push_back({absl::StrCat("Driver ", name, ":"),
                    driver["Healthy"].IsTrue()
                        ? "healthy"
                        : driver["HealthDescription"].Text()});
  }
  AddMeshRows(host["Mesh"], rows);
  rows.insert(
      rows.end(),
      {{"CPU:", shares[0]}, {"Memory:", shares[1]}, {"Disk:", shares[2]}});
  return cmd::Columns(rows);
}

// Formats the attributes under the names that constraints use.
std::string FormatAttributes(const cmd::Json& host) {
  cmd::Rows rows;
  for (const auto& [name, value] : host["Attributes"].Members()) {
    rows.push_back({absl::StrCat("${attr.", name, "}"), value.Text()});
  }
  for (const auto& [name, value] : host["Meta"].Members()) {
    rows.push_back({absl::StrCat("${meta.", name, "}"), value.Text()});
  }
  return cmd::Columns(rows);
}

std::string FormatHostVolumes(const cmd::Json& host) {
  cmd::Rows rows = {{"NAME", "ID", "ACCESS", "PATH"}};
  for (const auto& [name, volume] : host["HostVolumes"].Members()) {
    rows.push_back({name, cmd::ShortId(volume["ID"]),
                    volume["ReadOnly"].IsTrue() ? "read-only" : "read-write",
                    volume["Path"].Text()});
  }
  return rows.size() == 1 ? "" : cmd::Columns(rows);
}

std::string FormatHostNetworks(const cmd::Json& host) {
  cmd::Rows rows;
  for (const auto& [name, network] : host["HostNetworks"].Members()) {
    rows.push_back({name, network["CIDR"].Text()});
  }
  return cmd::Columns(rows);
}

std::string FormatHostEvents(const cmd::Json& host) {
  cmd::Rows rows;
  for (const cmd::Json& event : host["Events"].Items()) {
    rows.push_back({cmd::Moment(event["Timestamp"]), event["Message"].Text()});
  }
  return cmd::Columns(rows);
}

int ShowHost(JobClient& client, const std::string& name) {
  const auto found = client.FindHost(name);
  if (!found) return 1;
  const std::string id = (*found)["ID"].Text();
  const auto host = client.Get(PathOf("node", id));
  if (!host) return 1;
  const auto all = client.Get(PathOf("node", id, "/allocations"));
  if (!all) return 1;
  if (!client.wants_table()) {
    return client.session().PrintBody(
        JsonObject({{"Node", *host}, {"Allocations", *all}}));
  }
  const auto report =
      HealthReport::Fetch(client, "?namespace=*&replicas=true&node_id=" + id);
  return client.Say(absl::StrCat(
      FormatHostHead(*host, LoadsOf(*all)[id]),
      Section("Measured usage", FetchHostUsage(client, *host)),
      Section("Allocations", FormatAllocations(*all, absl::Now(), report)),
      Section("Devices", FormatHostDevices(*host, *all)),
      Section("Volumes", FormatHostVolumes(*host)),
      Section("Host networks", FormatHostNetworks(*host)),
      Section("Events", FormatHostEvents(*host)),
      Section("Attributes", FormatAttributes(*host))));
}

}  // namespace

void AddHostCommands(cmd::CommandLine& line) {
  const auto name = std::make_shared<std::optional<std::string>>();
  line.Add("node status",
           "List the nodes that run tasks with their resource usage, or show "
           "one node",
           "node status node-2",
           [name](cmd::CliSession& session) {
             JobClient client(&session);
             return *name ? ShowHost(client, **name) : ListHosts(client);
           })
      .Option("node", name.get(), "Node name or ID prefix")
      .Output();
}

}  // namespace jaco::jobs::cli
