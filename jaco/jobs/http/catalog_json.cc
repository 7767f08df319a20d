#include "jaco/jobs/http/catalog_json.h"

#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/http/consul/consul_format.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/values_json.h"
#include "jaco/jobs/model/job_key.h"

namespace jaco::jobs::http {
namespace {

namespace json = boost::json;

const char* CheckStatusName(CheckStatus status) {
  if (status == CHECK_STATUS_PASSING) return "success";
  return status == CHECK_STATUS_FAILING ? "failure" : "pending";
}

// Returns the checks of the service at index `position` in the allocation's
// group.
json::array ChecksValue(const JobTables& tables, const Allocation& allocation,
                        int position) {
  json::array checks;
  if (tables.FindVersion(allocation.version_index()) == nullptr ||
      tables.FindHost(allocation.host_id()) == nullptr) {
    return checks;
  }
  const Group& group = tables.GroupOf(allocation);
  const Service& service = group.services(position);
  for (int i = 0; i < service.checks_size(); ++i) {
    const CheckState& state = StateOf(allocation, group, position, i);
    checks.push_back(json::object{
        {"ID", absl::StrCat(allocation.id(), "-", position, "-", i)},
        {"Check", service.checks(i).name()},
        {"Group", NameOf(allocation)},
        {"Task", service.task()},
        {"Service", ServiceNameOf(allocation, group, position)},
        {"Mode", "healthiness"},
        {"Status", CheckStatusName(state.status())},
        {"Output", state.output()},
        {"Timestamp", state.unix_ms() / 1000}});
  }
  return checks;
}

using TagsByService = std::map<std::string, std::set<std::string>>;

// Returns the tags of each service that has instances, keyed by namespace.
std::map<std::string, TagsByService> TagsOf(const JobTables& tables,
                                            const NamespaceFilter& namespaces,
                                            const std::string& prefix,
                                            const std::string& datacenter) {
  std::map<std::string, TagsByService> tags;
  const auto& all = tables.index().services;
  for (auto it = all.lower_bound(prefix);
       it != all.end() && it->first.starts_with(prefix); ++it) {
    for (const Instance& one : InstancesOf(tables, it->first)) {
      if (!datacenter.empty() && one.datacenter() != datacenter) continue;
      const std::string name_space(NamespaceOf(one.job_id()));
      if (!namespaces.HasJob(one.job_id())) continue;
      tags[name_space][it->first].insert(one.tags().begin(), one.tags().end());
    }
  }
  return tags;
}

json::array ConsulsChecks(const JobTables& tables, const Allocation& allocation,
                          const Instance& instance) {
  json::array checks;
  checks.push_back(ConsulOverallCheck(instance));
  for (const json::value& check :
       ChecksValue(tables, allocation, static_cast<int>(instance.position()))) {
    checks.push_back(ConsulCheck(
        instance, check.at("ID").as_string(), check.at("Check").as_string(),
        check.at("Status") == "success", check.at("Output").as_string()));
  }
  return checks;
}

}  // namespace

std::string EncodeServices(const JobTables& tables,
                           const NamespaceFilter& namespaces,
                           const std::string& prefix) {
  json::array rows;
  for (const auto& [name_space, all] : TagsOf(tables, namespaces, prefix, "")) {
    json::array services;
    for (const auto& [name, tags] : all) {
      services.push_back(
          json::object{{"ServiceName", name}, {"Tags", TextsValue(tags)}});
    }
    rows.push_back(json::object{{"Namespace", name_space},
                                {"Services", std::move(services)}});
  }
  return json::serialize(rows);
}

std::string EncodeInstance(const JobTables& tables,
                           const Allocation& allocation,
                           const Instance& instance) {
  return json::serialize(json::object{
      {"ID", instance.id()},
      {"ServiceName", instance.name()},
      {"Namespace", std::string(NamespaceOf(instance.job_id()))},
      {"NodeID", instance.host_id()},
      {"Datacenter", instance.datacenter()},
      {"JobID", std::string(JobIdOf(instance.job_id()))},
      {"AllocID", instance.allocation_id()},
      {"Tags", TextsValue(instance.tags())},
      {"Address", instance.address()},
      {"Port", instance.port()},
      {"CreateIndex", allocation.create_index()},
      {"ModifyIndex", allocation.modify_index()},
      {"Healthy", instance.healthy()},
      {"Checks", ChecksValue(tables, allocation,
                             static_cast<int>(instance.position()))}});
}

std::string EncodeChecks(const JobTables& tables,
                         const Allocation& allocation) {
  if (IsFinished(allocation)) return "{}";
  json::object checks;
  for (int i = 0; i < tables.GroupOf(allocation).services_size(); ++i) {
    for (const json::value& check : ChecksValue(tables, allocation, i)) {
      checks[check.at("ID").as_string()] = check;
    }
  }
  return json::serialize(checks);
}

std::string EncodeCatalog(const JobTables& tables,
                          const NamespaceFilter& namespaces,
                          const std::string& datacenter) {
  TagsByService merged;
  for (auto& [name_space, all] : TagsOf(tables, namespaces, "", datacenter)) {
    for (auto& [name, tags] : all) merged[name].merge(tags);
  }
  json::object services;
  for (const auto& [name, tags] : merged) {
    services[name] = TextsValue(tags);
  }
  return json::serialize(services);
}

std::string EncodeHealth(const JobTables& tables, const Allocation& allocation,
                         const Instance& instance) {
  json::object entry =
      ConsulHealthEntry(instance, ConsulsChecks(tables, allocation, instance));
  json::object& service = entry["Service"].as_object();
  service["CreateIndex"] = allocation.create_index();
  service["ModifyIndex"] = allocation.modify_index();
  return json::serialize(entry);
}

std::string EncodeHealthChecks(const JobTables& tables,
                               const Allocation& allocation,
                               const Instance& instance,
                               const std::string& state) {
  std::string rows;
  for (const json::value& check : ConsulsChecks(tables, allocation, instance)) {
    if (state != "any" && check.at("Status") != state.c_str()) continue;
    absl::StrAppend(&rows, rows.empty() ? "" : ",", json::serialize(check));
  }
  return rows;
}

}  // namespace jaco::jobs::http
