// How servers that wait for a cluster speak to each other.

#ifndef JACO_CLUSTER_FORMATION_BOOTSTRAP_PEER_H_
#define JACO_CLUSTER_FORMATION_BOOTSTRAP_PEER_H_

#include <string>
#include <vector>

#include "jaco/cluster/formation/bootstrap.pb.h"
#include "jaco/server/api.h"

namespace jaco::server {

class BootstrapPeer {
 public:
  virtual ~BootstrapPeer() = default;

  // FormationApi::Hello of the server whose API is at `address`, as one of
  // those that share our bootstrap key: peer_untrusted when the other side does
  // not have it (nothing was said to it then), peer_unreachable. Always
  // answers, on the loop, later, within some seconds; several may be under way.
  virtual void Hello(const std::string& address, HelloRequest request,
                     Reply<HelloResponse> reply) = 0;

  // All addresses that the name in `address` stands for now, numeric, each with
  // the port; at least one. peer_unreachable. Answers as Hello does.
  virtual void LookUp(const std::string& address,
                      Reply<std::vector<std::string>> reply) = 0;
};

}  // namespace jaco::server

#endif  // JACO_CLUSTER_FORMATION_BOOTSTRAP_PEER_H_
