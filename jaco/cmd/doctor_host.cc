#include "jaco/cmd/doctor_host.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/stat.h>
#include <sys/statfs.h>
#include <sys/timex.h>
#include <unistd.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/clock.h"
#include "jaco/cmd/etcd_files.h"
#include "jaco/cmd/server_options.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/net/unix_socket.h"

namespace jaco::cmd {
namespace {

using Severity = server::Problem::Severity;

// The result is ascending, and empty when no file can be made there. The file
// has no name, so nothing is left of it.
std::vector<absl::Duration> TimeSyncs(const std::string& directory) {
  constexpr size_t kSyncs = 50;
  std::vector<absl::Duration> times;
  const int file =
      open(directory.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600);
  if (file < 0) return times;
  const std::string block(4096, 'x');
  const absl::Time limit = absl::Now() + absl::Seconds(2);
  while (times.size() < kSyncs && absl::Now() < limit) {
    const absl::Time begun = absl::Now();
    if (write(file, block.data(), block.size()) < 0 || fdatasync(file) != 0)
      break;
    times.push_back(absl::Now() - begun);
  }
  close(file);
  std::sort(times.begin(), times.end());
  return times;
}

// A leader whose log stalls for an election timeout steps down.
void LookAtSpeed(const Config& config, const std::string& directory,
                 Findings* findings) {
  const std::vector<absl::Duration> times = TimeSyncs(directory);
  if (times.empty()) {
    return findings->problems.push_back(
        {Severity::kNote, "not_checked",
         "the speed of the disk is not measured: no file can be made in " +
             directory,
         ""});
  }
  const absl::Duration median = times[times.size() / 2];
  const std::string said =
      absl::StrFormat("a sync in %s takes %.1f ms, the slowest of %d %.1f ms",
                      directory, absl::ToDoubleMilliseconds(median),
                      times.size(), absl::ToDoubleMilliseconds(times.back()));
  const absl::Duration timeout =
      absl::Nanoseconds(config.raft.election_timeout.nanoseconds());
  if (median < absl::Milliseconds(20) && times.back() < timeout / 2)
    return findings->good.push_back(said);
  findings->problems.push_back({Severity::kWarning, "slow_disk",
                                said + ": every write waits for one",
                                "move data_dir to a faster disk, or one of its "
                                "own; else raise election_timeout_ms"});
}

void LookAtFileSystem(const std::string& directory, Findings* findings) {
  struct statfs files = {};
  if (statfs(directory.c_str(), &files) != 0) return;
  const auto type = static_cast<uint64_t>(files.f_type);
  if (type == TMPFS_MAGIC || type == RAMFS_MAGIC) {
    findings->problems.push_back(
        {Severity::kWarning, "volatile_disk",
         directory + " is in memory: a reboot loses all data and votes",
         "set data_dir to a disk"});
  } else if (type == NFS_SUPER_MAGIC || type == SMB2_SUPER_MAGIC ||
             type == CIFS_SUPER_MAGIC) {
    findings->problems.push_back(
        {Severity::kWarning, "network_disk",
         directory +
             " is on a network's file system, whose locks and syncs may fail",
         "set data_dir to a local disk"});
  }
}

}  // namespace

// systemd shows a credential to the service alone.
void LookAtNamedFiles(const Config& config, Findings* findings) {
  env::PosixFileSystem files;
  for (const absl::Status& status :
       {net::CheckUnixSocket(config.unix_socket, config.socket_group),
        ReadBootstrapKey(config, files).status(), CheckEtcdFiles(config.etcd),
        ServerOptionsOf(config, 0, files).status()}) {
    if (status.ok()) continue;
    if (absl::IsPermissionDenied(status) ||
        absl::StrContains(status.message(), "/run/credentials/")) {
      findings->problems.push_back(
          {Severity::kNote, "not_checked",
           absl::StrCat("not checked: ", status.message()), ""});
    } else {
      findings->problems.push_back(
          {Severity::kBroken, "settings",
           absl::StrCat("jacod will not start: ", status.message()),
           "mend that, then `jacod --check`"});
    }
  }
  for (const std::string& warning : config.warnings) {
    findings->problems.push_back({Severity::kWarning, "settings", warning, ""});
  }
}

// A directory that jacod has yet to make will be where its parent is.
void LookAtDisk(const Config& config, Findings* findings) {
  std::error_code error;
  std::filesystem::path directory = config.data_dir;
  while (!std::filesystem::exists(directory, error) &&
         directory.has_relative_path()) {
    directory = directory.parent_path();
  }
  struct stat info = {};
  if (stat(config.data_dir.c_str(), &info) == 0 &&
      (info.st_mode & S_IRWXO) != 0) {
    findings->problems.push_back(
        {Severity::kWarning, "permissions",
         config.data_dir +
             " is open to all users of this host, and has secrets",
         absl::StrCat("`chmod o= ", config.data_dir, "`")});
  }
  LookAtFileSystem(directory, findings);
  LookAtSpeed(config, directory, findings);
  const std::filesystem::space_info space =
      std::filesystem::space(directory, error);
  if (error) return;
  if (const auto problem = server::DiskProblem(config.node_name, space.capacity,
                                               space.available)) {
    return findings->problems.push_back(*problem);
  }
  findings->good.push_back(
      absl::StrCat("the disk has ", server::RoughBytes(space.available),
                   " left of ", server::RoughBytes(space.capacity)));
}

void LookAtClock(Findings* findings) {
  timex clock = {};
  const int state = adjtimex(&clock);
  if (state < 0) return;
  if (state != TIME_ERROR)
    return findings->good.push_back("the clock is synchronised");
  findings->problems.push_back({Severity::kNote, "clock_free",
                                "nothing synchronises the clock of this host; "
                                "tokens and certificates end by it",
                                "`timedatectl set-ntp true`"});
}

}  // namespace jaco::cmd
