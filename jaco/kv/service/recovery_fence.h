#ifndef JACO_KV_SERVICE_RECOVERY_FENCE_H_
#define JACO_KV_SERVICE_RECOVERY_FENCE_H_

#include <cstddef>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/service/apply/local_store.h"
#include "jaco/kv/service/kv_service.h"
#include "jaco/raft/types.h"
#include "jaco/server/node/node.h"

namespace jaco::server {

// Returns the epoch of `term`. A restore or a forced recovery raises the term
// by so much that the epoch rises.
uint64_t EpochOf(raft::Term term);

// Holds a server's key requests until the store has skipped the revisions that
// were lost before the current epoch (see kv/mvcc/lost_revisions.h). In a
// cluster that was never restored or recovered, the fence is always open.
class RecoveryFence {
 public:
  static constexpr size_t kHeldMax = 16'384;

  using Propose =
      absl::AnyInvocable<void(kv::Command, KvService::Done<kv::Response>)>;
  using Resume = absl::AnyInvocable<void(const absl::Status&)>;

  // `node` and `store` must outlive the fence. `propose` must bypass the fence.
  RecoveryFence(Node* node, LocalStore* store, Propose propose)
      : node_(node), store_(store), propose_(std::move(propose)) {}

  bool IsClosed() const;
  // Starts opening the fence, unless it is open or already opening.
  void Open();
  // Calls `resume` later, once the fence has opened or with the etcd error that
  // prevented it. Requests resume in the order in which they were held.
  // REQUIRES: IsClosed()
  void Hold(Resume resume);
  // Fails the held requests, because the server leaves its cluster.
  void Reset();

 private:
  void ProposeSkip(uint64_t epoch);
  void Release(uint64_t epoch, const absl::Status& status);

  Node* const node_;
  LocalStore* const store_;
  Propose propose_;
  uint64_t open_epoch_ = 0;
  bool opening_ = false;
  uint64_t generation_ = 0;
  std::vector<Resume> held_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_RECOVERY_FENCE_H_
