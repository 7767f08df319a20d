#include "jaco/net/peer_protocol/peer_network.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/net/peer_protocol/peer_probe.h"

namespace jaco::net {
namespace {

// Returns the part of `reason` by which the log groups messages. The rest often
// comes from the peer, which could vary it to crowd out other messages.
absl::string_view KindOf(absl::string_view reason) {
  return reason.substr(0, reason.find(':'));
}

}  // namespace

PeerNetwork::PeerNetwork(std::unique_ptr<env::Reactor> reactor,
                         std::unique_ptr<PeerDialer> dialer, Logger* logger,
                         Prng prng, Self self, PeerTransportOptions options)
    : reactor_(std::move(reactor)),
      dialer_(std::move(dialer)),
      logger_(logger),
      prng_(prng),
      self_(std::move(self)),
      options_(options),
      refusals_(logger, LogLevel::kWarning, "net"),
      strangers_(logger, LogLevel::kWarning, "net"),
      late_(logger, LogLevel::kWarning, "net") {}

void PeerNetwork::Probe(const env::PeerAddress& at,
                        absl::AnyInvocable<void(bool)> done) {
  ProbePeer(
      *reactor_, *dialer_, at, options_,
      [self = shared_from_this(), done = std::move(done)](bool there) mutable {
        if (!self->closed_) done(there);
      });
}

void PeerNetwork::OnAccepted(std::unique_ptr<PeerLink> link) {
  // The peer is most likely a member of the cluster that this server is
  // joining.
  if (!dialer_->ready()) {
    return RefusedAsExpected("refused a peer connection: no certificate yet");
  }
  MakeRoomForAStranger();
  const auto connection = std::make_shared<PeerIncoming>(
      std::move(link), *reactor_, static_cast<PeerIncoming::Owner*>(this));
  incoming_.push_back(connection);
  connection->Start(options_.handshake_timeout);
}

void PeerNetwork::MakeRoomForAStranger() {
  const auto is_stranger = [](const auto& c) { return c->sender() == 0; };
  const auto strangers = static_cast<size_t>(
      std::count_if(incoming_.begin(), incoming_.end(), is_stranger));
  if (strangers < options_.strangers_max) return;
  const auto oldest =
      std::find_if(incoming_.begin(), incoming_.end(), is_stranger);
  JACO_RARE("peer: too many handshakes are pending");
  (*oldest)->Close();
  constexpr absl::string_view kWhy =
      "too many connections have not completed the handshake";
  Refused(strangers_, kWhy,
          absl::StrCat("closed the connection from ", (*oldest)->remote(), ": ",
                       kWhy));
  incoming_.erase(oldest);
}

void PeerNetwork::Refused(CountedLog& log, absl::string_view kind,
                          absl::string_view message) {
  log.Write(reactor_->Now(), kind, message);
}

void PeerNetwork::RefusedAsExpected(absl::string_view message) {
  ++expected_;
  logger_->Write(LogLevel::kDebug, "net", message);
}

absl::Status PeerNetwork::OnHello(PeerIncoming* connection,
                                  const PeerHello& hello) {
  absl::Status status = CheckHello(*connection, hello);
  if (!status.ok()) return status;
  RetireConnectionsBefore(*connection);
  const auto peers = static_cast<size_t>(std::count_if(
      incoming_.begin(), incoming_.end(),
      [](const auto& c) { return c->sender() != 0 && !c->draining(); }));
  if (peers > options_.incoming_max) {
    return MakeError(
        ErrorCode::kRateLimited,
        absl::StrCat(options_.incoming_max, " peer connections are open"));
  }
  const auto outgoing = outgoing_.find(hello.sender);
  if (outgoing != outgoing_.end()) outgoing->second->Encourage();
  return absl::OkStatus();
}

// A peer writes to its newest connection. If it has only renewed its
// credentials, frames may still be on their way in the one before.
void PeerNetwork::RetireConnectionsBefore(const PeerIncoming& newest) {
  const uint64_t start = newest.start().number;
  for (auto it = incoming_.begin(); it != incoming_.end();) {
    PeerIncoming& older = **it;
    if (&older == &newest || older.sender() != newest.sender()) {
      ++it;
    } else if (start != 0 && older.start().number == start &&
               !older.draining()) {
      JACO_RARE("peer: a new connection replaces an open one");
      older.Drain();
      ++it;
    } else {
      older.Close();
      it = incoming_.erase(it);
    }
  }
}

absl::Status PeerNetwork::CheckHello(PeerIncoming& connection,
                                     const PeerHello& hello) {
  // Whom we trust may have changed since the handshake began.
  const absl::Status trusted = connection.CheckPeer();
  if (!trusted.ok()) return trusted;
  const env::NodeNames* const peer = connection.peer();
  if (peer != nullptr && peer->node_id != hello.sender) {
    return MakeError(ErrorCode::kPeerUntrusted,
                     absl::StrCat("peer claims to be ", hello.sender,
                                  ", but its certificate belongs to ",
                                  peer->node_name, ", ", peer->node_id));
  }
  const PeerHello self = self_();
  if (hello.sender == self.sender) {
    return MakeError(ErrorCode::kPeerUntrusted,
                     absl::StrCat("peer claims our own id ", self.sender,
                                  ": is its data directory a clone of ours?"));
  }
  if (hello.cluster != 0 && self.cluster != 0 &&
      hello.cluster != self.cluster) {
    return MakeError(
        ErrorCode::kPeerUntrusted,
        absl::StrCat("peer ", hello.sender, " belongs to another cluster"));
  }
  const absl::Status in_time = CheckTime(connection, hello.sender);
  if (!in_time.ok()) return in_time;
  absl::Status status = CheckAdmitted(hello.sender);
  return status.ok() ? CheckStart(connection) : status;
}

// A member renews its certificate as soon as it knows its cluster, for which it
// has to be heard. Who it is does not depend on the time.
absl::Status PeerNetwork::CheckTime(PeerIncoming& connection,
                                    env::PeerId peer) {
  const absl::Status in_time = connection.CheckTime();
  if (in_time.ok() || !IsMember(peer)) return in_time;
  JACO_RARE("peer: a member has an expired certificate");
  const env::NodeNames& names = *connection.peer();
  late_.Write(
      reactor_->Now(), names.node_name,
      absl::StrCat("member ", names.node_name, " at ", connection.remote(),
                   " is admitted so that it can renew its certificate: ",
                   in_time.message()));
  return absl::OkStatus();
}

bool PeerNetwork::IsMember(env::PeerId peer) {
  return receiver_ != nullptr && receiver_->IsMember(peer);
}

absl::Status PeerNetwork::CheckAdmitted(env::PeerId peer) {
  if (receiver_ == nullptr || receiver_->AcceptsFramesFrom(peer)) {
    return absl::OkStatus();
  }
  return MakeError(
      ErrorCode::kPeerUntrusted,
      absl::StrCat("peer ", peer, " was removed from the cluster"));
}

// Whoever runs a copy is told what is wrong with it.
absl::Status PeerNetwork::CheckStart(PeerIncoming& connection) {
  if (receiver_ == nullptr) return absl::OkStatus();
  absl::Status status = receiver_->CheckStart(connection.start());
  if (status.ok()) return status;
  connection.Refuse(CodeOf(status) == ErrorCode::kConflict
                        ? absl::StrCat(kRefusal, status.message())
                        : "");
  return status;
}

absl::Status PeerNetwork::OnFrame(PeerIncoming* connection,
                                  absl::string_view frame) {
  const env::PeerId from = connection->sender();
  absl::Status status = CheckAdmitted(from);
  if (status.ok()) status = CheckStart(*connection);
  if (status.ok()) traffic_[from].received_bytes += frame.size();
  if (status.ok() && receiver_ != nullptr) receiver_->OnFrame(from, frame);
  return status;
}

void PeerNetwork::OnClosed(PeerIncoming* connection, absl::string_view reason,
                           bool evidence) {
  const env::PeerId peer = connection->sender();
  const env::NodeNames* const names = connection->peer();
  const std::string message = absl::StrCat(
      "closed the connection from ", connection->remote(),
      names == nullptr ? "" : absl::StrCat(" (", names->node_name, ")"), ": ",
      reason);
  const bool looked = peer == 0 && names != nullptr && evidence;
  const bool replaced = connection->draining();
  if (!replaced && (connection->silent() || looked || connection->refused())) {
    // Load balancers look whether somebody listens, and nodes who it is; and
    // what is wrong with a start the receiver says itself.
    RefusedAsExpected(message);
  } else if (!replaced && (peer == 0 || !evidence)) {
    Refused(names == nullptr ? strangers_ : refusals_, KindOf(reason), message);
  } else {
    logger_->Write(LogLevel::kDebug, "net", message);
  }
  incoming_.remove_if(
      [connection](const auto& c) { return c.get() == connection; });
  if (!evidence || replaced || peer == 0 || receiver_ == nullptr) return;
  RetireConnectionsBefore(*connection);  // Closes one that is draining.
  receiver_->OnStartEnded(connection->start());
  OnPeerDown(peer);
}

void PeerNetwork::OnPeerDown(env::PeerId peer) {
  ++traffic_[peer].disconnects;
  if (receiver_ != nullptr) receiver_->OnPeerDown(peer);
}

void PeerNetwork::Send(const env::PeerAddress& to, env::FramePtr frame) {
  const env::PeerId self = self_().sender;
  if (to.id == self) return SendToSelf(self, std::move(frame));
  traffic_[to.id].sent_bytes += frame->size();
  OutgoingTo(to).Send(std::move(frame));
}

void PeerNetwork::SendToSelf(env::PeerId self, env::FramePtr frame) {
  reactor_->Post(
      [network = shared_from_this(), self, frame = std::move(frame)] {
        if (!network->CheckAdmitted(self).ok()) return;
        if (network->receiver_) network->receiver_->OnFrame(self, *frame);
      });
}

PeerOutgoing& PeerNetwork::OutgoingTo(const env::PeerAddress& to) {
  auto& outgoing = outgoing_[to.id];
  if (outgoing != nullptr && outgoing->address().host_port == to.host_port) {
    return *outgoing;
  }
  if (outgoing != nullptr) outgoing->Close();  // The peer has moved.
  outgoing = std::make_shared<PeerOutgoing>(
      *reactor_, *dialer_, to, options_, Prng(prng_.Next()), logger_,
      PeerOutgoing::Callbacks{
          .self = [this] { return self_(); },
          .is_member = [this, id = to.id] { return IsMember(id); },
          .down = [this, id = to.id] { OnPeerDown(id); },
          .refused =
              [this, id = to.id](absl::string_view why) {
                if (receiver_ != nullptr) receiver_->OnRefused(id, why);
              },
          .stranger =
              [this, id = to.id] {
                if (receiver_ != nullptr) receiver_->OnUntrustedPeer(id);
              },
          .name =
              [this, id = to.id] {
                return receiver_ == nullptr ? absl::StrCat("server ", id)
                                            : receiver_->NameOf(id);
              },
          .dropped =
              [this, id = to.id](size_t frames) {
                traffic_[id].dropped_frames += frames;
              },
          .round_trip =
              [this, id = to.id](Duration time) {
                traffic_[id].round_trips.Add(time);
              }});
  return *outgoing;
}

void PeerNetwork::OnCredentials() {
  const auto incoming = incoming_;  // Those that end leave the list.
  for (const auto& connection : incoming) connection->Recheck();
  for (const auto& [id, outgoing] : outgoing_) outgoing->Renew();
}

void PeerNetwork::Close() {
  closed_ = true;
  receiver_ = nullptr;
  for (const auto& [id, outgoing] : outgoing_) outgoing->Close();
  for (const auto& connection : incoming_) connection->Close();
  outgoing_.clear();
  incoming_.clear();
}

}  // namespace jaco::net
