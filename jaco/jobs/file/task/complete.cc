// Derives the settings of a task that depend on several blocks.

#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/file/assembly.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/mounts.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/template/template.h"

namespace jaco::jobs::file {
namespace {

bool SelectsServiceOf(const Group& group, const ServiceQuery& query) {
  return absl::c_any_of(group.services(), [&query](const Service& own) {
    return own.task().empty() && own.name() == query.name &&
           (query.tag.empty() || absl::c_linear_search(own.tags(), query.tag));
  });
}

// In Nomad, a group's service stays listed while one of its tasks restarts.
// Here it becomes unhealthy, which would restart that task again.
void IgnoreHealthOfOwnGroup(const Group& group, Template& one) {
  if (one.change_mode() != CHANGE_MODE_RESTART || one.once() ||
      group.services().empty() || group.services_size() > kServicesMax ||
      one.text().size() > kJobBytesMax) {
    return;
  }
  for (const std::string& query : HealthWatchedBy(one)) {
    if (SelectsServiceOf(group, ServiceQuery(query))) {
      one.add_any_health_queries(query);
    }
  }
}

// A job does not say whether its network is a bridge, an overlay or a macvlan,
// so the operator must confirm that a node's bridge can stand in for it.
void RequireNamedNetwork(const Assembly& assembly, const Setting& mode,
                         Task& task) {
  const std::string key = "network." + task.container().network_name();
  const std::string attribute = "${meta." + key + "}";
  for (const Constraint& one : task.constraints()) {
    if (one.left() == attribute) return;
  }
  Constraint& constraint = *task.add_constraints();
  constraint.set_left(attribute);
  constraint.set_operand("=");
  constraint.set_right("bridge");
  assembly.Warn(mode,
                absl::StrCat("a named network is part of the node's "
                             "bridge; the task runs only on nodes with ",
                             hcl::Quoted(key + "=bridge"), " in node_meta"));
}

// Returns true if connections to the node's port `label` can reach the task.
bool CanReceiveOn(const Task& task, const std::string& label) {
  return !IsContainer(task) || task.container().network_mode() == "host" ||
         absl::c_linear_search(task.container().ports(), label);
}

bool HasUnpublishedPort(const Group& group, const Service& service) {
  const std::string& label = service.port();
  return service.address().empty() &&
         (service.address_mode().empty() || service.address_mode() == "host") &&
         absl::c_any_of(
             group.ports(),
             [&label](const Port& port) { return port.label() == label; }) &&
         absl::c_none_of(group.tasks(), [&label](const Task& task) {
           return CanReceiveOn(task, label);
         });
}

}  // namespace

void CompleteTask(const Assembly& assembly, const Setting& given,
                  Group& group) {
  Task& task = *group.mutable_tasks()->rbegin();
  // Validation refuses a task beyond these limits, which bound the work here.
  if (task.templates_size() > kTemplatesMax ||
      task.container().mounts_size() > kMountsMax) {
    return;
  }
  for (Template& one : *task.mutable_templates()) {
    IgnoreHealthOfOwnGroup(group, one);
  }
  const Setting& config = given.Block("config");
  if (!task.container().network_name().empty()) {
    RequireNamedNetwork(assembly, config.Block("network_mode"), task);
  }
  for (const Mount& mount : task.container().mounts()) {
    if (!LooksLikeNamedVolume(task, mount)) continue;
    assembly.Warn(config.Block("volumes"),
                  hcl::Quoted(mount.source()) +
                      " is a directory that is deleted with the allocation; "
                      "for a named volume, set volume_driver = \"local\"");
  }
}

void WarnOfUnpublishedPorts(const Assembly& assembly, const Setting& given,
                            const Group& group) {
  if (!group.network().mode().empty() || group.tasks().empty() ||
      group.services_size() > kServicesMax) {
    return;
  }
  for (const Service& service : group.services()) {
    if (!HasUnpublishedPort(group, service)) continue;
    assembly.Warn(
        given, absl::StrCat("no container publishes the port of the service ",
                            hcl::Quoted(service.name()), "; add ",
                            hcl::Quoted(service.port()),
                            " to ports in a task's config"));
  }
}

void EnsureMainTask(const Assembly& assembly, const Setting& given,
                    Group& group) {
  if (!absl::c_all_of(group.tasks(),
                      [](const Task& task) { return task.has_lifecycle(); })) {
    return;
  }
  for (Task& task : *group.mutable_tasks()) {
    if (task.lifecycle().hook() != Lifecycle::HOOK_POSTSTART ||
        task.lifecycle().sidecar()) {
      continue;
    }
    task.clear_lifecycle();
    assembly.Warn(given, "the group has no main task, so the poststart task " +
                             hcl::Quoted(task.name()) + " becomes one");
  }
}

}  // namespace jaco::jobs::file
