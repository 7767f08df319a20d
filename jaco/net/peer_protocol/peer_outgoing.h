#ifndef JACO_NET_PEER_PROTOCOL_PEER_OUTGOING_H_
#define JACO_NET_PEER_PROTOCOL_PEER_OUTGOING_H_

#include <array>
#include <deque>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/host_port.h"
#include "jaco/base/logger.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/env/network.h"
#include "jaco/env/reactor.h"
#include "jaco/net/peer_protocol/frame_reader.h"
#include "jaco/net/peer_protocol/peer_link.h"
#include "jaco/net/peer_protocol/peer_transport_options.h"

namespace jaco::net {

// The way to one peer: a bounded queue of frames and the connection that
// empties it. Dials when there is something to send, redials with backoff.
// Frames that a broken connection leaves behind are dropped: they are old, and
// the protocol above repeats what matters. An idle one sets no timer.
class PeerOutgoing : public std::enable_shared_from_this<PeerOutgoing> {
 public:
  struct Callbacks {
    // Who we are, asked for when a connection is made.
    absl::AnyInvocable<PeerHello()> self;
    // Whether the peer is a member, with whatever the time is: see
    // env::FrameReceiver.
    absl::AnyInvocable<bool()> is_member;
    // The connection was reset or refused.
    absl::AnyInvocable<void()> down;
    // The peer takes nothing from us, with its last word.
    absl::AnyInvocable<void(absl::string_view)> refused;
    // See env::FrameReceiver::OnUntrustedPeer.
    absl::AnyInvocable<void()> stranger;
    // What people call the peer.
    absl::AnyInvocable<std::string()> name;
    // Reports frames that could not be sent.
    absl::AnyInvocable<void(size_t)> dropped;
    // Reports the round-trip time, at most once a second.
    absl::AnyInvocable<void(Duration)> round_trip;
  };

  // `reactor`, `dialer` and `logger` must live until Close.
  PeerOutgoing(env::Reactor& reactor, PeerDialer& dialer,
               env::PeerAddress address, const PeerTransportOptions& options,
               Prng prng, Logger* logger, Callbacks callbacks);

  const env::PeerAddress& address() const { return address_; }

  void Send(env::FramePtr frame);
  // The peer has just shown that it lives: a dial that waits need not.
  void Encourage();
  // Dials anew with the credentials in force. The peer reads the old
  // connection for a short time after it has the new one, and then ends it.
  // Goes on with the old one, and tries again in a minute, when there is no new
  // one.
  void Renew();
  // Ends everything; no callback runs any more.
  void Close();

 private:
  // One connection. Shared by its handlers, so that a late one finds the stream
  // and the buffers it was given.
  struct Link {
    std::unique_ptr<PeerLink> stream;
    bool connected = false;
    bool writing = false;
    Instant connected_at;
    std::string staging;               // headers and small frames
    std::vector<env::FramePtr> large;  // sent from where they are
    std::vector<size_t> cuts;          // large[i] goes at staging[cuts[i]]
    std::vector<absl::string_view> unwritten;  // views of staging and large
    // Of the same name, yet to be tried.
    PeerEndpoints others;
    // Peers do not answer on this stream, but for a last word.
    std::array<char, 512> last_word;
  };
  using LinkPtr = std::shared_ptr<Link>;

  void ScheduleFlush();
  void Flush();
  void WaitToDial(Duration wait);
  void Dial();
  LinkPtr NewLink();
  bool TryNextAddress(Link& failed);
  void Connect(const LinkPtr& link, const HostPort& to);
  void Handshake(const LinkPtr& link);
  void OnHandshake(const LinkPtr& link, const absl::Status& status);
  void OnConnected(const LinkPtr& link);
  void WatchForEnd(const LinkPtr& link);
  void OnLastWord(const LinkPtr& link, absl::string_view text);
  void WriteQueued(const LinkPtr& link);
  void WriteRest(const LinkPtr& link);
  void OnWritten(const LinkPtr& link, const absl::Status& status);
  void TakeBatch(Link& link);
  void SampleRoundTrip(Link& link);
  void OnEnd(const LinkPtr& link, absl::string_view reason, bool evidence);
  void OnError(const LinkPtr& link, const absl::Status& error);
  bool GoOnWithReplaced(absl::string_view reason);
  void CloseReplaced();

  env::Reactor& reactor_;
  PeerDialer& dialer_;
  const env::PeerAddress address_;
  const PeerTransportOptions options_;
  Prng prng_;
  Logger* logger_;
  Callbacks callbacks_;

  std::deque<env::FramePtr> queue_;
  size_t queue_bytes_ = 0;
  bool flush_scheduled_ = false;
  bool closed_ = false;
  bool reported_ = false;  // that the peer cannot be reached

  LinkPtr link_;
  LinkPtr replaced_;  // by link_; nothing is written to it meanwhile
  const std::unique_ptr<env::Timer> timer_;  // of the dial that waits or runs
  const std::unique_ptr<env::Timer> renew_timer_;
  bool waiting_ = false;
  Duration backoff_;
  Instant last_dial_;
  Instant not_before_;
  Instant next_sample_;
};

}  // namespace jaco::net

#endif  // JACO_NET_PEER_PROTOCOL_PEER_OUTGOING_H_
