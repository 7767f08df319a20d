// Backs up volumes as of one instant. restic first reads them while the tasks
// run. If a file has changed meanwhile, a second pass runs during a pause.
//
// restic skips a file whose ctime is the same as in the parent snapshot. A
// snapshot therefore becomes a parent only after every file that was not
// settled in its pass has got a new ctime.

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/copier/attribute_digest.h"
#include "jaco/agent/copier/confined_tool.h"
#include "jaco/agent/copier/file_versions.h"
#include "jaco/agent/copier/repository.h"
#include "jaco/agent/copier/sqlite_logs.h"
#include "jaco/agent/copier/steps.h"
#include "jaco/agent/copier/task_pause.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/posix_clock.h"

namespace jaco::agent::copier {
namespace {

// A longer live pass is repeated, so that less is left for the pause.
constexpr Duration kLongLivePass = Seconds(60);
constexpr int kLiveBackupsMax = 3;
// With more changes, the pause only clones the files if the disk has reflinks.
// restic must then read the whole clone.
constexpr uint64_t kCloneBytesMin = 64 << 20;

class VolumeBackup {
 public:
  VolumeBackup(Worker& worker, Repository& repository)
      : worker_(worker), repository_(repository) {
    for (const auto& item : worker.step().items()) {
      names_.push_back(item.volume().directory());
      paths_.push_back(worker.PathOf(names_.back()));
    }
  }

  absl::Status Run() {
    const std::string parent_file = worker_.StatePath(
        names_[0], "parent-" + worker_.step().repository().name());
    parent_ = ReadOrEmpty(parent_file);
    const bool has_parent = !parent_.empty();
    absl::Status status = LivePasses();
    // restic reports lost data of the parent as an unreadable file.
    if (absl::IsAborted(status) && has_parent) {
      parent_.clear();
      status = LivePasses();
    }
    if (status.ok() && !is_quiet_) status = ConsistentPass();
    if (status.ok()) status = repository_.Commit(draft_, Tags());
    if (status.ok())
      ReplaceContents(parent_file,
                      is_cloned_ ? parent_ : worker_.result().snapshots(0).id())
          .IgnoreError();
    // The parent may lack the same data.
    if (absl::IsDataLoss(status)) unlink(parent_file.c_str());
    if (status.ok()) WarnOfUnstorableAttributes();
    return status;
  }

 private:
  std::string Tags() const {
    std::string tags = kVolumeTag;
    size_t i = 0;
    for (const auto& item : worker_.step().items()) {
      absl::StrAppend(
          &tags, ",",
          TagsOf(item.volume(), sizes_[i], attributes_[i], holes_[i]));
      ++i;
    }
    return tags;
  }

  void WarnOfUnstorableAttributes() {
    size_t i = 0;
    for (const auto& item : worker_.step().items()) {
      const std::string& example = attributes_[i++].unstorable;
      if (example.empty()) continue;
      worker_.Warn(
          absl::StrCat("restic may not keep all extended attributes of volume ",
                       item.volume().name(), ", such as ", example));
    }
  }

  // Reads the attributes of the volumes in `parent`. If `again`, skips those
  // that had none, so that most pauses do not get longer.
  absl::Status ReadAttributes(const std::string& parent, bool again) {
    attributes_.resize(names_.size());
    for (size_t i = 0; i < names_.size(); ++i) {
      if (again && attributes_[i].count == 0) continue;
      auto digest = DigestAttributes(absl::StrCat(parent, "/", names_[i]));
      if (!digest.ok()) return digest.status();
      attributes_[i] = *std::move(digest);
    }
    return absl::OkStatus();
  }

  // Visits the files of all volumes, and measures the volumes.
  absl::Status Scan(int64_t settled_ns,
                    absl::FunctionRef<void(const ListedFile&)> visit) {
    sizes_.clear();
    holes_.clear();
    absl::Status status;
    for (const std::string& path : paths_) {
      uint64_t& size = sizes_.emplace_back();
      uint64_t& holes = holes_.emplace_back();
      status.Update(ListFiles(path, settled_ns, [&](const ListedFile& file) {
        size += file.entry.bytes();
        if (file.entry.bytes() > file.entry.disk_bytes())
          holes += file.entry.bytes() - file.entry.disk_bytes();
        visit(file);
        return absl::OkStatus();
      }));
    }
    worker_.result().set_bytes_total(absl::c_accumulate(sizes_, uint64_t{0}));
    return status;
  }

  absl::Status FindSettled() {
    const auto settled_ns = BeginLivePass(worker_, paths_);
    if (!settled_ns.ok()) return settled_ns.status();
    std::vector<uint64_t> versions;
    const absl::Status status = Scan(*settled_ns, [&](const ListedFile& file) {
      if (file.entry.is_settled()) versions.push_back(file.entry.version());
    });
    settled_count_ = versions.size();
    settled_ = VersionSet(std::move(versions));
    return status;
  }

  // Makes the last draft the parent. Setting a file's atime to its present
  // value changes only the ctime.
  absl::Status MarkChanges() {
    is_quiet_ = true;
    changed_bytes_ = 0;
    parent_ = draft_;
    size_t count = 0;
    const absl::Status status = Scan(0, [&](const ListedFile& file) {
      ++count;
      if (settled_.Has(file.entry.version())) return;
      is_quiet_ = false;
      changed_bytes_ += file.entry.bytes();
      const timespec times[] = {file.info.st_atim, {0, UTIME_OMIT}};
      if (S_ISREG(file.info.st_mode))
        utimensat(file.parent, file.name.c_str(), times, AT_SYMLINK_NOFOLLOW);
    });
    is_quiet_ &= count == settled_count_;
    return status;
  }

  Tool BackupTool() const {
    Tool tool = {.arguments = names_,
                 .readable = paths_,
                 .directory = worker_.order().volume_dir()};
    const bool has_parent =
        !parent_.empty() && absl::c_all_of(paths_, HasReliableCtime);
    tool.arguments.push_back(has_parent ? "--parent=" + parent_ : "--force");
    return tool;
  }

  absl::Status LivePass() {
    absl::Status status = FindSettled();
    if (status.ok()) status = repository_.WriteDraft(BackupTool(), draft_);
    // restic 0.17 and later abbreviate the ID.
    if (absl::IsUnknown(status) && !parent_.empty() &&
        absl::StrContains(status.message(), parent_.substr(0, 8))) {
      parent_.clear();  // It has been pruned.
      status = repository_.WriteDraft(BackupTool(), draft_);
    }
    if (!status.ok() && !absl::IsAborted(status)) return status;
    if (!status.ok() && !parent_.empty()) repository_.WarnOfDamageIn(parent_);
    absl::Status marked =
        ReadAttributes(worker_.order().volume_dir(), /*again=*/false);
    if (marked.ok()) marked = MarkChanges();
    // Only a change excuses a file that could not be read.
    return marked.ok() && is_quiet_ ? status : marked;
  }

  absl::Status LivePasses() {
    const env::PosixClock clock;
    for (int i = 1;; ++i) {
      const Instant start = clock.Now();
      absl::Status status = LivePass();
      if (!status.ok() || is_quiet_ || i == kLiveBackupsMax ||
          clock.Now() - start < kLongLivePass)
        return status;
      status = worker_.Sleep(kSettleTime);
      if (!status.ok()) return status;
    }
  }

  absl::Status ConsistentPass() {
    is_cloned_ = changed_bytes_ >= kCloneBytesMin && CanClone();
    for (int attempt = 1;; ++attempt) {
      const absl::Status status = is_cloned_ ? ClonedPass() : PausedPass();
      if (!absl::IsAborted(status) || attempt == kPauseAttemptsMax)
        return status;
    }
  }

  // restic reads its exclude file after it has derived its key and locked the
  // repository. An empty FIFO in that place keeps those steps out of the pause.
  absl::Status PausedPass() {
    TaskPause pause(worker_, paths_);
    Tool tool = BackupTool();
    const std::string gate = worker_.Scratch() + "/gate";
    bool has_begun = mkfifo(gate.c_str(), 0600) != 0 && errno != EEXIST;
    absl::Status status;
    if (has_begun) {
      status = pause.Begin();
    } else {
      tool.arguments.push_back("--exclude-file=" + gate);
      tool.readable.push_back(worker_.Scratch());
    }
    // The attributes are read while restic works, to keep the pause short.
    bool has_attributes = false;
    const auto read_attributes = [&] {
      return std::exchange(has_attributes, true)
                 ? absl::OkStatus()
                 : ReadAttributes(worker_.order().volume_dir(), /*again=*/true);
    };
    const auto open_gate = [&] {
      const env::Descriptor opened(
          open(gate.c_str(), O_WRONLY | O_NONBLOCK | O_CLOEXEC));
      return opened.ok() && !std::exchange(has_begun, true) ? pause.Begin()
                                                            : pause.Check();
    };
    tool.watch = [&] {
      const absl::Status checked = open_gate();
      return checked.ok() && has_begun ? read_attributes() : checked;
    };
    if (status.ok()) status = repository_.WriteDraft(tool, draft_);
    if (status.ok()) status = read_attributes();
    if (status.ok()) status = pause.End();
    return status.ok() ? MarkChanges() : status;
  }

  bool CanClone() const {
    const auto create = [this] {
      return env::Descriptor(open(worker_.Scratch().c_str(),
                                  O_TMPFILE | O_RDWR | O_CLOEXEC, 0600));
    };
    const auto is_directory = [](const std::string& path) {
      return env::OpenDirectoryAt(AT_FDCWD, path).ok();
    };
    return absl::c_all_of(paths_, is_directory) &&
           ioctl(create().get(), FICLONE, create().get()) == 0;
  }

  absl::Status ClonedPass() {
    const std::string clone = worker_.Scratch() + "/clone";
    RemoveTree(clone);
    absl::Status status = MakePrivateDirectory(clone);
    TaskPause pause(worker_, paths_);
    Tool copy = {.arguments = {"cp", "-a", "--preserve=xattr",
                               "--reflink=always", "-t", clone},
                 .readable = paths_,
                 .writable = {clone},
                 .has_own_pids = true,
                 .watch = [&] { return pause.Check(); }};
    copy.arguments.insert(copy.arguments.end(), paths_.begin(), paths_.end());
    // A clone waits for the file's dirty pages.
    if (status.ok()) status = FlushVolumes(paths_).status();
    if (status.ok()) status = pause.Begin();
    if (status.ok()) status = StatusOfExit("cp", RunConfined(worker_, copy));
    if (absl::IsUnknown(status)) {
      is_cloned_ =
          false;  // Some files cannot be cloned, such as btrfs's NOCOW.
      return absl::AbortedError(status.message());
    }
    if (status.ok()) status = pause.End();
    if (status.ok()) status = ReadAttributes(clone, /*again=*/false);
    Tool tool = {.arguments = names_, .readable = {clone}, .directory = clone};
    tool.arguments.emplace_back("--force");
    return status.ok() ? repository_.WriteDraft(tool, draft_) : status;
  }

  Worker& worker_;
  Repository& repository_;
  std::vector<std::string> names_, paths_;
  std::vector<uint64_t> sizes_, holes_;
  std::vector<AttributeDigest> attributes_;  // As of the last draft.
  std::string parent_, draft_;
  VersionSet settled_;  // At the start of the last live pass.
  size_t settled_count_ = 0;
  uint64_t changed_bytes_ = 0;
  bool is_quiet_ = false;  // True if no file has changed since then.
  bool is_cloned_ = false;
};

}  // namespace

absl::Status BackUpVolumes(Worker& worker, Repository& repository) {
  if (worker.step().items().empty())
    return absl::InvalidArgumentError("the backup has no volumes");
  return VolumeBackup(worker, repository).Run();
}

}  // namespace jaco::agent::copier
