#ifndef JACO_AGENT_COPIER_CHILD_H_
#define JACO_AGENT_COPIER_CHILD_H_

#include <sys/types.h>

#include <array>
#include <utility>

#include "absl/functional/function_ref.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent::copier {

// Owns a child process, and kills it on destruction.
class Child {
 public:
  Child() = default;
  Child(Child&& other) noexcept : pid_(std::exchange(other.pid_, -1)) {}
  Child& operator=(Child&& other) noexcept {
    std::swap(pid_, other.pid_);
    return *this;
  }
  ~Child();

  // Runs `body`, which returns the exit code, in a fork that has its own
  // session and dies with this process. `namespaces` is a set of CLONE_NEW
  // flags. The caller must be single-threaded. Sets errno on failure.
  static Child Fork(absl::FunctionRef<int()> body, int namespaces = 0);

  bool ok() const { return pid_ > 0; }
  void Signal(int number) const;
  // Waits for the exit, for at most `timeout`, and then kills the process
  // group. Returns the exit code, or 128 plus the number of a signal.
  int Finish(Duration timeout);

 private:
  pid_t pid_ = -1;
};

// Returns two connected stream sockets, which are invalid on failure.
std::array<env::Descriptor, 2> NewSocketPair();

}  // namespace jaco::agent::copier

#endif  // JACO_AGENT_COPIER_CHILD_H_
