// Recovers a store that cannot catch up from the Raft log, by fetching a
// snapshot from another member. A leader first transfers its leadership if it
// can.

#ifndef JACO_KV_SERVICE_SNAPSHOT_STORE_RECOVERY_H_
#define JACO_KV_SERVICE_SNAPSHOT_STORE_RECOVERY_H_

#include <cstddef>
#include <optional>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "jaco/env/environment.h"
#include "jaco/env/event_loop.h"
#include "jaco/kv/service/apply/local_store.h"
#include "jaco/kv/service/keys_call.pb.h"
#include "jaco/kv/service/snapshot/kv_snapshot_receiver.h"
#include "jaco/raft/types.h"
#include "jaco/server/node/node.h"
#include "jaco/storage/snapshot_store.h"

namespace jaco::server {

class StoreRecovery {
 public:
  // `node` and `store` must outlive this object.
  StoreRecovery(Node* node, LocalStore* store);
  // Does not call Reset, after which the receiver could not cancel its job.
  ~StoreRecovery() { env_.loop->Cancel(transfer_timer_); }

  // See AsyncStateMachine.
  absl::StatusOr<bool> CanFollow(const storage::Snapshot& snapshot);
  // Starts or continues recovery if the store is behind the start of the log.
  // Stops the server if there is no other member.
  void FetchMissing();
  // Starts any transfer that had to wait for the store.
  void OnOpened();
  // Stops any recovery, because the server leaves its cluster.
  void Reset();

 private:
  KvSnapshotReceiver::Hooks ReceiverHooks();
  void Fetch(FetchCall fetch,
             absl::AnyInvocable<void(absl::StatusOr<FetchReply>)> done);
  // Starts making the store durable up to `needed`, or notes that for later.
  void Reach(raft::LogIndex needed);
  bool IsOnlyVoter() const;
  void TransferLeadership();

  Node* const node_;
  const env::Environment env_;
  LocalStore* const store_;
  KvSnapshotReceiver receiver_;
  // The last snapshot passed to CanFollow, and the index that the store must
  // reach for it.
  std::optional<std::pair<raft::EntryId, raft::LogIndex>> last_snapshot_;
  // The index to reach as soon as the store is open, or 0.
  raft::LogIndex deferred_;
  // The number of failed fetches. A leader uses it to rotate through the
  // members that it asks for a snapshot.
  size_t failed_fetches_ = 0;
  int handovers_ = 0;  // Attempts since the store last received a snapshot.
  env::TimerId transfer_timer_ = 0;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_SNAPSHOT_STORE_RECOVERY_H_
