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

using jobs::files::ExamineMount;
using jobs::files::LoneDatabase;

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
// Symbolic links can lead to the mount, so only the journal's name is certain.
bool HasJournalInContainer(const Worker& worker,
                           const jobs::OuterMount& mount) {
  const std::string bundle =
      ControlPath(worker.order().root(), mount.allocation_id(), mount.task()) +
      "/bundle";
  const std::string name =
      mount.target().substr(mount.target().rfind('/') + 1) + "-journal";
  bool is_found = false;
  for (const char* files : {"/overlay/diff", "/rootfs"}) {
    const absl::Status listed =
        ListFiles(bundle + files, 0, [&](const ListedFile& file) {
          is_found |=
              file.name == name && jobs::files::IsHotJournal(file.parent, name);
          return absl::OkStatus();
        });
    if (listed.ok()) break;
  }
  return is_found;
}

absl::Status CannotCopyDatabase(const jobs::OuterMount& mount,
                                const char* why) {
  return absl::FailedPreconditionError(absl::StrCat(
      "the database file ", mount.target(), " of ", mount.task(),
      " is mounted on its own and ", why, "; mount its directory instead"));
}

}  // namespace

absl::Status CheckSqliteLogs(const Worker& worker,
                             const std::vector<std::string>& paths) {
  for (const jobs::OuterMount& one : MountsOfVolumes(worker, paths)) {
    const LoneDatabase state =
        ExamineMount(worker.PathOf(one.directory()), one.subpath());
    if (state == LoneDatabase::kUsesLog)
      return CannotCopyDatabase(
          one, "in WAL mode, so a copy may lack its latest writes");
    if (state != LoneDatabase::kNone && one.is_in_other_mount())
      return CannotCopyDatabase(
          one, "has its journal in another mount, which a copy would lack");
  }
  return absl::OkStatus();
}

absl::Status CheckSqliteJournals(const Worker& worker,
                                 const std::vector<std::string>& paths) {
  for (const jobs::OuterMount& one : MountsOfVolumes(worker, paths)) {
    const LoneDatabase state =
        ExamineMount(worker.PathOf(one.directory()), one.subpath());
    if (state == LoneDatabase::kCommitting)
      return CannotCopyDatabase(
          one, "stays in the middle of a commit or locked exclusively");
    if (state == LoneDatabase::kUnlocked && HasJournalInContainer(worker, one))
      return CannotCopyDatabase(
          one,
          "has an unfinished commit, which the service must roll back first");
  }
  // The service may have been placed after the mounts were listed.
  for (const std::string& path : paths) {
    if (ExamineMount(path, "") == LoneDatabase::kCommitting)
      return absl::FailedPreconditionError(
          "an SQLite file stays in the middle of a commit or locked "
          "exclusively; mount its directory instead");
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
