// Distinguishes a restarted server from a clone, that is, a second process
// running on a copy of the same data directory. A server and its clone would
// alternate as one voter: one may lack entries that the other acknowledged, and
// both may vote in the same term.
//
// A "start" is one run of a server process. Every server hears from all others
// at least once a second. The first start is accepted for as long as it is
// heard from. A new start replaces it if the first has gone quiet, has exited,
// or had the same address. Two starts that appear almost simultaneously may be
// seen in different orders by different servers, so all servers then accept the
// one with the lower number.

#ifndef JACO_SERVER_REPLICA_CLONE_DETECTOR_H_
#define JACO_SERVER_REPLICA_CLONE_DETECTOR_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "jaco/base/time.h"
#include "jaco/env/network.h"

namespace jaco::server {

// Two starts of the same server that are running at the same time.
struct CloneConflict {
  env::PeerId id = 0;
  std::string address;  // of the accepted start
  std::string refused;  // address of the refused start
};

class CloneDetector {
 public:
  // A start that is not heard from for this long is assumed to have exited.
  static constexpr Duration kSilence = Seconds(3);
  // The last frames of an exited process arrive within this time.
  static constexpr Duration kProof = Seconds(1);
  // Two starts that appear within this time of each other may be seen in either
  // order.
  static constexpr Duration kAtOnce = Seconds(5);
  // A refused start is no longer reported after this long without contact.
  static constexpr Duration kNews = Seconds(30);
  // How many of a server's most recently refused starts are remembered.
  static constexpr size_t kRefusedMax = 16;

  // See env::FrameReceiver::CheckStart.
  absl::Status Check(const env::PeerStart& from, Instant now);
  // Returns true if `start` is the most recently accepted start of its server.
  // Always returns true for older builds, which send no start number.
  bool Counts(const env::PeerStart& start) const;
  // See env::FrameReceiver::OnStartEnded.
  void OnEnded(const env::PeerStart& from);

  // Returns the conflicts in which both starts are still running, sorted by id.
  std::vector<CloneConflict> Conflicts(Instant now) const;

 private:
  struct Start {
    uint64_t number = 0;
    std::string address;
    Instant since;
    Instant heard;
  };
  struct Peer {
    Start current;
    bool ended = false;
    std::optional<Start> rival;  // a new start, not yet accepted or refused
    std::vector<Start> refused;  // oldest first
  };

  static bool Follows(const Peer& peer, const Start& start);
  static void RefuseRival(Peer& peer);
  static absl::Status CheckRival(Peer& peer, const Start& start);

  std::map<env::PeerId, Peer> peers_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_REPLICA_CLONE_DETECTOR_H_
