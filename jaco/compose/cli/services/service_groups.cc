#include "jaco/compose/cli/services/service_groups.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/error.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/binds/origin.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/model/dry_run_result.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/model/service_labels.h"

namespace jaco::compose::cli {
namespace {

bool MountsSource(const jobs::Group& group, const std::string& source) {
  return absl::c_any_of(group.tasks(), [&](const jobs::Task& task) {
    return absl::c_any_of(
        task.container().mounts(),
        [&](const jobs::Mount& mount) { return mount.source() == source; });
  });
}

bool ReplacesAnyGroup(const jobs::Job& before, const jobs::Job& after) {
  return absl::c_any_of(after.groups(), [&](const jobs::Group& group) {
    return jobs::FindGroup(before, group.name()) == nullptr ||
           jobs::NeedsReplacing(before, after, group.name());
  });
}

}  // namespace

absl::StatusOr<jobs::Job> StackOfJson(const cmd::Json& deployed) {
  if (deployed.IsNull()) return jobs::Job();
  boost::json::error_code ignored;
  boost::json::value json = boost::json::parse(deployed.Serialize(), ignored);
  for (const char* member : {"Stop", "WaitingGroups"}) {
    if (json.is_object()) json.get_object().erase(member);
  }
  auto read = jobs::JobFromJson(json);
  if (!read.ok()) {
    return MakeError(
        ErrorCode::kConfigMismatch,
        absl::StrCat("cannot read the job of \"", deployed["ID"].Text(),
                     "\"; upgrade this client: ", read.status().message()));
  }
  jobs::Job& job = read->job;
  // The client names the namespace in each request.
  job.set_id(std::string(jobs::JobIdOf(job.id())));
  if (deployed["Stop"].IsTrue()) {
    for (jobs::Group& group : *job.mutable_groups()) jobs::MarkStopped(group);
  }
  return std::move(job);
}

cmd::Json JsonOfStack(const jobs::Job& job) {
  return cmd::Json::Parse(boost::json::serialize(jobs::JobToJson(job)))
      .value_or(cmd::Json());
}

std::string EnforcingMembers(const cmd::Json& deployed) {
  return absl::StrCat(R"(,"EnforceIndex":true,"JobModifyIndex":)",
                      deployed["JobModifyIndex"].Number());
}

bool StopsMoreServices(const cmd::Json& current, const cmd::Json& other) {
  jobs::Job now;
  if (!current["Stop"].IsTrue()) now = StackOfJson(current).value_or(now);
  const jobs::Job then = StackOfJson(other).value_or(jobs::Job());
  return absl::c_any_of(then.groups(), [&now](const jobs::Group& group) {
    const jobs::Group* same = jobs::FindGroup(now, group.name());
    return jobs::IsStopped(group) &&
           (same == nullptr || !jobs::IsStopped(*same));
  });
}

std::string FormatIdleServices(const cmd::Json& deployed,
                               const std::string& service) {
  if (deployed["Stop"].IsTrue()) return "";
  const jobs::Job job = StackOfJson(deployed).value_or(jobs::Job());
  cmd::Rows rows = {{"SERVICE", "STATE", "SCHEDULE"}};
  for (const jobs::Group& group : job.groups()) {
    if (!jobs::IsStopped(group) && !jobs::IsScheduled(group)) continue;
    const std::string schedule =
        jobs::IsScheduled(group)
            ? absl::StrCat(jobs::LabelOf(group, jobs::kScheduleLabel), " ",
                           jobs::LabelOf(group, jobs::kTimeZoneLabel))
            : "";
    for (const jobs::Task& task : group.tasks()) {
      if (service.empty() || service == task.name())
        rows.push_back({task.name(),
                        jobs::IsStopped(group) ? "stopped" : "scheduled",
                        schedule});
    }
  }
  return rows.size() == 1 ? "" : cmd::Columns(rows);
}

const jobs::Group* GroupOfService(const jobs::Job& job,
                                  absl::string_view service) {
  for (const jobs::Group& group : job.groups()) {
    if (group.name() == service || jobs::FindTask(group, service) != nullptr)
      return &group;
  }
  return nullptr;
}

absl::StatusOr<GroupNames> GroupsOfServices(
    const jobs::Job& job, const std::vector<std::string>& services) {
  GroupNames groups;
  std::set<std::string> known;
  for (const jobs::Group& group : job.groups()) {
    if (services.empty()) groups.insert(group.name());
    for (const jobs::Task& task : group.tasks()) known.insert(task.name());
  }
  for (const std::string& service : services) {
    const jobs::Group* group = GroupOfService(job, service);
    if (group == nullptr) {
      return MakeError(ErrorCode::kNotFound,
                       absl::StrCat("there is no service \"", service, "\"",
                                    known.empty() ? "" : "; the services are: ",
                                    absl::StrJoin(known, ", ")));
    }
    groups.insert(group->name());
  }
  return groups;
}

GroupNames WithDependencies(const jobs::Job& job, GroupNames groups) {
  std::vector<std::string> open(groups.begin(), groups.end());
  while (!open.empty()) {
    const jobs::Group* group = jobs::FindGroup(job, open.back());
    open.pop_back();
    if (group == nullptr) continue;
    for (const jobs::Dependency& one : group->dependencies()) {
      if (groups.insert(one.group()).second) open.push_back(one.group());
    }
  }
  return groups;
}

GroupNames WithoutDependencies(const jobs::Job& job, const GroupNames& groups) {
  GroupNames direct;
  for (const jobs::Group& group : job.groups()) {
    if (!groups.contains(group.name())) continue;
    for (const jobs::Dependency& one : group.dependencies())
      direct.insert(one.group());
  }
  GroupNames result = groups;
  for (const std::string& name : WithDependencies(job, std::move(direct)))
    result.erase(name);
  return result;
}

void KeepInputsOf(const GroupNames& groups, ComposedJob& composed) {
  const jobs::Job& job = composed.job;
  const auto is_other = [&](const ComposeSlot& slot) {
    return !groups.contains(job.groups(slot.group).name());
  };
  const auto serves_other = [&](const auto& input) {
    return is_other(input.slot);
  };
  const auto is_unused = [](const auto& input) {
    return input.uploads.empty();
  };
  for (ComposePack& pack : composed.packs)
    std::erase_if(pack.uploads, is_other);
  for (ComposeBuild& build : composed.builds)
    std::erase_if(build.uploads, is_other);
  std::erase_if(composed.packs, is_unused);
  std::erase_if(composed.builds, is_unused);
  std::erase_if(composed.secrets, serves_other);
  std::erase_if(composed.pulls, serves_other);
  std::erase_if(composed.binds, [&](const auto& bind) {
    return absl::c_none_of(job.groups(), [&](const jobs::Group& group) {
      return groups.contains(group.name()) && MountsSource(group, bind.first);
    });
  });
}

jobs::Job CombineGroups(const jobs::Job& wanted, const GroupNames& updated,
                        const jobs::Job& deployed, const GroupNames& kept) {
  jobs::Job job = wanted;
  job.clear_groups();
  std::map<std::string, jobs::Group> groups;
  for (const jobs::Group& group : wanted.groups()) {
    if (updated.contains(group.name())) *job.add_groups() = group;
  }
  const bool replaces = ReplacesAnyGroup(deployed, job);
  for (const jobs::Group& group : deployed.groups()) {
    // A service may have moved into the group of another.
    if (!kept.contains(group.name()) ||
        GroupOfService(job, group.name()) != nullptr)
      continue;
    jobs::Group& copy = groups[group.name()] = group;
    // A migration that was left out must not run for its dependents.
    if (replaces) copy.clear_rerun_for_dependents();
  }
  for (const jobs::Group& group : job.groups()) groups[group.name()] = group;
  job.clear_groups();
  for (auto& [name, group] : groups) *job.add_groups() = std::move(group);
  RepairDependencies(job);
  if (!job.groups().empty()) CopyOrigin(wanted, job);
  return job;
}

void RepairDependencies(jobs::Job& job) {
  for (jobs::Group& group : *job.mutable_groups()) {
    const auto all = std::exchange(*group.mutable_dependencies(), {});
    for (jobs::Dependency one : all) {
      const jobs::Group* other = jobs::FindGroup(job, one.group());
      if (other == nullptr) continue;
      if (one.condition() == jobs::Dependency::CONDITION_COMPLETED &&
          !other->may_complete())
        one.set_condition(jobs::Dependency::CONDITION_STARTED);
      *group.add_dependencies() = std::move(one);
    }
  }
}

}  // namespace jaco::compose::cli
