// TLS 1.3 between two agents, each of which knows the other's Ed25519 key.

#ifndef JACO_AGENT_COPIER_TLS_TUNNEL_H_
#define JACO_AGENT_COPIER_TLS_TUNNEL_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/agent/copier/child.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent::copier {

inline constexpr size_t kPrivateKeyBytes = 32;

// Returns the value of the attribute kTransferKey for a private key.
std::string PublicKeyOf(const std::string& private_key);

// An authenticated connection. A child process encrypts it, so that tools can
// use it as a plain socket.
class Tunnel {
 public:
  // Performs the handshake on a connected socket. Fails unless the peer has
  // one of `peer_keys`.
  static absl::StatusOr<Tunnel> Open(const Worker& worker,
                                     env::Descriptor socket, bool is_server,
                                     const std::vector<std::string>& peer_keys);

  int fd() const { return plain_.get(); }
  const std::string& peer_key() const { return peer_key_; }
  // Delivers what has been written. The destructor may discard it instead.
  void Close();

 private:
  Child relay_;
  env::Descriptor plain_;
  std::string peer_key_;
};

}  // namespace jaco::agent::copier

#endif  // JACO_AGENT_COPIER_TLS_TUNNEL_H_
