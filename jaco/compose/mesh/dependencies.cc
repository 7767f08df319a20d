// Converts depends_on into dependencies between groups.

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "jaco/compose/loader/values.h"
#include "jaco/compose/mesh/service.h"
#include "jaco/compose/mesh/stack.h"

namespace jaco::compose {
namespace {

using GroupsByName = std::map<std::string, jobs::Group*>;

// Returns true if the group `from` is `to`, or waits for it through any chain.
bool WaitsFor(const GroupsByName& groups, const std::string& from,
              const std::string& to) {
  std::set<std::string> seen;
  for (std::vector<std::string> open = {from}; !open.empty();) {
    const jobs::Group& group = *groups.at(open.back());
    open.pop_back();
    if (group.name() == to) return true;
    for (const jobs::Dependency& next : group.dependencies()) {
      if (seen.insert(next.group()).second) open.push_back(next.group());
    }
  }
  return false;
}

jobs::Dependency::Condition ConditionOf(const Value& given) {
  const std::string word = TextAt(given, "condition");
  if (word == "service_started") return jobs::Dependency::CONDITION_STARTED;
  return word == "service_healthy" ? jobs::Dependency::CONDITION_HEALTHY
                                   : jobs::Dependency::CONDITION_COMPLETED;
}

// Keeps the stricter of two dependencies on the same group.
void MergeDependency(const jobs::Dependency& added, jobs::Group& group) {
  for (jobs::Dependency& one : *group.mutable_dependencies()) {
    if (one.group() != added.group()) continue;
    one.set_condition(std::max(one.condition(), added.condition()));
    one.set_is_optional(one.is_optional() && added.is_optional());
    return;
  }
  *group.add_dependencies() = added;
}

class DependencyTranslation {
 public:
  // The arguments must outlive the object.
  DependencyTranslation(const Stack& stack, jobs::Job& job)
      : stack_(stack), document_(stack.document()) {
    for (jobs::Group& group : *job.mutable_groups())
      groups_[group.name()] = &group;
  }

  void Add(const Value& service, const Value& given) {
    const Value* other = stack_.Lookup("services", given.name);
    if (other == nullptr) return;  // The dependency is optional.
    jobs::Group& group = *groups_.at(stack_.OwnerOf(service).name);
    jobs::Dependency dependency;
    dependency.set_group(stack_.OwnerOf(*other).name);
    const bool on_guest = dependency.group() != given.name;
    dependency.set_condition(ConditionOf(given));
    dependency.set_is_optional(TextAt(given, "required") == "false");
    if (given.name == group.name() &&
        dependency.condition() == jobs::Dependency::CONDITION_STARTED)
      return;  // A guest starts after its owner.
    // The loader refuses cycles of services, but groups can still form one.
    const bool merged = groups_.size() < stack_.services().size();
    if (merged && WaitsFor(groups_, dependency.group(), group.name())) {
      return document_.Warn(given.line,
                            "\"depends_on\" has no effect: services that share "
                            "a network namespace start together, so ",
                            Quoted(service.name), " does not wait for ",
                            Quoted(given.name));
    }
    if (on_guest &&
        dependency.condition() == jobs::Dependency::CONDITION_COMPLETED) {
      document_.Refuse(given.line, "cannot wait for ", Quoted(given.name),
                       " to complete, because it shares a network namespace; "
                       "remove its network_mode");
    }
    WarnOfRestart(service, given);
    MergeDependency(dependency, group);
    // Docker Compose starts the exited containers that a service depends on.
    jobs::Group& awaited = *groups_.at(dependency.group());
    awaited.set_rerun_for_dependents(stack_.keeps_data() &&
                                     awaited.may_complete());
  }

 private:
  void WarnOfRestart(const Value& service, const Value& given) const {
    // The loader also sets this key for links.
    if (TextAt(given, "restart") != "true" || Find(service, "links") != nullptr)
      return;
    document_.Warn(given.line, "\"restart\" has no effect: an update of ",
                   Quoted(given.name),
                   " does not restart the services that depend on it");
  }

  const Stack& stack_;
  const Document& document_;
  GroupsByName groups_;
};

}  // namespace

void AddDependencies(const Stack& stack, jobs::Job& job) {
  DependencyTranslation translation(stack, job);
  // Owners come first, so that a cycle is broken at a guest if possible.
  for (const bool owners : {true, false}) {
    for (const auto& [name, service] : stack.services()) {
      if ((&stack.OwnerOf(*service) == service) != owners) continue;
      for (const auto& [key, given] : ByName(ItemsAt(*service, "depends_on"))) {
        // The charge bounds the searches for cycles.
        if (!stack.document().reading().Spend(Reading::kBytesMax / 8'192))
          return;
        translation.Add(*service, *given);
      }
    }
  }
}

}  // namespace jaco::compose
