// Collects the digests that this member and the others had after one entry of
// the log. Nothing is written to the log for that, and a member of an older
// version answers with an error, which counts as no answer.

#ifndef JACO_OPS_INTEGRITY_DIGEST_EXCHANGE_H_
#define JACO_OPS_INTEGRITY_DIGEST_EXCHANGE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/functional/any_invocable.h"
#include "jaco/base/hash.h"
#include "jaco/base/time.h"
#include "jaco/kv/service/digest_history.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/raft/types.h"
#include "jaco/server/leader_call.pb.h"
#include "jaco/server/node/node.h"

namespace jaco::server {

// What one member reports. A digest is nullopt if the member does not know it.
struct MemberDigests {
  std::optional<Hash128> state;
  std::optional<Hash128> keys;
  // A scrub has found the member's keys intact within the time asked for.
  bool keys_verified = false;
  // The member runs a version without integrity checks.
  bool is_too_old = false;
};

struct DigestRound {
  raft::LogIndex index;
  MemberDigests own;
  // Every member of the panel (see PanelOf), whether it has answered or not.
  std::map<raft::NodeId, MemberDigests> panel;
};

// Loop thread.
class DigestExchange {
 public:
  // Returns true if a scrub has found the keys intact within the given time.
  using KeysVerified = absl::AnyInvocable<bool(Duration)>;

  // `node` and `keys` must outlive this object. Must be created before the node
  // starts.
  DigestExchange(Node* node, ReplicatedKv* keys, KeysVerified keys_verified);

  // Returns false while this server is not a member that has caught up, while
  // the voters change, and while a member may be too old for the call.
  bool CanCollect() const;
  // Asks the panel, and runs `done` when all have answered or timed out. Unless
  // `verified_within` is 0, also asks for MemberDigests::keys_verified.
  // Requires CanCollect().
  void Collect(Duration verified_within,
               absl::AnyInvocable<void(const DigestRound&)> done);

 private:
  using Sampled = absl::AnyInvocable<void(MemberDigests)>;

  bool CanAnswer() const;
  void Ask(raft::NodeId member, raft::LogIndex index, Duration verified_within,
           Sampled done);
  void Serve(const DigestCall& call, ProposeDone done);
  // Gives this member's digests, once it has applied the entry at `index`.
  void Sample(raft::LogIndex index, int waits_left, Sampled done);
  void RecordState();

  Node* const node_;
  ReplicatedKv* const keys_;
  KeysVerified keys_verified_;
  DigestHistory state_digests_;
  // The state that `state_digests_` follows was loaded at this index.
  std::optional<raft::LogIndex> state_taken_at_;
};

}  // namespace jaco::server

#endif  // JACO_OPS_INTEGRITY_DIGEST_EXCHANGE_H_
