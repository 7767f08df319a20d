// Waiting for descriptors. The tracer asks the kernel which are ready.

#include <poll.h>
#include <sys/epoll.h>
#include <sys/select.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstring>
#include <string>
#include <utility>
#include <vector>

#include "jaco/cmd/sim/system/tracer/calls/call.h"
#include "jaco/cmd/sim/system/tracer/calls/call_table.h"

namespace jaco::sim {
namespace {

// No node has more descriptors.
constexpr size_t kPolledMax = 65536;
constexpr int kEpollEventsMax = 1024;

std::optional<Duration> TimeoutOfMilliseconds(int milliseconds) {
  if (milliseconds < 0) return std::nullopt;
  return Milliseconds(milliseconds);
}

CallOutcome EpollWait(SystemCall& call) {
  env::Descriptor epoll = call.Borrow(call.int_argument(0));
  if (!epoll.ok()) return Return(-EBADF);
  epoll_event events[kEpollEventsMax];
  const int count = epoll_wait(
      epoll.get(), events, std::min(call.int_argument(2), kEpollEventsMax), 0);
  if (count < 0) return Return(-errno);
  if (count > 0) {
    call.PutBytes(call.argument(1),
                  {reinterpret_cast<const char*>(events),
                   sizeof(epoll_event) * static_cast<size_t>(count)});
    return Return(count);
  }
  if (call.HasExpired(call.number() == SYS_epoll_pwait2
                          ? call.GetTimeout(call.argument(3))
                          : TimeoutOfMilliseconds(call.int_argument(3)))) {
    return Return(0);
  }
  call.WakeOn(std::move(epoll), POLLIN);
  return call.Block(SystemCall::OnSignal::kFail,
                    call.number() == SYS_epoll_wait ? 0 : call.argument(4));
}

// Sets `revents` for the program's descriptors in `wanted`. If none is ready
// and the timeout has not passed, returns how the call waits.
std::optional<CallOutcome> PollOrBlock(SystemCall& call,
                                       std::vector<pollfd>& wanted,
                                       std::optional<Duration> timeout,
                                       uint64_t mask) {
  std::vector<env::Descriptor> borrowed;
  std::vector<pollfd> polled;
  for (const pollfd& one : wanted) {
    borrowed.push_back(one.fd < 0 ? env::Descriptor() : call.Borrow(one.fd));
    polled.push_back({borrowed.back().get(), one.events, 0});
  }
  PollNow(polled);
  bool any = false;
  for (size_t i = 0; i < wanted.size(); ++i) {
    const bool is_invalid = wanted[i].fd >= 0 && !borrowed[i].ok();
    wanted[i].revents = is_invalid ? int16_t{POLLNVAL} : polled[i].revents;
    any = any || wanted[i].revents != 0;
  }
  if (call.HasExpired(timeout) || any) return std::nullopt;
  for (size_t i = 0; i < wanted.size(); ++i) {
    call.WakeOn(std::move(borrowed[i]), wanted[i].events);
  }
  return call.Block(SystemCall::OnSignal::kFail, mask);
}

CallOutcome PollDescriptors(SystemCall& call) {
  const bool is_ppoll = call.number() == SYS_ppoll;
  if (call.argument(1) > kPolledMax) return Return(-EINVAL);
  std::vector<pollfd> wanted(call.argument(1));
  const size_t size = wanted.size() * sizeof(pollfd);
  char* const bytes = reinterpret_cast<char*>(wanted.data());
  call.GetBytes(call.argument(0), size).copy(bytes, size);
  const auto blocked =
      PollOrBlock(call, wanted,
                  is_ppoll ? call.GetTimeout(call.argument(2))
                           : TimeoutOfMilliseconds(call.int_argument(2)),
                  is_ppoll ? call.argument(3) : 0);
  if (blocked.has_value()) return *blocked;
  call.PutBytes(call.argument(0), {bytes, size});
  return Return(std::ranges::count_if(
      wanted, [](pollfd one) { return one.revents != 0; }));
}

// The three sets of a call of select, as bits.
class SelectSets {
 public:
  SelectSets(SystemCall& call, size_t count) : count_(count) {
    for (size_t i = 0; i < sets_.size(); ++i) {
      const uint64_t address = call.argument(static_cast<int>(i) + 1);
      if (address != 0)
        sets_[i] = call.GetBytes(address, (count + 63) / 64 * 8);
    }
  }

  std::vector<pollfd> Wanted() const {
    std::vector<pollfd> wanted;
    for (size_t fd = 0; fd < count_; ++fd) {
      int events = 0;
      for (size_t i = 0; i < sets_.size(); ++i) {
        if (!sets_[i].empty() && (sets_[i][fd / 8] >> fd % 8 & 1) != 0) {
          events |= kAsked[i];
        }
      }
      if (events == 0) continue;
      wanted.push_back({static_cast<int>(fd), static_cast<int16_t>(events), 0});
    }
    return wanted;
  }

  // Writes the sets back to the program, and returns the call's result.
  long Report(SystemCall& call, const std::vector<pollfd>& polled) {
    long ready = 0;
    for (size_t i = 0; i < sets_.size(); ++i) {
      std::string set(sets_[i].size(), '\0');
      for (const auto& [fd, events, revents] : polled) {
        if ((revents & POLLNVAL) != 0) return -EBADF;
        if ((events & kAsked[i]) == 0 || (revents & kReported[i]) == 0)
          continue;
        char& byte = set[static_cast<size_t>(fd) / 8];
        byte = static_cast<char>(byte | 1 << fd % 8);
        ++ready;
      }
      call.PutBytes(call.argument(static_cast<int>(i) + 1), set);
    }
    return ready;
  }

 private:
  static constexpr int kAsked[] = {POLLIN, POLLOUT, POLLPRI};
  static constexpr int kReported[] = {POLLIN | POLLHUP | POLLERR,
                                      POLLOUT | POLLERR, POLLPRI};

  const size_t count_;
  std::array<std::string, 3> sets_;
};

CallOutcome SelectDescriptors(SystemCall& call) {
  const auto count = static_cast<size_t>(call.int_argument(0));
  if (count > kPolledMax) return Return(-EINVAL);
  // select has microseconds where pselect6 has nanoseconds.
  const long unit = call.number() == SYS_select ? 1000 : 1;
  std::optional<Duration> timeout;
  if (call.argument(4) != 0) {
    const auto time = call.Get<timespec>(call.argument(4));
    timeout =
        DurationOf({time.tv_sec, 0}) + DurationOf({0, time.tv_nsec}) * unit;
  }
  const bool has_mask = call.number() == SYS_pselect6 && call.argument(5) != 0;
  SelectSets sets(call, count);
  std::vector<pollfd> wanted = sets.Wanted();
  const auto blocked =
      PollOrBlock(call, wanted, timeout,
                  has_mask ? call.Get<uint64_t>(call.argument(5)) : 0);
  if (blocked.has_value() && blocked->result == 0) return *blocked;
  const timespec left = TimespecOf(call.TimeLeft());
  if (timeout > Duration()) {
    call.Put(call.argument(4), timespec{left.tv_sec, left.tv_nsec / unit});
  }
  return blocked.has_value() ? *blocked : Return(sets.Report(call, wanted));
}

}  // namespace

absl::Span<const CallHandler> PollCalls() {
  static constexpr CallHandler kHandlers[] = {
      {SYS_epoll_pwait, EpollWait},    {SYS_epoll_pwait2, EpollWait},
      {SYS_epoll_wait, EpollWait},     {SYS_poll, PollDescriptors},
      {SYS_ppoll, PollDescriptors},    {SYS_pselect6, SelectDescriptors},
      {SYS_select, SelectDescriptors},
  };
  return kHandlers;
}

}  // namespace jaco::sim
