#include "jaco/agent/copier/child.h"

#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <csignal>
#include <utility>

#include "absl/functional/function_ref.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent::copier {

Child::~Child() { Finish(Duration()); }

Child Child::Fork(absl::FunctionRef<int()> body, int namespaces) {
  Child child;
  child.pid_ = namespaces == 0
                   ? fork()
                   : static_cast<pid_t>(
                         syscall(SYS_clone, namespaces | SIGCHLD, 0, 0, 0, 0));
  if (child.pid_ != 0) return child;
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  setsid();
  _exit(body());
}

void Child::Signal(int number) const {
  if (ok()) kill(pid_, number);
}

int Child::Finish(Duration timeout) {
  if (!ok()) return -1;
  const env::Descriptor process(
      static_cast<int>(syscall(SYS_pidfd_open, pid_, 0)));
  pollfd exited = {process.get(), POLLIN};
  poll(&exited, 1, static_cast<int>(timeout.milliseconds()));
  kill(pid_, SIGKILL);
  kill(-pid_, SIGKILL);
  int status = SIGKILL;
  waitpid(std::exchange(pid_, -1), &status, 0);
  return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
}

std::array<env::Descriptor, 2> NewSocketPair() {
  int ends[] = {-1, -1};
  socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends);
  return {env::Descriptor(ends[0]), env::Descriptor(ends[1])};
}

}  // namespace jaco::agent::copier
