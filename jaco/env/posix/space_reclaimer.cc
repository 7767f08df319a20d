#include "jaco/env/posix/space_reclaimer.h"

#include <fcntl.h>
#include <linux/magic.h>
#include <pthread.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

namespace jaco::env {
namespace {

// Other file systems gain nothing, or may have readers on other hosts.
bool IsOnLocalDiskWithSpace(const Descriptor& file, uint64_t free_bytes_min) {
  struct statfs info = {};
  return fstatfs(file.get(), &info) == 0 &&
         (info.f_type == EXT4_SUPER_MAGIC || info.f_type == XFS_SUPER_MAGIC) &&
         info.f_bavail * static_cast<uint64_t>(info.f_bsize) >= free_bytes_min;
}

// Linux grants a write lease only if no one else has the file open. If someone
// opens it meanwhile, the holder gets a signal. SIGURG is ignored by default.
bool IsOnlyOpenHere(const Descriptor& file) {
  return fcntl(file.get(), F_SETSIG, SIGURG) == 0 &&
         fcntl(file.get(), F_SETLEASE, F_WRLCK) == 0 &&
         fcntl(file.get(), F_SETLEASE, F_UNLCK) == 0;
}

}  // namespace

SpaceReclaimer::SpaceReclaimer(std::function<void()> pause,
                               uint64_t free_bytes_min)
    : pause_(std::move(pause)), free_bytes_min_(free_bytes_min) {}

SpaceReclaimer::~SpaceReclaimer() {
  {
    const std::lock_guard lock(mutex_);
    stopping_ = true;
  }
  changed_.notify_one();
  if (thread_.joinable()) thread_.join();
}

SpaceReclaimer& SpaceReclaimer::Shared() {
  static auto* const kShared = new SpaceReclaimer(
      [] { std::this_thread::sleep_for(std::chrono::milliseconds(25)); },
      /*free_bytes_min=*/4 * kPendingBytesMax);
  return *kShared;
}

void SpaceReclaimer::Close(Descriptor file) {
  constexpr int64_t kStatBlockBytes = 512;
  struct stat info = {};
  if (fstat(file.get(), &info) != 0 || info.st_nlink > 0 ||
      info.st_blocks * kStatBlockBytes <= kStepBytesMin ||
      !IsOnLocalDiskWithSpace(file, free_bytes_min_)) {
    return;
  }
  const std::string path = absl::StrCat("/proc/self/fd/", file.get());
  file = Descriptor(open(path.c_str(), O_WRONLY | O_CLOEXEC));
  const std::lock_guard lock(mutex_);
  if (!file.ok() || std::ssize(pending_) >= kPendingFilesMax ||
      pending_bytes_ + info.st_size > kPendingBytesMax) {
    return;
  }
  pending_.push_back({std::move(file), info.st_size});
  pending_bytes_ += info.st_size;
  if (!thread_.joinable()) thread_ = std::thread([this] { Run(); });
  changed_.notify_one();
}

void SpaceReclaimer::Run() {
  constexpr int64_t kStepsPerBacklog = 128;
  pthread_setname_np(pthread_self(), "jaco-reclaim");
  sigset_t signals;
  sigfillset(&signals);
  pthread_sigmask(SIG_SETMASK, &signals, nullptr);
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return stopping_ || !pending_.empty(); });
    if (pending_.empty()) return;
    DeletedFile file = std::move(pending_.front());
    pending_.pop_front();
    const int64_t bytes = file.bytes;
    const int64_t steps = pending_bytes_ / (kStepsPerBacklog * kStepBytesMin);
    lock.unlock();
    Shrink(std::move(file), (1 + steps) * kStepBytesMin);
    lock.lock();
    pending_bytes_ -= bytes;
  }
}

// If this stops early, closing the last descriptor frees the rest.
void SpaceReclaimer::Shrink(DeletedFile file, int64_t step_bytes) {
  while (file.bytes > 0) {
    pause_();
    file.bytes = (file.bytes - 1) / step_bytes * step_bytes;
    if (!IsOnLocalDiskWithSpace(file.descriptor, free_bytes_min_) ||
        !IsOnlyOpenHere(file.descriptor) ||
        ftruncate(file.descriptor.get(), file.bytes) != 0) {
      return;
    }
  }
}

}  // namespace jaco::env
