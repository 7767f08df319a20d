#include "jaco/cmd/repair/doctor_host.h"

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
#include <optional>
#include <system_error>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/time/clock.h"
#include "jaco/app/config/server_options.h"
#include "jaco/cmd/config/local_host.h"
#include "jaco/cmd/daemon/etcd_files.h"
#include "jaco/cmd/daemon/running_settings.h"
#include "jaco/env/posix/posix_file_system.h"
#include "jaco/net/unix_socket.h"

namespace jaco::cmd {
namespace {

using Severity = server::Problem::Severity;

// Returns the durations of a series of syncs in `directory`, in ascending
// order, or nothing if a file cannot be created there. Uses an unnamed file,
// which leaves nothing behind.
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

// Checks the sync latency of the disk. A leader steps down if its log stalls
// for an election timeout.
void DiagnoseSyncLatency(const Config& config, const std::string& directory,
                         Findings* findings) {
  const std::vector<absl::Duration> times = TimeSyncs(directory);
  if (times.empty()) {
    return findings->problems.push_back(
        {Severity::kNote, "not_checked",
         "disk latency was not measured: cannot create a file in " + directory,
         ""});
  }
  const absl::Duration median = times[times.size() / 2];
  const std::string said =
      absl::StrFormat("a sync in %s takes %.1f ms (slowest of %d: %.1f ms)",
                      directory, absl::ToDoubleMilliseconds(median),
                      times.size(), absl::ToDoubleMilliseconds(times.back()));
  const absl::Duration timeout =
      absl::Nanoseconds(config.raft.election_timeout.nanoseconds());
  if (median < absl::Milliseconds(20) && times.back() < timeout / 2)
    return findings->good.push_back(said);
  findings->problems.push_back({Severity::kWarning, "slow_disk",
                                said + ": every write waits for a sync",
                                "move data_dir to a faster or dedicated disk, "
                                "or raise election_timeout_ms"});
}

void DiagnoseFileSystem(const std::string& directory, Findings* findings) {
  struct statfs files = {};
  if (statfs(directory.c_str(), &files) != 0) return;
  const auto type = static_cast<uint64_t>(files.f_type);
  if (type == TMPFS_MAGIC || type == RAMFS_MAGIC) {
    findings->problems.push_back(
        {Severity::kWarning, "volatile_disk",
         directory + " is in memory: a reboot loses all data and votes",
         "move data_dir to a persistent disk"});
  } else if (type == NFS_SUPER_MAGIC || type == SMB2_SUPER_MAGIC ||
             type == CIFS_SUPER_MAGIC) {
    findings->problems.push_back(
        {Severity::kWarning, "network_disk",
         directory + " is on a network file system, where locks and syncs may "
                     "be unreliable",
         "move data_dir to a local disk"});
  }
}

void ReportDrift(const char* process, const char* unit,
                 std::optional<SettingsDrift> drift, Findings* findings) {
  if (!drift) return;
  // A reload applies this setting without a new record.
  std::erase(drift->changed, "log_level");
  if (drift->changed.empty()) {
    return findings->good.push_back(
        absl::StrCat(process, " runs with the current settings"));
  }
  findings->problems.push_back(
      {Severity::kWarning, "settings_changed",
       absl::StrCat(process, " (process ", drift->pid,
                    ") has not applied these changes of ",
                    absl::StrJoin(drift->paths, " and "), ": ",
                    absl::StrJoin(drift->changed, ", ")),
       absl::StrCat("`systemctl restart ", unit, "`; tasks keep running")});
}

}  // namespace

void DiagnoseRunningSettings(const Config& config, const std::string& socket,
                             Findings* findings) {
  const auto server = socket.empty() ? std::nullopt : DriftOfServer(socket);
  ReportDrift("the server", "jacod", server, findings);
  // A restart of the server's unit also restarts an outdated agent.
  const bool follows_server = server && !server->changed.empty();
  ReportDrift("the agent", follows_server ? "jacod" : "jaco-agent",
              DriftOfAgent(config), findings);
}

// A systemd credential is reported as not checked, because only the service can
// read it.
void DiagnoseConfiguredFiles(const Config& config, Findings* findings) {
  env::PosixFileSystem files;
  for (const absl::Status& status :
       {net::CheckUnixSocket(config.unix_socket, config.socket_group),
        ReadBootstrapKey(config, files).status(), CheckEtcdFiles(config.etcd),
        ServerOptionsOf(config, 0, files, LocalHost()).status()}) {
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
           "fix the error, then run `jacod --check`"});
    }
  }
  for (const std::string& warning : config.warnings) {
    findings->problems.push_back({Severity::kWarning, "settings", warning, ""});
  }
}

// If the data directory does not exist yet, checks its nearest existing parent.
void DiagnoseDisk(const Config& config, Findings* findings) {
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
             " contains secrets and is accessible to all users of this host",
         absl::StrCat("`chmod o= ", config.data_dir, "`")});
  }
  DiagnoseFileSystem(directory, findings);
  DiagnoseSyncLatency(config, directory, findings);
  const std::filesystem::space_info space =
      std::filesystem::space(directory, error);
  if (error) return;
  if (const auto problem = server::DiskProblem(config.node_name, space.capacity,
                                               space.available)) {
    return findings->problems.push_back(*problem);
  }
  findings->good.push_back(
      absl::StrCat("the disk has ", server::FormatByteSize(space.available),
                   " free of ", server::FormatByteSize(space.capacity)));
}

void DiagnoseClock(Findings* findings) {
  timex clock = {};
  const int state = adjtimex(&clock);
  if (state < 0) return;
  if (state != TIME_ERROR) {
    findings->good.emplace_back("the clock is synchronised");
    return;
  }
  findings->problems.push_back(
      {Severity::kNote, "clock_free",
       "the clock of this host is not synchronised; the expiry of tokens and "
       "certificates depends on it",
       "`timedatectl set-ntp true`"});
}

}  // namespace jaco::cmd
