#include "jaco/compose/cli/images/deployed_images.h"

#include <map>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/compose/loader/scope.h"
#include "jaco/compose/mesh/bind_sources.h"
#include "jaco/jobs/cli/output/command_tables.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/mounts.h"

namespace jaco::compose::cli {
namespace {

jobs::Container ImageOfParts(const cmd::Json& digest, const cmd::Json& user,
                             const cmd::Json& volumes,
                             const std::vector<cmd::Json>& checks) {
  jobs::Container image;
  image.set_image_digest(digest.Text());
  image.set_image_user(user.Text());
  for (const cmd::Json& one : volumes.Items())
    image.add_image_volumes(one.Text());
  for (const cmd::Json& check : checks) {
    for (const auto& [key, value] : check.Members())
      jobs::SetValue(key, value.Text(), image.mutable_image_healthcheck());
  }
  return image;
}

bool HasVolumeAtOrAbove(const cmd::Json& config, const std::string& path) {
  return absl::c_any_of(config["mount"].Items(), [&](const cmd::Json& mount) {
    return mount["type"].Text() == "volume" &&
           jobs::IsWithin(path, mount["target"].Text());
  });
}

void AddDeployedMounts(const cmd::Json& task, jobs::Container& container) {
  const auto add = [&](const std::string& source, const std::string& target,
                       bool read_only) {
    jobs::Mount& mount = *container.add_mounts();
    mount.set_source(source);
    mount.set_target(target);
    mount.set_read_only(read_only);
  };
  for (const cmd::Json& one : task["Config"]["mount"].Items())
    add(one["source"].Text(), one["target"].Text(), one["readonly"].IsTrue());
  for (const cmd::Json& one : task["VolumeMounts"].Items())
    add(one["Volume"].Text(), one["Destination"].Text(),
        one["ReadOnly"].IsTrue());
  for (const cmd::Json& one : task["Config"]["volumes"].Items()) {
    std::vector<std::string> parts = absl::StrSplit(one.Text(), ':');
    parts.resize(3);
    add(parts[0], parts[1], parts[2].starts_with("ro"));
  }
}

}  // namespace

cmd::Json ConfigOfService(const cmd::Json& job, const std::string& service) {
  for (const cmd::Json& task : ServiceTasksOf(job)) {
    if (task["Name"].Text() == service) return task["Config"];
  }
  return {};
}

jobs::Container ImageOfConfig(const cmd::Json& config) {
  return ImageOfParts(config["image_digest"], config["image_user"],
                      config["image_volumes"],
                      config["image_healthcheck"].Items());
}

jobs::Container ImageOfResult(const cmd::Json& result) {
  return ImageOfParts(result["Digest"], result["User"], result["Volumes"],
                      {result["Healthcheck"]});
}

std::map<std::string, jobs::Container> DeployedContainersOf(
    const cmd::Json& job) {
  std::map<std::string, jobs::Container> containers;
  for (const cmd::Json& task : ServiceTasksOf(job)) {
    jobs::Container& container = containers[task["Name"].Text()];
    AddDeployedMounts(task, container);
    for (const cmd::Json& one : task["Config"]["inner_volumes"].Items())
      container.add_inner_volumes(one.Text());
  }
  return containers;
}

std::string FormatImages(const cmd::Json& job, const std::string& service) {
  cmd::Rows rows = {{"SERVICE", "IMAGE", "DIGEST"}};
  for (const cmd::Json& task : ServiceTasksOf(job)) {
    const std::string digest = task["Config"]["image_digest"].Text();
    if (!digest.empty() && (service.empty() || task["Name"].Text() == service))
      rows.push_back(
          {task["Name"].Text(), task["Config"]["image"].Text(), digest});
  }
  return jobs::cli::Section("Images of " + job["ID"].Text(),
                            rows.size() == 1 ? "" : cmd::Columns(rows));
}

std::string WhyRollbackHidesData(const cmd::Json& current,
                                 const cmd::Json& target) {
  for (const cmd::Json& task : ServiceTasksOf(target)) {
    const cmd::Json old = task["Config"];
    const cmd::Json config = ConfigOfService(current, task["Name"].Text());
    if (ImageOfConfig(old).ByteSizeLong() > 0) continue;
    for (const cmd::Json& volume : config["image_volumes"].Items()) {
      const std::string path = WithoutDots(volume.Text());
      if (!HasVolumeAtOrAbove(config, path) || HasVolumeAtOrAbove(old, path))
        continue;
      return absl::StrCat("that revision has no volume for ", path,
                          " of service \"", task["Name"].Text(),
                          "\", which would start without its data; run `jaco "
                          "apply` with the earlier files instead");
    }
  }
  return "";
}

}  // namespace jaco::compose::cli
