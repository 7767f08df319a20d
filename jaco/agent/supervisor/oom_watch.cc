#include "jaco/agent/supervisor/oom_watch.h"

#include <fcntl.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <tuple>

#include "absl/strings/str_cat.h"

namespace jaco::agent {
namespace {

// Cgroups v1 notify before the kill, and not when the whole node runs out of
// memory. So looks continue, with pauses that double.
constexpr Duration kOomPauseMin = Milliseconds(250);
constexpr Duration kOomPauseMax = Seconds(10);
constexpr Duration kOomPauseUnwatched = Seconds(1);

env::Descriptor RegisterOomEventfd(const std::string& path, int oom_control) {
  const std::string control_path =
      path.substr(0, path.rfind('/')) + "/cgroup.event_control";
  const env::Descriptor control(
      open(control_path.c_str(), O_WRONLY | O_CLOEXEC));
  env::Descriptor events(eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  const std::string line = absl::StrCat(events.get(), " ", oom_control);
  if (!control.ok() || write(control.get(), line.data(), line.size()) < 0)
    return env::Descriptor();
  return events;
}

}  // namespace

void OomWatch::Start(const std::string& path, Instant now) {
  events_ = env::Descriptor(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  is_eventfd_ = path.ends_with("/memory.oom_control");
  if (is_eventfd_) events_ = RegisterOomEventfd(path, events_.get());
  OnNotified(now);
}

// Cgroups v2 also notify whenever the page cache reaches the limit, so further
// notifications are ignored until the next look.
pollfd OomWatch::Entry() const {
  const int fd = notified_ ? -1 : events_.get();
  return is_eventfd_ ? pollfd{fd, POLLIN, 0} : pollfd{fd, POLLPRI, 0};
}

void OomWatch::OnNotified(Instant now) {
  notified_ = true;
  pause_ = kOomPauseMin;
  next_look_ = std::min(next_look_, now + pause_);
}

bool OomWatch::TakeLook(Instant now) {
  if (now < next_look_) return false;
  if (notified_ && events_.ok()) {
    // Reading from the start acknowledges either kind of notification.
    char bytes[256];
    lseek(events_.get(), 0, SEEK_SET);
    std::ignore = read(events_.get(), bytes, sizeof(bytes));
  }
  notified_ = false;
  pause_ =
      events_.ok() ? std::min(pause_ * 2, kOomPauseMax) : kOomPauseUnwatched;
  next_look_ = now + pause_;
  return true;
}

}  // namespace jaco::agent
