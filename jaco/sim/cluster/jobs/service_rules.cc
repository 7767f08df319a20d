#include "jaco/sim/cluster/jobs/service_rules.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/random_jobs.h"

namespace jaco::sim {
namespace {

bool HasCheckWithLimit(const jobs::Group& group, uint32_t at_least) {
  return absl::c_any_of(group.services(), [&](const jobs::Service& service) {
    return absl::c_any_of(service.checks(), [&](const jobs::Check& check) {
      return check.restart_limit() >= at_least;
    });
  });
}

// These rules follow only the first template of the first task, and only if it
// has one of these destinations. RunnerModel checks all templates.
bool IsFollowedTemplate(const std::string& path) {
  return path == kConfigKey || path == kWatchedService;
}

const jobs::Template* TemplateOf(const jobs::Group& group) {
  return group.tasks(0).templates().empty() ? nullptr
                                            : &group.tasks(0).templates(0);
}

}  // namespace

void ServiceRules::Fail(absl::string_view invariant,
                        const std::string& allocation, absl::string_view what) {
  findings_.Report(invariant,
                   absl::StrCat("allocation ", allocation, " ", what));
}

void ServiceRules::OnAllocation(const jobs::Allocation& allocation,
                                Instant now) {
  if (!jobs::IsLive(allocation)) withdrawn_.try_emplace(allocation.id(), now);
  const jobs::Group& group = tables_.GroupOf(allocation);
  if (group.update().health_check() == jobs::HEALTH_CHECK_TASK_STATES ||
      group.migrate().health_check() == jobs::HEALTH_CHECK_TASK_STATES)
    ignored_checks_.insert(allocation.id());
  for (const jobs::Task& task : group.tasks()) {
    for (const jobs::Template& one : task.templates()) {
      if (!IsFollowedTemplate(one.destination()) &&
          !absl::StrContains(one.text(), "nomadVar") &&
          !absl::StrContains(one.text(), "with secret"))
        processes_.AllowStops(allocation.id());
    }
  }
  if (allocation.healthy() && HasCheckWithLimit(group, 0) &&
      !ignored_checks_.contains(allocation.id()) &&
      !has_passed_.contains(allocation.id())) {
    Fail("task_health", allocation.id(),
         "is healthy, but none of its checks has passed");
  }
}

void ServiceRules::OnStart(const agent::ProcessId& id,
                           const agent::ProcessSpec& spec, Instant now) {
  const ProcessRules::Task task(id.allocation, id.task);
  Process& process =
      running_[task] = {.program = spec.args.front(), .since = now};
  if (!spec.files.empty() && IsFollowedTemplate(spec.files.front().path))
    process.file = spec.files.front();
  const auto before = outdated_.extract(task);
  if (!before.empty() && before.mapped() == spec.files.front().bytes) {
    Fail("task_config", id.allocation,
         "was restarted although its template output did not change");
  }
}

bool ServiceRules::OnStop(const agent::ProcessId& id, Instant now) {
  const auto process = running_.find({id.allocation, id.task});
  if (process == running_.end() || !processes_.IsStopUnexpected(id))
    return false;
  const jobs::Allocation& allocation = *tables_.FindAllocation(id.allocation);
  const jobs::Group& group = tables_.GroupOf(allocation);
  if (process->second.file.has_value() &&
      TemplateOf(group)->change_mode() == jobs::CHANGE_MODE_RESTART) {
    outdated_[process->first] = process->second.file->bytes;
    if (group.tasks_size() > 1) processes_.AllowStops(id.allocation);
    return true;
  }
  if (!jobs::IsLive(allocation) && !jobs::IsFinished(allocation) &&
      !allocation.no_shutdown_delay() &&
      now - withdrawn_.at(id.allocation) <
          Nanoseconds(group.shutdown_delay_ns())) {
    Fail("task_delay", id.allocation, "was stopped within its shutdown_delay");
  }
  return false;
}

void ServiceRules::OnWrite(const agent::ProcessId& id,
                           const agent::TaskFile& file) {
  if (!IsFollowedTemplate(file.path)) return;
  At(id).file = file;
  At(id).has_read_it = false;
}

void ServiceRules::OnAnswer(const agent::ProcessId& id, bool passed) {
  if (passed) has_passed_.insert(id.allocation);
  const jobs::Allocation* allocation = tables_.FindAllocation(id.allocation);
  if (!passed && allocation != nullptr &&
      HasCheckWithLimit(tables_.GroupOf(*allocation), 1)) {
    processes_.AllowStops(id.allocation);
  }
}

bool ServiceRules::NeedsConfig() const {
  return std::any_of(tables_.allocations().begin(), tables_.allocations().end(),
                     [this](const auto& row) {
                       const jobs::Template* one =
                           TemplateOf(tables_.GroupOf(row.second));
                       return jobs::IsLive(row.second) && one != nullptr &&
                              one->destination() == kConfigKey;
                     });
}

// Once the cluster has settled, every live allocation is healthy.
std::string ServiceRules::Mismatch(const std::string& config) const {
  std::set<std::string> serving;
  for (const auto& [id, one] : tables_.allocations()) {
    if (!jobs::IsLive(one)) continue;
    for (const jobs::Service& service : tables_.GroupOf(one).services()) {
      if (service.name() == kWatchedService) serving.insert(id);
    }
  }
  for (const auto& [task, process] : running_) {
    if (!process.file.has_value()) continue;
    const std::string& text = process.file->bytes;
    const std::set<std::string> listed =
        absl::StrSplit(text, ' ', absl::SkipEmpty());
    if (process.file->path == kConfigKey ? text != config : listed != serving) {
      return absl::StrCat(task.first, " has an old ", process.file->path, ": ",
                          text);
    }
    const jobs::Group& group =
        tables_.GroupOf(*tables_.FindAllocation(task.first));
    if (!process.has_read_it &&
        TemplateOf(group)->change_mode() != jobs::CHANGE_MODE_NOOP) {
      return absl::StrCat(task.first, " was not notified of its new ",
                          process.file->path);
    }
  }
  return "";
}

}  // namespace jaco::sim
