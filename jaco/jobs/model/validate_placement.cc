// Validates constraints, affinities and spreads.

#include <set>
#include <type_traits>

#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/model/validation_context.h"

namespace jaco::jobs {
namespace {

constexpr int kConditionsMax = 64;
constexpr int kDeviceRequestsMax = 16;
constexpr int kPatternsMax = 32;
constexpr int kSpreadsMax = 8;
constexpr int kWeightMax = 100;
constexpr uint32_t kWholePercent = 100;

std::string ValidateWithinBudget(const Constraint& constraint,
                                 ValidationContext& in) {
  if (constraint.operand() != "regexp" || ++in.patterns <= kPatternsMax)
    return ValidationErrorOf(constraint);
  if (in.patterns > kPatternsMax + 1) return "";
  return absl::StrCat("A job can have at most ", kPatternsMax,
                      " regular expressions");
}

template <typename Owner>
void CheckConditions(const Job& job, const Owner& owner,
                     ValidationContext& in) {
  in.Want(owner.constraints_size() <= kConditionsMax, "More than ",
          kConditionsMax, " constraints");
  in.Want(owner.affinities_size() <= kConditionsMax, "More than ",
          kConditionsMax, " affinities");
  for (const Constraint& constraint : owner.constraints()) {
    const std::string error = ValidateWithinBudget(constraint, in);
    in.Want(error.empty(), error);
    in.Want(
        constraint.operand() != kDistinctProperty || !IsOnEveryHost(job.type()),
        "System jobs may not have distinct_property");
  }
  for (const Affinity& affinity : owner.affinities()) {
    const std::string error = ValidateWithinBudget(affinity.condition(), in);
    in.Want(error.empty(), "Affinity: ", error);
    in.Want(!absl::StartsWith(affinity.condition().operand(), "distinct_"),
            "An affinity cannot be distinct_hosts or distinct_property");
    in.Want(affinity.weight() != 0, "Affinity weight cannot be zero");
    in.Want(affinity.weight() >= -kWeightMax && affinity.weight() <= kWeightMax,
            "Affinity weight must be within the range [-100,100]");
    in.Want(!IsOnEveryHost(job.type()) || std::is_same_v<Owner, DeviceRequest>,
            "System jobs may not have an affinity block");
  }
}

void CheckDeviceCondition(const Constraint& condition, ValidationContext& in) {
  in.Want(!condition.operand().starts_with("distinct_"), condition.operand(),
          " is not allowed in a device block");
  for (const std::string& side : {condition.left(), condition.right()}) {
    // "${}" is the placeholder of WithoutPatterns.
    in.Want(!side.starts_with("${") || side.starts_with("${device.attr.") ||
                IsInList(side,
                         "${device.vendor}, ${device.type}, ${device.model}, "
                         "${device.ids}, ${}"),
            "A device has no property ", side.substr(0, kNameBytesMax),
            "; use device.vendor, device.type, device.model, device.ids or "
            "device.attr.NAME");
  }
}

void CheckDeviceRequest(const Job& job, const DeviceRequest& request,
                        ValidationContext& in) {
  in.Want(!request.name().empty(),
          "A device needs a name: TYPE, VENDOR/TYPE or VENDOR/TYPE/MODEL");
  in.CheckName("Device name", request.name());
  in.Want(request.count() > 0, "The count of a device must be at least 1");
  CheckConditions(job, request, in);
  for (const Constraint& one : request.constraints()) {
    CheckDeviceCondition(one, in);
  }
  for (const Affinity& one : request.affinities()) {
    CheckDeviceCondition(one.condition(), in);
  }
}

void CheckSpread(const Spread& spread, ValidationContext& in) {
  in.Want(absl::StartsWith(spread.attribute(), "${") &&
              absl::EndsWith(spread.attribute(), "}"),
          "Spread needs an attribute, such as \"${meta.rack}\"");
  in.Want(spread.weight() >= 1 && spread.weight() <= kWeightMax,
          "Spread block must have a positive weight from 1 to 100");
  in.Want(spread.targets_size() <= kConditionsMax, "More than ", kConditionsMax,
          " spread targets");
  std::set<absl::string_view> values;
  uint64_t sum = 0;
  for (const SpreadTarget& target : spread.targets()) {
    in.Want(values.insert(target.value()).second, "Spread target value \"",
            target.value(), "\" already defined");
    sum += target.percent();
  }
  in.Want(
      sum <= kWholePercent,
      "Sum of spread target percentages must not be greater than 100%; got ",
      sum, "%");
}

template <typename Owner>
void CheckSpreads(const Job& job, const Owner& owner, ValidationContext& in) {
  in.Want(owner.spreads_size() <= kSpreadsMax, "More than ", kSpreadsMax,
          " spreads");
  in.Want(owner.spreads().empty() || !IsOnEveryHost(job.type()),
          "System jobs may not have a spread block");
  for (const Spread& spread : owner.spreads()) CheckSpread(spread, in);
}

}  // namespace

void CheckPlacement(const Job& job, ValidationContext& inspection) {
  CheckConditions(job, job, inspection);
  CheckSpreads(job, job, inspection);
}

void CheckPlacement(const Job& job, const Group& group,
                    ValidationContext& inspection) {
  CheckConditions(job, group, inspection);
  CheckSpreads(job, group, inspection);
  const bool shares_hosts =
      (WantsDistinctHosts(job.constraints()) && job.groups_size() > 1) ||
      (group.count() > 1 && (WantsDistinctHosts(job.constraints()) ||
                             WantsDistinctHosts(group.constraints())));
  inspection.Want(
      !shares_hosts || !IsOnEveryHost(job, group),
      "distinct_hosts conflicts with running this job on every node");
}

void CheckPlacement(const Job& job, const Task& task,
                    ValidationContext& inspection) {
  CheckConditions(job, task, inspection);
  inspection.Want(task.devices().empty() || IsContainer(task),
                  "A device block needs the driver docker or podman");
  inspection.CheckCount("device blocks", task.devices_size(),
                        kDeviceRequestsMax);
  for (const DeviceRequest& request : task.devices()) {
    CheckDeviceRequest(job, request, inspection);
  }
  for (const Constraint& constraint : task.constraints()) {
    inspection.Want(constraint.operand() != kDistinctProperty,
                    "distinct_property is only allowed in a job or a group");
  }
}

}  // namespace jaco::jobs
