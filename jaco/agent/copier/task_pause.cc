#include "jaco/agent/copier/task_pause.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/copier/child.h"
#include "jaco/agent/copier/file_versions.h"
#include "jaco/agent/copier/freezer.h"
#include "jaco/agent/copier/sqlite_logs.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/agent/task/task_remains.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/posix_clock.h"
#include "jaco/jobs/model/volume.pb.h"

namespace jaco::agent::copier {
namespace {

constexpr Duration kCommitTimeout = Seconds(10);
constexpr Duration kCommitLookPause = Milliseconds(2);
constexpr Duration kPauseLockInterval = Milliseconds(20);
constexpr Duration kThawTimeout = Seconds(10);
// After this time, a write gets a later ctime than all earlier writes.
constexpr Duration kClockTick = Milliseconds(10);

std::vector<uint64_t> BrandsOf(const std::vector<std::string>& controls) {
  std::vector<uint64_t> brands;
  for (const std::string& path : controls) {
    const auto last =
        ReadLastRecord(env::OpenDirectoryAt(AT_FDCWD, path).get());
    if (last.ok() && *last && !(*last)->end && (*last)->brand != 0)
      brands.push_back((*last)->brand);
  }
  return brands;
}

// Sends a byte once all tasks are frozen, and returns when they must thaw.
void KeepFrozen(std::vector<Freezer>& tasks, int channel, Duration limit) {
  const env::PosixClock clock;
  const Instant start = clock.Now();
  pollfd ends[] = {{channel, POLLRDHUP}, {kAgentFd, POLLRDHUP}};
  for (bool are_frozen = false; !are_frozen;) {
    are_frozen = true;
    for (Freezer& task : tasks) are_frozen &= task.Freeze(clock.Now() - start);
    if (poll(ends, 2, 1) != 0 || clock.Now() - start >= limit) return;
  }
  env::WriteAll(channel, "F");
  poll(ends, 2,
       static_cast<int>(
           std::max(Duration(), start + limit - clock.Now()).milliseconds()));
}

// `marks` is the locked directory with an empty file for each frozen task.
int GuardPause(const std::vector<uint64_t>& brands, int marks, int channel,
               Duration limit) {
  prctl(PR_SET_PDEATHSIG, 0);
  prctl(PR_SET_NAME, "jaco-pause");
  for (const int number : {SIGHUP, SIGINT, SIGTERM}) signal(number, SIG_IGN);
  env::KeepOnly({marks, channel, kAgentFd});
  std::vector<Freezer> tasks(brands.begin(), brands.end());
  for (const uint64_t brand : brands)
    mknodat(marks, absl::StrCat(brand).c_str(), S_IFREG | 0600, 0);
  KeepFrozen(tasks, channel, limit);
  // The worker must learn of the end before any task runs.
  close(channel);
  for (const Freezer& task : tasks) task.Thaw();
  for (const uint64_t brand : brands)
    unlinkat(marks, absl::StrCat(brand).c_str(), 0);
  return 0;
}

}  // namespace

absl::Status TaskPause::Freeze() {
  const std::string path = worker_.order().root() + kPausedDirectory;
  const env::Descriptor marks = env::OpenDirectoryAt(AT_FDCWD, path);
  if (!marks.ok()) return env::ErrnoStatus("open", path, errno);
  while (flock(marks.get(), LOCK_EX | LOCK_NB) != 0) {
    const absl::Status slept = worker_.Sleep(kPauseLockInterval);
    if (!slept.ok()) return slept;
  }
  const auto writers = worker_.AskForWriters();
  if (!writers.ok()) return writers.status();
  const std::vector<uint64_t> brands = BrandsOf(*writers);
  if (brands.empty()) return absl::OkStatus();
  const Duration limit = Nanoseconds(worker_.order().pause_limit_ns());
  auto ends = NewSocketPair();
  start_ = env::PosixClock().Now();
  if (ends[0].ok())
    guard_ = Child::Fork(
        [&] { return GuardPause(brands, marks.get(), ends[1].get(), limit); });
  if (!guard_.ok()) return env::ErrnoStatus("pause", "the tasks", errno);
  channel_ = std::move(ends[0]);
  return absl::OkStatus();
}

absl::Status TaskPause::AwaitFrozen() const {
  if (!channel_.ok() || !env::ReadRest(channel_.get(), 1).empty())
    return Check();
  const absl::Status cancelled = worker_.Sleep(Duration());
  if (!cancelled.ok()) return cancelled;
  return absl::DeadlineExceededError(absl::StrCat(
      "a task on node ", worker_.order().node_name(),
      " could not be paused within agent_pause_limit (",
      Nanoseconds(worker_.order().pause_limit_ns()).milliseconds(),
      " ms), so the tasks were resumed; one of its processes may be waiting "
      "for a slow disk or a network file system"));
}

absl::Status TaskPause::FreezeBetweenCommits() {
  const Instant deadline = env::PosixClock().Now() + kCommitTimeout;
  while (true) {
    absl::Status status = CheckSqliteJournals(worker_, paths_);
    if (status.ok()) {
      status = Freeze();
      if (status.ok()) status = AwaitFrozen();
      if (!status.ok()) return status;
      status = CheckSqliteJournals(worker_, paths_);
      if (!status.ok()) Thaw();
    }
    if (status.ok() || env::PosixClock().Now() >= deadline) return status;
    status = worker_.Sleep(kCommitLookPause);
    if (!status.ok()) return status;
  }
}

absl::Status TaskPause::Begin(const std::function<absl::Status()>& prepare) {
  absl::Status status = FreezeBetweenCommits();
  if (status.ok() && prepare) status = prepare();
  if (!status.ok()) return status;
  const auto digest = DigestOf(paths_);
  if (!digest.ok()) return digest.status();
  digest_ = *digest;
  return worker_.Sleep(kClockTick);
}

absl::Status TaskPause::Check() const {
  const absl::Status ended =
      worker_.Await(channel_.get(), POLLRDHUP, Duration());
  if (!ended.ok()) return absl::IsCancelled(ended) ? ended : absl::OkStatus();
  return absl::DeadlineExceededError(absl::StrCat(
      "the last changes were not copied within a pause of ",
      Nanoseconds(worker_.order().pause_limit_ns()).milliseconds(),
      " ms, so the tasks were resumed; raise agent_pause_limit on node ",
      worker_.order().node_name()));
}

absl::Status TaskPause::End() {
  const auto digest = DigestOf(paths_);
  absl::Status status = Check();
  Thaw();
  status.Update(digest.status());
  if (!status.ok() || *digest == digest_) return status;
  return absl::AbortedError(
      absl::StrCat("files changed while the volume's tasks were paused; a task "
                   "keeps restarting, or another process on node ",
                   worker_.order().node_name(), " writes to the volume"));
}

void TaskPause::Thaw() {
  channel_ = env::Descriptor();
  if (guard_.ok()) {
    if (guard_.Finish(kThawTimeout) != 0) ThawLeftovers(worker_.order().root());
    jobs::VolumeResult& result = worker_.result();
    result.set_pause_ns(result.pause_ns() +
                        (env::PosixClock().Now() - start_).nanoseconds());
  }
  worker_.Tell(kResumeWord);
}

void ThawLeftovers(const std::string& root) {
  const env::Descriptor marks =
      env::OpenDirectoryAt(AT_FDCWD, root + kPausedDirectory);
  if (flock(marks.get(), LOCK_EX | LOCK_NB) != 0) return;
  for (const std::string& name : env::NamesIn(marks.get())) {
    uint64_t brand = 0;
    if (absl::SimpleAtoi(name, &brand)) Freezer(brand).Thaw();
    unlinkat(marks.get(), name.c_str(), 0);
  }
}

}  // namespace jaco::agent::copier
