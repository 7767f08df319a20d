#include "jaco/compose/cli/endpoints.h"

#include <algorithm>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/cli/output/command_tables.h"

namespace jaco::cmd {
namespace {

// Returns the object `text` with the additional member "Service".
Json WithServiceMember(const Json& job, const std::string& group,
                       const std::string& text) {
  return Json::Parse(absl::StrCat(R"({"Service":)",
                                  JsonString(job["ID"].Text() + "/" + group),
                                  ",", text.substr(1)))
      .value_or(Json());
}

bool HasMappedPorts(const Json& group) {
  return std::ranges::any_of(group["Networks"].Items(), [](const Json& one) {
    return one["Mode"].Text() == "mesh" &&
           !(one["DynamicPorts"].Items().empty() &&
             one["ReservedPorts"].Items().empty());
  });
}

// Adds the ports that replicas of `groups` have on their own nodes.
bool AddReplicaPorts(JobClient& client, const Json& job,
                     const std::set<std::string>& groups,
                     std::vector<Json>& ports) {
  if (groups.empty()) return true;
  const auto all = client.GetIfAny(
      PathOf("job", job["ID"].Text(), "/allocations?resources=true"));
  if (!all) return false;
  for (const Json& one : InOrder(*all)) {
    const std::string group = one["TaskGroup"].Text();
    if (HasEnded(one) || !groups.contains(group)) continue;
    for (const Json& port :
         one["AllocatedResources"]["Shared"]["Ports"].Items()) {
      ports.push_back(WithServiceMember(
          job, group,
          JsonObject(
              {{"Published", port["Value"]},
               {"Target", port[port["To"].Number() > 0 ? "To" : "Value"]},
               {"Address", port["HostIP"]},
               {"NodeName", one["NodeName"]}})));
    }
  }
  return true;
}

bool AddIngressState(JobClient& client, ComposeEndpoints& endpoints) {
  if (endpoints.routes.empty() && endpoints.ports.empty()) return true;
  const auto ingress = client.Get("/v1/ingress");
  if (!ingress) return false;
  std::set<std::string> domains;
  for (const Json& route : endpoints.routes)
    domains.insert(route["Domain"].Text());
  for (const Json& one : (*ingress)["Certificates"].Items()) {
    if (domains.contains(one["Domain"].Text()))
      endpoints.certificates.push_back(one);
  }
  endpoints.problems = (*ingress)["Problems"].Items();
  return true;
}

std::vector<std::string> RowOfRoute(const Json& route) {
  return {absl::StrCat(route["TLS"].Text() == "off" ? "http://" : "https://",
                       route["Domain"].Text(), route["Path"].Text()),
          route["Service"].Text(), absl::StrCat(route["Port"].Number())};
}

std::vector<std::string> RowOfPublishedPort(const Json& port) {
  const auto range = [count = port["PortCount"].Number()](const Json& first) {
    return count <= 1
               ? absl::StrCat(first.Number())
               : absl::StrCat(first.Number(), "-", first.Number() + count - 1);
  };
  const std::string address = port["Address"].Text();
  const bool is_ingress = port["NodeName"].IsNull();
  return {absl::StrCat(address, address.empty() ? "" : ":",
                       range(port["Published"]), is_ingress ? "/" : "",
                       port["Protocol"].Text()),
          is_ingress ? "all" : port["NodeName"].Text(), port["Service"].Text(),
          range(port["Target"])};
}

std::vector<std::string> RowOfCertificate(const Json& one) {
  return {one["Domain"].Text(), one["State"].Text(), one["Source"].Text(),
          Moment(one["NotAfter"]), one["Error"].Text()};
}

std::string SectionUnlessEmpty(absl::string_view title, const Rows& rows) {
  return rows.size() == 1 ? "" : Section(title, Columns(rows));
}

std::string JsonListMember(absl::string_view name,
                           const std::vector<Json>& items) {
  if (items.empty()) return "";
  const auto append = [](std::string* out, const Json& one) {
    *out += one.Serialize();
  };
  return absl::StrCat(",", JsonString(name), ":[",
                      absl::StrJoin(items, ",", append), "]");
}

}  // namespace

std::optional<ComposeEndpoints> FetchEndpoints(JobClient& client,
                                               const Json& job,
                                               const std::string& group) {
  ComposeEndpoints endpoints;
  if (job["Stop"].IsTrue()) return endpoints;
  std::set<std::string> mapped;
  for (const Json& one : job["TaskGroups"].Items()) {
    const std::string name = one["Name"].Text();
    if (!group.empty() && name != group) continue;
    for (const Json& route : one["Routes"].Items()) {
      endpoints.routes.push_back(
          WithServiceMember(job, name, route.Serialize()));
    }
    for (const Json& port : one["IngressPorts"].Items()) {
      endpoints.ports.push_back(WithServiceMember(job, name, port.Serialize()));
    }
    if (HasMappedPorts(one)) mapped.insert(name);
  }
  if (!AddIngressState(client, endpoints) ||
      !AddReplicaPorts(client, job, mapped, endpoints.ports)) {
    return std::nullopt;
  }
  return endpoints;
}

std::string FormatEndpoints(const std::vector<ComposeEndpoints>& all) {
  Rows routes = {{"URL", "SERVICE", "TARGET"}};
  Rows ports = {{"PORT", "HOST", "SERVICE", "TARGET"}};
  Rows certificates = {{"DOMAIN", "STATE", "SOURCE", "EXPIRES", "ERROR"}};
  std::set<std::string> problems;
  for (const ComposeEndpoints& endpoints : all) {
    for (const Json& one : endpoints.routes) routes.push_back(RowOfRoute(one));
    for (const Json& one : endpoints.ports)
      ports.push_back(RowOfPublishedPort(one));
    for (const Json& one : endpoints.certificates)
      certificates.push_back(RowOfCertificate(one));
    for (const Json& one : endpoints.problems)
      problems.insert(
          Line(one["NodeName"].Text(), ": ", one["Problem"].Text()));
  }
  return absl::StrCat(SectionUnlessEmpty("Routes", routes),
                      SectionUnlessEmpty("Ports", ports),
                      SectionUnlessEmpty("Certificates", certificates),
                      Section("Problems of the ingress",
                              FirstLines({problems.begin(), problems.end()})));
}

std::string JsonMembersOf(const ComposeEndpoints& endpoints) {
  return absl::StrCat(JsonListMember("Routes", endpoints.routes),
                      JsonListMember("Ports", endpoints.ports),
                      JsonListMember("Certificates", endpoints.certificates),
                      JsonListMember("IngressProblems", endpoints.problems));
}

}  // namespace jaco::cmd
