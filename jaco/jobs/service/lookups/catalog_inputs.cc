#include "jaco/jobs/service/lookups/catalog_inputs.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "jaco/base/hash.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/switches.h"
#include "jaco/jobs/service/lookups/input_mark.h"
#include "jaco/jobs/state/catalog.h"

namespace jaco::jobs {
namespace {

constexpr size_t kNodeCatalogBytesMax = 8 << 20;

uint64_t MarkOfServices(const JobTables& tables) {
  uint64_t mark = 0;
  for (const auto& [name, service] : tables.index().services)
    mark = Murmur3(name, {service.mark, mark}).low;
  return mark;
}

// A team's own node sees only these namespaces.
std::set<absl::string_view> NamespacesOn(const JobTables& tables,
                                         const Host& host) {
  std::set<absl::string_view> names;
  for (const auto& [serial, one] : tables.IndexOfHost(host.id()).unfinished)
    names.insert(NamespaceOf(one->job_id()));
  return names;
}

// An agent below level 8 runs only jobs of the default namespace, and would mix
// the instances of all others into their templates.
void UpdateInstances(const JobTables& tables, const Host& host, Input& input) {
  const bool knows_namespaces =
      FindValue(host.facts().attributes(), kAgentLevel) != nullptr;
  const bool sees_all = host.bound_pool().empty();
  std::set<absl::string_view> visible;
  if (!sees_all) visible = NamespacesOn(tables, host);
  const auto& services = tables.index().services;
  const auto service = services.find(input.name());
  uint64_t mark = service == services.end() ? 0 : service->second.mark;
  for (const absl::string_view name : visible) mark ^= Murmur3(name).low;
  // The marks differ, so that an upgraded agent gets the other instances.
  if (!ChangeMark(input, knows_namespaces ? mark : ~mark)) return;
  for (Instance& instance : InstancesOf(tables, input.name())) {
    const absl::string_view name_space = NamespaceOf(instance.job_id());
    if ((knows_namespaces || name_space == kDefaultNamespace) &&
        (sees_all || visible.contains(name_space)))
      *input.add_instances() = std::move(instance);
  }
}

void UpdateNodeList(const JobTables& tables, Input& input) {
  uint64_t mark = 0;
  for (const auto& [id, host] : tables.hosts())
    mark = Murmur3(id, {host.modify_index(), mark}).low;
  if (!ChangeMark(input, mark)) return;
  std::multimap<std::string, const Host*> by_name;
  for (const auto& [id, host] : tables.hosts()) {
    if (IsReady(host)) by_name.emplace(host.facts().name(), &host);
  }
  for (const auto& [name, host] : by_name) {
    Instance& entry = *input.add_instances();
    entry.set_host_id(host->id());
    entry.set_host_name(name);
    entry.set_host_address(host->facts().address());
    entry.set_datacenter(host->facts().datacenter());
    *entry.mutable_meta() = host->facts().meta();
  }
}

}  // namespace

const CatalogInputs::ServiceTags& CatalogInputs::TagsOf(const JobTables& tables,
                                                        const std::string& name,
                                                        uint64_t mark) {
  const auto [entry, is_new] = tags_.try_emplace(name);
  ServiceTags& tags = entry->second;
  if (!is_new && tags.mark == mark) return tags;
  tags = {mark, {}};
  for (const Instance& one : InstancesOf(tables, name)) {
    tags.by_namespace[std::string(NamespaceOf(one.job_id()))].insert(
        one.tags().begin(), one.tags().end());
  }
  return tags;
}

void CatalogInputs::UpdateServiceList(const JobTables& tables, Input& input) {
  const auto& services = tables.index().services;
  if (!ChangeMark(input, MarkOfServices(tables))) return;
  std::erase_if(tags_,
                [&](const auto& one) { return !services.contains(one.first); });
  for (const auto& [name, service] : services) {
    const auto& all = TagsOf(tables, name, service.mark).by_namespace;
    const auto tags = all.find(input.name());
    if (tags == all.end()) continue;
    Instance& entry = *input.add_instances();
    entry.set_name(name);
    entry.mutable_tags()->Add(tags->second.begin(), tags->second.end());
  }
}

void CatalogInputs::Update(const JobTables& tables, const Host& host,
                           Input& input) {
  if (input.kind() == Input::KIND_SERVICE)
    return UpdateInstances(tables, host, input);
  if (input.kind() == Input::KIND_SERVICES)
    return UpdateServiceList(tables, input);
  UpdateNodeList(tables, input);
}

void AddNodeCatalog(const JobTables& tables, const Host& host,
                    const Lookup& lookup, Work& work) {
  std::set<absl::string_view> wanted(lookup.catalog_namespaces().begin(),
                                     lookup.catalog_namespaces().end());
  if (wanted.empty()) return;
  work.set_shares_catalog(tables.config().task_api() == kSwitchOn);
  uint64_t mark = MarkOfServices(tables);
  if (!host.bound_pool().empty()) {
    const auto asked = std::exchange(wanted, {});
    for (const absl::string_view name : NamespacesOn(tables, host)) {
      if (asked.contains("*") || asked.contains(name)) wanted.insert(name);
    }
    for (const absl::string_view name : wanted) mark ^= Murmur3(name).low;
  }
  Input input;
  input.set_mark(lookup.catalog_mark());
  if (!ChangeMark(input, mark)) return;
  for (const auto& [name, service] : tables.index().services) {
    for (Instance& one : InstancesOf(tables, name)) {
      if (wanted.contains("*") || wanted.contains(NamespaceOf(one.job_id())))
        *input.add_instances() = std::move(one);
    }
  }
  input.set_too_large(input.ByteSizeLong() > kNodeCatalogBytesMax);
  if (input.too_large()) input.clear_instances();
  *work.add_inputs() = std::move(input);
}

}  // namespace jaco::jobs
