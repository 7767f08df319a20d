// The simulated twin of EtcdListener. It hands simulated streams to the
// production connection code.

#ifndef JACO_SIM_CLUSTER_WORLD_ETCD_WIRE_SERVER_H_
#define JACO_SIM_CLUSTER_WORLD_ETCD_WIRE_SERVER_H_

#include <cstddef>
#include <list>
#include <memory>
#include <string>
#include <utility>

#include "jaco/base/prng.h"
#include "jaco/env/clock.h"
#include "jaco/env/event_loop.h"
#include "jaco/kv/etcd/wire/etcd_backend.h"
#include "jaco/kv/etcd/wire/etcd_connections.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/world/env/sim_reactor.h"
#include "jaco/sim/cluster/world/env/sim_stream.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::sim::etcd_wire {

// The process that serves the port. These objects outlive everything that uses
// the site.
struct Site {
  EventQueue& queue;
  NodeNumber node;
  env::EventLoop& loop;
  const env::Clock& clock;
  Findings& findings;
};

class WireServer {
 public:
  WireServer(const Site& site, net::EtcdBackend backend)
      : backend_(std::move(backend)),
        reactor_(site.loop, site.clock),
        server_host_(site.queue, site.node),
        client_host_(site.queue, kWorld) {
    generations_.emplace_back(&reactor_);
  }

  const net::EtcdBackend& backend() const { return backend_; }

  // Returns the client's end of a new connection.
  std::unique_ptr<SimStream> Connect(StreamOptions options, Prng prng,
                                     std::string certificate_name = "") {
    auto [client, server] = SimStream::Connect(client_host_, server_host_,
                                               std::move(options), prng);
    generations_.back().Serve(std::move(server), std::move(certificate_name),
                              &backend_);
    return std::move(client);
  }
  // Drains the open connections, as a shutdown does. Later connections are
  // served normally.
  void Drain(env::Task done) {
    generations_.back().Finish(std::move(done));
    generations_.emplace_back(&reactor_);
  }
  // Returns the number of sockets that the server has not released.
  size_t sockets() const { return server_host_.streams(); }

 private:
  const net::EtcdBackend backend_;
  SimReactor reactor_;
  StreamHost server_host_;
  StreamHost client_host_;
  std::list<net::EtcdConnections> generations_;
};

}  // namespace jaco::sim::etcd_wire

#endif  // JACO_SIM_CLUSTER_WORLD_ETCD_WIRE_SERVER_H_
