// Validates the order in which the groups of a job start.

#include <map>
#include <set>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_join.h"
#include "jaco/jobs/model/validation_context.h"

namespace jaco::jobs {
namespace {

// Walks the dependencies depth-first.
class DependencyChecker {
 public:
  DependencyChecker(const Job& job, ValidationContext& in)
      : job_(job), in_(in) {
    for (const Group& group : job.groups()) groups_[group.name()] = &group;
  }

  void Visit(const Group& group) {
    if (finished_.contains(group.name())) return;
    if (const auto at = absl::c_find(path_, group.name()); at != path_.end()) {
      return in_.Want(false, "The dependencies form a cycle: ",
                      absl::StrJoin(at, path_.end(), " -> "), " -> ",
                      group.name());
    }
    path_.emplace_back(group.name());
    std::set<absl::string_view> names;
    for (const Dependency& one : group.dependencies()) {
      if (!in_.problems.empty()) break;
      in_.Want(names.insert(one.group()).second, "Group ", group.name(),
               " depends on ", one.group(), " twice");
      Follow(group, one);
    }
    path_.pop_back();
    finished_.insert(group.name());
  }

 private:
  void Follow(const Group& group, const Dependency& one) {
    const auto want = [&](bool fine, absl::string_view why) {
      in_.Want(fine, "Group ", group.name(), " depends on ", one.group(),
               ", but ", why);
    };
    want(!IsOnEveryHost(job_.type()),
         "only service and batch jobs can have dependencies");
    want(Dependency::Condition_IsValid(one.condition()),
         "the condition is invalid");
    const auto other = groups_.find(one.group());
    if (other == groups_.end()) return want(false, "there is no such group");
    want(one.condition() != Dependency::CONDITION_COMPLETED ||
             IsBatch(job_.type()) || other->second->may_complete(),
         "that group never completes; set may_complete in it");
    Visit(*other->second);
  }

  const Job& job_;
  ValidationContext& in_;
  std::map<absl::string_view, const Group*> groups_;
  std::vector<absl::string_view> path_;
  std::set<absl::string_view> finished_;
};

}  // namespace

void CheckDependencies(const Job& job, ValidationContext& inspection) {
  DependencyChecker checker(job, inspection);
  for (const Group& group : job.groups()) checker.Visit(group);
}

}  // namespace jaco::jobs
