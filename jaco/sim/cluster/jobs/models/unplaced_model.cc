#include "jaco/sim/cluster/jobs/models/unplaced_model.h"

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"
#include "jaco/sim/cluster/jobs/models/node_conditions.h"

namespace jaco::sim {
namespace {

using NodeTallies = std::map<std::string, uint32_t>;

void WriteNodeTallies(
    const NodeTallies& counts,
    google::protobuf::RepeatedPtrField<jobs::Tally>& tallies) {
  for (const auto& [name, count] : counts) {
    jobs::Tally& tally = *tallies.Add();
    tally.set_name(name);
    tally.set_hosts(count);
  }
}

std::string FilterReasonOf(const jobs::Job& job, const jobs::Group& group,
                           const jobs::Host& host) {
  const jobs::Constraint* broken = BrokenConstraint(job, group, host);
  if (broken == nullptr) return "missing drivers";
  return absl::StrCat(broken->left(), " ", broken->operand(),
                      broken->right().empty() ? "" : " ", broken->right());
}

}  // namespace

bool RunsNowhere(const jobs::JobTables& tables, const jobs::Job& job,
                 const jobs::Group& group,
                 const std::vector<GroupSlot>& slots) {
  if (!jobs::IsOnEveryHost(job.type()) || group.count() == 0) return false;
  for (const GroupSlot& slot : slots) {
    if (slot.done || slot.need == GroupSlot::kKeep ||
        slot.need == GroupSlot::kUpdateInPlace)
      return false;
  }
  return absl::c_none_of(tables.hosts(), [&](const auto& row) {
    return AcceptsGroup(job, group, row.second);
  });
}

std::string CheckUnplacedReasons(const jobs::JobTables& tables,
                                 const PlacementModel& nodes,
                                 const jobs::Job& job,
                                 const jobs::Unplaced& actual) {
  const jobs::Group& group = *jobs::FindGroup(job, actual.group());
  jobs::Unplaced expected;
  expected.set_group(group.name());
  expected.set_count(actual.count());
  NodeTallies datacenters;
  NodeTallies filtered;
  std::set<std::string> shortages;
  uint32_t suitable = 0;
  for (const std::string& name : job.datacenters()) {
    if (!absl::StrContains(name, '*')) datacenters[name] = 0;
  }
  for (const auto& [id, host] : tables.hosts()) {
    if (host.down_index() != 0 || host.ineligible()) continue;
    expected.set_hosts(expected.hosts() + 1);
    if (!IsInJobDatacenter(job, host)) continue;
    expected.set_evaluated(expected.evaluated() + 1);
    ++datacenters[host.facts().datacenter()];
    if (AcceptsGroup(job, group, host)) {
      ++suitable;
      shortages.merge(nodes.Shortages(group, host, {}));
    } else {
      ++filtered[FilterReasonOf(job, group, host)];
    }
  }
  // Which limit or resource ruled out a node depends on when it was tried.
  const bool has_limits = !DistinctLimitsOf(job, group).empty();
  for (const jobs::Tally& tally : actual.constraints()) {
    if (has_limits && absl::StrContains(tally.name(), "distinct_"))
      filtered[tally.name()] = tally.hosts();
  }
  uint32_t exhausted = 0;
  for (const jobs::Tally& tally : actual.exhausted()) {
    if (shortages.contains(tally.name())) *expected.add_exhausted() = tally;
    exhausted += tally.hosts();
  }
  // A system job counts a node once for each allocation that it lacks.
  if (jobs::IsOnEveryHost(job.type()) && suitable > 0)
    suitable = actual.count();
  if (has_limits ? exhausted > suitable : exhausted != suitable)
    return absl::StrCat(exhausted, " of ", suitable, " nodes are exhausted");
  WriteNodeTallies(datacenters, *expected.mutable_datacenters());
  WriteNodeTallies(filtered, *expected.mutable_constraints());
  return FieldDifferences(expected, actual);
}

}  // namespace jaco::sim
