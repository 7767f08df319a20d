#include "jaco/server/replica/clone_detector.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"

namespace jaco::server {
namespace {

absl::Status Conflict(const std::string& current, const std::string& refused) {
  return MakeError(
      ErrorCode::kConflict,
      absl::StrCat("another server runs with the same identity at ", current,
                   ", and the one at ", refused,
                   " is refused: its data directory is a clone"));
}

absl::Status NotYet() {
  return MakeError(
      ErrorCode::kNoLeader,
      "another instance of this server was heard from a moment ago");
}

}  // namespace

absl::Status CloneDetector::Check(const env::PeerStart& from, Instant now) {
  if (from.number == 0) return absl::OkStatus();
  Peer& peer = peers_[from.id];
  if (peer.current.number == from.number) {
    peer.current.heard = now;
    peer.ended = false;
    if (peer.rival && now - peer.rival->since >= kProof) RefuseRival(peer);
    return absl::OkStatus();
  }
  for (Start& refused : peer.refused) {
    if (refused.number != from.number) continue;
    refused.heard = now;
    return Conflict(peer.current.address, refused.address);
  }
  const Start start{from.number, from.address, now, now};
  if (peer.current.number == 0 || peer.ended || Follows(peer, start) ||
      now - peer.current.heard >= kSilence) {
    peer.current = start;
    peer.ended = false;
    peer.rival.reset();
    return absl::OkStatus();
  }
  return CheckRival(peer, start);
}

bool CloneDetector::Counts(const env::PeerStart& start) const {
  if (start.number == 0) return true;
  const auto it = peers_.find(start.id);
  return it != peers_.end() && it->second.current.number == start.number;
}

// Returns true if `start` is a later start at the same address. That implies a
// restart, since two processes cannot listen on one address. If two processes
// do share the address, both keep sending, and the conflict is detected then.
bool CloneDetector::Follows(const Peer& peer, const Start& start) {
  return start.address == peer.current.address &&
         start.number > peer.current.number &&
         (!peer.rival || peer.rival->number != start.number);
}

absl::Status CloneDetector::CheckRival(Peer& peer, const Start& start) {
  if (!peer.rival || peer.rival->number != start.number) {
    peer.rival = start;
  } else {
    peer.rival->heard = start.heard;
  }
  const bool first = start.number < peer.current.number &&
                     start.heard - peer.current.since < kAtOnce;
  if (!first) return NotYet();
  std::swap(peer.current, *peer.rival);
  peer.current.since = peer.rival->since = start.heard;
  return absl::OkStatus();
}

// Refuses `peer.rival`. Called once both starts are known to be running, so
// their frames cannot just be late arrivals from an exited process.
void CloneDetector::RefuseRival(Peer& peer) {
  if (peer.refused.size() == kRefusedMax) {
    peer.refused.erase(peer.refused.begin());
  }
  peer.refused.push_back(*std::move(peer.rival));
  peer.rival.reset();
}

void CloneDetector::OnEnded(const env::PeerStart& from) {
  const auto it = peers_.find(from.id);
  if (it == peers_.end() || it->second.current.number != from.number) return;
  it->second.ended = true;
}

std::vector<CloneConflict> CloneDetector::Conflicts(Instant now) const {
  std::vector<CloneConflict> twins;
  for (const auto& [id, peer] : peers_) {
    if (peer.refused.empty()) continue;
    const Start& refused = *std::max_element(
        peer.refused.begin(), peer.refused.end(),
        [](const Start& a, const Start& b) { return a.heard < b.heard; });
    if (now - refused.heard >= kNews) continue;
    twins.push_back({id, peer.current.address, refused.address});
  }
  return twins;
}

}  // namespace jaco::server
