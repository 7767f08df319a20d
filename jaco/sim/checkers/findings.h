// What checkers have to say.

#ifndef JACO_SIM_CHECKERS_FINDINGS_H_
#define JACO_SIM_CHECKERS_FINDINGS_H_

#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"

namespace jaco::sim {

// One of the few operations or changes that together prove a violation.
struct Evidence {
  std::string track;  // As in Trace::ShowOn.
  Instant from;
  // Equal to `from` for a single moment. Unset if the operation got no
  // response.
  std::optional<Instant> until;
  std::string text;
};

struct Violation {
  std::string invariant;  // as "election_safety"
  std::string detail;     // names nodes and values
  std::vector<Evidence> evidence = {};
};

// Keeps the first violation: what comes after it is mostly its consequence.
class Findings {
 public:
  void Report(absl::string_view invariant, std::string detail,
              std::vector<Evidence> evidence = {}) {
    if (first_.has_value() || ignored_.contains(std::string(invariant))) return;
    first_ = Violation{std::string(invariant), std::move(detail),
                       std::move(evidence)};
  }

  void Ignore(std::set<std::string> invariants) {
    ignored_ = std::move(invariants);
  }

  const std::optional<Violation>& first() const { return first_; }

 private:
  std::optional<Violation> first_;
  std::set<std::string> ignored_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CHECKERS_FINDINGS_H_
