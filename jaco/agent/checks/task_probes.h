// The agent's side of task health checks.

#ifndef JACO_AGENT_CHECKS_TASK_PROBES_H_
#define JACO_AGENT_CHECKS_TASK_PROBES_H_

#include <openssl/types.h>

#include <cstdint>
#include <map>
#include <memory>

#include "absl/functional/any_invocable.h"
#include "jaco/agent/env/processes.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::env {
class PosixEventLoop;
}  // namespace jaco::env

namespace jaco::agent {

// The probes in progress; see Processes::Ask. Destroying this object cancels
// them without calling their callbacks. Must be used on the loop thread.
class Probes {
 public:
  using Done = absl::AnyInvocable<void(ProbeResult)>;

  explicit Probes(env::PosixEventLoop* loop);
  ~Probes();

  // Starts a kTcp, kHttp or kGrpc probe. The timeout includes all redirects.
  void Connect(const Probe& probe, Done done);
  // Starts a script probe. Returns a socket to send to the task's supervisor
  // with kScriptWord. The probe fails if the socket is closed instead.
  env::Descriptor OrderScript(const Probe& probe, Done done);

 private:
  class PendingProbe;

  // Adds a probe that has already used `elapsed` of its timeout.
  PendingProbe& Add(const Probe& probe, Duration elapsed, Done done);

  env::PosixEventLoop* const loop_;
  std::shared_ptr<SSL_CTX> tls_context_;  // Created on first use.
  std::map<uint64_t, std::shared_ptr<PendingProbe>> pending_probes_;
  uint64_t last_number_ = 0;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_CHECKS_TASK_PROBES_H_
