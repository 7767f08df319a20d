// Wrappers that pass a server's network traffic through an `InputLog`. None
// owns the input log or the real objects, which are null in a replay.

#ifndef JACO_APP_RECORD_RECORDED_NETWORK_H_
#define JACO_APP_RECORD_RECORDED_NETWORK_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "jaco/app/record/input_log.h"
#include "jaco/cluster/formation/bootstrap_peer.h"
#include "jaco/env/network.h"
#include "jaco/server/join_messages.h"
#include "jaco/server/join_peer.h"
#include "jaco/server/region_peer.h"

namespace jaco::record {

class RecordedNetwork final : public env::Network, private env::FrameReceiver {
 public:
  RecordedNetwork(InputLog* input_log, env::Network* real);

  void Send(const env::PeerAddress& to, env::FramePtr frame) override;
  void Bind(env::FrameReceiver* receiver) override;
  void Probe(const env::PeerAddress& at,
             absl::AnyInvocable<void(bool)> done) override;

 private:
  enum class Notification : uint8_t {
    kAccepts,
    kStart,
    kStartEnded,
    kRefused,
    kStranger,
    kDown
  };

  bool AcceptsFramesFrom(env::PeerId from) override;
  bool IsMember(env::PeerId peer) override { return receiver_->IsMember(peer); }
  std::string NameOf(env::PeerId peer) override {
    return receiver_->NameOf(peer);
  }
  absl::Status CheckStart(const env::PeerStart& from) override;
  void OnStartEnded(const env::PeerStart& from) override {
    Tell(Notification::kStartEnded, from);
  }
  void OnRefused(env::PeerId peer, absl::string_view why) override {
    Tell(Notification::kRefused, {peer}, why);
  }
  void OnUntrustedPeer(env::PeerId peer) override {
    Tell(Notification::kStranger, {peer});
  }
  void OnPeerDown(env::PeerId peer) override {
    Tell(Notification::kDown, {peer});
  }
  void OnFrame(env::PeerId from, absl::string_view frame) override {
    input_log_->Enter(Input::kFrame, from, frame);
  }

  void Tell(Notification notification, const env::PeerStart& peer,
            absl::string_view words = "") {
    input_log_->Enter(Input::kPeer, notification, peer, words);
  }
  void Hear(Unpacker& arguments);

  InputLog* const input_log_;
  env::Network* const real_;
  env::FrameReceiver* receiver_ = nullptr;
  bool accepts_ = false;  // the receiver's most recent results
  absl::Status start_;
};

// Wraps the requests to servers outside the cluster: those of a server that is
// not a member yet, and calls to other regions.
class RecordedPeers final : public server::JoinPeer,
                            public server::BootstrapPeer,
                            public server::RegionPeer {
 public:
  // Each PasswordConversation that this object creates keeps `owner` alive.
  // `owner` must own everything that the conversations use.
  RecordedPeers(InputLog* input_log, server::JoinPeer* join,
                server::BootstrapPeer* bootstrap, server::RegionPeer* regions,
                std::weak_ptr<void> owner)
      : input_log_(input_log),
        join_(join),
        bootstrap_(bootstrap),
        regions_(regions),
        owner_(std::move(owner)) {}

  void Admit(const std::string& peer, const std::string& authority_fingerprint,
             const std::string& join_token, server::AdmitRequest request,
             server::Reply<server::AdmitResponse> reply) override;
  void Converse(const std::string& peer,
                std::shared_ptr<server::PasswordConversation> conversation,
                absl::AnyInvocable<void(absl::Status)> done) override;
  void Hello(const std::string& address, server::HelloRequest request,
             server::Reply<server::HelloResponse> reply) override;
  void LookUp(const std::string& address,
              server::Reply<std::vector<std::string>> reply) override;
  void Call(const server::RegionAddress& to, const std::string& name,
            std::string payload, Duration timeout,
            server::Reply<std::string> reply) override;

 private:
  InputLog* const input_log_;
  server::JoinPeer* const join_;
  server::BootstrapPeer* const bootstrap_;
  server::RegionPeer* const regions_;
  const std::weak_ptr<void> owner_;
};

}  // namespace jaco::record

#endif  // JACO_APP_RECORD_RECORDED_NETWORK_H_
