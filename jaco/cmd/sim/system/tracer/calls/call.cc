#include "jaco/cmd/sim/system/tracer/calls/call.h"

#include <fcntl.h>
#include <sys/socket.h>
#include <sys/syscall.h>

#include <cerrno>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/crc32c.h"
#include "jaco/cmd/sim/system/tracer/calls/call_table.h"
#include "jaco/cmd/sim/system/tracer/proc_files.h"

namespace jaco::sim {
namespace {

// The kernel's own code for a call that SA_RESTART restarts.
constexpr long kRestartSys = 512;
// Linux's timers are late by up to this much by default.
constexpr Duration kTimerSlack = Microseconds(50);

std::optional<Duration> SocketTimeout(const OpenFile& file, int events) {
  timeval time{};
  socklen_t size = sizeof(time);
  getsockopt(file.fd.get(), SOL_SOCKET,
             events == POLLIN ? SO_RCVTIMEO : SO_SNDTIMEO, &time, &size);
  if (time.tv_sec == 0 && time.tv_usec == 0) return std::nullopt;
  return DurationOf({time.tv_sec, time.tv_usec * 1000});
}

}  // namespace

CallOutcome ReturnData(long result, absl::string_view data) {
  return {CallOutcome::Kind::kReturn, result, result > 0, Crc32c(data)};
}

bool OpenFile::IsNonblocking() const {
  return (fcntl(fd.get(), F_GETFL) & O_NONBLOCK) != 0;
}

int PollNow(std::vector<pollfd>& polled) {
  int ready = 0;
  do {
    ready = poll(polled.data(), polled.size(), 0);
  } while (ready < 0 && errno == EINTR);
  JACO_CHECK(ready >= 0);
  return ready;
}

std::string SystemCall::GetBytes(uint64_t address, size_t size) {
  std::string bytes(size, '\0');
  has_bad_address_ |=
      size > 0 && tracee().Read(address, bytes.data(), size) != size;
  return bytes;
}

void SystemCall::PutBytes(uint64_t address, absl::string_view bytes) {
  has_bad_address_ |=
      !bytes.empty() &&
      tracee().Write(address, bytes.data(), bytes.size()) != bytes.size();
}

std::optional<Duration> SystemCall::GetTimeout(uint64_t address) {
  if (address == 0) return std::nullopt;
  return DurationOf(Get<timespec>(address));
}

env::Descriptor SystemCall::Borrow(int fd) const {
  env::Descriptor borrowed = BorrowDescriptor(process().pidfd.get(), fd);
  JACO_CHECK_MSG(borrowed.ok() || errno == EBADF,
                 "pidfd_getfd: ", env::ErrnoText(errno));
  return borrowed;
}

OpenFile SystemCall::Open(int fd) const {
  OpenFile file{Borrow(fd)};
  if (!file.ok()) return file;
  fstat(file.fd.get(), &file.status);
  // A socket's name in a directory is on another device.
  if (S_ISSOCK(file.status.st_mode) &&
      !guest_.sandbox().OwnsDevice(file.status.st_dev)) {
    file.virtual_file = guest_.virtual_files().Find(file.status.st_ino);
  }
  return file;
}

long SystemCall::Install(std::unique_ptr<VirtualFile> file, int flags) {
  static_assert(SOCK_NONBLOCK == O_NONBLOCK && SOCK_CLOEXEC == O_CLOEXEC);
  const uint64_t type = SOCK_STREAM | (flags & (O_NONBLOCK | O_CLOEXEC));
  const long fd = tracee().Run(SYS_socket, {AF_UNIX, type, 0});
  if (fd < 0) return fd;
  const env::Descriptor socket = Borrow(static_cast<int>(fd));
  guest_.virtual_files().Add(socket.get(),
                             guest_.sandbox().ConnectToTracer(socket.get()),
                             std::move(file));
  return fd;
}

bool SystemCall::HasExpired(std::optional<Duration> timeout) {
  std::optional<Instant>& deadline = progress().deadline;
  const Instant now = guest_.clock().now();
  if (!progress().has_waited && timeout.has_value()) {
    deadline = *timeout > Duration() ? now + *timeout + kTimerSlack : now;
  }
  return deadline.has_value() && now >= *deadline;
}

Duration SystemCall::TimeLeft() const {
  const Instant now = guest_.clock().now();
  return progress().deadline.value_or(now) - now - kTimerSlack;
}

void SystemCall::WakeOn(env::Descriptor fd, int events) {
  thread_.wake.polled.push_back({fd.get(), static_cast<int16_t>(events), 0});
  thread_.wake.descriptors.push_back(std::move(fd));
}

CallOutcome SystemCall::Block(OnSignal on_signal, uint64_t mask) {
  constexpr CallOutcome kBlocked{CallOutcome::Kind::kBlocked};
  if (has_bad_address_) return Return(-EFAULT);
  const bool may_have_signal = std::exchange(thread_.may_have_signal, false);
  if (on_signal == OnSignal::kIgnore || (!may_have_signal && mask == 0)) {
    return kBlocked;
  }
  const ThreadStatus status = StatusOfThread(tracee().tid());
  if (!status.HasSignalOutside(mask == 0 ? status.blocked
                                         : Get<uint64_t>(mask))) {
    return kBlocked;
  }
  thread_.wake = {};
  if (mask != 0) {
    // This call returns at once, and has the mask until the handler runs.
    tracee().Run(SYS_rt_sigsuspend, {mask, sizeof(uint64_t)});
  } else if (on_signal == OnSignal::kRestart) {
    // The kernel does not restart a call that it has skipped.
    tracee().Run(SYS_getpid, {});
    return Return(-kRestartSys);
  }
  return Return(-EINTR);
}

CallOutcome SystemCall::BlockOn(OpenFile& file, int events) {
  if (file.IsNonblocking()) return Return(-EAGAIN);
  const std::optional<Duration> timeout = SocketTimeout(file, events);
  if (HasExpired(timeout)) return Return(-EAGAIN);
  WakeOn(std::move(file.fd), events);
  return Block(timeout.has_value() ? OnSignal::kFail : OnSignal::kRestart);
}

CallOutcome SystemCall::RetryLater() {
  progress().deadline = guest_.clock().now() + Milliseconds(5);
  return Block(OnSignal::kRestart);
}

CallOutcome SystemCall::RunWithoutBlocking(const OpenFile& file,
                                           bool may_wait) {
  const int flags = fcntl(file.fd.get(), F_GETFL);
  fcntl(file.fd.get(), F_SETFL, flags | O_NONBLOCK);
  const long result = tracee().RunPending();
  fcntl(file.fd.get(), F_SETFL, flags);
  if (result == -EAGAIN && may_wait && (flags & O_NONBLOCK) == 0)
    return RetryLater();
  return ReturnData(result, "");
}

CallOutcome SystemCall::Unsupported(absl::string_view what) {
  guest_.Fail(
      "unsupported_call", thread_,
      absl::StrCat("calls ", SystemCallName(number()), what.empty() ? "" : " ",
                   what, ", which the simulator does not support"));
  return kThreadIsGone;
}

}  // namespace jaco::sim
