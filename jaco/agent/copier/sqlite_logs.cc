#include "jaco/agent/copier/sqlite_logs.h"

#include <cstdint>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/copier/file_versions.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/jobs/files/lone_database.h"
#include "jaco/jobs/model/volume.pb.h"

namespace jaco::agent::copier {
namespace {

std::vector<jobs::OuterMount> MountsOfVolumes(
    const Worker& worker, const std::vector<std::string>& paths) {
  std::vector<jobs::OuterMount> mounts(worker.step().mounts().begin(),
                                       worker.step().mounts().end());
  for (const jobs::VolumeGrant& grant : worker.order().grants())
    mounts.insert(mounts.end(), grant.mounts().begin(), grant.mounts().end());
  std::erase_if(mounts, [&](const jobs::OuterMount& one) {
    return !absl::c_linear_search(paths, worker.PathOf(one.directory()));
  });
  return mounts;
}

// A container's own files are in an overlay, or in a copy of its image.
bool HasJournalInContainer(const Worker& worker,
                           const jobs::OuterMount& mount) {
  const std::string bundle =
      ControlPath(worker.order().root(), mount.allocation_id(), mount.task()) +
      "/bundle";
  return jobs::files::HasHotJournal(bundle + "/overlay/diff", mount.target()) ||
         jobs::files::HasHotJournal(bundle + "/rootfs", mount.target());
}

absl::Status CannotCopyDatabase(const jobs::OuterMount& mount,
                                const char* why) {
  return absl::FailedPreconditionError(absl::StrCat(
      "the SQLite file ", mount.target(), " of ", mount.task(),
      " is mounted on its own and ", why, "; mount its directory instead"));
}

}  // namespace

absl::Status CheckSqliteLogs(const Worker& worker,
                             const std::vector<std::string>& paths) {
  for (const jobs::OuterMount& one : MountsOfVolumes(worker, paths)) {
    if (jobs::files::IsWalDatabase(worker.PathOf(one.directory()),
                                   one.subpath()))
      return CannotCopyDatabase(
          one, "in WAL mode, so a copy may lack its latest writes");
  }
  return absl::OkStatus();
}

absl::Status CheckSqliteJournals(const Worker& worker,
                                 const std::vector<std::string>& paths) {
  for (const jobs::OuterMount& one : MountsOfVolumes(worker, paths)) {
    if (jobs::files::IsCommitting(worker.PathOf(one.directory()),
                                  one.subpath()))
      return CannotCopyDatabase(
          one, "stays in the middle of a commit or locked exclusively");
    if (HasJournalInContainer(worker, one))
      return CannotCopyDatabase(
          one,
          "has an unfinished commit, which the service must roll back first");
  }
  return absl::OkStatus();
}

absl::StatusOr<int64_t> BeginLivePass(const Worker& worker,
                                      const std::vector<std::string>& paths) {
  const absl::Status status = CheckSqliteLogs(worker, paths);
  if (!status.ok()) return status;
  auto settled_ns = FlushVolumes(paths);
  if (settled_ns.ok() && !CheckSqliteJournals(worker, paths).ok()) return 0;
  return settled_ns;
}

}  // namespace jaco::agent::copier
