// The etcd port of one server, with a tap before its service, and the pool of
// connections that all its clients share.

#ifndef JACO_SIM_CLUSTER_WORLD_ETCD_CHANNEL_H_
#define JACO_SIM_CLUSTER_WORLD_ETCD_CHANNEL_H_

#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <string>
#include <vector>

#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/kv/etcd/wire/etcd_backend.h"
#include "jaco/sim/cluster/world/etcd/call_tap.h"
#include "jaco/sim/cluster/world/etcd/wire_client.h"
#include "jaco/sim/cluster/world/etcd/wire_server.h"

namespace jaco::sim::etcd_wire {

class WireCall;

class Channel {
 public:
  struct Options {
    // The share of calls that use the JSON gateway, among those that can.
    uint64_t gateway_percent = 0;
    // The server's limit on gateway calls, or 0 if it has none.
    size_t gateway_slots = 0;
    // If false, a call uses gRPC rather than wait for a slot.
    bool waits_for_slots = false;
  };
  struct Connection {
    std::unique_ptr<WireClient> client;
    bool is_http2 = false;
    std::string certificate_name = {};
    uint64_t calls_left = 0;
    bool may_break = false;  // A fault has affected the connection.
    // When a review last saw new input, by the server's clock.
    Instant heard_at = {};
    uint64_t bytes_heard = 0;
  };

  // Lowers some limits of `backend` at random, so that small messages reach
  // them.
  Channel(const Site& site, net::EtcdBackend backend, Options options,
          Prng prng);
  // All calls must have been destroyed.
  ~Channel();
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  // Faults. The affected calls may end with kUnavailable.
  void ResetConnection(Prng& prng);
  void Drain();

 private:
  friend class WireCall;

  net::EtcdBackend Tapped(net::EtcdBackend backend);
  bool ChoosesGateway();
  // Returns a connection that can take one more call.
  std::shared_ptr<Connection> Acquire(bool is_http2,
                                      const std::string& certificate_name);
  // Returns true if the server or a fault had a reason to close `connection`.
  bool MayBreak(const Connection& connection) const;
  bool AreSlotsTaken() const;
  void ScheduleReview();
  void Review();

  const Site site_;
  const Options options_;
  Prng prng_;
  CallTap tap_;
  int encodings_ = 0;  // Responses that wait for the compute thread.
  WireServer server_;
  std::vector<std::shared_ptr<Connection>> connections_;
  std::list<WireCall*> calls_;
  env::TimerId review_ = 0;
};

}  // namespace jaco::sim::etcd_wire

#endif  // JACO_SIM_CLUSTER_WORLD_ETCD_CHANNEL_H_
