// The HTTP API of one incarnation of a server and its links to other regions,
// connected to each other as in jacod.

#ifndef JACO_SIM_CLUSTER_REGIONS_REGION_PORT_H_
#define JACO_SIM_CLUSTER_REGIONS_REGION_PORT_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "jaco/app/region_host.h"
#include "jaco/base/prng.h"
#include "jaco/net/http1/http_service.h"
#include "jaco/regions/link/link_host.h"
#include "jaco/regions/link/region_links.h"
#include "jaco/sim/cluster/lifecycle/site.h"
#include "jaco/sim/cluster/lifecycle/site_server.h"
#include "jaco/sim/cluster/world/env/sim_reactor.h"
#include "jaco/sim/cluster/world/env/sim_stream.h"

namespace jaco::sim {

class RegionPort final : public SitePort, private regions::LinkDialer {
 public:
  // Is called when the router gets the request with `tag`; see WriteRequest.
  // Returns the reply to use.
  using Tap = std::function<net::HttpReply(uint64_t tag, net::HttpReply)>;

  // Requires that the computer is on. `latency` is added to each packet to
  // another region.
  RegionPort(DrillSite& site, NodeNumber node, Duration latency, Tap tap);

  // Requires that `server` is up and has a RegionPort.
  static RegionPort& Of(SiteServer& server) {
    return static_cast<RegionPort&>(server.port());
  }

  server::RegionPeer* region_peer() override { return &links_; }
  void Open(app::App& app) override;
  void Close() override;

  // Returns the client's end of a new connection from `address`. An empty
  // address stands for the local socket.
  std::unique_ptr<SimStream> Connect(StreamHost& client, std::string address,
                                     StreamOptions options, Prng prng);
  // Requires that the port is open.
  StreamHost& streams() { return *streams_; }

 private:
  using Dialed = server::Reply<std::shared_ptr<env::ClientStream>>;

  void Dial(const std::string& address, Dialed reply) override;
  void FinishDial(NodeNumber peer, Dialed reply);
  std::shared_ptr<net::HttpService> NewService();
  void Handle(net::HttpRequest request, const server::Caller& caller,
              net::HttpReply reply);

  DrillSite& site_;
  const NodeNumber node_;
  const Duration latency_;
  const Tap tap_;
  SimComputer::Hardware& hardware_;
  Prng prng_;
  SimReactor reactor_;
  app::RegionHost host_;
  regions::RegionLinks links_;
  app::App* app_ = nullptr;
  std::optional<StreamHost> streams_;
  std::shared_ptr<net::HttpService> local_, remote_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_REGIONS_REGION_PORT_H_
