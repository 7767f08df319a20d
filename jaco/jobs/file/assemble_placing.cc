// Assembles constraints, affinities and spreads.

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/file/assembly.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::jobs::file {
namespace {

constexpr int kUsualWeight = 50;

std::string UsualOperand(const std::string& operand) {
  if (operand.empty() || operand == "==" || operand == "is") return "=";
  if (operand == "not") return "!=";
  return operand == "set_contains_all" ? "set_contains" : operand;
}

// Applies a short form, in which the key is the operator and its value is one
// side of the condition.
void ApplyShortForm(const Assembly& assembly, const Setting& form,
                    Constraint& condition) {
  const bool left = form.key == kDistinctProperty;
  std::string& side =
      left ? *condition.mutable_left() : *condition.mutable_right();
  if (!condition.operand().empty() || !side.empty()) {
    assembly.Refuse(form,
                    absl::StrCat(form.key, " already sets the operator and ",
                                 left ? "the attribute" : "the value",
                                 "; the block cannot set them again"));
  }
  condition.set_operand(std::string(form.key));
  side = form.key != kDistinctHosts ? form.text
         : form.number != 0         ? "true"
                                    : "false";
}

Constraint ConditionOf(const Assembly& assembly, const Setting& given) {
  Constraint condition;
  condition.set_left(given.Text("attribute"));
  condition.set_right(given.Text("value"));
  condition.set_operand(given.Text("operator"));
  for (const Setting& member : given.members) {
    if (IsKnownOperand(member.key)) ApplyShortForm(assembly, member, condition);
  }
  condition.set_operand(UsualOperand(condition.operand()));
  if (!IsKnownOperand(condition.operand())) {
    assembly.Refuse(
        given.Block("operator"),
        absl::StrCat("the operator ", hcl::Quoted(condition.operand()),
                     " is unknown; it can be: =, !=, <, <=, >, >=, regexp, "
                     "version, semver, set_contains, set_contains_any, is_set, "
                     "is_not_set, distinct_hosts, distinct_property"));
  }
  return condition;
}

bool IsAboutAllocations(const Constraint& condition) {
  return condition.operand() == kDistinctHosts ||
         condition.operand() == kDistinctProperty;
}

bool WantsDistinctHosts(const Assembly& assembly, const Setting& given,
                        const std::string& value) {
  if (!value.empty() && value != "true" && value != "false") {
    assembly.Refuse(
        given, "distinct_hosts takes true or false, not " + hcl::Quoted(value));
  }
  return value != "false";
}

// Returns false for an affinity or spread in a job that runs on every node.
bool CanPrefer(const Assembly& assembly, const Setting& block) {
  if (assembly.job.type() == JOB_TYPE_SYSTEM) assembly.RefuseForType(block);
  if (!IsOnEveryHost(assembly.job.type())) return true;
  assembly.Warn(block,
                absl::StrCat(block.key, " has no effect in a sysbatch job"));
  return false;
}

}  // namespace

void AddConstraints(const Assembly& assembly, const Setting& owner,
                    Repeated<Constraint>* constraints) {
  for (const Setting* given : owner.All("constraint")) {
    Constraint constraint = ConditionOf(assembly, *given);
    if (owner.key == "task" && IsAboutAllocations(constraint)) {
      assembly.Refuse(*given, constraint.operand() +
                                  " is only allowed in a job or a group");
    }
    if (constraint.operand() == kDistinctHosts) {
      if (!WantsDistinctHosts(assembly, *given, constraint.right())) continue;
      constraint.clear_left();
      constraint.set_right("true");
    }
    if (constraint.operand() == kDistinctProperty &&
        constraint.right() == "1") {
      constraint.clear_right();
    }
    *constraints->Add() = std::move(constraint);
  }
}

void AddAffinities(const Assembly& assembly, const Setting& owner,
                   Repeated<Affinity>* affinities) {
  for (const Setting* given : owner.All("affinity")) {
    if (owner.key != "device" && !CanPrefer(assembly, *given)) continue;
    Affinity& affinity = *affinities->Add();
    *affinity.mutable_condition() = ConditionOf(assembly, *given);
    affinity.set_weight(
        static_cast<int>(Layers{given}.Number("weight", kUsualWeight)));
    if (IsAboutAllocations(affinity.condition())) {
      assembly.Refuse(*given, affinity.condition().operand() +
                                  " is only allowed in a constraint");
    }
  }
}

void AddSpreads(const Assembly& assembly, const Setting& owner,
                Repeated<Spread>* spreads) {
  for (const Setting* given : owner.All("spread")) {
    if (!CanPrefer(assembly, *given)) continue;
    if (const std::string attribute = given->Text("attribute");
        !attribute.empty() && !attribute.starts_with("${")) {
      assembly.Warn(*given, "a spread over plain text has no effect");
      continue;
    }
    Spread& spread = *spreads->Add();
    spread.set_attribute(given->Text("attribute"));
    spread.set_weight(Layers{given}.Count("weight", kUsualWeight));
    for (const Setting* share : given->All("target")) {
      SpreadTarget& target = *spread.add_targets();
      target.set_value(share->Text("value", share->text));
      target.set_percent(Layers{share}.Count("percent", 0));
    }
  }
}

}  // namespace jaco::jobs::file
