#ifndef JACO_NET_PEER_PROTOCOL_PEER_INCOMING_H_
#define JACO_NET_PEER_PROTOCOL_PEER_INCOMING_H_

#include <cstddef>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/env/network.h"
#include "jaco/env/reactor.h"
#include "jaco/net/peer_protocol/frame_reader.h"
#include "jaco/net/peer_protocol/peer_link.h"

namespace jaco::net {

// A connection that a peer has made to us: frames come in, and nothing goes out
// but a last word.
class PeerIncoming : public std::enable_shared_from_this<PeerIncoming> {
 public:
  class Owner {
   public:
    virtual ~Owner() = default;
    // An error closes the connection.
    virtual absl::Status OnHello(PeerIncoming* connection,
                                 const PeerHello& hello) = 0;
    // May close the connection, or destroy the owner.
    virtual absl::Status OnFrame(PeerIncoming* connection,
                                 absl::string_view frame) = 0;
    // The last call. `evidence`: the peer, not we, ended it.
    virtual void OnClosed(PeerIncoming* connection, absl::string_view reason,
                          bool evidence) = 0;
  };

  // `owner` is borrowed until OnClosed or Close.
  PeerIncoming(std::unique_ptr<PeerLink> stream, env::Reactor& reactor,
               Owner* owner);

  void Start(Duration handshake_timeout);
  // See PeerLink.
  absl::Status CheckPeer() { return stream_->CheckPeer(); }
  absl::Status CheckTime() { return stream_->CheckTime(); }
  // Ends the connection of a peer that is no longer trusted. Before its hello
  // the owner has yet to ask.
  void Recheck();
  // Ends the connection without a call of OnClosed.
  void Close();
  // Reads what is still on its way for a short time, and then ends.
  void Drain();
  bool draining() const { return draining_; }
  // The connection ends soon because its peer is refused, who reads `last_word`
  // then.
  void Refuse(std::string last_word) {
    refused_ = true;
    last_word_ = std::move(last_word);
  }
  bool refused() const { return refused_; }

  // 0 before the hello.
  env::PeerId sender() const { return start_.id; }
  // All of it unknown before the hello.
  const env::PeerStart& start() const { return start_; }
  // Whether the other side has never sent a byte.
  bool silent() { return !stream_->heard(); }
  // See PeerLink.
  const env::NodeNames* peer() const { return stream_->peer(); }
  const std::string& remote() const { return remote_; }

 private:
  // How long the last word has to arrive.
  static constexpr Duration kFarewell = Milliseconds(200);
  static constexpr Duration kDrainTime = Seconds(2);

  void Read();
  void OnBytes();
  absl::Status OnHello();
  void SayLastWord();
  void WriteLastWord(size_t offset);
  void End(absl::string_view reason, bool evidence);

  const std::unique_ptr<PeerLink> stream_;
  Owner* owner_;  // nullptr once closed
  std::string remote_;
  const std::unique_ptr<env::Timer> handshake_timer_;
  bool greeted_ = false;
  bool draining_ = false;
  bool refused_ = false;
  env::PeerStart start_;
  std::string last_word_;
  FrameReader reader_;
};

}  // namespace jaco::net

#endif  // JACO_NET_PEER_PROTOCOL_PEER_INCOMING_H_
