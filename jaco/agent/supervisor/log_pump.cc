#include "jaco/agent/supervisor/log_pump.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace jaco::agent {
namespace {

// Each look wakes an idle supervisor, and a node may have hundreds of them.
constexpr Duration kDirectoryLook = Seconds(3);
// This many reads are enough to drain a pipe whose writers have exited.
constexpr int kLastReadsMax = 256;
// Each of the two files with times may take a quarter of the space of one
// stream, within these bounds.
constexpr uint64_t kTimesFileBytesMin = 1 << 20;
constexpr uint64_t kTimesFileBytesMax = 32 << 20;

}  // namespace

LogPump::LogPump(const LaunchSpec& launch_spec,
                 std::array<env::Descriptor, 2> pipes)
    : launch_spec_(launch_spec),
      allocation_(AllocationPath(launch_spec.root, launch_spec.id.allocation)),
      control_(ControlPath(launch_spec.root, launch_spec.id.allocation,
                           launch_spec.id.task)),
      pipes_(std::move(pipes)),
      finish_(eventfd(0, EFD_CLOEXEC)),
      thread_([this] { Run(); }) {}

LogPump::~LogPump() {
  eventfd_write(finish_.get(), 1);
  thread_.join();
}

void LogPump::Run() {
  OpenWriters();
  Instant look = clock_.Now();
  while (Wait()) {
    for (const size_t stream : {0, 1}) Carry(stream);
    if (clock_.Now() < look) continue;
    look = clock_.Now() + kDirectoryLook / 2;
    if (IsDirectoryDeleted()) kill(getpid(), kDirectoryDeletedSignal);
  }
  for (const size_t stream : {0, 1}) {
    for (int i = 0; i < kLastReadsMax && Carry(stream);) ++i;
  }
  if (times_) times_->Finish(absl::ToUnixNanos(clock_.WallNow()), Ends());
}

void LogPump::OpenWriters() {
  const ProcessSpec& spec = launch_spec_.spec;
  if (spec.log_files == 0 || spec.log_file_bytes == 0) return;
  for (const size_t stream : {0, 1}) {
    writers_[stream].emplace(
        LogLocation{allocation_, control_, launch_spec_.id.task, stream == 1},
        spec.log_files, spec.log_file_bytes);
  }
  times_.emplace(control_,
                 std::clamp(spec.log_files * spec.log_file_bytes / 4,
                            kTimesFileBytesMin, kTimesFileBytesMax),
                 Ends());
}

// Waits for output. Returns false when the pump must finish.
bool LogPump::Wait() {
  pollfd entries[] = {{finish_.get(), POLLIN},
                      {pipes_[0].get(), POLLIN},
                      {pipes_[1].get(), POLLIN}};
  poll(entries, 3, static_cast<int>(kDirectoryLook.milliseconds()));
  return entries[0].revents == 0;
}

// Copies available output. Returns true if there was any.
bool LogPump::Carry(size_t stream) {
  char bytes[64 << 10];
  const ssize_t size = read(pipes_[stream].get(), bytes, sizeof(bytes));
  // A terminal reports its end as EIO.
  if (size == 0 || (size < 0 && errno == EIO))
    pipes_[stream] = env::Descriptor();
  if (size > 0 && writers_[stream]) {
    times_->Mark(absl::ToUnixNanos(clock_.WallNow()), stream == 1, Ends());
    writers_[stream]->Append({bytes, static_cast<size_t>(size)});
  }
  return size > 0;
}

// Returns true if the task's directories were deleted. A new control directory
// with the same name counts as deleted.
bool LogPump::IsDirectoryDeleted() const {
  struct stat named = {};
  struct stat own = {};
  if (stat(allocation_.c_str(), &named) != 0 ||
      stat(control_.c_str(), &named) != 0) {
    return errno == ENOENT;
  }
  return fstat(kControlFd, &own) == 0 && own.st_ino != named.st_ino;
}

}  // namespace jaco::agent
