// Collects the digests that this member and the others had after applying the
// same log entry. The exchange writes nothing to the log. A member that runs an
// older version responds with an error, which counts as no response.

#ifndef JACO_OPS_INTEGRITY_DIGEST_EXCHANGE_H_
#define JACO_OPS_INTEGRITY_DIGEST_EXCHANGE_H_

#include <cstddef>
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
  // Whether a scrub found the member's keys intact within the last
  // `verified_within` (see DigestExchange::Collect).
  bool keys_verified = false;
  // The member has downloaded its keys, and has not seen the whole panel agree
  // with them since. Its digest may only repeat that of the sender.
  bool keys_copied = false;
  // The member runs a version without integrity checks.
  bool is_too_old = false;
};

struct DigestRound {
  raft::LogIndex index;
  MemberDigests own;
  // The digests of each member whose vote counts (see PanelOf). Members that
  // did not respond have an empty entry.
  std::map<raft::NodeId, MemberDigests> panel;
};

// Must be used on the event loop thread.
class DigestExchange {
 public:
  // Returns true if a scrub has found the keys intact within the given time.
  using KeysVerified = absl::AnyInvocable<bool(Duration)>;

  // `node` and `keys` must outlive this object, which must be created before
  // the node starts. `on_asked` runs when another member requests digests.
  DigestExchange(Node* node, ReplicatedKv* keys, KeysVerified keys_verified,
                 absl::AnyInvocable<void()> on_asked);

  // Returns true if this server is a member that has caught up, no change of
  // voters is in progress, and the cluster's feature level allows digest
  // requests.
  bool CanCollect() const;
  // Requests digests from the members in PanelOf, and runs `done` when all have
  // responded or timed out. Unless `verified_within` is 0, also asks for
  // MemberDigests::keys_verified. Requires CanCollect().
  void Collect(Duration verified_within,
               absl::AnyInvocable<void(const DigestRound&)> done);

 private:
  using Sampled = absl::AnyInvocable<void(MemberDigests)>;

  bool CanAnswer() const;
  void Ask(raft::NodeId member, raft::LogIndex index, Duration verified_within,
           Sampled done);
  void Serve(const DigestCall& call, ProposeDone done);
  // Passes this member's digests to `done` once the entry at `index` has been
  // applied.
  void Sample(raft::LogIndex index, int waits_left, Sampled done);
  void RecordState();

  Node* const node_;
  ReplicatedKv* const keys_;
  KeysVerified keys_verified_;
  absl::AnyInvocable<void()> on_asked_;
  DigestHistory state_digests_;
  // The index at which the cluster state was last loaded. `state_digests_` is
  // cleared when this index changes.
  std::optional<raft::LogIndex> state_taken_at_;
};

}  // namespace jaco::server

#endif  // JACO_OPS_INTEGRITY_DIGEST_EXCHANGE_H_
