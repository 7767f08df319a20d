// The end of a link that was dialed, and serves requests. A region that is not
// a member is a guest: it may only call the services, in order to join or to
// learn that it was removed, and its link does not last.

#ifndef JACO_JACO_REGIONS_LINK_INCOMING_LINK_H_
#define JACO_JACO_REGIONS_LINK_INCOMING_LINK_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/net/api/body_stream.h"
#include "jaco/net/api/http_types.h"
#include "jaco/net/http1/region_gateway.h"
#include "jaco/regions/link/link.h"

namespace jaco::regions {

class IncomingLink final : public Link {
 public:
  // How many requests may be in progress.
  static constexpr size_t kMemberRequestsMax = 16'384;
  static constexpr size_t kGuestRequestsMax = 4;

  // `gateway` sends on what belongs to the authoritative region. Both arguments
  // must live until the link is closed.
  IncomingLink(LinkHost* host, net::RegionGateway* gateway)
      : Link(host), gateway_(gateway) {}

  void Accept(std::shared_ptr<env::ClientStream> stream);
  // Tells the other side to use another server, and breaks off the streams.
  void Finish();
  // Returns true if every client's request has been responded to.
  bool is_finished() const;

 private:
  struct Request {
    std::shared_ptr<const net::ForwardedRequest> forwarded;  // Null for a call.
    net::RequestHandle handle;
    bool authenticated = false;
    bool has_told_authenticated = false;

    // The streamed body.
    std::unique_ptr<net::BodyStream> stream;
    bool is_websocket = false;
    size_t in_flight = 0;  // Of this side's window.
    int idle_ticks = 0;
    std::deque<std::string> messages;  // From the client.
    size_t consumed = 0;  // Of the other side's window, and not yet returned.
    bool is_paused = false;  // The stream takes no message now.
  };
  using RequestPtr = std::shared_ptr<Request>;

  void OnFrame(LinkFrame& frame) override;
  void OnTick() override;
  void OnDrained() override;
  void OnClosed(const absl::Status& why) override;
  bool OnServerRemoved() override;
  bool is_stopping() const override { return finishing_; }

  // Returns a callback that calls `method` with the request `id` and its own
  // arguments, unless the request has ended.
  template <typename Method>
  auto For(uint64_t id, Method method);

  void OnHello(const LinkHello& hello);
  void OnRequest(uint64_t id, LinkRequest& sent);
  void OnAuthenticated(uint64_t id, const RequestPtr& request);
  void OnCallResult(uint64_t id, const RequestPtr& request,
                    absl::StatusOr<std::string> result);
  void OnLocalResponse(uint64_t id, const RequestPtr& request,
                       net::HttpResponse response);
  void Respond(uint64_t id, const RequestPtr& request,
               absl::StatusOr<net::HttpResponse> response);
  void Refuse(uint64_t id, const absl::Status& status);
  // Tells the other side to send the request to another server.
  void TurnAway(uint64_t id);

  // Sends as much of the body as the window allows.
  void Pump(uint64_t id, const RequestPtr& request);
  void SendData(uint64_t id, Request& request, std::string data);
  void EndStream(uint64_t id, bool broken, std::string failure);
  void KeepAlive(uint64_t id, const RequestPtr& request);
  // Passes the client's messages to a WebSocket.
  void Deliver(uint64_t id, const RequestPtr& request);
  void Resume(uint64_t id, const RequestPtr& request);

  net::RegionGateway* const gateway_;
  std::map<uint64_t, RequestPtr> requests_;
  std::deque<uint64_t> stalled_;  // Streams that wait for the link to drain.
  std::set<uint64_t> is_stalled_;
  int removed_ticks_ = 0;
  bool refused_ = false;
  bool finishing_ = false;
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_LINK_INCOMING_LINK_H_
