// The operations by which regions join and leave a federation.

#ifndef JACO_JACO_REGIONS_FEDERATION_SERVICE_H_
#define JACO_JACO_REGIONS_FEDERATION_SERVICE_H_

#include <cstdint>
#include <string>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/regions/federation.pb.h"
#include "jaco/regions/region_calls.h"
#include "jaco/server/api.h"
#include "jaco/server/no_leader_retry.h"
#include "jaco/server/node_handle.h"
#include "jaco/server/service.h"

namespace jaco::regions {

// All operations may fail with the errors of a proposal, and are safe to
// repeat. Must be used on the event loop thread.
class FederationService final : public server::Service {
 public:
  static constexpr absl::string_view kName = "federation";
  static constexpr Duration kTokenLife = Seconds(3600);

  using Done = absl::AnyInvocable<void(absl::Status)>;

  // The arguments must outlive this object.
  FederationService(server::NodeHandle* node, RegionCalls* calls);

  // Returns a token with which one region may join. Fails with config_mismatch
  // without the `region` setting.
  void IssueToken(const server::Caller& caller, Duration life,
                  server::Reply<std::string> reply);

  // Joins the federation that has issued `token`, and returns the name of the
  // issuing region. `address` is tried besides those in the token, and may be
  // empty. Fails with conflict if this region has other members.
  void Join(const server::Caller& caller, absl::string_view token,
            std::string address, server::Reply<std::string> reply);

  // Permanently withdraws the trust in a member, which is given by its name or
  // its key. Fails with not_found.
  void Remove(const server::Caller& caller, std::string member, Done done);

  // Permanently withdraws the trust in all members, and theirs in this region.
  void Leave(const server::Caller& caller, Done done);

  void EndWaits() override { retry_.End(); }

 private:
  const FederationState& state() const { return calls_.state(); }
  void Propose(const server::Caller& caller, const FederationChange& change,
               Done done);
  // Runs `done` once the state is current and has a key that may be used.
  void EnsureKey(const server::Caller& caller, Done done);
  void CreateKey(const server::Caller& caller, Done done);
  void CallJoin(const server::Caller& caller, const RegionToken& token,
                const std::string& address, Done done);
  absl::Status CheckMayJoin(const server::RegionAddress& to) const;
  void ServeJoin(const std::string& key, absl::string_view payload,
                 RegionCalls::Reply reply);
  // Returns a change that applies only while the region has its present key.
  FederationChange NewChange() const;

  server::NodeHandle* const node_;
  RegionCalls& calls_;
  server::NoLeaderRetry retry_;
};

// Returns this server as the other regions should reach it.
RegionServer OwnServer(const server::NodeHandle& node);

// Returns the rows of `state` as they are sent to other regions.
Regions SharedRows(const FederationState& state, bool only_removed = false);

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_FEDERATION_SERVICE_H_
