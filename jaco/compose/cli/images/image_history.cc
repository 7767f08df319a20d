#include "jaco/compose/cli/images/image_history.h"

#include <cstdint>
#include <filesystem>
#include <fstream>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "jaco/base/error.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/jobs/files/tree.h"

namespace jaco::compose::cli {
namespace {

std::string ExactImageOf(const cmd::Json& job, const std::string& service) {
  for (const cmd::Json& task : ServiceTasksOf(job)) {
    if (task["Name"].Text() != service) continue;
    const jobs::Upload build = BuildOfTask(task);
    return build.digests().empty() ? task["Config"]["image_digest"].Text()
                                   : build.digests(0);
  }
  return "";
}

// Returns an empty path if the user has no directory for caches.
std::filesystem::path PathOfBuildRecord(const cmd::CliWorld& world,
                                        const ComposeBuild& build,
                                        const std::string& cluster) {
  const auto home = world.environment("HOME");
  const std::string cache = world.environment("XDG_CACHE_HOME")
                                .value_or(home ? *home + "/.cache" : "");
  if (cache.empty()) return {};
  const ComposeRecipe& recipe = build.recipe;
  return absl::StrCat(
      cache, "/jaco/builds/",
      jobs::files::HashText(absl::StrJoin(
          {build.image, recipe.context, recipe.dockerfile, recipe.target,
           recipe.platform, cluster, recipe.dockerfile_inline},
          "\n")));
}

std::optional<BuildRecord> ReadBuildRecord(const std::filesystem::path& path) {
  std::ifstream file(path);
  BuildRecord record;
  int64_t unix_ms = 0;
  if (!(file >> record.manifest >> record.config >> unix_ms >>
        record.arguments) ||
      !record.config.starts_with("sha256:"))
    return std::nullopt;
  record.time = absl::FromUnixMillis(unix_ms);
  return record;
}

}  // namespace

absl::Time DeployedSince(jobs::cli::JobClient& client,
                         const cmd::Json& deployed,
                         const std::string& service) {
  const std::string image = ExactImageOf(deployed, service);
  const cmd::Json history = client.GetIfAllowed(
      jobs::cli::PathOf("job", deployed["ID"].Text(), "/versions"));
  absl::Time since = cmd::TimeOf(deployed["SubmitTime"]);
  for (const cmd::Json& version : history["Versions"].Items()) {
    if (ExactImageOf(version, service) != image) break;
    since = cmd::TimeOf(version["SubmitTime"]);
  }
  return since;
}

cmd::Json TaskWithBuild(const cmd::Json& job, const std::string& service,
                        const std::set<std::string>& names) {
  cmd::Json found;
  for (const cmd::Json& task : ServiceTasksOf(job)) {
    if (names.contains(task["Config"]["image"].Text()) &&
        !BuildOfTask(task).digests().empty() &&
        (found.IsNull() || task["Name"].Text() == service))
      found = task;
  }
  return found;
}

jobs::Upload BuildOfTask(const cmd::Json& task) {
  jobs::Upload image;
  image.set_kind(jobs::Upload::KIND_IMAGE);
  for (const cmd::Json& upload : task["Uploads"].Items()) {
    if (upload["Type"].Text() != "image") continue;
    for (const cmd::Json& one : upload["Digests"].Items())
      image.add_digests(one.Text());
  }
  return image;
}

std::string HashOfArguments(const ComposeBuild& build) {
  return jobs::files::HashText(
      absl::StrJoin(build.recipe.args, "\n", absl::PairFormatter("=")));
}

absl::Status RecordBuild(const cmd::CliWorld& world, const ComposeBuild& build,
                         const std::string& cluster,
                         const std::vector<LocalBlob>& image) {
  const std::filesystem::path path = PathOfBuildRecord(world, build, cluster);
  std::error_code ignored;
  std::filesystem::create_directories(path.parent_path(), ignored);
  std::ofstream file(path);
  file << image[0].digest << " " << image[1].digest << " "
       << absl::ToUnixMillis(absl::Now()) << " " << HashOfArguments(build)
       << "\n";
  if (file.flush()) return absl::OkStatus();
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat("cannot record the build in \"", path.string(),
                   "\"; set $XDG_CACHE_HOME to a writable directory"));
}

std::optional<BuildRecord> LatestBuild(const cmd::CliWorld& world,
                                       const ComposeBuild& build,
                                       const std::string& cluster) {
  const auto shared = ReadBuildRecord(PathOfBuildRecord(world, build, ""));
  const auto own = ReadBuildRecord(PathOfBuildRecord(world, build, cluster));
  return own && (!shared || own->time > shared->time) ? own : shared;
}

bool IsNewerBuild(jobs::cli::JobClient& client, const cmd::Json& deployed,
                  const cmd::Json& task, const BuildRecord& record) {
  return record.manifest != BuildOfTask(task).digests(0) &&
         record.time > DeployedSince(client, deployed, task["Name"].Text());
}

}  // namespace jaco::compose::cli
