#include "jaco/net/peer_protocol/peer_probe.h"

#include <memory>
#include <optional>
#include <utility>

#include "jaco/base/host_port.h"

namespace jaco::net {
namespace {

class Probe : public std::enable_shared_from_this<Probe> {
 public:
  Probe(env::Reactor& reactor, PeerDialer& dialer, env::PeerId id,
        const PeerTransportOptions& options,
        absl::AnyInvocable<void(bool)> done)
      : dialer_(dialer),
        id_(id),
        options_(options),
        done_(std::move(done)),
        timer_(reactor.NewTimer()) {}

  void Start(const HostPort& target) {
    // The time limit covers the lookup, too.
    Await();
    dialer_.Resolve(target, [self = shared_from_this()](const auto& endpoints) {
      if (endpoints.ok()) self->endpoints_ = *endpoints;
      self->Next();
    });
  }

 private:
  void Await() {
    timer_->Set(options_.connect_timeout,
                [self = shared_from_this()] { self->Next(); });
  }

  void Next() {
    if (done_ == nullptr) return;  // The lookup has outlasted the time limit.
    if (stream_ != nullptr) stream_->Close();
    if (endpoints_.empty()) return Finish(false);
    const auto to = endpoints_.front();
    endpoints_.pop_front();
    stream_ = dialer_.NewLink();
    Await();
    stream_->Connect(to, [self = shared_from_this(),
                          stream = stream_](const absl::Status& status) {
      if (self->stream_ != stream || !self->done_) return;
      status.ok() ? self->Greet() : self->Next();
    });
  }

  void Greet() {
    stream_->Handshake(
        PeerLink::Side::kDialled, [self = shared_from_this(), stream = stream_](
                                      const absl::Status& status) {
          if (self->stream_ != stream || !self->done_) return;
          const env::NodeNames* const peer = stream->peer();
          const bool there =
              status.ok() && (peer == nullptr || peer->node_id == self->id_);
          there ? self->Finish(true) : self->Next();
        });
  }

  void Finish(bool there) {
    timer_->Cancel();
    if (stream_ != nullptr) stream_->Close();
    if (done_) std::exchange(done_, nullptr)(there);
  }

  PeerDialer& dialer_;
  const env::PeerId id_;
  const PeerTransportOptions options_;
  absl::AnyInvocable<void(bool)> done_;  // null after it has run
  const std::unique_ptr<env::Timer> timer_;
  PeerEndpoints endpoints_;
  std::shared_ptr<PeerLink> stream_;
};

}  // namespace

void ProbePeer(env::Reactor& reactor, PeerDialer& dialer,
               const env::PeerAddress& at, const PeerTransportOptions& options,
               absl::AnyInvocable<void(bool)> done) {
  const auto target = ParseHostPort(at.host_port);
  if (!target.ok() || !dialer.ready()) {
    return reactor.Post([done = std::move(done)]() mutable { done(false); });
  }
  std::make_shared<Probe>(reactor, dialer, at.id, options, std::move(done))
      ->Start(*target);
}

}  // namespace jaco::net
