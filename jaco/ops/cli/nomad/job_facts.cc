#include "jaco/ops/cli/nomad/job_facts.h"

#include <cstddef>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace jaco::cmd::nomad {
namespace {

constexpr size_t kDifferencesShown = 5;

// Of the relative sources, only those of volumes are outside the allocation's
// directory.
void AddContainerData(const Json& config, std::set<std::string>& data) {
  const auto add = [&data](const std::string& source, bool is_volume) {
    if (source.starts_with('/')) {
      data.insert("the host path " + source);
    } else if (is_volume && !source.empty()) {
      data.insert("the Docker volume " + source);
    }
  };
  for (const Json& volume : config["volumes"].Items()) {
    const std::string text = volume.Text();
    add(text.substr(0, text.find(':')), !config["volume_driver"].IsNull());
  }
  for (const char* key : {"mount", "mounts"}) {
    const Json mounts = config[key];
    for (const Json& mount :
         mounts.IsList() ? mounts.Items() : std::vector{mounts}) {
      const std::string type = mount["type"].Text();
      add(mount["source"].Text(), type.empty() || type == "volume");
    }
  }
}

void AddChanges(const Json& diff, const std::string& path,
                std::vector<std::string>& names) {
  for (const char* key : {"Fields", "Objects", "TaskGroups", "Tasks"}) {
    for (const Json& part : diff[key].Items()) {
      const std::string name = path + part["Name"].Text();
      if (part["Type"].Text() == "None" || name == "Stop") continue;
      const size_t before = names.size();
      if (part["Type"].Text() == "Edited") AddChanges(part, name + ".", names);
      if (names.size() == before) names.push_back(name);
    }
  }
}

}  // namespace

bool IsIdle(const Json& job) {
  const std::string type = job["Type"].Text();
  return job["Stop"].IsTrue() || ((type == "batch" || type == "sysbatch") &&
                                  job["Status"].Text() == "dead");
}

std::vector<std::string> DataOf(const Json& job) {
  std::set<std::string> data;
  for (const Json& group : job["TaskGroups"].Items()) {
    for (const auto& [name, volume] : group["Volumes"].Members()) {
      data.insert("the volume " + volume["Source"].Text());
    }
    const Json disk = group["EphemeralDisk"];
    if (disk["Sticky"].IsTrue() || disk["Migrate"].IsTrue()) {
      data.insert("the sticky disk of the group " + group["Name"].Text());
    }
    for (const Json& task : group["Tasks"].Items()) {
      AddContainerData(task["Config"], data);
    }
  }
  return {data.begin(), data.end()};
}

std::string DifferenceOfJobs(const Json& diff) {
  std::vector<std::string> names;
  AddChanges(diff, "", names);
  if (names.size() <= kDifferencesShown) return absl::StrJoin(names, ", ");
  const size_t more = names.size() - kDifferencesShown;
  names.resize(kDifferencesShown);
  return absl::StrCat(absl::StrJoin(names, ", "), " and ", more, " more");
}

}  // namespace jaco::cmd::nomad
