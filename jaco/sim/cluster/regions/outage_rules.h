// Checks that the faults of one region do not delay or fail more requests than
// they must.

#ifndef JACO_SIM_CLUSTER_REGIONS_OUTAGE_RULES_H_
#define JACO_SIM_CLUSTER_REGIONS_OUTAGE_RULES_H_

#include <array>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/regions/routing_rules.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {

class OutageRules {
 public:
  // A request to a frozen or cut-off region must fail within this time.
  static constexpr Duration kFailureTime = Seconds(5);
  // A cluster must work again this long after its last own fault.
  static constexpr Duration kRecoveryTime = Seconds(3);

  // The faults between a running server and another.
  struct Contact {
    bool hears_nothing() const { return is_frozen || loses_input; }
    bool operator==(const Contact&) const = default;

    bool is_frozen = false;  // The other one is.
    bool loses_input = false;
    bool loses_output = false;
  };

  explicit OutageRules(ReportViolation report) : report_(std::move(report)) {}

  // Notes that a fault affects `node` until `until`. A fault between regions
  // affects none.
  void Disturb(NodeNumber node, Instant until);
  // A change restarts kFailureTime, unless it only adds a fault while `from`
  // already hears nothing.
  void SetContact(NodeNumber from, NodeNumber to, Contact contact, Instant now);

  // Checks a request that `entry` has had to forward to one of `servers`, and
  // that has not ended yet.
  void CheckPending(absl::string_view text, NodeNumber entry,
                    const std::vector<NodeNumber>& servers, Instant sent,
                    Instant now);
  // Checks a failed request that needed only the cluster of `servers`.
  void OnLocalFailure(absl::string_view text,
                      const std::vector<NodeNumber>& servers, Instant sent);

 private:
  template <typename T>
  using ByNode = std::array<T, kNodesMax + 1>;

  ReportViolation report_;
  ByNode<Instant> calm_from_ = {};
  ByNode<ByNode<Contact>> contacts_ = {};
  ByNode<ByNode<std::optional<Instant>>> silent_since_ = {};
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_REGIONS_OUTAGE_RULES_H_
