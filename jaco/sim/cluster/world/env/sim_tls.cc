#include "jaco/sim/cluster/world/env/sim_tls.h"

#include <algorithm>

namespace jaco::sim {

SimTls::Side::Side(SimTls& tls, NodeNumber node, SimPki& pki,
                   const SimClock& clock,
                   std::function<bool(env::PeerId)> is_member)
    : tls_(tls),
      node_(node),
      pki_(pki),
      clock_(clock),
      is_member_(std::move(is_member)) {
  tls_.sides_[node] = this;
  tls_.Touch(node, /*process=*/true);
}

SimTls::Side::~Side() {
  const auto it = tls_.sides_.find(node_);
  // The node's next process may already have replaced this entry.
  if (it != tls_.sides_.end() && it->second == this) tls_.sides_.erase(it);
}

void SimTls::Side::Show(const server::Credentials& credentials) {
  credentials_ = credentials;
  tls_.Touch(node_, /*process=*/false);
}

bool SimTls::Side::Vouches(const Side& other) const {
  return pki_
      .VerifyWhenever(other.credentials_.certificates, credentials_.bundle)
      .ok();
}

bool SimTls::Side::Accepts(const Side& other) const {
  const std::string& shown = other.credentials_.certificates;
  const std::string& bundle = credentials_.bundle;
  if (pki_.VerifyNode(shown, bundle, clock_.WallNow()).ok()) return true;
  const auto late = pki_.VerifyWhenever(shown, bundle);
  return late.ok() && is_member_(late->names.node_id);
}

void SimTls::Touch(NodeNumber node, bool process) {
  for (auto& [pair, meeting] : meetings_) {
    if (pair.first != node && pair.second != node) continue;
    meeting.changed = true;
    meeting.next = Instant();
    if (process) meeting.open = false;
  }
}

bool SimTls::Connects(NodeNumber a, NodeNumber b) {
  const auto first = sides_.find(std::min(a, b));
  const auto second = sides_.find(std::max(a, b));
  // The fabric itself drops frames for nodes that are down.
  if (a == b || first == sides_.end() || second == sides_.end()) return true;
  const Side& left = *first->second;
  const Side& right = *second->second;
  Meeting& meeting = meetings_[{first->first, second->first}];
  if (meeting.open && !meeting.changed) return true;
  const Instant now = left.clock_.Now();
  if (!meeting.changed && now < meeting.next) return false;
  const bool none = left.credentials_.key.empty();
  if (none || right.credentials_.key.empty()) {
    meeting.open = none && right.credentials_.key.empty();
  } else if (meeting.open) {
    meeting.open = left.Vouches(right) && right.Vouches(left);
  } else {
    meeting.open = left.Accepts(right) && right.Accepts(left);
  }
  meeting.changed = false;
  meeting.next = now + kAgainAfter;
  return meeting.open;
}

}  // namespace jaco::sim
