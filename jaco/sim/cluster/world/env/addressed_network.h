// Access to the fabric for servers whose ids nobody chose: the fabric knows
// nodes by number, and the address tells the number.

#ifndef JACO_SIM_CLUSTER_WORLD_ENV_ADDRESSED_NETWORK_H_
#define JACO_SIM_CLUSTER_WORLD_ENV_ADDRESSED_NETWORK_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/env/network.h"
#include "jaco/sim/cluster/world/env/sim_tls.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/sim_network.h"

namespace jaco::sim {

class AddressedNetwork final : public env::Network, env::FrameReceiver {
 public:
  // As which server the node runs.
  using IdOf = std::function<env::PeerId(env::PeerId node)>;
  // Who is there; a number beyond all nodes: nobody.
  using NodeAt = std::function<NodeNumber(const std::string& address)>;
  // env::PeerStart::number of what runs, or ran last, at the node.
  using StartOf = std::function<uint64_t(env::PeerId node)>;

  // `tls` is borrowed.
  AddressedNetwork(Fabric& fabric, NodeNumber node, SimTls& tls, IdOf id_of,
                   NodeAt node_at, StartOf start_of)
      : fabric_(fabric),
        node_(node),
        tls_(tls),
        inner_(fabric, node),
        id_of_(std::move(id_of)),
        node_at_(std::move(node_at)),
        start_of_(std::move(start_of)) {}

  // What the receiver says; false while there is none.
  bool IsMember(env::PeerId peer) override {
    return receiver_ != nullptr && receiver_->IsMember(peer);
  }

  void Send(const env::PeerAddress& to, env::FramePtr frame) override {
    const NodeNumber node = node_at_(to.host_port);
    // As by TLS: whoever has the address but not the id gets nothing.
    if (id_of_(node) != to.id || !tls_.Connects(node_, node)) return;
    inner_.Send({node, to.host_port}, std::move(frame));
  }
  // At once: it is the protocol above that has to cope with time.
  void Probe(const env::PeerAddress& at,
             absl::AnyInvocable<void(bool)> done) override {
    const NodeNumber node = node_at_(at.host_port);
    done(node != kWorld && node <= kNodesMax && fabric_.IsUp(node) &&
         id_of_(node) == at.id && fabric_.IsOpen(node_, node) &&
         fabric_.IsOpen(node, node_));
  }
  void Bind(env::FrameReceiver* receiver) override {
    receiver_ = receiver;
    inner_.Bind(receiver == nullptr ? nullptr : this);
  }

 private:
  // Begins a frame that is the last word of a connection. No other does so.
  static constexpr absl::string_view kRefusal = "conflict: ";

  void OnFrame(env::PeerId from, absl::string_view frame) override {
    // As the real one does.
    const env::PeerStart start = StartAt(from);
    if (!receiver_->AcceptsFramesFrom(start.id)) return;
    if (absl::ConsumePrefix(&frame, kRefusal)) {
      return receiver_->OnRefused(start.id, frame);
    }
    const absl::Status counts = receiver_->CheckStart(start);
    refused_[from] = !counts.ok();
    if (counts.ok()) return receiver_->OnFrame(start.id, frame);
    if (CodeOf(counts) != ErrorCode::kConflict) return;
    inner_.Send({from, ""}, std::make_shared<const std::string>(
                                absl::StrCat(kRefusal, counts.message())));
  }
  // With whom there is a connection, that is.
  void OnPeerDown(env::PeerId peer) override {
    if (refused_[peer]) return;
    receiver_->OnStartEnded(StartAt(peer));
    receiver_->OnPeerDown(id_of_(peer));
  }
  env::PeerStart StartAt(env::PeerId node) const {
    return {id_of_(node), start_of_(node), absl::StrCat("node ", node)};
  }

  Fabric& fabric_;
  const NodeNumber node_;
  SimTls& tls_;
  SimNetwork inner_;
  const IdOf id_of_;
  const NodeAt node_at_;
  const StartOf start_of_;
  std::map<env::PeerId, bool> refused_;  // by node
  env::FrameReceiver* receiver_ = nullptr;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_ENV_ADDRESSED_NETWORK_H_
