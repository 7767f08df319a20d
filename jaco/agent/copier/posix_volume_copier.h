#ifndef JACO_AGENT_COPIER_POSIX_VOLUME_COPIER_H_
#define JACO_AGENT_COPIER_POSIX_VOLUME_COPIER_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "jaco/agent/env/volume_copier.h"
#include "jaco/base/logger.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/posix_event_loop.h"

namespace jaco::agent {

struct CopierOptions {
  std::string root;  // The agent's directory.
  std::string volume_dir;
  std::string node_name;
  std::string server_socket;
  uint16_t port = 0;
  Duration pause_limit;
  // Called when the result of `Advertise` changes, because `port` is in use.
  std::function<void()> port_changed;
};

// Starts a worker process for each step and each incoming connection, so main
// must call WorkIfAsked. Destroy the copier only after the loop has stopped.
class PosixVolumeCopier : public VolumeCopier {
 public:
  // Returns `facts` with kTransferAddress and kTransferKey. The copier will
  // listen on the address in `facts`.
  virtual jobs::HostFacts Advertise(jobs::HostFacts facts) = 0;
  // Replaces the node's key, which a clone shares.
  virtual void ReplaceKey() = 0;
  // Returns when the allocation's last pause has ended, or ends at the latest.
  virtual Instant PausedUntil(const std::string& allocation) const = 0;
};

std::unique_ptr<PosixVolumeCopier> NewPosixVolumeCopier(
    CopierOptions options, env::PosixEventLoop* loop, Logger* logger);

}  // namespace jaco::agent

#endif  // JACO_AGENT_COPIER_POSIX_VOLUME_COPIER_H_
