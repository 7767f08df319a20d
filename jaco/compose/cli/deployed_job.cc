#include "jaco/compose/cli/deployed_job.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jaco::compose::cli {

std::vector<cmd::Json> ServiceTasksOf(const cmd::Json& job) {
  std::vector<cmd::Json> tasks;
  for (const cmd::Json& group : job["TaskGroups"].Items()) {
    for (const cmd::Json& task : group["Tasks"].Items()) tasks.push_back(task);
  }
  return tasks;
}

bool HasContainers(const cmd::Json& job) {
  return std::ranges::any_of(ServiceTasksOf(job), [](const cmd::Json& task) {
    return task["Driver"].Text() == "docker";
  });
}

std::set<std::string> NamedVolumesOf(const cmd::Json& job) {
  std::set<std::string> sources;
  for (const cmd::Json& task : ServiceTasksOf(job)) {
    for (const cmd::Json& mount : task["Config"]["mount"].Items()) {
      if (mount["type"].Text() == "volume")
        sources.insert(mount["source"].Text());
    }
  }
  return sources;
}

bool NamesVolume(const std::set<std::string>& sources,
                 const std::string& name) {
  return std::ranges::any_of(sources, [&name](const std::string& source) {
    const std::pair<absl::string_view, absl::string_view> ends =
        absl::StrSplit(source, absl::MaxSplits("${NOMAD_ALLOC_INDEX}", 1));
    if (ends.first == source) return source == name;
    absl::string_view slot = name;
    return absl::ConsumePrefix(&slot, ends.first) &&
           absl::ConsumeSuffix(&slot, ends.second) && !slot.empty() &&
           slot.find_first_not_of("0123456789") == slot.npos;
  });
}

}  // namespace jaco::compose::cli
