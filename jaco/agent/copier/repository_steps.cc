// The steps that use a repository and pause no tasks.

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "jaco/agent/copier/attribute_digest.h"
#include "jaco/agent/copier/confined_tool.h"
#include "jaco/agent/copier/disk_space.h"
#include "jaco/agent/copier/repository.h"
#include "jaco/agent/copier/snapshots.h"
#include "jaco/agent/copier/steps.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/program/run_program.h"
#include "jaco/jobs/model/volume.pb.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::agent::copier {
namespace {

constexpr char kClusterBackupFile[] = "cluster.backup";
constexpr size_t kForgetBatchMax = 1000;

// Runs the command-line client against this node's server.
absl::StatusOr<std::string> RunClient(const Worker& worker,
                                      std::vector<std::string> arguments,
                                      const std::string& passphrase = "") {
  std::error_code ignored;
  std::string path =
      FindTool("jaco", std::filesystem::read_symlink("/proc/self/exe", ignored)
                           .parent_path()
                           .native());
  if (path.empty()) {
    const auto installed = FindProgram(worker, "jaco");
    if (!installed.ok()) return installed;
    path = *installed;
  }
  arguments.insert(arguments.begin(), "jaco");
  std::vector<std::string> variables = {
      "JACO_SOCKET=" + worker.order().server_socket(),
      "JACO_BACKUP_PASSPHRASE=" + passphrase};
  // The client needs the same libraries as this program.
  if (const char* const libraries = getenv("LD_LIBRARY_PATH"))
    variables.push_back(absl::StrCat("LD_LIBRARY_PATH=", libraries));
  const auto result = env::RunProgram(
      {.path = path,
       .arguments = arguments,
       .variables = variables,
       .watch = [&] {
         const absl::Status status = worker.Sleep(Duration());
         return status.ok() ? CheckSpace(worker, worker.order().volume_dir())
                            : status;
       }});
  if (!result.ok()) return result.status();
  if (result->succeeded) return result->output;
  return absl::UnknownError("cannot back up the cluster: " + result->errors);
}

// The files are still worth having, so a difference is only a warning.
void CompareAttributes(Worker& worker, const Backup& backup,
                       const std::string& restored) {
  if (!backup.attributes.has_value()) return;
  const auto found = DigestAttributes(restored);
  if (found.ok() && found->hash == backup.attributes->hash) return;
  const uint64_t expected = backup.attributes->count;
  std::string what = "differ from the original's";
  if (!found.ok()) {
    what = absl::StrCat("could not be checked: ", found.status().message());
  } else if (found->count < expected) {
    what = absl::StrCat(
        "are incomplete: ", expected - found->count, " of ", expected,
        " were not in the backup or were refused by the disk of ",
        worker.order().node_name(),
        ", and a file without its ACL may be open to its whole group");
  }
  worker.Warn(absl::StrCat("the extended attributes and ACLs of volume ",
                           backup.snapshot.volume().name(), " ", what));
}

// Returns true if the backup has holes, and restic can leave them unwritten.
// restic 0.14 cannot.
bool SkipsHoles(const Worker& worker, const Backup& backup) {
  if (backup.hole_bytes == 0) return false;
  bool has_option = false;
  const auto look = [&](absl::string_view line) {
    has_option |= absl::StrContains(line, "--sparse");
  };
  const auto exit = RunConfined(
      worker, {.arguments = {"restic", "restore", "--help"}, .on_line = look});
  return exit.ok() && has_option;
}

// restic 0.14 reports no progress, so the disk's free space stands in for it.
absl::Status RestoreOne(Worker& worker, Repository& repository,
                        const Backup& backup, const std::string& target,
                        uint64_t free_before) {
  const std::string& disk = worker.order().volume_dir();
  const std::string top = "/" + backup.snapshot.volume().directory();
  Tool tool = {
      .arguments = {"restore", backup.snapshot.id(), "--no-lock", "--verify",
                    "--include", top, "--target", worker.Scratch()},
      .writable = {worker.Scratch()},
      .watch = [&] {
        worker.SetProgress(free_before -
                           std::min(free_before, FreeBytes(disk)));
        return CheckSpace(worker, disk);
      }};
  if (SkipsHoles(worker, backup)) tool.arguments.emplace_back("--sparse");
  absl::Status status = repository.Restore(tool);
  if (status.ok()) status = ReplaceDirectory(worker.Scratch() + top, target);
  // Even --sparse fills the holes that follow data within one of restic's
  // chunks.
  return status.ok() && backup.hole_bytes > 0 ? PunchHoles(worker, target)
                                              : status;
}

int64_t WallClockMs() {
  return Nanoseconds(absl::GetCurrentTimeNanos()).milliseconds();
}

// The check is long, and its lock would block backups, also for 30 minutes
// after this node has failed. A backup that ends meanwhile can cause a false
// error.
absl::Status VerifyData(Repository& repository, const Backups& all,
                        const std::string& read_option) {
  const Tool check = {{"check", "--no-lock", read_option}};
  const absl::Status status = repository.Run(check);
  if (!absl::IsUnknown(status)) return status;
  const auto after = repository.List();
  const auto is_same = [](const Backup& a, const Backup& b) {
    return a.snapshot.id() == b.snapshot.id();
  };
  return !after.ok() || absl::c_equal(all, *after, is_same)
             ? status
             : repository.Run(check);
}

absl::Status DeleteSnapshots(Repository& repository,
                             std::vector<std::string> ids) {
  absl::Status status;
  while (status.ok() && !ids.empty()) {
    Tool forget = {{"forget"}};
    for (; !ids.empty() && forget.arguments.size() <= kForgetBatchMax;
         ids.pop_back())
      forget.arguments.push_back(ids.back());
    status = repository.Run(forget);
  }
  if (status.ok()) status = repository.Run({{"prune"}});
  return status.ok() ? repository.Sync() : status;
}

}  // namespace

// The client verifies the backup, and creates the file only if it is complete.
absl::Status BackUpCluster(Worker& worker, Repository& repository) {
  const auto cluster = RunClient(worker, {"cluster", "status", "-o", "json"});
  if (!cluster.ok()) return cluster.status();
  const std::string scratch = worker.Scratch();
  absl::Status status =
      RunClient(worker,
                {"backup", "--output",
                 absl::StrCat(scratch, "/", kClusterBackupFile)},
                repository.passphrase())
          .status();
  std::string draft;
  if (status.ok())
    status =
        repository.WriteDraft({.arguments = {"--force", kClusterBackupFile},
                               .readable = {scratch},
                               .directory = scratch},
                              draft);
  if (!status.ok()) return status;
  return repository.Commit(draft,
                           absl::StrCat(kClusterTag, ",", kClusterIdTag,
                                        JsonField(*cluster, "cluster_id")));
}

absl::Status RestoreVolumes(Worker& worker, Repository& repository) {
  const auto all = repository.List();
  if (!all.ok()) return all.status();
  jobs::VolumeResult& result = worker.result();
  std::map<std::string, Backup> targets;
  uint64_t skipped_bytes = 0;
  for (const auto& item : worker.step().items()) {
    const auto backup = ChooseBackup(*all, worker.step(), item);
    if (!backup.ok()) return backup.status();
    targets[worker.PathOf(item.volume().directory())] = *backup;
    result.set_bytes_total(result.bytes_total() + backup->snapshot.bytes());
    if (SkipsHoles(worker, *backup)) skipped_bytes += backup->hole_bytes;
    *result.add_snapshots() = backup->snapshot;
  }
  absl::c_stable_sort(
      *result.mutable_snapshots(),
      [](const auto& a, const auto& b) { return a.unix_ms() > b.unix_ms(); });
  const std::string& disk = worker.order().volume_dir();
  const uint64_t free_before = FreeBytes(disk);
  absl::Status status =
      CheckSpace(worker, disk, result.bytes_total() - skipped_bytes);
  for (const auto& [target, backup] : targets) {
    if (status.ok())
      status = RestoreOne(worker, repository, backup, target, free_before);
    if (status.ok()) CompareAttributes(worker, backup, target);
  }
  return status.ok() ? SyncDisk(disk) : status;
}

absl::Status ListBackups(Worker& worker, Repository& repository) {
  const auto all = repository.List();
  if (!all.ok()) return all.status();
  AddListed(*all, worker.step(), worker.result());
  if (worker.step().kind() == jobs::COPY_KIND_OPEN)
    *worker.result().mutable_changes() = ChangesOf(*all, {}, {});
  return absl::OkStatus();
}

// The check comes first, so that a corrupt backup does not displace a good one.
absl::Status CheckBackups(Worker& worker, Repository& repository) {
  auto all = repository.List();
  if (!all.ok()) return all.status();
  const jobs::BackupRepository& row = worker.step().repository();
  const std::string option = ReadDataOption(*all, worker.step());
  const absl::Status checked = VerifyData(repository, *all, option);
  for (const char* error :
       {"repository contains errors", "LoadIndex returned errors"}) {
    if (absl::StrContains(checked.message(), error))
      worker.result().set_found_damage(true);
  }
  if (!checked.ok()) return checked;
  worker.result().set_has_read_part(option != kReadAllData);
  all = repository.List();  // The check may have taken hours.
  if (!all.ok()) return all.status();
  *worker.result().mutable_changes() =
      ChangesOf(*all, row, ExpiredSnapshots(*all, row, WallClockMs()));
  AddListed(*all, worker.step(), worker.result());
  return absl::OkStatus();
}

absl::Status PruneBackups(Worker& worker, Repository& repository) {
  const auto all = repository.List();
  if (!all.ok()) return all.status();
  const jobs::BackupRepository& row = worker.step().repository();
  if (!ChangesOf(*all, row, {}).lost().empty())
    return absl::DataLossError(
        "backups have disappeared since the check, so nothing was pruned; "
        "check the repository again");
  // The servers still expect the backups that have expired since the check.
  const std::set<uint32_t> expected(row.backup_ids().begin(),
                                    row.backup_ids().end());
  std::vector<std::string> expired = ExpiredSnapshots(*all, row, WallClockMs());
  std::erase_if(expired, [&](const std::string& id) {
    return expected.contains(jobs::ShortBackupId(id));
  });
  const absl::Status status = DeleteSnapshots(repository, expired);
  if (status.ok()) return status;
  return {status.code(),
          absl::StrCat("the backups are intact, but pruning has failed: ",
                       status.message())};
}

}  // namespace jaco::agent::copier
