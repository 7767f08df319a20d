#ifndef JACO_SIM_CLUSTER_WORLD_ENV_SIM_TLS_H_
#define JACO_SIM_CLUSTER_WORLD_ENV_SIM_TLS_H_

#include <functional>
#include <map>
#include <utility>

#include "jaco/base/time.h"
#include "jaco/env/network.h"
#include "jaco/server/crypto/secrets.h"
#include "jaco/sim/cluster/world/env/sim_pki.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/sim_clock.h"

namespace jaco::sim {

// Simulates the TLS handshakes of net's PeerTransport. Whether two servers
// accept each other depends on their certificates, clocks and views of the
// cluster. An established connection survives the expiry of a certificate. It
// closes when a process exits, or when one side no longer trusts the other's
// CA.
class SimTls {
 public:
  // The TLS endpoint of one process of a node.
  class Side {
   public:
    // The referenced objects must outlive this one. `is_member` has the same
    // meaning as in env::FrameReceiver.
    Side(SimTls& tls, NodeNumber node, SimPki& pki, const SimClock& clock,
         std::function<bool(env::PeerId)> is_member);
    ~Side();
    Side(const Side&) = delete;
    Side& operator=(const Side&) = delete;

    // Presents `credentials` to peers from now on.
    void Show(const server::Credentials& credentials);

   private:
    friend class SimTls;

    bool Vouches(const Side& other) const;
    bool Accepts(const Side& other) const;

    SimTls& tls_;
    const NodeNumber node_;
    SimPki& pki_;
    const SimClock& clock_;
    const std::function<bool(env::PeerId)> is_member_;
    server::Credentials credentials_;
  };

  // Returns true if the two nodes are connected or can connect now. Always true
  // in clusters without certificates.
  bool Connects(NodeNumber a, NodeNumber b);

 private:
  // The delay before a rejected handshake is retried.
  static constexpr Duration kAgainAfter = Milliseconds(100);

  struct Meeting {
    bool open = false;
    // True if either side has changed its certificate since the last handshake.
    bool changed = true;
    Instant next;  // Next retry, by the first node's clock.
  };

  void Touch(NodeNumber node, bool process);

  std::map<NodeNumber, Side*> sides_;
  std::map<std::pair<NodeNumber, NodeNumber>, Meeting> meetings_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_ENV_SIM_TLS_H_
