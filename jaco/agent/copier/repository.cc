#include "jaco/agent/copier/repository.h"

#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/agent/copier/confined_tool.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/agent/copier/disk_space.h"
#include "jaco/agent/copier/peer_calls.h"
#include "jaco/agent/copier/snapshots.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/jobs/model/volume.pb.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::agent::copier {
namespace {

constexpr int kResticIncomplete = 3;
constexpr int kLockAttemptsMax = 5;
constexpr int kCommitAttemptsMax = 720;  // These take about six hours.
constexpr Duration kLockRetryPause = Seconds(3);
constexpr Duration kLockRetryPauseMax = Seconds(30);
// restic renews its lock every 5 minutes, and others remove it after 30.
constexpr absl::Duration kStallMax = absl::Minutes(20);
// restic 0.17 and later retry even a permanent error for 15 minutes.
constexpr Duration kFirstResponseTimeout = Seconds(60);
constexpr uint64_t kCacheSpaceBytesMin = 256 << 20;
// This leaves the connection open, because `restic init` runs it twice.
constexpr char kSftpCommand[] =
    "--option=sftp.command="
    "sh -c 'exec 2>/dev/null; cat <&3 & exec >&3; cat; kill $!; wait; true'";

bool FailedWith(const absl::StatusOr<ToolExit>& exit, absl::string_view text) {
  return exit.ok() && exit->code != 0 && absl::StrContains(exit->errors, text);
}

bool IsLockedOut(const absl::StatusOr<ToolExit>& exit) {
  return FailedWith(exit, "repository is already locked");
}

// An outage also keeps restic from renewing or removing its lock.
bool HasLostLock(const absl::StatusOr<ToolExit>& exit) {
  if (!exit.ok()) return false;
  for (const absl::string_view line : absl::StrSplit(exit->errors, '\n')) {
    // The last form is that of restic 0.17 and later.
    if ((absl::StrContains(line, "to refresh lock") ||
         absl::StrContains(line, "while unlocking") ||
         (absl::StartsWith(line, "Remove(<lock/") &&
          absl::StrContains(line, " failed: "))) &&
        (absl::StrContains(line, "no such file") ||
         absl::StrContains(line, "does not exist")))
      return true;
  }
  return false;
}

std::vector<std::string> EmptyFilesIn(const std::string& directory) {
  // A name is longer while restic writes the file.
  constexpr size_t kFinalNameBytes = 64;
  std::vector<std::string> paths;
  for (const std::string& name : NamesInPath(directory)) {
    const std::string path = absl::StrCat(directory, "/", name);
    struct stat info = {};
    if (name.size() == kFinalNameBytes && lstat(path.c_str(), &info) == 0 &&
        info.st_size == 0)
      paths.push_back(path);
  }
  return paths;
}

// restic does not sync files over SFTP, so a power failure can leave those of
// an unfinished backup empty. One empty index makes all backups unreadable.
void RemoveEmptyFiles(const std::string& repository) {
  for (const char* kind : {"/index", "/snapshots"}) {
    for (const std::string& path : EmptyFilesIn(repository + kind))
      unlink(path.c_str());
  }
}

absl::Status CheckNoSnapshotIsEmpty(const std::string& repository) {
  const auto paths = EmptyFilesIn(repository + "/snapshots");
  if (paths.empty()) return absl::OkStatus();
  return absl::DataLossError(absl::StrCat(
      "the file ", paths[0],
      " is empty, so it holds no backup; remove it, and check again"));
}

}  // namespace

std::string HostedRepository(const Worker& worker, const std::string& name) {
  return worker.PathOf("repositories/" + name);
}

absl::Status MakeHostedRepository(const Worker& worker,
                                  const std::string& name) {
  absl::Status status = MakePrivateDirectory(worker.order().volume_dir());
  status.Update(MakePrivateDirectory(HostedRepository(worker, "")));
  status.Update(MakePrivateDirectory(HostedRepository(worker, name)));
  return status;
}

absl::Status FindRepository(const Worker& worker, const std::string& path) {
  if (path.starts_with(HostedRepository(worker, ""))) RemoveEmptyFiles(path);
  if (access((path + "/config").c_str(), R_OK) == 0) return absl::OkStatus();
  const bool is_absent = errno == ENOENT && access(path.c_str(), F_OK) == 0;
  const std::string cause = env::ErrnoText(errno);
  const std::string place =
      absl::StrCat(path, " on node ", worker.order().node_name());
  if (!is_absent)
    return absl::FailedPreconditionError(
        absl::StrCat("cannot use the directory ", place, ": ", cause,
                     "; create or mount it"));
  if (!NamesInPath(path + "/snapshots").empty())
    return absl::DataLossError(
        absl::StrCat("the repository in ", place, " has lost its config file"));
  return absl::NotFoundError(
      absl::StrCat("there is no repository in ", place,
                   "; check that its disk is mounted, and that all nodes share "
                   "a repository's directory"));
}

absl::Status Repository::Open() {
  if (!IsPlainName(row_.name()) || !secrets_.ParseFromString(row_.secrets()) ||
      passphrase().empty())
    return absl::FailedPreconditionError(
        absl::StrCat("the passphrase of repository ", row_.name(),
                     " is unavailable; add the repository again"));
  absl::Status status = Locate();
  if (status.ok() && !directory_.empty() &&
      worker_.step().kind() == jobs::COPY_KIND_PRUNE)
    return CheckNoSnapshotIsEmpty(directory_);
  if (status.ok() && jobs::AddsBackup(worker_.step().kind()))
    return CheckFreeSpace();
  if (worker_.step().kind() != jobs::COPY_KIND_OPEN ||
      jobs::StatusOf(row_.statuses(), jobs::COPY_KIND_OPEN).success_unix_ms() !=
          0) {
    return status;
  }
  const env::PosixClock clock;
  const Instant start = clock.Now();
  const auto check_time = [&] {
    if (clock.Now() - start < kFirstResponseTimeout) return absl::OkStatus();
    return absl::DeadlineExceededError(absl::StrCat(
        "cannot read repository ", row_.name(), " at ", row_.location(),
        " within a minute; check the address, the bucket's name and the keys"));
  };
  if (status.ok() && !is_on_peer_ && directory_.empty())
    status =
        Run({.arguments = {"cat", "config", "--no-lock"}, .watch = check_time});
  if (!absl::IsNotFound(status)) return status;
  status = Run({{"init"}});
  return status.ok() ? Sync() : status;
}

// A node closes the connection when its disk is almost full. restic removes a
// lock at once if its process was on this node and has exited.
absl::Status Repository::Close(const absl::Status& outcome) {
  // A server is the first to open the repository of another node.
  if (is_on_peer_ && worker_.step().kind() == jobs::COPY_KIND_OPEN &&
      jobs::StatusOf(row_.statuses(), jobs::COPY_KIND_OPEN).success_unix_ms() ==
          0 &&
      absl::StrContains(outcome.message(), " is not installed on node "))
    return {outcome.code(),
            absl::StrCat(outcome.message(),
                         ", or give --open-on-any-node if the repository has "
                         "no backups of a cluster")};
  if (outcome.ok() || !has_lost_connection_) return outcome;
  const absl::Status space = CheckFreeSpace();
  const bool is_full = absl::IsResourceExhausted(space);
  if (space.ok() || is_full) RunOnce({{"unlock"}}).IgnoreError();
  return is_full && absl::IsUnavailable(outcome) ? space : outcome;
}

absl::Status Repository::Locate() {
  const jobs::VolumeStep& step = worker_.step();
  if (!row_.host_id().empty()) {
    is_on_peer_ = step.has_peer();
    if (is_on_peer_) return AskPeer(PeerRequest::KIND_FIND_REPOSITORY);
    directory_ = HostedRepository(worker_, row_.name());
    if (step.kind() == jobs::COPY_KIND_OPEN)
      MakeHostedRepository(worker_, row_.name()).IgnoreError();
  } else if (absl::StartsWith(row_.location(), "/")) {
    directory_ = row_.location();
  }
  if (!directory_.empty()) return FindRepository(worker_, directory_);
  if (!absl::StartsWith(row_.location(), "s3:"))
    return absl::InvalidArgumentError("invalid location of repository " +
                                      row_.name());
  // Without keys, restic would ask a metadata service for the node's own.
  if (*secrets_.access_key_id().c_str() == '\0' ||
      *secrets_.secret_access_key().c_str() == '\0')
    return absl::InvalidArgumentError(
        "an S3 repository needs AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY");
  if (secrets_.ca_certificate().empty()) return absl::OkStatus();
  ca_file_ = worker_.Scratch() + "/ca.pem";
  return ReplaceContents(ca_file_, secrets_.ca_certificate());
}

absl::Status Repository::AskPeer(PeerRequest::Kind kind) const {
  const auto tunnel = CallPeer(worker_, kind);
  return tunnel.ok() ? ReceiveResponse(worker_, tunnel->fd()).status()
                     : tunnel.status();
}

absl::Status Repository::CheckFreeSpace() const {
  if (is_on_peer_) return AskPeer(PeerRequest::KIND_CHECK_SPACE);
  return directory_.empty() ? absl::OkStatus()
                            : CheckSpace(worker_, directory_);
}

absl::Status Repository::Sync() const {
  return is_on_peer_ ? AskPeer(PeerRequest::KIND_SYNC_REPOSITORY)
                     : absl::OkStatus();
}

void Repository::AddAccess(Tool& tool) const {
  std::vector<std::string> first = {"restic"};
  std::string location = row_.location();
  if (is_on_peer_) {
    location = "sftp:peer:.";
    first.emplace_back(kSftpCommand);
  } else if (!directory_.empty()) {
    location = directory_;
    (OnlyReads(worker_.step().kind()) ? tool.readable : tool.writable)
        .push_back(directory_);
  } else if (!ca_file_.empty()) {
    first.push_back("--cacert=" + ca_file_);
    tool.readable.push_back(worker_.Scratch());
  }
  const std::string cache =
      absl::StrCat(worker_.order().root(), kCopierDirectory, "/cache");
  if (MakePrivateDirectory(cache).ok() &&
      FreeBytes(cache) > kCacheSpaceBytesMin) {
    first.insert(first.end(), {"--cache-dir=" + cache, "--cleanup-cache"});
    tool.writable.push_back(cache);
  } else {
    first.emplace_back("--no-cache");
  }
  tool.arguments.insert(tool.arguments.begin(), first.begin(), first.end());
  tool.variables = {"RESTIC_REPOSITORY=" + location,
                    "RESTIC_PASSWORD=" + passphrase(),
                    "RESTIC_PROGRESS_FPS=2",
                    "AWS_ACCESS_KEY_ID=" + secrets_.access_key_id(),
                    "AWS_SECRET_ACCESS_KEY=" + secrets_.secret_access_key(),
                    "AWS_DEFAULT_REGION=" + secrets_.region()};
}

absl::StatusOr<ToolExit> Repository::RunOnce(Tool tool) {
  AddAccess(tool);
  if (!is_on_peer_) return RunConfined(worker_, tool);
  const auto tunnel = CallPeer(worker_, PeerRequest::KIND_SFTP);
  if (!tunnel.ok()) return tunnel.status();
  tool.connection = tunnel->fd();
  // A restore needs no connection while it verifies its files.
  if (OnlyReads(worker_.step().kind())) return RunConfined(worker_, tool);
  // restic cannot reconnect, but would retry for minutes.
  tool.watch = [&, watch = tool.watch] {
    const absl::Status status = watch ? watch() : absl::OkStatus();
    pollfd closed = {tunnel->fd(), POLLRDHUP};
    if (!status.ok() || poll(&closed, 1, 0) <= 0) return status;
    has_lost_connection_ = true;
    return absl::UnavailableError("lost the connection to node " +
                                  worker_.step().peer().name());
  };
  return RunConfined(worker_, tool);
}

absl::StatusOr<ToolExit> Repository::RunWhenFree(const Tool& tool,
                                                 int attempts_max) {
  auto exit = RunOnce(tool);
  for (int i = 0; i < attempts_max && IsLockedOut(exit); ++i) {
    const absl::Status slept =
        worker_.Sleep(std::min(kLockRetryPause * i, kLockRetryPauseMax));
    if (!slept.ok()) return slept;
    RunOnce({{"unlock"}}).IgnoreError();
    exit = RunOnce(tool);
  }
  return exit;
}

absl::Status Repository::Run(const Tool& tool) {
  return Explain(RunWhenFree(tool, kLockAttemptsMax));
}

absl::Status Repository::Restore(const Tool& tool) {
  const auto exit = RunWhenFree(tool, kLockAttemptsMax);
  // The wording depends on restic's version, and on where the damage begins.
  for (const char* const error :
       {"ciphertext verification failed", "nonce is invalid",
        "wrong data returned", "invalid data returned", "returned invalid hash",
        "decompressing blob"}) {
    if (FailedWith(exit, error)) worker_.result().set_found_damage(true);
  }
  return Explain(exit);
}

absl::Status Repository::Explain(const absl::StatusOr<ToolExit>& exit) const {
  const absl::Status status = StatusOfExit("restic", exit);
  if (status.ok() || !exit.ok()) return status;
  if (exit->code == kResticIncomplete)
    return absl::AbortedError(status.message());
  if (FailedWith(exit, "wrong password or no key found"))
    return absl::PermissionDeniedError("wrong passphrase for repository " +
                                       row_.name());
  if (IsLockedOut(exit))
    return absl::UnavailableError(
        absl::StrCat("another restic has locked repository ", row_.name(),
                     "; try again later. The lock of a process that was killed "
                     "expires after 30 minutes"));
  if (FailedWith(exit, "unable to open config file") &&
      (FailedWith(exit, "specified key does not exist") ||
       FailedWith(exit, "specified bucket does not exist")))
    return absl::NotFoundError("there is no repository at the location of " +
                               row_.name());
  // restic's first error may only say that a response was cut short.
  if (FailedWith(exit, "dial tcp"))
    return {status.code(),
            absl::StrCat("cannot reach repository ", row_.name(), " at ",
                         row_.location(), ": ", status.message())};
  // The first error of a check may name only a tree in the corrupt pack.
  if (const size_t line = exit->errors.find("Pack ID does not match");
      line != std::string::npos &&
      !absl::StrContains(status.message(), "Pack ID"))
    return {status.code(),
            absl::StrCat(status.message(), " ",
                         exit->errors.substr(
                             line, exit->errors.find('\n', line) - line))};
  // SFTP has no error code for a full disk.
  if (is_on_peer_ && !OnlyReads(worker_.step().kind())) {
    if (const absl::Status space = CheckFreeSpace(); !space.ok()) return space;
  }
  return status;
}

absl::StatusOr<Backups> Repository::List() {
  std::string json;
  const auto exit = RunOnce(
      {.arguments = {"snapshots", "--json", "--no-lock"},
       .on_line = [&](absl::string_view line) { json = std::string(line); }});
  if (const absl::Status status = Explain(exit); !status.ok()) return status;
  // restic exits with 0 after these errors, whose first words depend on its
  // version. An OPEN must find every volume, or its service would start empty.
  // So must the pages for `restore --all`. Others can do without one snapshot.
  const bool needs_all = worker_.step().kind() == jobs::COPY_KIND_OPEN ||
                         worker_.step().has_page_start();
  const size_t error =
      exit->errors.find(needs_all ? " load snapshot" : " load snapshots");
  if (error == std::string::npos) return ParseBackups(json);
  return absl::DataLossError(
      "cannot list all backups; try again, or move a corrupt file out of the "
      "repository's snapshots/: " +
      exit->errors.substr(exit->errors.rfind('\n', error) + 1));
}

absl::Status Repository::WriteDraft(Tool tool, std::string& id) {
  id.clear();
  tool.arguments.insert(tool.arguments.begin(),
                        {"backup", "--json", "--tag", kDraftTag,
                         "--host=" + worker_.order().node_name()});
  tool.on_line = [&](absl::string_view line) {
    line.remove_prefix(std::min(line.find('{'), line.size()));
    uint64_t bytes = 0;
    if (absl::SimpleAtoi(JsonField(line, "bytes_done"), &bytes))
      worker_.SetProgress(bytes);
    if (id.empty()) id = JsonField(line, "snapshot_id");
  };
  const env::PosixClock clock;
  absl::Time watched = clock.WallNow();
  bool has_stalled = false;
  tool.watch = [&, watch = tool.watch] {
    const absl::Time now = clock.WallNow();
    has_stalled |= now - std::exchange(watched, now) > kStallMax;
    if (has_stalled) return absl::AbortedError("the node has stalled");
    const absl::Status status = watch ? watch() : absl::OkStatus();
    return status.ok() && !is_on_peer_ ? CheckFreeSpace() : status;
  };
  const auto exit = RunWhenFree(tool, kLockAttemptsMax);
  if (!id.empty()) drafts_.push_back(id);
  if (has_stalled || HasLostLock(exit))
    return Discard(absl::StrCat("it has lost its lock on repository ",
                                row_.name(), "; check the nodes' clocks"));
  const absl::Status status = Explain(exit);
  return status.ok() && id.empty()
             ? absl::InternalError("restic reported no snapshot")
             : status;
}

// Any command that takes a lock would do.
absl::Status Repository::AwaitPruning() {
  return Explain(RunWhenFree({{"cat", "config"}}, kCommitAttemptsMax));
}

// The rest of restic's check would read the directories of all backups, and
// would fail for an old one that is corrupt.
absl::Status Repository::CheckIndexedPacks() {
  constexpr char kNextStage[] = "check snapshots, trees and blobs";
  bool has_checked = false;
  const auto exit = RunOnce(
      {.arguments = {"check", "--no-lock", "--with-cache"},
       .on_line =
           [&](absl::string_view line) { has_checked |= line == kNextStage; },
       .last_line = kNextStage});
  if (!exit.ok()) return exit.status();
  for (const absl::string_view line : absl::StrSplit(exit->errors, '\n')) {
    if (absl::StartsWith(line, "pack ") &&
        (absl::StrContains(line, "does not exist") ||
         absl::StrContains(line, "unexpected file size")))
      return absl::DataLossError(line);
  }
  return has_checked ? absl::OkStatus() : Explain(exit);
}

// restic stores no data that the index lists, even if its pack is gone. The
// index is never rebuilt here, because that would drop a pack that is absent
// only for a while or is still readable, and with it the data of other backups.
absl::Status Repository::CheckComplete(const std::string& draft_id) {
  // On S3, restic does not notice that a pruning has removed its lock.
  absl::Status packs;
  if (!is_on_peer_ && directory_.empty()) packs = AwaitPruning();
  if (packs.ok()) packs = CheckIndexedPacks();
  // A pruning that starts during the check can cause a false error.
  if (absl::IsDataLoss(packs) || absl::IsUnknown(packs)) {
    packs = AwaitPruning();
    if (packs.ok()) packs = CheckIndexedPacks();
  }
  if (!packs.ok() && !absl::IsDataLoss(packs)) return packs;
  // A pack that a check has found corrupt may have the right size.
  const bool is_suspect = !packs.ok() || jobs::IsDamaged(row_);
  // This command reads the draft's trees, and looks up its data in the index.
  Tool stats = {{"stats", "--mode=raw-data", draft_id}};
  if (is_suspect) stats.arguments.emplace_back("--no-cache");
  const auto exit = RunWhenFree(stats, kCommitAttemptsMax);
  absl::Status status = Explain(exit);
  if (!is_suspect) {
    if (!absl::IsUnknown(status) || !FailedWith(exit, " not found"))
      return status;
    return Discard(ReportDamage(status) + "; back up again");
  }
  // Only reading the draft shows whether it needs a faulty pack. Unlike zip,
  // tar refuses some names of attributes.
  if (status.ok())
    status = Explain(RunWhenFree({{"dump", "--archive=zip", draft_id, "/"}},
                                 kCommitAttemptsMax));
  if (status.ok() && !packs.ok())
    worker_.Warn("this backup is complete, but " + ReportDamage(packs));
  if (!absl::IsUnknown(status)) return status;
  return Discard(ReportDamage(packs.ok() ? status : packs) +
                 "; put the pack back as it was, or give up its data in all "
                 "backups by moving it away and running `restic "
                 "rebuild-index`, and back up again");
}

void Repository::WarnOfDamageIn(const std::string& snapshot_id) {
  const auto exit = RunWhenFree({{"stats", "--mode=raw-data", snapshot_id}},
                                kLockAttemptsMax);
  if (FailedWith(exit, " not found") || FailedWith(exit, "no such file") ||
      FailedWith(exit, "does not exist"))
    worker_.Warn("this backup is complete, but " + ReportDamage(Explain(exit)));
}

std::string Repository::ReportDamage(const absl::Status& cause) {
  worker_.result().set_found_damage(true);
  return absl::StrCat("repository ", row_.name(),
                      " has missing or corrupt data (", cause.message(), ")");
}

// The drafts may lack data, and would then fail every check.
absl::Status Repository::Discard(const std::string& reason) {
  std::string error = "the backup was discarded, because " + reason;
  Tool forget = {std::exchange(drafts_, {})};
  if (forget.arguments.empty()) return absl::DataLossError(error);
  forget.arguments.insert(forget.arguments.begin(), "forget");
  if (!Run(forget).ok())
    absl::StrAppend(&error, "; remove its drafts with `restic ",
                    absl::StrJoin(forget.arguments, " "), "`");
  return absl::DataLossError(error);
}

// The lock of `restic tag` would be exclusive, and so fail during any other
// backup. The command stores the new snapshot before it removes the draft.
// restic 0.17 and later take that lock anyway, so they wait for other backups.
absl::Status Repository::Commit(const std::string& draft_id,
                                const std::string& tags) {
  absl::Status status = Sync();
  if (status.ok()) status = CheckComplete(draft_id);
  if (status.ok()) {
    status = Explain(RunWhenFree(
        {{"tag", "--no-lock", "--set", tags, draft_id}}, kCommitAttemptsMax));
  }
  if (status.ok()) status = Sync();
  if (!status.ok()) return status;
  const auto all = List();
  if (!all.ok()) return all.status();
  for (const Backup& backup : *all) {
    if (!backup.series.empty() && absl::StartsWith(backup.draft_id, draft_id))
      *worker_.result().add_snapshots() = backup.snapshot;
  }
  if (!worker_.result().snapshots().empty()) return absl::OkStatus();
  return absl::DataLossError("the new backup is missing from repository " +
                             row_.name());
}

}  // namespace jaco::agent::copier
