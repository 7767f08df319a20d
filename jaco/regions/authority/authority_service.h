// Both sides of an authoritative region: serves the calls of the regions that
// follow this one, and copies from the region that this one follows.

#ifndef JACO_JACO_REGIONS_AUTHORITY_AUTHORITY_SERVICE_H_
#define JACO_JACO_REGIONS_AUTHORITY_AUTHORITY_SERVICE_H_

#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/shared_writes.h"
#include "jaco/auth/token/token_service.h"
#include "jaco/base/time.h"
#include "jaco/regions/authority/authority.pb.h"
#include "jaco/regions/authority/change_feed.h"
#include "jaco/regions/authority/condition_waits.h"
#include "jaco/regions/authority/copier.h"
#include "jaco/regions/authority/sync_status.h"
#include "jaco/regions/authority/unstored_revocations.h"
#include "jaco/regions/region_calls.h"
#include "jaco/regions/region_monitor.h"
#include "jaco/server/no_leader_retry.h"
#include "jaco/server/node_handle.h"

namespace jaco::regions {

// Must be used on the event loop thread.
class AuthorityService final : public server::SharedWrites {
 public:
  // How long a write waits for the other regions to have it.
  static constexpr Duration kAwaitMax = Seconds(1);
  // How long Accept waits for the changes to be made, and KeepTokens for
  // revocations.
  static constexpr Duration kAcceptWait = Seconds(8);

  using Done = absl::AnyInvocable<void(absl::Status)>;

  // The arguments must outlive this object.
  AuthorityService(server::NodeHandle* node, RegionCalls* calls,
                   RegionMonitor* monitor, server::TokenService* tokens);

  const server::NodeHandle& node() const { return *node_; }
  // Like SyncStatusOf, but the leader also says why it cannot store the copy.
  SyncStatus Status() const;
  // Runs `done` once the state includes all acknowledged writes.
  void Read(Done done) { retry_.Read(std::move(done)); }

  // Lets the leader make the changes that are held, and waits for that. `plan`
  // identifies them; if empty, they are the current ones, if any. Fails with
  // conflict if other changes are held, or the copy is failing.
  void Accept(const server::Caller& caller, std::string plan, Done done);
  // Makes the suspended tokens this region's own, so that they are valid again.
  // Fails with conflict unless the revocations of all members arrive soon.
  void KeepTokens(const server::Caller& caller, Done done);

  // See SharedWrites.
  bool IsFederated() const override;
  const fsm::Token* FindToken(const std::string& name) const override;
  bool IsCopy(const fsm::Token& token) const override;
  void AwaitCopies(std::string revoked_hash,
                   absl::AnyInvocable<void()> done) override;
  void CheckUnused(std::string name_space, std::string pool,
                   Done done) override;

  void Start() override { copier_.OnStateMoved(); }
  void EndWaits() override;

 private:
  using Reply = RegionCalls::Reply;

  const Following& following() const;
  RegionStatus::Copy DescribeCopy() const;
  void OnRows(raft::LogIndex index, absl::Span<const fsm::RowChange> changes);
  void Propose(const server::Caller& caller, const AuthorityChange& change,
               Done done);
  void TakeOffer(const AuthorityChange::Merge& offer, Done done);
  absl::Status CheckHasAllRevocations() const;
  absl::Status CheckMayServe(const std::string& key) const;
  void ServeCopy(const Region& from, absl::string_view payload, Reply reply);
  void RespondToCopy(const std::string& key, const CopyRequest& request,
                     Reply reply);
  void ServeOffer(const Region& from, absl::string_view payload, Reply reply);
  void ServeAwait(const Region& from, absl::string_view payload, Reply reply);
  void ServeUsage(const Region& from, absl::string_view payload, Reply reply);
  void AwaitFollowers(Done done);
  void OfferRevocation(const std::string& hash, Done done);
  // Calls the other reachable regions that follow `authority` or are it.
  void CallRegionsOf(absl::string_view authority, const std::string& name,
                     const std::string& payload, Done done);

  server::NodeHandle* const node_;
  RegionCalls& calls_;
  const RegionMonitor& monitor_;
  server::NoLeaderRetry retry_;
  ConditionWaits waits_;
  ChangeFeed feed_;
  Copier copier_;
  UnstoredRevocations unstored_;
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_AUTHORITY_AUTHORITY_SERVICE_H_
