// A member's integrity checks report only corruption that the simulator has
// caused. A false alarm would make the member discard intact data.

#ifndef JACO_SIM_CHECKERS_FALSE_ALARMS_H_
#define JACO_SIM_CHECKERS_FALSE_ALARMS_H_

#include <set>
#include <string>
#include <utility>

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
    findings.Report(
        "false_alarm",
        absl::StrCat("node ", node, " reports ",
                     "corruption that no fault has caused: ", finding));
  }

 private:
  std::set<std::pair<NodeNumber, std::string>> corrupted_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CHECKERS_FALSE_ALARMS_H_
