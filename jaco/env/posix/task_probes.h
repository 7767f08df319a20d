// The agent's side of the questions to tasks.

#ifndef JACO_ENV_POSIX_TASK_PROBES_H_
#define JACO_ENV_POSIX_TASK_PROBES_H_

#include <cstdint>
#include <map>
#include <memory>

#include "absl/functional/any_invocable.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/processes.h"

namespace jaco::env {

class PosixEventLoop;

// The probes that are under way; see Processes::Ask. They end with this object,
// without an answer. Loop thread.
class Probes {
 public:
  using Done = absl::AnyInvocable<void(ProbeResult)>;

  explicit Probes(PosixEventLoop* loop);
  ~Probes();

  // For the kinds kTcp and kHttp.
  void Connect(const Probe& probe, Done done);
  // The result goes to the task's supervisor with kScriptWord. The probe fails
  // when it is closed instead.
  Descriptor OrderScript(const Probe& probe, Done done);

 private:
  class Question;

  Question& Add(const Probe& probe, Done done);

  PosixEventLoop* const loop_;
  std::map<uint64_t, std::shared_ptr<Question>> questions_;
  uint64_t last_number_ = 0;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_TASK_PROBES_H_
