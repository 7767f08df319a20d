// All links between one server and other regions. They carry the requests that
// the HTTP server forwards, and the calls of the server's services.

#ifndef JACO_JACO_REGIONS_LINK_REGION_LINKS_H_
#define JACO_JACO_REGIONS_LINK_REGION_LINKS_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/env/reactor.h"
#include "jaco/net/http1/region_gateway.h"
#include "jaco/regions/link/incoming_link.h"
#include "jaco/regions/link/link_host.h"
#include "jaco/regions/link/region_connector.h"
#include "jaco/server/region_peer.h"

namespace jaco::regions {

// Does no I/O of its own, and sets no timer while there is no link. Must be
// used on the event loop thread.
class RegionLinks final : public net::RegionGateway, public server::RegionPeer {
 public:
  // A further link from a server that is not a member's replaces the oldest.
  static constexpr size_t kGuestLinksMax = 64;

  // The arguments must live until Close.
  RegionLinks(env::Reactor* reactor, LinkDialer* dialer, LinkHost* host);
  ~RegionLinks() override { Close(); }
  RegionLinks(const RegionLinks&) = delete;
  RegionLinks& operator=(const RegionLinks&) = delete;

  std::string DestinationOf(const net::HttpRequest& request) const override;
  bool IsMember(const std::string& region) const override {
    return host_->Find(region).ok();
  }
  net::RequestHandle Forward(const std::string& region,
                             net::ForwardedRequest request,
                             env::Task authenticated,
                             server::Reply<net::HttpResponse> reply) override;
  void Accept(std::shared_ptr<env::ClientStream> stream) override;
  void Call(const server::RegionAddress& to, const std::string& name,
            std::string payload, Duration timeout,
            server::Reply<std::string> reply) override;

  // Tells the other regions to use another server. Runs `done` when their
  // clients' requests have been responded to, perhaps before it returns.
  void Finish(env::Task done);
  // Closes all links. No callback runs afterwards, and all calls do nothing.
  // Must be called before the server or its HTTP service is destroyed.
  void Close();

 private:
  struct ServiceCall {
    std::shared_ptr<RemoteCall> call;
    std::unique_ptr<env::Timer> deadline;
  };

  RegionConnector& ConnectorFor(const std::string& key, bool archive);
  void Send(server::RegionAddress to, bool archive,
            const std::shared_ptr<RemoteCall>& call);
  void Add(std::shared_ptr<Link> link);
  void Tick();
  void AwaitFinished();

  env::Reactor* const reactor_;
  LinkDialer* const dialer_;
  LinkHost* const host_;
  const std::unique_ptr<env::Timer> ticker_, finish_timer_;
  std::vector<std::shared_ptr<Link>> links_;  // Oldest first.
  std::vector<std::shared_ptr<IncomingLink>> incoming_;
  // By key. Archives have their own link, so that they delay no other request.
  std::map<std::pair<std::string, bool>, RegionConnector> connectors_;
  std::map<uint64_t, ServiceCall> calls_;
  uint64_t last_call_ = 0;
  env::Task finished_;
  bool is_ticking_ = false;
  bool closed_ = false;
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_LINK_REGION_LINKS_H_
