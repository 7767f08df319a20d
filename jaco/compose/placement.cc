#include "jaco/compose/placement.h"

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::compose {
namespace {

void PlaceReplicas(const Document& document, const Override& given,
                   jobs::Group& group) {
  group.set_count(given.replicas.value_or(group.count()));
  if (given.placement == "hosts") {
    if (!given.hosts.empty() && group.count() > given.hosts.size()) {
      document.Refuse(given.line, "cannot place ", group.count(),
                      " replicas on ", given.hosts.size(), " pinned hosts");
    }
    AddConstraint(kNodeName, "set_contains_any",
                  absl::StrJoin(given.hosts, ","), group);
    AddConstraint("", jobs::kDistinctHosts, "true", group);
  } else if (given.placement != "pack") {
    jobs::Spread& spread = *group.add_spreads();
    spread.set_attribute(std::string(kNodeName));
    spread.set_weight(100);
  }
}

void MakeGlobal(const Document& document, const Value& service,
                jobs::Group& group) {
  if (group.update().auto_revert() || !group.reschedule().unlimited()) {
    document.Refuse(service.line, "service ", Quoted(service.name),
                    " is global, and so cannot have ",
                    group.update().auto_revert() ? "failure_action: rollback"
                                                 : "a limit on restarts");
  }
  group.set_count(1);
  group.clear_migrate();
  group.mutable_update()->clear_healthy_deadline_ns();
  group.mutable_update()->clear_progress_deadline_ns();
}

}  // namespace

void AddConstraint(absl::string_view left, absl::string_view operand,
                   const std::string& right, jobs::Group& group) {
  jobs::Constraint& constraint = *group.add_constraints();
  constraint.set_left(std::string(left));
  constraint.set_operand(std::string(operand));
  constraint.set_right(right);
}

bool Placer::IsGlobal(const Value& service, bool global) const {
  const Override given = overlay_.Of(service.name);
  return given.placement == "global" ||
         (global && given.placement.empty() && !given.replicas.has_value());
}

bool Placer::Place(const Value& service, bool global, jobs::Group& group) {
  const Override given = overlay_.Of(service.name);
  if (IsGlobal(service, global)) {
    global_ = &service;
    MakeGlobal(document_, service, group);
    return true;
  }
  counted_ = &service;
  PlaceReplicas(document_, given, group);
  const std::string* rebalance = jobs::FindValue(group.meta(), "rebalance");
  group.set_rebalance(rebalance != nullptr &&
                      absl::EqualsIgnoreCase(*rebalance, "true"));
  return false;
}

jobs::JobType Placer::Finish() const {
  if (global_ == nullptr) return jobs::JOB_TYPE_SERVICE;
  if (counted_ != nullptr) {
    document_.Refuse(global_->line, "service ", Quoted(global_->name),
                     " is global and ", Quoted(counted_->name),
                     " is not: global services need a deployment of their own, "
                     "or network: mesh");
  }
  return jobs::JOB_TYPE_SYSTEM;
}

}  // namespace jaco::compose
