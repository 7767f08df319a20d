// A request to another region, as the server that sends it sees it.

#ifndef JACO_JACO_REGIONS_LINK_REMOTE_CALL_H_
#define JACO_JACO_REGIONS_LINK_REMOTE_CALL_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/env/event_loop.h"
#include "jaco/net/api/body_stream.h"
#include "jaco/net/api/http_types.h"
#include "jaco/regions/link/link.pb.h"
#include "jaco/server/api.h"

namespace jaco::regions {

class OutgoingLink;

// Must be owned by a shared_ptr. A streamed response shares the ownership, and
// destroying the call cancels the request.
class RemoteCall : public std::enable_shared_from_this<RemoteCall> {
 public:
  // See net::RegionGateway::Forward for the callbacks.
  RemoteCall(std::string region, LinkRequest request, env::Task authenticated,
             server::Reply<net::HttpResponse> reply);
  ~RemoteCall();
  RemoteCall(const RemoteCall&) = delete;
  RemoteCall& operator=(const RemoteCall&) = delete;

  // Returns true if only a member may get the request, because it has a token.
  bool needs_member() const { return request_.call().empty(); }

  // `resend` runs at most once, if a server has turned the request down because
  // it has left its cluster. It should start the call on another link.
  using Resend = absl::AnyInvocable<void(const std::shared_ptr<RemoteCall>&)>;
  void set_resend(Resend resend) { resend_ = std::move(resend); }

  // Fails a request that has no response yet, or breaks off its body.
  void Fail(const absl::Status& status);

  // ---- For the link.

  void Start(const std::shared_ptr<OutgoingLink>& link, uint64_t id);
  void OnFrame(LinkFrame& frame);
  void OnLinkLost(const absl::Status& why);

 private:
  class Stream;

  void OnResponse(LinkResponse& response);
  void Send(LinkFrame& frame);
  std::optional<std::string> Next(net::BodyStream::Ready ready);
  bool Receive(absl::string_view message, net::BodyStream::Ready ready);

  const std::string region_;
  LinkRequest request_;  // While it may have to be sent.
  Resend resend_;
  env::Task authenticated_;
  server::Reply<net::HttpResponse> reply_;  // Null after the response.
  std::weak_ptr<OutgoingLink> link_;
  uint64_t id_ = 0;

  // The streamed body.
  std::deque<std::string> pieces_;
  std::optional<LinkEnd> end_;
  size_t consumed_ = 0;   // Of the other side's window, and not yet returned.
  size_t in_flight_ = 0;  // Of this side's window.
  net::BodyStream::Ready readable_, writable_;
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_LINK_REMOTE_CALL_H_
