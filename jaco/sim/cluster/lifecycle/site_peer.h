// Carries a server's bootstrap and join requests to the HTTP router of another
// server of its site. Requests and responses are delayed, and are lost on links
// that are cut.

#ifndef JACO_SIM_CLUSTER_LIFECYCLE_SITE_PEER_H_
#define JACO_SIM_CLUSTER_LIFECYCLE_SITE_PEER_H_

#include <memory>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/base/prng.h"
#include "jaco/cluster/formation/bootstrap_peer.h"
#include "jaco/server/join_peer.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {

class DrillSite;

// Belongs to one incarnation of a server.
class SitePeer final : public server::BootstrapPeer, public server::JoinPeer {
 public:
  SitePeer(DrillSite& site, NodeNumber self);

  void Hello(const std::string& address, server::HelloRequest request,
             server::Reply<server::HelloResponse> reply) override;
  void LookUp(const std::string& address,
              server::Reply<std::vector<std::string>> reply) override;
  void Admit(const std::string& peer, const std::string& authority_fingerprint,
             const std::string& join_token, server::AdmitRequest request,
             server::Reply<server::AdmitResponse> reply) override;
  void Converse(const std::string& peer,
                std::shared_ptr<server::PasswordConversation> conversation,
                absl::AnyInvocable<void(absl::Status)> done) override;

 private:
  struct Request {
    std::string path;
    std::string body;
    server::Caller caller = {};
    std::string token = {};  // If set, it determines the caller.
  };
  class Exchange;

  // Calls `reply` with the body of the response.
  void Post(const std::string& address, Request request,
            server::Reply<std::string> reply);

  DrillSite& site_;
  const NodeNumber self_;
  Prng prng_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_LIFECYCLE_SITE_PEER_H_
