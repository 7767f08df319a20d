// The HTTP API of one incarnation of a server.

#ifndef JACO_SIM_CLUSTER_WORLD_HTTP_HTTP_PORT_H_
#define JACO_SIM_CLUSTER_WORLD_HTTP_HTTP_PORT_H_

#include <memory>
#include <string>

#include "jaco/base/prng.h"
#include "jaco/sim/cluster/world/env/sim_reactor.h"
#include "jaco/sim/cluster/world/env/sim_stream.h"
#include "jaco/sim/cluster/world/http/direct_api.h"
#include "jaco/sim/cluster/world/http/http_ledger.h"
#include "jaco/sim/cluster/world/sim_node.h"
#include "jaco/sim/env/sim_computer.h"

namespace jaco::net {
class HttpService;
}  // namespace jaco::net

namespace jaco::sim {

// Like jacod, has one HTTP server for the local socket and one for the network.
class HttpPort {
 public:
  // The arguments must outlive the port.
  HttpPort(const NodeContext& context, SimComputer::Hardware& hardware,
           app::ServerApp& app);
  ~HttpPort();

  DirectApi& direct() { return direct_; }
  HttpLedger& ledger() { return ledger_; }

  // Returns the client's end of a new connection from `address`. An empty
  // address stands for the local socket.
  std::unique_ptr<SimStream> Connect(StreamHost& client, std::string address,
                                     StreamOptions options, Prng prng);
  // Returns true if the server still holds a connection that a client has
  // closed.
  bool HasAbandonedConnections() const { return host_.abandoned() > 0; }

 private:
  std::shared_ptr<net::HttpService> NewService();

  const NodeContext& context_;
  SimComputer::Hardware& hardware_;
  app::ServerApp& app_;
  DirectApi direct_;
  HttpLedger ledger_;
  SimReactor reactor_;
  StreamHost host_;
  const std::shared_ptr<net::HttpService> local_, remote_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_HTTP_HTTP_PORT_H_
