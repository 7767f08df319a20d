// Affinities, spreads and distinct properties: all by which the attributes of a
// host make it better or worse for one more allocation of a group.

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

// The live allocations for each value of an attribute.
using ValueCounts = std::map<absl::string_view, int>;
// The counts over all groups of a job, by the attribute.
using JobCounts = std::map<std::string, ValueCounts>;

// Preferences live until the tables change.
class Preferences {
 public:
  // Hosts with equal profiles are equally good.
  struct Profile {
    int64_t affinity = 0;
    std::vector<std::optional<absl::string_view>> values;  // one for each rule

    bool operator<(const Profile& other) const {
      return std::tie(affinity, values) <
             std::tie(other.affinity, other.values);
    }
  };

  // All arguments outlive this. The groups of a job share `of_job`.
  Preferences(const JobTables& tables, const Job& job, const Group& group,
              JobCounts* of_job);

  bool empty() const { return affinities_.empty() && rules_.empty(); }
  Profile ProfileOf(const Host& host) const;
  // A host with this profile could take the group. An even spread is over the
  // values that are known so.
  void Know(const Profile& profile);

  // The gain of one more allocation there. Affinities and spreads each give a
  // million at most.
  int64_t Score(const Profile& profile) const;
  // The text of the distinct_property that `more` allocations there would
  // break; empty when there is none.
  std::string Forbids(const Profile& profile, int more = 1) const;

  // `change` may be negative.
  void Count(const Host& host, int change);

 private:
  // One of `spread` and `distinct` is set.
  struct Rule {
    const std::string* attribute = nullptr;
    const Spread* spread = nullptr;
    const Constraint* distinct = nullptr;
    ValueCounts* counts = nullptr;
    std::set<absl::string_view> known = {};
  };

  void AddRule(Rule rule, const JobTables& tables, JobCounts& counts,
               bool of_all);
  int64_t GainOf(const Rule& rule,
                 std::optional<absl::string_view> value) const;

  const Job& job_;
  const Group& group_;
  std::vector<const Affinity*> affinities_;
  std::vector<Rule> rules_;
  JobCounts of_group_;
};

}  // namespace jaco::jobs

#endif  // JACO_JOBS_SCHEDULER_PREFERENCES_H_
