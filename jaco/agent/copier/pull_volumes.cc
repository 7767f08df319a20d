// Copies volumes from another node, in passes. A pass lists the source's files,
// invalidates the copies of those that have changed, and runs rsync.

#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/copier/confined_tool.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/agent/copier/disk_space.h"
#include "jaco/agent/copier/file_versions.h"
#include "jaco/agent/copier/peer_calls.h"
#include "jaco/agent/copier/rsync.h"
#include "jaco/agent/copier/steps.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/jobs/model/volume.pb.h"

namespace jaco::agent::copier {
namespace {

// Live passes are repeated while they shrink and are larger than this.
constexpr uint64_t kSmallPassBytes = 16 << 20;
constexpr int kLivePassesMax = 5;
constexpr int kPullAttemptsMax = 3;
constexpr char kVersionsFile[] = "versions";

// The copy of one volume. A move updates its target in place. A refresh shares
// inodes with the old standby, so each pass fills an empty directory instead.
class IncomingVolume {
 public:
  IncomingVolume(Worker& worker, const jobs::VolumeStep::Item& item)
      : worker_(worker),
        item_(item),
        links_(worker.step().kind() == jobs::COPY_KIND_REFRESH),
        target_(worker.PathOf(item.volume().directory())),
        stage_(absl::StrCat(worker.Scratch(), "/", item.volume().directory())),
        copy_(links_ ? stage_ + "/old" : target_),
        versions_path_(
            worker.StatePath(item.volume().directory(), kVersionsFile)) {}

  struct Changes {
    uint64_t files = 0;
    uint64_t bytes = 0;
    uint64_t disk_bytes = 0;  // The additional space that they need.
    uint64_t unchanged_bytes = 0;
  };
  const Changes& changes() const { return changes_; }

  absl::Status Prepare() {
    if (!links_) held_ = VersionSet::Load(versions_path_);
    unlink(versions_path_.c_str());
    if (!links_) return absl::OkStatus();
    RemoveTree(stage_);
    absl::Status status = MakePrivateDirectory(stage_);
    if (status.ok()) status = MakePrivateDirectory(copy_);
    const std::string base = worker_.PathOf(item_.base_directory());
    if (!status.ok() || item_.base_directory().empty() ||
        access(base.c_str(), F_OK) != 0)
      return status;
    held_ = VersionSet::Load(
        worker_.StatePath(item_.base_directory(), kVersionsFile));
    // Hard links cannot cross mounts, and rsync must not see the other volumes.
    return StatusOfExit(
        "cp", RunConfined(worker_, {.arguments = {"cp", "-alT", base, copy_},
                                    .writable = {worker_.order().volume_dir()},
                                    .has_own_pids = true}));
  }

  absl::Status ReceiveList(int socket) {
    changes_ = {};
    listed_.clear();
    while (true) {
      const auto response = ReceiveResponse(worker_, socket);
      if (!response.ok()) return response.status();
      for (const FileEntry& file : response->files()) {
        if (const absl::Status status = Compare(file); !status.ok())
          return status;
      }
      if (response->is_last()) return absl::OkStatus();
    }
  }

  absl::Status Copy(bool is_live, uint64_t bytes_done) {
    if (changes_.files == 0) return absl::OkStatus();
    const auto is_complete = ReceiveWithRsync(
        worker_, {item_.peer_directory(), links_ ? stage_ : target_, links_,
                  is_live, bytes_done});
    if (!is_complete.ok()) return is_complete.status();
    // A missing version makes the next pass run rsync again.
    if (!*is_complete) std::erase(listed_, root_version_);
    held_ = VersionSet(std::exchange(listed_, {}));
    has_copied_ = true;
    return absl::OkStatus();
  }

  // Does the part of a pass that the tasks need not wait for.
  absl::Status EndPass() const {
    if (!links_ || changes_.files == 0) return absl::OkStatus();
    return ReplaceDirectory(stage_ + "/new", copy_);
  }

  absl::Status Commit() const {
    absl::Status status;
    if (links_) status = ReplaceDirectory(copy_, target_);
    if (status.ok() && has_copied_) status = SyncDisk(target_);
    if (status.ok() && !worker_.step().is_final()) held_.Save(versions_path_);
    return status;
  }

 private:
  absl::Status Compare(const FileEntry& file) {
    if (file.has_other_owner() && geteuid() != 0) {
      return absl::FailedPreconditionError(absl::StrCat(
          "the agent of node ", worker_.order().node_name(),
          " must run as root to keep the owner of /", file.path()));
    }
    bool is_held = held_.Has(file.version());
    if (is_held || file.is_settled()) listed_.push_back(file.version());
    if (file.path().empty()) {
      root_version_ = file.version();
      // rsync checks the old standby at least once, in case it has lost files.
      is_held &= !links_ || has_copied_;
    }
    (is_held ? changes_.unchanged_bytes : changes_.bytes) += file.bytes();
    if (is_held) return absl::OkStatus();
    ++changes_.files;
    const auto reused = InvalidateCopy(copy_, file, !links_);
    if (!reused.ok()) return reused.status();
    changes_.disk_bytes +=
        file.disk_bytes() - (links_ ? 0 : std::min(*reused, file.disk_bytes()));
    return absl::OkStatus();
  }

  Worker& worker_;
  const jobs::VolumeStep::Item& item_;
  const bool links_;
  const std::string target_, stage_, copy_, versions_path_;
  VersionSet held_;
  std::vector<uint64_t> listed_;  // What the copy will hold after this pass.
  uint64_t root_version_ = 0;
  Changes changes_;
  bool has_copied_ = false;
};

class Pull {
 public:
  explicit Pull(Worker& worker) : worker_(worker) {
    for (const auto& item : worker.step().items()) {
      volumes_.emplace_back(worker, item);
      sources_.push_back(item.peer_directory());
    }
  }

  absl::Status Run() {
    absl::Status status = ForEach(&IncomingVolume::Prepare);
    if (status.ok())
      status = worker_.step().is_final() ? Pass(PeerRequest::KIND_LIST_STOPPED)
                                         : LivePasses();
    if (status.ok() && worker_.step().kind() == jobs::COPY_KIND_REFRESH &&
        !is_quiet_)
      status = Pass(PeerRequest::KIND_LIST_PAUSED);
    return status.ok() ? ForEach(&IncomingVolume::Commit) : status;
  }

 private:
  using Changes = IncomingVolume::Changes;

  absl::Status ForEach(
      const std::function<absl::Status(IncomingVolume&)>& visit) {
    for (IncomingVolume& volume : volumes_) {
      if (const absl::Status status = visit(volume); !status.ok())
        return status;
    }
    return absl::OkStatus();
  }

  uint64_t Sum(uint64_t Changes::*field) const {
    uint64_t sum = 0;
    for (const IncomingVolume& volume : volumes_)
      sum += volume.changes().*field;
    return sum;
  }

  // The second pass finds out whether the volumes are idle.
  absl::Status LivePasses() {
    uint64_t previous = UINT64_MAX;
    for (int i = 0; i < kLivePassesMax && !is_quiet_; ++i) {
      const absl::Status status = Pass(PeerRequest::KIND_LIST_LIVE);
      if (!status.ok()) return status;
      is_quiet_ = Sum(&Changes::files) == 0;
      const uint64_t bytes = Sum(&Changes::bytes);
      if (i > 0 && (bytes < kSmallPassBytes || bytes > previous / 2)) break;
      previous = bytes;
    }
    return absl::OkStatus();
  }

  absl::Status Pass(PeerRequest::Kind kind) {
    const auto tunnel = CallPeer(worker_, kind, sources_);
    if (!tunnel.ok()) return tunnel.status();
    absl::Status status = ForEach([&](IncomingVolume& volume) {
      return volume.ReceiveList(tunnel->fd());
    });
    if (status.ok())
      status = CheckSpace(worker_, worker_.order().volume_dir(),
                          Sum(&Changes::disk_bytes));
    if (!status.ok()) return status;
    uint64_t done = Sum(&Changes::unchanged_bytes);
    worker_.result().set_bytes_total(done + Sum(&Changes::bytes));
    status = ForEach([&](IncomingVolume& volume) {
      return volume.Copy(kind == PeerRequest::KIND_LIST_LIVE,
                         std::exchange(done, done + volume.changes().bytes));
    });
    if (kind == PeerRequest::KIND_LIST_PAUSED &&
        (status.ok() || absl::IsAborted(status))) {
      if (const absl::Status ended = EndPause(tunnel->fd()); !ended.ok())
        return ended;
    }
    return status.ok() ? ForEach(&IncomingVolume::EndPass) : status;
  }

  absl::Status EndPause(int socket) {
    SendFrame(worker_, socket, PeerRequest()).IgnoreError();
    const auto response = ReceiveResponse(worker_, socket);
    if (response.ok()) worker_.result().set_pause_ns(response->pause_ns());
    return response.status();
  }

  Worker& worker_;
  std::vector<IncomingVolume> volumes_;
  std::vector<std::string> sources_;
  bool is_quiet_ = false;  // True if the last listing had no changes.
};

}  // namespace

absl::Status PullVolumes(Worker& worker) {
  for (int attempt = 1;; ++attempt) {
    const absl::Status status = Pull(worker).Run();
    if (attempt == kPullAttemptsMax ||
        !(absl::IsUnavailable(status) || absl::IsAborted(status)))
      return status;
  }
}

}  // namespace jaco::agent::copier
