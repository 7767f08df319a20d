#include "jaco/compose/cli/binds/bind_mount.h"

#include "absl/strings/str_cat.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/jobs/cli/transfer/import.h"
#include "jaco/jobs/files/tree.h"

namespace jaco::compose::cli {

cmd::Json DeployedMount::Option(absl::string_view name) const {
  const auto blocks = json["volume_options"].Items();
  return blocks.empty() ? cmd::Json() : blocks[0][name];
}

std::string DeployedMount::DigestOf(const std::string& path) const {
  for (const cmd::Json& upload : task["Uploads"].Items()) {
    const auto digests = upload["Digests"].Items();
    const std::string destination = upload["Destination"].Text();
    if (!digests.empty() && !destination.empty() &&
        jobs::files::IsInScope(path, destination))
      return digests[0].Text();
  }
  return "";
}

std::vector<DeployedMount> DeployedMountsOf(const cmd::Json& job) {
  std::vector<DeployedMount> mounts;
  for (const cmd::Json& task : ServiceTasksOf(job)) {
    for (const cmd::Json& mount : task["Config"]["mount"].Items())
      mounts.push_back({task, mount});
  }
  return mounts;
}

std::set<std::string> BindVolumesOf(const cmd::Json& job) {
  std::set<std::string> sources;
  for (const DeployedMount& mount : DeployedMountsOf(job)) {
    // Below feature level 10, a mount has no project.
    const bool has_signs = mount.Option("owned_by_user").IsTrue() ||
                           mount.json["readonly"].IsTrue();
    if (!mount.Option("project").IsNull() ||
        (has_signs && jobs::cli::IsNamedLikeBind(mount.source())))
      sources.insert(mount.source());
  }
  return sources;
}

std::string BindMount::AddUpload(absl::string_view purpose,
                                 const std::string& digest) const {
  jobs::Upload& upload = *task->add_uploads();
  upload.add_digests(digest);
  upload.set_destination(
      absl::StrCat("uploads/", purpose, "-",
                   jobs::files::HashText(mount->target()).substr(0, 12)));
  return upload.destination();
}

std::string BindMount::FormerDigest() const {
  if (before.IsWritableCopy()) return before.DigestOf(before.source());
  if (before.source() != mount->source()) return "";
  return before.DigestOf(before.Option("former_seed").Text());
}

std::vector<BindMount> MountsOfVolume(
    jobs::Job& job, const std::string& volume,
    const std::vector<DeployedMount>& deployed) {
  std::vector<BindMount> mounts;
  for (jobs::Group& group : *job.mutable_groups()) {
    for (jobs::Task& task : *group.mutable_tasks()) {
      if (!task.has_container()) continue;
      for (jobs::Mount& mount : *task.mutable_container()->mutable_mounts()) {
        if (mount.source() == volume && !mount.project().empty())
          mounts.push_back({&group, &task, &mount});
      }
    }
  }
  for (BindMount& one : mounts) {
    for (const DeployedMount& old : deployed) {
      if (old.task["Name"].Text() == one.task->name() &&
          old.json["target"].Text() == one.mount->target())
        one.before = old;
    }
  }
  return mounts;
}

}  // namespace jaco::compose::cli
