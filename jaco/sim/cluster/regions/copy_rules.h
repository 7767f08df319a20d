// Checks what a region loses and regains of the objects that an authoritative
// region shares: policies, roles, tokens, namespaces and node pools.

#ifndef JACO_SIM_CLUSTER_REGIONS_COPY_RULES_H_
#define JACO_SIM_CLUSTER_REGIONS_COPY_RULES_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "jaco/base/time.h"
#include "jaco/sim/cluster/regions/routing_rules.h"

namespace jaco::sim {

// The region that the others follow, if they follow one.
inline constexpr char kAuthorityName[] = "east";

// An object is named by its kind and name, such as "policy/p1". Names are not
// reused. Each write gives an object contents that no other write has.
class CopyRules {
 public:
  using Objects = std::map<std::string, std::string>;

  // The state of a cluster at one log index.
  struct State {
    int cluster = 0;
    std::string region;
    bool follows = false;
    std::string key = {};  // Empty if the cluster has never had one.
    uint64_t restore_index = 0;
    std::string authority_key = {};  // Of the member that it follows.
    Objects objects = {};            // Without revoked tokens.
    std::set<std::string> revoked = {};
    // The tokens of revoked_anywhere() that it accepts.
    std::set<std::string> accepted = {};
    // It is the backup of a federated region, and has not joined again.
    bool is_backup = false;
  };

  explicit CopyRules(ReportViolation report) : report_(std::move(report)) {}

  // A client has asked to delete or revoke `object`.
  void OnDeletionSent(const std::string& object) { deleted_.insert(object); }
  // The operator has agreed that `cluster` loses or changes `object`.
  void OnConsent(int cluster, const std::string& object) {
    clusters_[cluster].consents.insert(object);
  }
  // The operator has asked `cluster` to keep its suspended tokens.
  void OnKeepSent(int cluster) { clusters_[cluster].keeps_tokens = true; }
  // Must be called in the order of the cluster's log.
  void OnState(State state, Instant now);
  // `cluster` has accepted `token` in a request that was sent at `sent`.
  void OnAccepted(int cluster, const std::string& token, Instant sent);

  // Returns the global tokens that a federated cluster has seen revoked.
  const std::set<std::string>& revoked_anywhere() const { return revoked_; }

 private:
  struct Cluster {
    State state;
    Instant key_since;
    std::set<std::string> consents;
    std::map<std::string, Instant> revoked_at;
    std::set<std::string> backed_up;  // The objects that a backup has brought.
    bool keeps_tokens = false;
  };

  void CheckLosses(const Cluster& cluster, const State& next);
  void CheckTokens(const Cluster& cluster);
  // Returns true if an authority has had `before`, and `after` only later.
  bool IsNewer(const std::string& after, const std::string& before) const;

  ReportViolation report_;
  std::map<int, Cluster> clusters_;
  std::map<std::string, int> cluster_by_key_;
  std::map<std::string, uint64_t> written_;  // The order, by contents.
  std::set<std::string> deleted_;
  std::set<std::string> revoked_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_REGIONS_COPY_RULES_H_
