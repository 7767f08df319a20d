// A member's integrity checks report only corruption that the simulator has
// caused. A false alarm would make the member discard intact data.

#ifndef JACO_SIM_CLUSTER_KV_HISTORY_FALSE_ALARMS_H_
#define JACO_SIM_CLUSTER_KV_HISTORY_FALSE_ALARMS_H_

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {

class FalseAlarms {
 public:
  // Records that the simulator has corrupted `what`, such as the directory
  // "keys", on `node`.
  void OnCorrupted(NodeNumber node, absl::string_view what) {
    corrupted_.emplace(node, what);
  }

  // Reports a violation if `node` has found corruption in `what` that the
  // simulator did not cause. `finding` is the node's description of the
  // corruption, or empty if it has found none.
  void Check(NodeNumber node, absl::string_view what, absl::string_view finding,
             Findings& findings) const {
    if (finding.empty() || corrupted_.contains({node, std::string(what)})) {
      return;
    }
    if (IsUndecidedVote(what, finding)) return;
    findings.Report(
        "false_alarm",
        absl::StrCat("node ", node, " reports ",
                     "corruption that no fault has caused: ", finding));
  }

 private:
  // Returns true if some member's `what` does differ, and `finding` says that
  // too few digests arrived to outvote that member. Intact members report this
  // too, and keep their data.
  bool IsUndecidedVote(absl::string_view what,
                       absl::string_view finding) const {
    return absl::StrContains(finding, "no digest has a majority") &&
           absl::StrContains(finding, " unknown") &&
           std::ranges::any_of(corrupted_, [what](const auto& corruption) {
             return corruption.second == what;
           });
  }

  std::set<std::pair<NodeNumber, std::string>> corrupted_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_KV_HISTORY_FALSE_ALARMS_H_
