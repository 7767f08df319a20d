// What the links need from the server and the network around them.

#ifndef JACO_JACO_REGIONS_LINK_LINK_HOST_H_
#define JACO_JACO_REGIONS_LINK_LINK_HOST_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/byte_stream.h"
#include "jaco/env/event_loop.h"
#include "jaco/net/api/http_types.h"
#include "jaco/net/http1/region_gateway.h"
#include "jaco/server/api.h"
#include "jaco/server/region_peer.h"

namespace jaco::regions {

// Implemented by app::RegionHost. Must be used on the event loop thread.
class LinkHost {
 public:
  virtual ~LinkHost() = default;

  // See ApiRouter::DestinationOf.
  virtual std::string DestinationOf(const net::HttpRequest& request) const = 0;
  // Returns true if the request or the response is a whole archive.
  virtual bool IsArchive(absl::string_view target) const = 0;
  // These are the same as in RegionCalls.
  virtual absl::StatusOr<server::RegionAddress> Find(
      absl::string_view region) const = 0;
  virtual std::string own_key() const = 0;
  virtual absl::StatusOr<std::string> SignWithOwnKey(
      absl::string_view message) const = 0;
  // Returns the name of the other member with `key`, or an empty string.
  virtual std::string MemberName(const std::string& key) const = 0;
  virtual bool KnowsLeader() const = 0;

  // Serves a client's request. See net::StartForwardedCall.
  virtual net::RequestHandle Serve(
      std::shared_ptr<const net::ForwardedRequest> request,
      env::Task authenticated, net::HttpReply reply) = 0;
  // See RegionCalls::Serve.
  virtual void ServeCall(const std::string& key, const std::string& name,
                         absl::string_view payload,
                         server::Reply<std::string> reply) = 0;
};

// Opens connections to the API ports of other regions. Implemented by TlsDialer
// and by the simulator.
class LinkDialer {
 public:
  virtual ~LinkDialer() = default;

  // `reply` never runs within this call, and need not run at all. The link
  // authenticates the other side, by the stream's channel binding.
  virtual void Dial(
      const std::string& address,
      server::Reply<std::shared_ptr<env::ClientStream>> reply) = 0;
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_LINK_LINK_HOST_H_
