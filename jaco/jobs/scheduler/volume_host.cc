#include "jaco/jobs/scheduler/volume_host.h"

#include <map>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/volume_disk.h"
#include "jaco/jobs/state/teams.h"

namespace jaco::jobs {
namespace {

// Returns why the node cannot get the volume, or an empty string.
std::string WhyNotForVolume(
    const JobTables& tables, const Volume& volume, absl::string_view pool,
    const google::protobuf::RepeatedPtrField<Constraint>& constraints,
    const Host& host) {
  const HostFacts& facts = host.facts();
  if (!pool.empty() && pool != kAllPools && pool != PoolOf(facts)) {
    return absl::StrCat("not in node pool ", pool);
  }
  if (FindValue(facts.attributes(), kAgentLevel) == nullptr) {
    return "the agent is too old";
  }
  if (std::string why = VolumeDiskErrorOf(host); !why.empty()) return why;
  for (const Constraint& constraint : constraints) {
    if (!Holds(constraint, host)) return "constraint " + Describe(constraint);
  }
  const absl::string_view name_space =
      volume.name_space().empty() ? kDefaultNamespace
                                  : absl::string_view(volume.name_space());
  const bool is_named =
      !volume.host_id().empty() || (!pool.empty() && pool != kAllPools);
  if (std::string why = WhyPoolIsWrong(tables, name_space, host, is_named);
      !why.empty())
    return why;
  const bool exists =
      tables.VolumesNamed(name_space, volume.name()).contains(host.id()) ||
      FindStaticVolume(facts, volume.name()) != nullptr;
  return exists ? "a volume of that name already exists" : "";
}

}  // namespace

absl::StatusOr<std::string> ChooseVolumeHost(
    const JobTables& tables, const Volume& volume, absl::string_view pool,
    const google::protobuf::RepeatedPtrField<Constraint>& constraints) {
  constexpr int kConstraintsMax = 32;
  if (constraints.size() > kConstraintsMax) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat("a volume can have at most ", kConstraintsMax,
                                  " constraints"));
  }
  for (const Constraint& constraint : constraints) {
    const std::string error =
        constraint.operand().starts_with("distinct_")
            ? "a volume cannot have distinct_* constraints"
            : ValidationErrorOf(constraint);
    if (!error.empty()) return MakeError(ErrorCode::kValidationFailed, error);
  }
  std::map<std::string, int> reasons;
  for (const HostRank& rank : tables.index().by_load) {
    const Host& host = *rank.index->host;
    if (!volume.host_id().empty() && volume.host_id() != host.id()) continue;
    const std::string why =
        WhyNotForVolume(tables, volume, pool, constraints, host);
    if (why.empty()) return host.id();
    ++reasons[why];
  }
  std::string text =
      volume.host_id().empty()
          ? "no ready, eligible node can take the volume"
          : absl::StrCat("no ready, eligible node with the ID ",
                         volume.host_id(), " can take the volume");
  for (const auto& [why, count] : reasons) {
    absl::StrAppend(&text, "; ", count,
                    count == 1 ? " node: " : " nodes: ", why);
  }
  return MakeError(ErrorCode::kValidationFailed, text);
}

}  // namespace jaco::jobs
