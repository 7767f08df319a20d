// The cluster as etcd clients see it.

#ifndef JACO_KV_ETCD_CLUSTER_H_
#define JACO_KV_ETCD_CLUSTER_H_

#include <cstdint>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/server/api.h"

namespace jaco::server {

// The Raft status of this server.
struct RaftStatus {
  uint64_t term = 0;
  uint64_t commit_index = 0;
  uint64_t applied_index = 0;
  // True if this server leads only because fewer members vote than in etcd.
  bool lacks_member_quorum = false;
};

// Members are identified by their Raft ids. All errors are etcd errors. Must be
// used on the event loop thread.
class EtcdCluster {
 public:
  using Members = std::vector<etcdserverpb::Member>;  // sorted by id
  using Alarms = std::vector<etcdserverpb::AlarmMember>;
  using Done = absl::AnyInvocable<void(absl::Status)>;

  virtual ~EtcdCluster() = default;

  // Returns false if this server was removed or is not a member yet.
  virtual bool has_self() const = 0;
  virtual uint64_t self() const = 0;
  // Returns true while the local state may still lack changes from before this
  // server started or joined, such as the change that enabled auth.
  virtual bool is_starting() const = 0;
  // Returns the leader's id, or 0 if no leader is known.
  virtual uint64_t leader() const = 0;
  virtual Duration election_timeout() const = 0;
  virtual RaftStatus raft() const = 0;

  // Returns the members from this server's local state.
  virtual Members members() const = 0;
  // Reads the members linearizably, after confirmation by a quorum.
  virtual void ReadMembers(Reply<Members> reply) = 0;
  // Adds a member that has not started yet, and replies with the member
  // including its new id.
  virtual void AddMember(etcdserverpb::Member member,
                         Reply<etcdserverpb::Member> reply) = 0;
  // Replaces the peer URLs of the member with the id of `member`.
  virtual void UpdateMember(const etcdserverpb::Member& member, Done done) = 0;
  // Makes a learner that is in sync with the leader a full member.
  virtual void PromoteMember(uint64_t id, Done done) = 0;
  virtual void RemoveMember(uint64_t id, Done done) = 0;
  // Transfers leadership from this server, which must be the leader, to another
  // member that is not a learner.
  virtual void MoveLeader(uint64_t target, Done done) = 0;

  // Returns the active alarms, which apply to every member.
  virtual Alarms alarms() const = 0;
  // Raises or clears an alarm. Succeeds if the alarm is already in that state.
  virtual void SetAlarm(etcdserverpb::AlarmMember alarm, bool raised,
                        Done done) = 0;
};

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_CLUSTER_H_
