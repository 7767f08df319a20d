#include "jaco/cluster/formation/peer_rediscovery.h"

#include <vector>

#include "absl/status/statusor.h"
#include "jaco/cluster/formation/bootstrap_contacts.h"
#include "jaco/cluster/formation/bootstrap_peer.h"

namespace jaco::server {

void PeerRediscovery::Start() {
  if (options().peer != nullptr && !options().retry_join.empty()) Review();
}

void PeerRediscovery::Review() {
  node_->env().loop->After(kPatience, [this] { Review(); });
  if (!IsLost()) return;
  for (const std::string& address : options().retry_join) {
    if (!BootstrapContacts::IsName(address)) {
      Ask(address);
      continue;
    }
    options().peer->LookUp(
        address, [this](const absl::StatusOr<std::vector<std::string>>& found) {
          if (!found.ok()) return;
          for (const std::string& at : *found) Ask(at);
        });
  }
}

bool PeerRediscovery::IsLost() const {
  const auto since = node_->LeaderlessSince();
  return node_->lifecycle() == Lifecycle::kMember && since.has_value() &&
         node_->env().clock->Now() - *since >= kPatience;
}

void PeerRediscovery::Ask(const std::string& address) {
  if (!IsLost()) return;
  options().peer->Hello(
      address, Request(), [this](const absl::StatusOr<HelloResponse>& answer) {
        if (!answer.ok() || node_->replica() == nullptr) return;
        node_->replica()->HearAddress(raft::NodeId(answer->server_id()),
                                      answer->peer_address());
      });
}

HelloRequest PeerRediscovery::Request() const {
  HelloRequest request;
  request.set_server_id(node_->raft()->id().value());
  request.set_node_name(node_->name());
  request.set_address(node_->api_address());
  request.set_member(true);
  request.set_region(node_->options().region.name);
  request.set_peer_address(node_->address());
  return request;
}

}  // namespace jaco::server
