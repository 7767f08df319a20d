#include "jaco/agent/copier/worker.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/agent/host/extended_attributes.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/posix_clock.h"

namespace jaco::agent::copier {
namespace {

constexpr absl::string_view kScratchPrefix = ".copy-";
constexpr absl::string_view kStatePrefix = ".state-";
constexpr Duration kProgressInterval = Milliseconds(250);
constexpr Duration kWritersTimeout = Seconds(30);
constexpr size_t kWriterListBytesMax = 16 << 20;

}  // namespace

std::string Worker::PathOf(absl::string_view name) const {
  return absl::StrCat(order_.volume_dir(), "/", name);
}

std::string Worker::Scratch() const {
  return PathOf(absl::StrCat(kScratchPrefix, step().operation_id()));
}

std::string Worker::StatePath(absl::string_view directory,
                              absl::string_view name) const {
  return PathOf(absl::StrCat(kStatePrefix, directory, ".", name));
}

env::Descriptor Worker::TakeScratch() const {
  MakePrivateDirectory(order_.volume_dir()).IgnoreError();
  auto lock = LockDirectory(Scratch(), LOCK_EX);
  RemoveInheritedAcls(Scratch());
  for (const std::string& name : NamesInPath(Scratch()))
    RemoveTree(absl::StrCat(Scratch(), "/", name));
  for (const std::string& name : NamesInPath(PathOf("."))) {
    absl::string_view rest = name;
    if (absl::ConsumePrefix(&rest, kStatePrefix)) {
      if (access(PathOf(rest.substr(0, rest.find('.'))).c_str(), F_OK) != 0)
        unlink(PathOf(name).c_str());
    } else if (absl::StartsWith(name, kScratchPrefix)) {
      const env::Descriptor other =
          env::OpenDirectoryAt(AT_FDCWD, PathOf(name));
      if (LockExisting(other, LOCK_EX | LOCK_NB)) RemoveTree(PathOf(name));
    }
  }
  return lock.ok() ? *std::move(lock) : env::Descriptor();
}

absl::Status Worker::Await(int fd, int16_t events, Duration timeout) const {
  pollfd entries[] = {{agent_, POLLRDHUP}, {fd, events}};
  poll(entries, 2,
       static_cast<int>(std::max<int64_t>(0, timeout.milliseconds())));
  if (entries[0].revents != 0)
    return absl::CancelledError("the copy was cancelled");
  return entries[1].revents != 0 ? absl::OkStatus()
                                 : absl::DeadlineExceededError("timed out");
}

absl::Status Worker::Sleep(Duration time) const {
  const absl::Status status = Await(-1, 0, time);
  return absl::IsCancelled(status) ? status : absl::OkStatus();
}

void Worker::Tell(absl::string_view word, absl::string_view rest) const {
  SendTaskMessage(agent_, word, rest);
}

void Worker::Warn(absl::string_view text) {
  absl::StrAppend(result_.mutable_warning(),
                  result_.warning().empty() ? "" : "; ", text);
}

void Worker::SetProgress(uint64_t bytes_done) {
  const Instant now = env::PosixClock().Now();
  if (now < next_progress_) return;
  next_progress_ = now + kProgressInterval;
  const uint64_t total = result_.bytes_total();
  Tell(kProgressWord, absl::StrCat(std::min(bytes_done, total), " ", total));
}

absl::StatusOr<std::vector<std::string>> Worker::AskForWriters() const {
  Tell(kPauseWord);
  Await(agent_, POLLIN, kWritersTimeout).IgnoreError();
  const auto message = ReceiveTaskMessage(agent_);
  if (!message || !message->file.ok())
    return absl::InternalError("the agent did not list the tasks to pause");
  std::vector<std::string> paths =
      absl::StrSplit(env::ReadRest(message->file.get(), kWriterListBytesMax),
                     '\0', absl::SkipEmpty());
  return paths;
}

}  // namespace jaco::agent::copier
