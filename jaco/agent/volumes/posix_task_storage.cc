#include "jaco/agent/volumes/posix_task_storage.h"

#include <sys/statvfs.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <climits>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/host/worker_pool.h"
#include "jaco/agent/volumes/alloc_disks.h"
#include "jaco/agent/volumes/artifact/fetch.h"
#include "jaco/agent/volumes/artifact/staging.h"
#include "jaco/agent/volumes/blob_cache.h"
#include "jaco/agent/volumes/file_tree.h"
#include "jaco/agent/volumes/volume_dirs.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr size_t kParallelFetchesMax = 8;

absl::Status InvalidAllocation() {
  return absl::InvalidArgumentError("invalid allocation ID");
}

// Errors quote file names and servers, and end up in protobuf strings.
absl::Status WithAsciiMessage(const absl::Status& status) {
  std::string message(status.message());
  for (char& c : message) {
    if (!absl::ascii_isprint(c)) c = '?';
  }
  return {status.code(), message};
}

template <typename T>
absl::StatusOr<T> WithAsciiMessage(absl::StatusOr<T> result) {
  if (result.ok()) return result;
  return WithAsciiMessage(result.status());
}

absl::StatusOr<std::string> ReadTaskFile(const std::string& allocation_dir,
                                         const std::string& task,
                                         const std::string& path,
                                         size_t bytes_max) {
  auto names = ResolveTaskPath(task, path);
  if (!names.ok()) return names.status();
  const std::string name = names->back();
  names->pop_back();
  const auto parent = OpenAllocPath(allocation_dir, *names);
  if (absl::IsNotFound(parent.status()))
    return env::ErrnoStatus("read", path, ENOENT);
  if (!parent.ok()) return parent.status();
  auto text = env::ReadAt(parent->get(), name, bytes_max + 1);
  if (!text && (errno == ELOOP || errno == EINVAL)) {
    return absl::FailedPreconditionError(
        absl::StrCat(path, " is not a regular file"));
  }
  if (!text) return env::ErrnoStatus("read", path, errno);
  if (text->size() <= bytes_max) return *std::move(text);
  return absl::InvalidArgumentError(
      absl::StrCat(path, " is larger than ", bytes_max, " bytes"));
}

// Like df, does not count the space that is reserved for root.
uint32_t PercentUsed(uint64_t used, uint64_t available) {
  return used == 0 ? 0 : static_cast<uint32_t>(used * 100 / (used + available));
}

absl::StatusOr<DiskUsage> MeasureUsage(const std::string& path) {
  struct statvfs disk = {};
  if (statvfs(path.c_str(), &disk) != 0)
    return env::ErrnoStatus("measure", path, errno);
  return DiskUsage{PercentUsed(disk.f_blocks - disk.f_bfree, disk.f_bavail),
                   PercentUsed(disk.f_files - disk.f_ffree, disk.f_favail)};
}

class PosixTaskStorage final : public TaskStorage {
 public:
  PosixTaskStorage(StorageOptions options, env::EventLoop* loop)
      : options_(std::move(options)), loop_(loop), disks_(options_.root) {}

  ~PosixTaskStorage() override {
    disks_.Cancel();
    for (const auto& [id, fetch] : fetches_) fetch.flags->cancelled = true;
  }

  void Fetch(const std::string& allocation, const std::string& task,
             ArtifactSpec artifact, Done done) override {
    StartFetch(allocation, task, std::move(done),
               [=, this, artifact = std::move(artifact)](Staging& staging) {
                 return FetchArtifact(DirectoryOf(allocation), task, artifact,
                                      staging);
               });
  }

  void PinBlob(const std::string& allocation, const std::string& digest,
               Result<bool> done) override {
    Run(read_pool_, std::move(done),
        [=, this] { return blobs_.Pin(allocation, digest); });
  }

  void WriteBlob(const std::string& allocation, const std::string& digest,
                 DiskChunk chunk, Done done) override {
    Run(blob_pool_, std::move(done), [=, this, chunk = std::move(chunk)] {
      return blobs_.Write(allocation, digest, chunk);
    });
  }

  void InstallUpload(const std::string& allocation, const std::string& task,
                     UploadSpec upload, Done done) override {
    StartFetch(allocation, task, std::move(done),
               [=, this, upload = std::move(upload)](Staging& staging) {
                 return blobs_.Install(allocation, task, upload, staging);
               });
  }

  void CancelFetch(const std::string& allocation,
                   const std::string& task) override {
    for (const auto& [id, fetch] : fetches_) {
      if (fetch.allocation != allocation || fetch.task != task) continue;
      fetch.flags->cancelled = true;
      if (fetch.flags->claimed.exchange(true)) continue;
      FinishFetch(id, absl::CancelledError("the download was cancelled"));
    }
  }

  void ReadFile(const std::string& allocation, const std::string& task,
                const std::string& path, size_t bytes_max,
                Result<std::string> done) override {
    Run(read_pool_, std::move(done),
        [=, this]() -> absl::StatusOr<std::string> {
          if (!IsPlainName(allocation)) return InvalidAllocation();
          return ReadTaskFile(DirectoryOf(allocation), task, path, bytes_max);
        });
  }

  std::string VolumePath(absl::string_view id) const override {
    return absl::StrCat(options_.volume_dir, "/", id);
  }

  void MakeVolume(VolumeSpec volume, Done done) override {
    Run(volume_pool_, std::move(done), [this, volume = std::move(volume)] {
      return MakeVolumeDir(options_, volume);
    });
  }

  void DeleteVolume(const std::string& id, Done done) override {
    Run(volume_pool_, std::move(done),
        [this, id] { return DeleteVolumeDir(options_, id); });
  }

  void TakeOver(const std::string& from, const std::string& to,
                std::vector<std::string> tasks, Done done) override {
    Run(disk_pool_, std::move(done), [=, this, tasks = std::move(tasks)] {
      if (!IsPlainName(from) || !IsPlainName(to)) return InvalidAllocation();
      return disks_.TakeOver(from, to, tasks);
    });
  }

  void Export(const std::string& allocation, std::vector<std::string> tasks,
              uint64_t offset, size_t bytes_max,
              Result<DiskChunk> done) override {
    Run(disk_pool_, std::move(done),
        [=, this, tasks = std::move(tasks)]() -> absl::StatusOr<DiskChunk> {
          if (!IsPlainName(allocation)) return InvalidAllocation();
          return disks_.Export(allocation, tasks, offset, bytes_max);
        });
  }

  void Import(const std::string& allocation, DiskChunk chunk,
              Done done) override {
    Run(disk_pool_, std::move(done), [=, this, chunk = std::move(chunk)] {
      if (!IsPlainName(allocation)) return InvalidAllocation();
      return disks_.Import(allocation, chunk);
    });
  }

  void Usage(Result<DiskUsage> done) override {
    Run(read_pool_, std::move(done), [this] {
      blobs_.Trim();
      return MeasureUsage(DirectoryOf(""));
    });
  }

 private:
  using FetchJob = absl::AnyInvocable<absl::Status(Staging&) const>;
  struct FetchFlags {
    // Set by the worker or by CancelFetch. The first of them reports the
    // result.
    std::atomic<bool> claimed = false;
    std::atomic<bool> cancelled = false;
  };
  struct PendingFetch {
    std::string allocation;
    std::string task;
    std::shared_ptr<FetchFlags> flags;
    Done done;
  };

  std::string DirectoryOf(absl::string_view allocation) const {
    return absl::StrCat(options_.root, "/alloc/", allocation);
  }

  // Runs `job` in `pool`, and passes its result to `done` on the loop.
  template <typename Callback, typename Job>
  void Run(WorkerPool& pool, Callback done, Job job) {
    pool.Submit([this, done = std::move(done), job = std::move(job)]() mutable {
      PostIfAlive(
          [done = std::move(done), result = WithAsciiMessage(job())]() mutable {
            done(std::move(result));
          });
    });
  }

  void PostIfAlive(env::Task task) {
    loop_->Post(
        [alive = std::weak_ptr(alive_), task = std::move(task)]() mutable {
          if (!alive.expired()) task();
        });
  }

  void StartFetch(const std::string& allocation, const std::string& task,
                  Done done, FetchJob job) {
    const uint64_t id = ++last_fetch_;
    const auto flags = std::make_shared<FetchFlags>();
    fetches_[id] = {allocation, task, flags, std::move(done)};
    fetch_pool_.Submit([=, this, job = std::move(job)] {
      if (flags->claimed.exchange(true)) return;
      FinishFetch(id, RunFetch(id, allocation, job, *flags));
    });
  }

  absl::Status RunFetch(uint64_t id, const std::string& allocation,
                        const FetchJob& job, const FetchFlags& flags) const {
    if (!IsPlainName(allocation)) return InvalidAllocation();
    const std::string scratch = options_.root + kScratchDirectory;
    const absl::Status made = MakePrivateDirectory(scratch);
    if (!made.ok()) return made;
    Staging staging(absl::StrCat(scratch, "/", getpid(), "-", id),
                    options_.artifacts, &flags.cancelled);
    return job(staging);
  }

  // Copies of a status share a reference count that ThreadSanitizer cannot see,
  // so the status is moved to the loop's thread.
  void FinishFetch(uint64_t id, absl::Status status) {
    PostIfAlive([this, id, status = std::move(status)] {
      Done done = std::move(fetches_[id].done);
      fetches_.erase(id);
      done(WithAsciiMessage(status));
    });
  }

  const StorageOptions options_;
  env::EventLoop* const loop_;
  AllocDisks disks_;
  const BlobCache blobs_{options_.root};
  std::map<uint64_t, PendingFetch> fetches_;
  uint64_t last_fetch_ = 0;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
  // The pools come last, because their jobs use the other members. Separate
  // pools keep a long operation from delaying those of another kind.
  WorkerPool fetch_pool_{kParallelFetchesMax};
  WorkerPool disk_pool_{1};
  WorkerPool blob_pool_{2};
  WorkerPool volume_pool_{1};
  WorkerPool read_pool_{1};
};

}  // namespace

absl::StatusOr<std::unique_ptr<TaskStorage>> OpenPosixTaskStorage(
    StorageOptions options, env::EventLoop* loop) {
  char real[PATH_MAX];
  if (realpath(options.root.c_str(), real) == nullptr) {
    return env::ErrnoStatus("find", options.root, errno);
  }
  options.root = real;
  // It is created on first use, so that the agent can start on a full disk.
  RemoveTree(options.root + kScratchDirectory);
  return std::make_unique<PosixTaskStorage>(std::move(options), loop);
}

}  // namespace jaco::agent
