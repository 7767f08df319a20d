#include "jaco/sim/cluster/jobs/http/dry_run_model.h"

#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/types/span.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"
#include "jaco/jobs/model/rows.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/jobs/http/job_requests.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"
#include "jaco/sim/cluster/jobs/models/node_conditions.h"
#include "jaco/sim/cluster/jobs/models/placement_model.h"
#include "jaco/sim/cluster/jobs/models/slot_model.h"
#include "jaco/sim/cluster/jobs/models/unplaced_model.h"

namespace jaco::sim {
namespace {

// Returns null if there is no such member.
const boost::json::value& PlanMember(const boost::json::value& object,
                                     boost::json::string_view key) {
  static const auto& null = *new boost::json::value;
  const boost::json::value* member =
      object.is_object() ? object.get_object().if_contains(key) : nullptr;
  return member == nullptr ? null : *member;
}

absl::Span<const boost::json::value> PlanItems(const boost::json::value& list) {
  if (!list.is_array()) return {};
  return {list.get_array().data(), list.get_array().size()};
}

std::string PlanText(const boost::json::value& value) {
  return value.is_string() ? std::string(value.get_string().subview())
                           : boost::json::serialize(value);
}

// Checks a diff without computing one: applying it to the settings of the old
// job must give those of the new job.
class DiffBalance {
 public:
  // Counts each scalar under the name of its group, task and key.
  void AddSettings(const boost::json::value& object, const std::string& owner,
                   int sign) {
    for (const auto& member : object.as_object()) {
      const std::string key(member.key());
      if (owner.empty() && (key == "ID" || key == "Update")) continue;
      if (key == "TaskGroups" || key == "Tasks") {
        for (const auto& part : PlanItems(member.value())) {
          const std::string inner = Inside(owner, part);
          AddSettings(part, inner, sign);
          Add(inner + "Name", part.at("Name"), -sign);
        }
      } else {
        AddSetting(key, member.value(), owner, sign);
      }
    }
  }

  void AddDiff(const boost::json::value& diff, const std::string& owner) {
    for (const auto& field : PlanItems(PlanMember(diff, "Fields"))) {
      const std::string name = owner + PlanText(PlanMember(field, "Name"));
      const auto& type = PlanMember(field, "Type");
      const auto& old_value = PlanMember(field, "Old");
      const auto& new_value = PlanMember(field, "New");
      if (name == "Stop") continue;
      if (type != "Added") Add(name, old_value, -1);
      if (type != "Deleted") Add(name, new_value, 1);
      if (PlanMember(diff, "Type") == "None" ||
          (type == "Edited" && old_value == new_value))
        Add(name + " as type", type, 1);
    }
    for (const auto& object : PlanItems(PlanMember(diff, "Objects")))
      AddDiff(object, owner);
    for (const char* parts : {"TaskGroups", "Tasks"}) {
      for (const auto& part : PlanItems(PlanMember(diff, parts)))
        AddDiff(part, Inside(owner, part));
    }
  }

  std::string Mismatch() const {
    for (const auto& [setting, count] : counts_) {
      if (count != 0) return "the diff is wrong about " + setting;
    }
    return "";
  }

 private:
  static std::string Inside(const std::string& owner,
                            const boost::json::value& part) {
    return absl::StrCat(owner, PlanText(PlanMember(part, "Name")), ".");
  }

  void Add(const std::string& name, const boost::json::value& value, int sign) {
    counts_[absl::StrCat(name, " = ", PlanText(value))] += sign;
  }

  void AddSetting(const std::string& key, const boost::json::value& value,
                  const std::string& owner, int sign) {
    if (value.is_null() || value == "") return;
    if (key == "Meta" || key == "Env" || key == "Header") {
      for (const auto& pair : value.as_object())
        Add(absl::StrCat(owner, key, "[", pair.key_c_str(), "]"),
            key == "Header" ? pair.value().at(0) : pair.value(), sign);
      return;
    }
    if (value.is_object()) return AddSettings(value, owner, sign);
    if (!value.is_array()) return Add(owner + key, value, sign);
    // Lists of strings other than arguments are compared as sets.
    std::set<std::string> seen;
    int position = 0;
    for (const auto& item : value.get_array()) {
      if (item.is_object()) {
        AddSettings(item, owner, sign);
      } else if (key == "args" || key == "Args") {
        Add(absl::StrCat(owner, key, "[", position++, "]"), item, sign);
      } else if (seen.insert(PlanText(item)).second) {
        Add(owner + key, item, sign);
      }
    }
  }

  std::map<std::string, int> counts_;
};

std::string CheckGroupAnnotations(const jobs::Job& before,
                                  const jobs::Job& after,
                                  const boost::json::value& diff) {
  const std::string name = PlanText(PlanMember(diff, "Name"));
  const jobs::Group* was = jobs::FindGroup(before, name);
  const jobs::Group* is = jobs::FindGroup(after, name);
  const auto expect = [](const boost::json::value& part, const char* type,
                         const char* effect) {
    return MissingMember(
        {{"Type", type}, {"Annotations", boost::json::array(1, effect)}}, part);
  };
  if (was == nullptr) return expect(diff, "Added", "forces create");
  if (is == nullptr) return expect(diff, "Deleted", "forces destroy");
  const bool destructive = IsDestructiveChange(before, after, name);
  if (!destructive && was->SerializeAsString() == is->SerializeAsString())
    return MissingMember({{"Type", "None"}, {"Annotations", nullptr}}, diff);
  const char* effect =
      destructive ? "forces create/destroy update" : "forces in-place update";
  std::string error = expect(diff, "Edited", effect);
  for (const auto& task : PlanItems(PlanMember(diff, "Tasks"))) {
    if (PlanMember(task, "Type") == "Edited")
      error += expect(task, "Edited", effect);
  }
  for (const auto& field : PlanItems(PlanMember(diff, "Fields"))) {
    if (PlanMember(field, "Name") == "Count")
      error += expect(
          field, "Edited",
          was->count() < is->count() ? "forces create" : "forces destroy");
  }
  return error;
}

// JobClient checks the JSON form of jobs, by submitting it again.
std::string CheckJobDiff(const jobs::JobVersion* current, const jobs::Job& job,
                         const boost::json::value& diff) {
  DiffBalance balance;
  if (current != nullptr)
    balance.AddSettings(jobs::JobToJson(current->job()), "", 1);
  balance.AddDiff(diff, "");
  balance.AddSettings(jobs::JobToJson(job), "", -1);
  std::string error = balance.Mismatch();
  for (const auto& group : PlanItems(PlanMember(diff, "TaskGroups")))
    error += CheckGroupAnnotations(
        current == nullptr ? jobs::Job::default_instance() : current->job(),
        job, group);
  return error;
}

// Returns the count to which a slot adds apart from a stop, or null.
const char* DryRunCountOf(const GroupSlot& slot) {
  if (slot.done || slot.need == GroupSlot::kKeep ||
      slot.need == GroupSlot::kGivenUp)
    return "Ignore";
  if (slot.stop == jobs::STOP_REASON_MIGRATION ||
      slot.cause == jobs::CAUSE_MIGRATION)
    return "Migrate";
  if (slot.need == GroupSlot::kUpdateInPlace) return "InPlaceUpdate";
  if (slot.need == GroupSlot::kOutdated || slot.cause == jobs::CAUSE_UPDATE)
    return "DestructiveUpdate";
  if (slot.need != GroupSlot::kPlace) return nullptr;
  return slot.canary ? "Canary" : "Place";
}

std::string CheckGroupDryRun(const jobs::JobTables& tables,
                             const jobs::JobVersion& version,
                             const jobs::Group& group,
                             const boost::json::value& actual, bool fails) {
  const jobs::Job& job = version.job();
  const PlacementModel nodes(tables);
  const bool is_first = &group == &job.groups(0);
  const bool has_limits = !DistinctLimitsOf(job, group).empty();
  const std::vector<GroupSlot> slots =
      PredictSlots(tables, version, group, /*force_reschedule=*/false);
  boost::json::object counts;
  for (const char* name : {"Ignore", "Place", "Stop", "Migrate",
                           "InPlaceUpdate", "DestructiveUpdate", "Canary"})
    counts[name] = 0;
  bool must_fail = RunsNowhere(tables, job, group, slots);
  bool may_fail = must_fail;
  int placements = 0;
  for (const GroupSlot& slot : slots) {
    // The result depends on the server's clock, or on a free choice.
    if ((slot.need == GroupSlot::kPlace &&
         slot.cause == jobs::CAUSE_RESCHEDULE) ||
        (has_limits && slot.need == GroupSlot::kUpdateInPlace &&
         (!is_first ||
          nodes.IsCrowded(job, group,
                          *tables.FindHost(slot.newest()->host_id())))))
      return "";
    if (slot.stop == jobs::STOP_REASON_NOT_NEEDED) ++counts["Stop"].as_int64();
    if (const char* name = DryRunCountOf(slot)) ++counts[name].as_int64();
    if (slot.need != GroupSlot::kPlace) continue;
    // Only the first placement finds the nodes as they are now.
    const bool fits = nodes.FindNode(slot, group.name()) != nullptr;
    may_fail |= ++placements > 1 || !is_first || !fits;
    must_fail |= !fits && !has_limits && slot.version == &version;
  }
  if (tables.FindVersion(version.index()) == nullptr &&
      counts["DestructiveUpdate"] != 0)
    counts["Canary"] = group.update().canaries();
  if (placements == 0) counts["Preemptions"] = 0;
  if (fails ? !may_fail : must_fail)
    return fails ? " must not be in FailedTGAllocs"
                 : " is missing from FailedTGAllocs";
  return MissingMember(counts, actual);
}

}  // namespace

std::string CheckDryRun(const jobs::JobTables& tables, const jobs::Job& job,
                        const boost::json::value& response) {
  const jobs::JobVersion* current = tables.FindCurrent(job.id());
  const bool unchanged =
      current != nullptr && !current->stop() &&
      current->job().SerializeAsString() == job.SerializeAsString();
  boost::json::object plan;
  plan["JobModifyIndex"] = current == nullptr ? 0 : current->index();
  plan["Diff"].emplace_object()["Type"] = current == nullptr ? "Added"
                                          : unchanged        ? "None"
                                                             : "Edited";
  if (!job.has_periodic() || job.periodic().disabled() ||
      job.has_parameterized())
    plan["NextPeriodicLaunch"] = nullptr;
  std::string error = MissingMember(plan, response) +
                      CheckJobDiff(current, job, PlanMember(response, "Diff"));
  if (!error.empty() || jobs::IsParent(job)) return error;

  jobs::JobVersion version;
  *version.mutable_job() = job;
  version.set_index(unchanged ? current->index() : UINT64_MAX);
  version.set_job_create_index(
      current == nullptr ? version.index() : current->job_create_index());
  PredictUnchangedSince(current, version);
  const auto& groups =
      PlanMember(PlanMember(response, "Annotations"), "DesiredTGUpdates");
  for (const jobs::Group& group : version.job().groups()) {
    error = CheckGroupDryRun(
        tables, version, group, PlanMember(groups, group.name()),
        !PlanMember(PlanMember(response, "FailedTGAllocs"), group.name())
             .is_null());
    if (!error.empty()) return group.name() + error;
  }
  std::map<std::string, int> removed;
  for (const jobs::Allocation* one : tables.AllocationsOf(job.id())) {
    if (ShouldRun(*one) && jobs::FindGroup(job, one->group()) == nullptr)
      ++removed[one->group()];
  }
  for (const auto& [name, count] : removed) {
    if (PlanMember(PlanMember(groups, name), "Stop") != count)
      return absl::StrCat("it should stop ", count, " allocations of ", name);
  }
  return "";
}

std::string CheckJobWarnings(const boost::json::value& job,
                             const boost::json::value& response) {
  const std::string source = boost::json::serialize(job);
  const std::string warnings = PlanText(PlanMember(response, "Warnings"));
  for (const char* key : {"mbits", "Mbits"}) {
    const bool is_set = absl::StrContains(source, absl::StrCat(key, "\":")) &&
                        !absl::StrContains(source, absl::StrCat(key, "\":0"));
    if (is_set !=
        absl::StrContains(warnings, absl::StrCat(key, "\" has no effect")))
      return absl::StrCat("the warnings are wrong about ", key, ": ", warnings);
  }
  return "";
}

}  // namespace jaco::sim
