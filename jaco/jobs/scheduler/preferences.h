// Scores nodes for a group's next allocation by affinities and spreads, and
// enforces distinct_property constraints.

#ifndef JACO_JOBS_SCHEDULER_PREFERENCES_H_
#define JACO_JOBS_SCHEDULER_PREFERENCES_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/jobs/state/job_tables.h"

namespace jaco::jobs {

// The number of live allocations for each value of an attribute.
using ValueCounts = std::map<absl::string_view, int>;
using AttributeCounts = std::map<std::string, ValueCounts>;

// The counts across all groups of a job while one plan is built. Groups may be
// placed with different job versions, so every placement is counted, even if
// its own version has no distinct_* constraint.
struct JobCounts {
  AttributeCounts by_attribute;
  // The node of each placement in the plan so far.
  std::vector<const HostIndex*> placed;
};

// An instance is valid only until the tables change.
class Preferences {
 public:
  // The properties of a node that affect its score. Nodes with equal profiles
  // score the same.
  struct Profile {
    int64_t affinity = 0;
    // One value for each rule.
    std::vector<std::optional<absl::string_view>> values;
    // The zone does not affect the score, but breaks ties between nodes.
    absl::string_view zone;

    bool operator<(const Profile& other) const {
      return std::tie(affinity, values, zone) <
             std::tie(other.affinity, other.values, other.zone);
    }
  };

  // All arguments must outlive the object. The groups of a job share `of_job`.
  Preferences(const JobTables& tables, const Job& job, const Group& group,
              JobCounts* of_job);

  bool empty() const {
    return affinities_.empty() && devices_.empty() && rules_.empty();
  }
  Profile ProfileOf(const Host& host) const;
  // Records that a node with this profile could run the group. An even spread
  // is computed over the attribute values recorded here.
  void Know(const Profile& profile);

  // Returns the score for placing one more allocation on a node with this
  // profile. Affinities and spreads each contribute at most one million.
  int64_t Score(const Profile& profile) const;
  // Returns the text of the distinct_property constraint that adding `more`
  // allocations would violate, or an empty string if there is none.
  std::string Forbids(const Profile& profile, int more = 1) const;

  // Adds `change`, which may be negative, to the counts for the node.
  void Count(const Host& host, int change);

 private:
  // Exactly one of `spread` and `distinct` is set.
  struct Rule {
    const std::string* attribute = nullptr;
    const Spread* spread = nullptr;
    const Constraint* distinct = nullptr;
    ValueCounts* counts = nullptr;
    std::set<absl::string_view> known = {};
  };

  void AddRule(Rule rule, const JobTables& tables, bool of_all);
  int64_t GainOf(const Rule& rule,
                 std::optional<absl::string_view> value) const;

  const Job& job_;
  const Group& group_;
  std::vector<const Affinity*> affinities_;
  std::vector<const DeviceRequest*> devices_;  // Those with affinities.
  std::vector<Rule> rules_;
  JobCounts& of_job_;
  AttributeCounts of_group_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_PREFERENCES_H_
