#include "jaco/agent/supervisor/shutdown_order.h"

#include <fcntl.h>
#include <sys/file.h>

#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {
namespace {

constexpr Duration kShutdownPollInterval = Milliseconds(50);
// The time for another supervisor to get its own SIGTERM and to clean up.
constexpr Duration kShutdownMargin = Seconds(2);

bool HasSupervisor(const std::string& control) {
  const env::Descriptor directory = env::OpenDirectoryAt(AT_FDCWD, control);
  return directory.ok() && flock(directory.get(), LOCK_SH | LOCK_NB) != 0;
}

}  // namespace

void ShutdownOrder::Begin(Instant now) {
  if (!begun_.has_value()) begun_ = next_poll_ = now;
}

bool ShutdownOrder::TakeTurn(Instant now) {
  if (!begun_.has_value() || now < next_poll_) return false;
  next_poll_ = now + kShutdownPollInterval;
  for (const auto& [control, timeout] : earlier_) {
    if (now - *begun_ - kShutdownMargin < timeout && HasSupervisor(control))
      return false;
  }
  next_poll_ = Instant::Never();
  return true;
}

}  // namespace jaco::agent
