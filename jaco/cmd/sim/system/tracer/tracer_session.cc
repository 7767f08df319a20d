#include "jaco/cmd/sim/system/tracer/tracer_session.h"

#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/un.h>

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"

namespace jaco::sim {
namespace {

// The claim is an abstract socket address, which ends with the process.
bool ClaimCore(int socket, int core) {
  sockaddr_un address{.sun_family = AF_UNIX, .sun_path = {}};
  const std::string name = absl::StrCat("jaco-sim core ", core);
  name.copy(address.sun_path + 1, name.size());
  return bind(socket, reinterpret_cast<sockaddr*>(&address), sizeof(address)) ==
         0;
}

}  // namespace

TracerSession::TracerSession(Duration hang_limit)
    : watchdog_(hang_limit),
      claim_(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)),
      pipe_handler_(signal(SIGPIPE, SIG_IGN)) {
  // If SIGCHLD was inherited as ignored, exit statuses would be lost.
  signal(SIGCHLD, SIG_DFL);
  // Each simulated socket takes a descriptor here.
  rlimit files{};
  getrlimit(RLIMIT_NOFILE, &files);
  files.rlim_cur = files.rlim_max;
  setrlimit(RLIMIT_NOFILE, &files);

  sched_getaffinity(0, sizeof(allowed_), &allowed_);
  int core = std::max(sched_getcpu(), 0);
  for (int i = 0; i < CPU_SETSIZE; ++i, core = (core + 1) % CPU_SETSIZE) {
    if (CPU_ISSET(core, &allowed_) && ClaimCore(claim_.get(), core)) break;
  }
  cpu_set_t one{};
  CPU_SET(core, &one);
  sched_setaffinity(0, sizeof(one), &one);
}

TracerSession::~TracerSession() {
  sched_setaffinity(0, sizeof(allowed_), &allowed_);
  signal(SIGPIPE, pipe_handler_);
}

}  // namespace jaco::sim
