#include "jaco/compose/cli/services/scheduled_runs.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "jaco/compose/cli/services/service_jobs.h"

namespace jaco::compose::cli {

ScheduledRuns::ScheduledRuns(jobs::cli::JobClient* client,
                             const cmd::Json& stack)
    : client_(*client),
      stack_(stack["ID"].Text()),
      has_schedules_(MentionsSchedule(stack)) {}

std::optional<std::vector<cmd::Json>> ScheduledRuns::Allocations() {
  std::vector<cmd::Json> allocations;
  if (!has_schedules_) return allocations;
  auto entries = ListServiceJobs(client_, stack_, {});
  if (!entries) return std::nullopt;
  // The IDs of a schedule's runs sort by time.
  absl::c_reverse(*entries);
  std::map<std::string, size_t> counts;
  const auto known = std::exchange(finished_, {});
  for (const cmd::Json& entry : *entries) {
    const std::string id = entry["ID"].Text();
    const std::string schedule = entry["ParentID"].Text();
    if (schedule.empty() || ++counts[schedule] > kRunsMax) continue;
    const auto list =
        known.contains(id)
            ? known.at(id)
            : client_.GetIfAny(jobs::cli::PathOf("job", id, "/allocations"));
    if (!list) return std::nullopt;
    if (entry["Status"].Text() == "dead") finished_[id] = *list;
    for (const cmd::Json& one : list->Items()) allocations.push_back(one);
  }
  return allocations;
}

}  // namespace jaco::compose::cli
