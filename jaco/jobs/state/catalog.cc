#include "jaco/jobs/state/catalog.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/variables.h"

namespace jaco::jobs {
namespace {

bool IsHealthy(const Allocation& allocation, const Group& group, int position) {
  const Service& service = group.services(position);
  for (const TaskState& task : allocation.tasks()) {
    const bool counts = service.task().empty() || service.task() == task.name();
    if (counts && task.phase() != TASK_PHASE_RUNNING) return false;
  }
  for (int i = 0; i < service.checks_size(); ++i) {
    const CheckState& state = StateOf(allocation, group, position, i);
    if (state.status() != CHECK_STATUS_PASSING) return false;
  }
  return true;
}

Instance InstanceOf(const Job& job, const Group& group, int position,
                    const Allocation& allocation, const Host& host) {
  const Service& service = group.services(position);
  Instance instance;
  instance.set_id(absl::StrCat(
      "_nomad-task-", allocation.id(), "-",
      service.task().empty() ? "group-" + group.name() : service.task(), "-",
      service.name(), "-", service.port()));
  instance.set_name(service.name());
  instance.set_allocation_id(allocation.id());
  instance.set_job_id(job.id());
  instance.set_host_id(host.id());
  instance.set_host_name(host.facts().name());
  instance.set_datacenter(host.facts().datacenter());
  instance.set_port(PortOf(service.port(), allocation.ports()));
  instance.set_healthy(IsHealthy(allocation, group, position));
  instance.set_position(static_cast<uint32_t>(position));
  // Build the variables lazily, because that is slow and few strings use them.
  std::optional<Variables> variables;
  const auto filled = [&](const std::string& text) {
    if (text.find("${") == text.npos) return text;
    if (!variables.has_value()) {
      variables.emplace(
          Variables::Place{host.id(), host.facts(), allocation.id(),
                           allocation.slot(), allocation.ports()},
          job, group, FindTask(group, service.task()));
    }
    return variables->Replace(text);
  };
  instance.set_address(service.address().empty() ? host.facts().address()
                                                 : filled(service.address()));
  const bool on_trial = allocation.canary() && !service.canary_tags().empty();
  for (const std::string& tag :
       on_trial ? service.canary_tags() : service.tags()) {
    instance.add_tags(filled(tag));
  }
  return instance;
}

// Appends the allocation's instances of the service `name`, or of all its
// services if `name` is empty.
void AddInstances(const JobTables& tables, const Allocation& allocation,
                  const std::string& name, std::vector<Instance>& instances) {
  const Host* host = tables.FindHost(allocation.host_id());
  if (host == nullptr || !IsLive(allocation) || allocation.tasks().empty()) {
    return;
  }
  const Job& job = tables.VersionOf(allocation).job();
  const Group& group = tables.GroupOf(allocation);
  for (int i = 0; i < group.services_size(); ++i) {
    if (!name.empty() && group.services(i).name() != name) continue;
    instances.push_back(InstanceOf(job, group, i, allocation, *host));
  }
}

}  // namespace

std::vector<Instance> InstancesOf(const JobTables& tables,
                                  const std::string& name) {
  std::vector<Instance> instances;
  const auto service = tables.index().services.find(name);
  if (service == tables.index().services.end()) return instances;
  for (const auto& [serial, allocation] : service->second.live) {
    AddInstances(tables, *allocation, name, instances);
  }
  return instances;
}

std::vector<Instance> InstancesOf(const JobTables& tables,
                                  const Allocation& allocation) {
  std::vector<Instance> instances;
  AddInstances(tables, allocation, "", instances);
  return instances;
}

const CheckState& StateOf(const Allocation& allocation, const Group& group,
                          int service, int check) {
  for (int i = 0; i < service; ++i) check += group.services(i).checks_size();
  return check < allocation.checks_size() ? allocation.checks(check)
                                          : CheckState::default_instance();
}

}  // namespace jaco::jobs
