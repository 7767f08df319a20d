#include "jaco/net/peer/peer_probe.h"

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "jaco/base/host_port.h"
#include "jaco/net/peer/peer_lookup.h"
#include "jaco/net/peer/peer_stream.h"
#include "jaco/net/tls/tls_identity.h"

namespace jaco::net {
namespace {

using boost::system::error_code;

class Probe : public std::enable_shared_from_this<Probe> {
 public:
  Probe(boost::asio::io_context& context, env::PeerId id,
        const PeerTransportOptions& options,
        absl::AnyInvocable<void(bool)> done)
      : context_(context),
        id_(id),
        options_(options),
        done_(std::move(done)),
        timer_(context) {}

  void Start(const HostPort& target) {
    // The time limit covers the lookup, too.
    Await();
    LookUpPeer(context_, target.host, target.port,
               [self = shared_from_this()](const auto& endpoints) {
                 if (endpoints.ok()) self->endpoints_ = *endpoints;
                 self->Next();
               });
  }

 private:
  void Await() {
    timer_.expires_after(
        std::chrono::nanoseconds(options_.connect_timeout.nanoseconds()));
    timer_.async_wait([self = shared_from_this()](error_code error) {
      if (!error) self->Next();
    });
  }

  void Next() {
    if (stream_ != nullptr) stream_->Close();
    if (endpoints_.empty()) return Finish(false);
    const auto to = endpoints_.front();
    endpoints_.pop_front();
    stream_ = std::make_shared<PeerStream>(
        PeerSocket(context_),
        options_.tls == nullptr ? nullptr : options_.tls->current());
    Await();
    stream_->socket().async_connect(
        to, [self = shared_from_this(), stream = stream_](error_code error) {
          if (self->stream_ != stream || !self->done_) return;
          error ? self->Next() : self->Greet();
        });
  }

  void Greet() {
    stream_->Handshake(PeerStream::Side::kDialled,
                       [self = shared_from_this(),
                        stream = stream_](const absl::Status& status) {
                         if (self->stream_ != stream || !self->done_) return;
                         const env::NodeNames* const peer = stream->peer();
                         const bool there =
                             status.ok() &&
                             (peer == nullptr || peer->node_id == self->id_);
                         there ? self->Finish(true) : self->Next();
                       });
  }

  void Finish(bool there) {
    timer_.cancel();
    if (stream_ != nullptr) stream_->Close();
    if (done_) std::exchange(done_, nullptr)(there);
  }

  boost::asio::io_context& context_;
  const env::PeerId id_;
  const PeerTransportOptions options_;
  absl::AnyInvocable<void(bool)> done_;  // null after it has run
  boost::asio::steady_timer timer_;
  PeerEndpoints endpoints_;
  std::shared_ptr<PeerStream> stream_;
};

}  // namespace

void ProbePeer(boost::asio::io_context& context, const env::PeerAddress& at,
               const PeerTransportOptions& options,
               absl::AnyInvocable<void(bool)> done) {
  const auto target = ParseHostPort(at.host_port);
  const bool ready =
      options.tls == nullptr || options.tls->current() != nullptr;
  if (!target.ok() || !ready) {
    return boost::asio::post(
        context, [done = std::move(done)]() mutable { done(false); });
  }
  std::make_shared<Probe>(context, at.id, options, std::move(done))
      ->Start(*target);
}

}  // namespace jaco::net
