#include "jaco/sim/cluster/jobs/agent/catalog_model.h"

#include <map>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/agent/task_variables.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"

namespace jaco::sim {
namespace {

// `first_check` is the position of the service's first check in its group.
bool PredictInstanceHealth(const jobs::Allocation& allocation,
                           const jobs::Service& service, int first_check) {
  for (int i = first_check; i < first_check + service.checks_size(); ++i) {
    if (i >= allocation.checks_size() ||
        allocation.checks(i).status() != jobs::CHECK_STATUS_PASSING)
      return false;
  }
  return absl::c_all_of(allocation.tasks(), [&](const jobs::TaskState& task) {
    return task.phase() == jobs::TASK_PHASE_RUNNING ||
           (!service.task().empty() && service.task() != task.name());
  });
}

}  // namespace

uint32_t PredictPort(
    const std::string& port,
    const google::protobuf::RepeatedPtrField<jobs::Port>& ports) {
  uint32_t number = 0;
  if (absl::SimpleAtoi(port, &number)) return number;
  const auto found = absl::c_find_if(
      ports, [&](const jobs::Port& one) { return one.label() == port; });
  return found == ports.end() ? 0 : found->number();
}

std::vector<jobs::Instance> PredictInstances(const jobs::Host& node,
                                             const jobs::Allocation& allocation,
                                             const jobs::Job& job,
                                             const jobs::Group& group) {
  std::vector<jobs::Instance> instances;
  if (!ShouldRun(allocation) || allocation.tasks().empty()) return instances;
  int first_check = 0;
  for (const jobs::Service& service : group.services()) {
    std::optional<TaskVariables> variables;
    const auto expand = [&](const std::string& text) {
      if (!absl::StrContains(text, '$')) return text;
      if (!variables.has_value())
        variables.emplace(node, allocation, job, group,
                          jobs::FindTask(group, service.task()));
      return variables->Expand(text);
    };
    jobs::Instance& one = instances.emplace_back();
    one.set_id(absl::StrCat(
        "_nomad-task-", allocation.id(), "-",
        service.task().empty() ? "group-" + group.name() : service.task(), "-",
        service.name(), "-", service.port()));
    one.set_position(static_cast<uint32_t>(instances.size() - 1));
    one.set_name(service.name());
    one.set_allocation_id(allocation.id());
    one.set_job_id(allocation.job_id());
    one.set_host_id(node.id());
    one.set_host_name(node.facts().name());
    one.set_host_address(node.facts().address());
    one.set_datacenter(node.facts().datacenter());
    // The services of generated mesh groups have no published port.
    one.set_address(allocation.mesh_address().empty()
                        ? node.facts().address()
                        : allocation.mesh_address());
    if (!service.address().empty()) one.set_address(expand(service.address()));
    one.set_port(PredictPort(service.port(), allocation.ports()));
    const bool canary = allocation.canary() && !service.canary_tags().empty();
    for (const std::string& tag :
         canary ? service.canary_tags() : service.tags())
      one.add_tags(expand(tag));
    one.set_healthy(PredictInstanceHealth(allocation, service, first_check));
    first_check += service.checks_size();
  }
  return instances;
}

std::vector<jobs::Instance> PredictCatalog(const jobs::JobTables& tables) {
  std::map<uint64_t, const jobs::Allocation*> by_age;
  for (const auto& [id, one] : tables.allocations()) {
    if (ShouldRun(one)) by_age[one.serial()] = &one;
  }
  std::vector<jobs::Instance> all;
  for (const auto& [serial, one] : by_age) {
    const jobs::Host* node = tables.FindHost(one->host_id());
    if (node == nullptr) continue;
    for (jobs::Instance& instance : PredictInstances(
             *node, *one, tables.VersionOf(*one).job(), tables.GroupOf(*one)))
      all.push_back(std::move(instance));
  }
  return all;
}

}  // namespace jaco::sim
