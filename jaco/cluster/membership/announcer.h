// Tells the cluster what this server is like: its addresses, its version, what
// its build can do and whose certificate it has. At the start and whenever that
// changes.

#ifndef JACO_CLUSTER_MEMBERSHIP_ANNOUNCER_H_
#define JACO_CLUSTER_MEMBERSHIP_ANNOUNCER_H_

#include "absl/strings/string_view.h"
#include "jaco/cluster/ca/certificates.h"
#include "jaco/cluster/membership/own_zone.h"
#include "jaco/server/node/node.h"
#include "jaco/server/service.h"

namespace jaco::server {

// Loop thread.
class Announcer final : public Service {
 public:
  static constexpr absl::string_view kName = "announcer";

  // How often it is looked whether there is something to say.
  static constexpr Duration kReviewEvery = Seconds(1);
  // Said in vain, it is said again at growing intervals, up to this.
  static constexpr Duration kRepeatMax = Seconds(60);

  // All arguments outlive this.
  Announcer(Node* node, Certificates* certificates, const OwnZone* zone)
      : node_(node), certificates_(certificates), zone_(zone) {}

  // Once the server runs.
  void Start() override;

 private:
  void Review();
  void AnnounceEarly();
  // As this server has it now.
  fsm::NodeAnnounce Present() const;
  bool IsKnown(const fsm::NodeAnnounce& present) const;
  // Whether the Raft configuration has another address for this server.
  bool HasMoved() const;
  void Announce(fsm::NodeAnnounce present);
  // Removes nodes that held a place for this server.
  void ReleaseStandIns();

  Node* const node_;
  Certificates* const certificates_;
  const OwnZone* const zone_;
  bool announcing_ = false;
  raft::Term said_in_;
  Instant next_;
  Duration repeat_ = kReviewEvery;
};

}  // namespace jaco::server

#endif  // JACO_CLUSTER_MEMBERSHIP_ANNOUNCER_H_
