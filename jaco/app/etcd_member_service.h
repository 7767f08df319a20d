// Changes the cluster's members as etcd's API requests.

#ifndef JACO_APP_ETCD_MEMBER_SERVICE_H_
#define JACO_APP_ETCD_MEMBER_SERVICE_H_

#include <cstdint>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/cluster/membership/autopilot.h"
#include "jaco/cluster/membership/leave_service.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/server/node/node.h"
#include "jaco/server/service.h"

namespace jaco::server {

// Errors are etcd's errors. Must be used on the event loop thread.
class EtcdMemberService final : public Service {
 public:
  static constexpr absl::string_view kName = "etcd_members";
  using Done = absl::AnyInvocable<void(absl::Status)>;

  // The arguments must outlive this object.
  EtcdMemberService(Node* node, Autopilot* autopilot, LeaveService* leaves,
                    OperatorApi* operators)
      : node_(node),
        autopilot_(autopilot),
        leaves_(leaves),
        operators_(operators) {}

  // Proposes `change`, and waits until this server has applied it.
  void Change(fsm::MemberChange change, Done done);
  // Makes a learner a full member if it is in sync with the leader.
  void Promote(uint64_t id, Done done);
  void Remove(uint64_t id, Done done);
  // Transfers leadership to a full member, which first gets a vote if it has
  // none. This server must be the leader.
  void MoveLeader(uint64_t target, Done done);

 private:
  using WithHealth = absl::AnyInvocable<void(const AutopilotHealth&, Done)>;

  // Brings the state up to date and calls `next` with the leader's view of the
  // members, or fails `done`.
  void ReadHealth(Done done, WithHealth next);
  // Calls `next` once `is_met` returns true, `deadline` has passed or this
  // server has left the cluster. The argument is true in the first case.
  void Await(Instant deadline, absl::AnyInvocable<bool()> is_met,
             absl::AnyInvocable<void(bool)> next);
  const fsm::Node* FindNode(uint64_t id) const;
  bool IsFullMember(uint64_t id) const;
  bool IsConfigurationCommitted() const;
  bool HasAllVoters() const;
  absl::Status CheckPromotion(uint64_t id, const AutopilotHealth& health) const;
  absl::Status CheckRemoval(uint64_t id, const AutopilotHealth& health) const;
  void GiveVote(raft::NodeId target, Done done);

  Node* const node_;
  Autopilot* const autopilot_;
  LeaveService* const leaves_;
  OperatorApi* const operators_;
};

}  // namespace jaco::server

#endif  // JACO_APP_ETCD_MEMBER_SERVICE_H_
