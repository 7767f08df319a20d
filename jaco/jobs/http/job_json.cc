#include "jaco/jobs/http/job_json.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/http/job_credentials.h"
#include "jaco/jobs/http/values_json.h"
#include "jaco/jobs/model/validate.h"
#include "jaco/jobs/state/version_tags.h"

namespace jaco::jobs::http {
namespace {

namespace json = boost::json;

const char* JobStatusName(JobStatus status) {
  if (status == JobStatus::kRunning) return "running";
  return status == JobStatus::kPending ? "pending" : "dead";
}

// These members must be present, because Go clients dereference them without
// checking for nil.
void AddServersMembers(json::object& job) {
  job["Stable"] = false;
  job["Stop"] = false;
  job["Status"] = "";
  job["StatusDescription"] = "";
  for (const char* name :
       {"Version", "CreateIndex", "ModifyIndex", "JobModifyIndex"}) {
    job[name] = 0;
  }
}

std::string WarningsText(const std::vector<std::string>& warnings) {
  if (warnings.empty()) return "";
  std::string text = absl::StrCat(
      warnings.size(), warnings.size() == 1 ? " warning:\n" : " warnings:\n");
  for (const std::string& warning : warnings) {
    absl::StrAppend(&text, "\n* ", warning);
  }
  return text;
}

// Returns a group's allocation counts by status, excluding earlier jobs with
// the same ID.
auto CountsOf(const JobIndex& index, const JobRecord& job,
              const std::string& group) {
  decltype(GroupIndex::by_status) counts = {};
  const auto found = index.groups.find(group);
  if (found == index.groups.end()) return counts;
  // Check whether an earlier job with this ID may have left allocations.
  // Looking at the oldest evaluation is enough, because an evaluation is kept
  // as long as the allocations that it placed.
  const bool had_earlier =
      !index.evaluations.empty() &&
      index.evaluations.begin()->first.first < job.create_index();
  if (!had_earlier) return found->second.by_status;
  for (const auto& [slot, entry] : found->second.slots) {
    if (entry.allocation->version_index() < job.create_index()) continue;
    ++counts[entry.allocation->status()];
  }
  return counts;
}

uint32_t QueuedOf(const JobIndex& index, const std::string& group) {
  uint32_t queued = 0;
  for (const auto& [key, evaluation] : index.open) {
    for (const Unplaced& unplaced : evaluation->unplaced()) {
      if (unplaced.group() == group) queued = unplaced.count();
    }
  }
  return queued;
}

json::object ChildrenValue(const JobTables& tables, const JobRecord& job) {
  std::map<JobStatus, uint64_t> counts;
  for (const std::string& id : tables.ChildrenOf(job.id())) {
    ++counts[tables.StatusOf(id)];
  }
  return {{"Pending", counts[JobStatus::kPending]},
          {"Running", counts[JobStatus::kRunning]},
          {"Dead", counts[JobStatus::kDead]}};
}

json::object SummaryValue(const JobTables& tables, const JobRecord& job) {
  const JobIndex& index = tables.IndexOfJob(job.id());
  const JobVersion& current = *tables.FindCurrent(job.id());
  json::object groups;
  for (const Group& group : current.job().groups()) {
    const auto counts = CountsOf(index, job, group.name());
    groups[group.name()] = json::object{
        {"Queued", current.stop() ? 0 : QueuedOf(index, group.name())},
        {"Complete", counts[CLIENT_STATUS_COMPLETE]},
        {"Failed", counts[CLIENT_STATUS_FAILED]},
        {"Running", counts[CLIENT_STATUS_RUNNING]},
        {"Starting", counts[CLIENT_STATUS_PENDING]},
        {"Lost", counts[CLIENT_STATUS_LOST]},
        {"Unknown", 0}};
  }
  return {{"JobID", JobIdText(job.id())},
          {"Namespace", NamespaceText(job.id())},
          {"Summary", std::move(groups)},
          {"Children", ChildrenValue(tables, job)},
          {"CreateIndex", job.create_index()},
          {"ModifyIndex", std::max(job.modify_index(), index.changed)}};
}

// `before` is null for a new job.
json::object DiffValue(const JobVersion* before, const Job& after,
                       bool stop_after, Credentials credentials) {
  const Job from =
      before == nullptr ? Job() : JobToShow(before->job(), credentials);
  const Job to = JobToShow(after, credentials);
  json::object diff = JobDiff(before == nullptr ? nullptr : &from, &to);
  if (before == nullptr || before->stop() == stop_after) return diff;
  diff["Type"] = "Edited";
  json::value& fields = diff["Fields"];
  if (!fields.is_array()) fields.emplace_array();
  fields.get_array().push_back(
      json::object{{"Type", "Edited"},
                   {"Name", "Stop"},
                   {"Old", stop_after ? "false" : "true"},
                   {"New", stop_after ? "true" : "false"},
                   {"Annotations", nullptr}});
  return diff;
}

json::object UpdatesValue(const GroupDryRunResult& group) {
  const std::pair<const char*, uint32_t> counts[] = {
      {"canary", group.canary},
      {"create", group.place},
      {"create/destroy update", group.destructive},
      {"destroy", group.stop},
      {"ignore", group.ignore},
      {"in-place update", group.in_place},
      {"migrate", group.migrate}};
  json::object updates;
  for (const auto& [name, count] : counts) {
    if (count > 0) updates[name] = count;
  }
  return updates;
}

void AddUpdates(const DryRunResult& dry_run, json::object& diff) {
  json::array* const groups = diff["TaskGroups"].if_array();
  if (groups == nullptr) return;
  for (json::value& value : *groups) {
    json::object& group = value.as_object();
    const auto found =
        dry_run.groups.find(std::string(net::View(group["Name"].as_string())));
    if (found == dry_run.groups.end()) continue;
    group["Updates"] = UpdatesValue(found->second);
  }
}

json::object AnnotationsValue(const JobTables& tables,
                              const DryRunResult& dry_run) {
  json::object groups;
  for (const auto& [name, group] : dry_run.groups) {
    groups[name] = json::object{{"Ignore", group.ignore},
                                {"Place", group.place},
                                {"Migrate", group.migrate},
                                {"Stop", group.stop},
                                {"InPlaceUpdate", group.in_place},
                                {"DestructiveUpdate", group.destructive},
                                {"Canary", group.canary},
                                {"Preemptions", group.preemptions}};
  }
  json::array victims;
  for (const std::string& id : dry_run.victims) {
    const Allocation* const victim = tables.FindAllocation(id);
    if (victim == nullptr) continue;
    victims.push_back(StubValue(tables, *victim, {.task_states = false}));
  }
  json::object annotations{{"DesiredTGUpdates", std::move(groups)},
                           {"PreemptedAllocs", nullptr}};
  if (!victims.empty()) annotations["PreemptedAllocs"] = std::move(victims);
  return annotations;
}

json::value NextLaunchValue(const Jobs& jobs, const Job& job) {
  return TimeOrNull(IsLaunched(job) ? jobs.NextLaunch(job) : 0);
}

}  // namespace

json::object JobValue(const JobTables& tables, const JobVersion& version,
                      Credentials credentials) {
  const JobRecord* const record = tables.FindJob(version.job().id());
  const bool exists =
      record != nullptr && record->create_index() == version.job_create_index();
  const bool current =
      exists && tables.FindCurrent(record->id())->index() == version.index();
  json::object job = JobToJson(JobToShow(version.job(), credentials));
  AddServersMembers(job);
  job["Stable"] = version.stable();
  job["Stop"] = version.stop();
  job["Status"] =
      JobStatusName(exists ? tables.StatusOf(record->id()) : JobStatus::kDead);
  job["Version"] = version.number();
  job["SubmitTime"] = UnixNanos(version.submit_unix_ms());
  job["CreateIndex"] = version.job_create_index();
  job["ModifyIndex"] = current ? record->modify_index() : version.index();
  job["JobModifyIndex"] = version.index();
  const VersionTag* const tag =
      exists ? TagOfVersion(*record, version.index()) : nullptr;
  job["VersionTag"] = tag == nullptr ? json::value() : VersionTagValue(*tag);
  return job;
}

std::string EncodeJob(const JobTables& tables, const JobVersion& version) {
  return json::serialize(JobValue(tables, version));
}

std::string EncodeCurrentJob(const Jobs& jobs, const JobRecord& job,
                             Credentials credentials) {
  const JobVersion& version = *jobs.tables().FindCurrent(job.id());
  json::object object = JobValue(jobs.tables(), version, credentials);
  if (version.job().has_periodic()) {
    object["NextLaunch"] =
        version.stop() ? nullptr : NextLaunchValue(jobs, version.job());
    object["LastSkippedLaunch"] = TimeOrNull(job.skipped_unix_ms());
  }
  json::object waiting;
  for (const WaitingGroup& group : job.waiting()) {
    waiting[group.name()] = TextsValue(group.awaited());
  }
  if (!waiting.empty()) object["WaitingGroups"] = std::move(waiting);
  return json::serialize(object);
}

std::string EncodeJobStub(const JobTables& tables, const JobRecord& job,
                          bool with_meta) {
  const JobVersion& version = *tables.FindCurrent(job.id());
  json::object stub{{"ID", JobIdText(job.id())},
                    {"ParentID", JobIdText(version.job().parent_id())},
                    {"Name", version.job().name()},
                    {"Namespace", NamespaceText(job.id())},
                    {"Datacenters", TextsValue(version.job().datacenters())},
                    {"NodePool", net::Text(PoolOf(version.job()))},
                    {"Type", TypeName(version.job().type())},
                    {"Priority", version.job().priority()},
                    {"Periodic", version.job().has_periodic()},
                    {"ParameterizedJob", version.job().has_parameterized()},
                    {"Stop", version.stop()},
                    {"Status", JobStatusName(tables.StatusOf(job.id()))},
                    {"StatusDescription", ""},
                    {"JobSummary", SummaryValue(tables, job)},
                    {"CreateIndex", job.create_index()},
                    {"ModifyIndex", job.modify_index()},
                    {"JobModifyIndex", version.index()},
                    {"SubmitTime", UnixNanos(version.submit_unix_ms())}};
  if (with_meta) stub["Meta"] = PairsValue(version.job().meta());
  return json::serialize(stub);
}

std::string EncodeJobSummary(const JobTables& tables, const JobRecord& job) {
  return json::serialize(SummaryValue(tables, job));
}

std::string EncodeJobVersions(const JobTables& tables, const JobRecord& job,
                              bool with_diffs, const JobVersion* base,
                              Credentials credentials) {
  json::array versions;
  json::array diffs;
  for (int i = job.versions_size() - 1; i >= 0; --i) {
    const JobVersion& version = *tables.FindVersion(job.versions(i));
    versions.push_back(JobValue(tables, version, credentials));
    if (!with_diffs || (i == 0 && base == nullptr)) continue;
    diffs.push_back(DiffValue(
        base != nullptr ? base : tables.FindVersion(job.versions(i - 1)),
        version.job(), version.stop(), credentials));
  }
  json::object answer{{"Versions", std::move(versions)}, {"Diffs", nullptr}};
  if (!diffs.empty()) answer["Diffs"] = std::move(diffs);
  return json::serialize(answer);
}

std::string EncodeSubmission(const JobVersion& version) {
  const Submission& submission = version.submission();
  return json::serialize(
      json::object{{"Source", submission.source()},
                   {"Format", submission.format()},
                   {"Variables", submission.variables()},
                   {"VariableFlags", PairsValue(submission.variable_flags())},
                   {"Namespace", NamespaceText(version.job().id())},
                   {"JobID", JobIdText(version.job().id())},
                   {"Version", version.number()},
                   {"JobModifyIndex", version.index()}});
}

std::string EncodeParsedJob(const Job& job, bool shows_namespace,
                            bool shows_region) {
  json::object object = JobToJson(job);
  if (!shows_namespace) object["Namespace"] = nullptr;
  if (!shows_region) object["Region"] = nullptr;
  AddServersMembers(object);
  return json::serialize(object);
}

std::string EncodeValidation(const std::vector<std::string>& problems,
                             const std::vector<std::string>& warnings) {
  return json::serialize(json::object{
      {"DriverConfigValidated", true},
      {"ValidationErrors", TextsValue(problems)},
      {"Error", problems.empty() ? "" : DescribeProblems(problems)},
      {"Warnings", WarningsText(warnings)}});
}

std::string EncodePlan(const Jobs& jobs, const Job& job,
                       const DryRunResult& dry_run, bool with_diff,
                       std::vector<std::string> warnings,
                       Credentials credentials) {
  const JobVersion* const current = jobs.tables().FindCurrent(job.id());
  warnings.insert(warnings.end(), dry_run.warnings.begin(),
                  dry_run.warnings.end());
  json::object plan{
      {"Annotations", AnnotationsValue(jobs.tables(), dry_run)},
      {"FailedTGAllocs", nullptr},
      {"JobModifyIndex", current == nullptr ? 0 : current->index()},
      {"CreatedEvals", nullptr},
      {"Diff", nullptr},
      {"NextPeriodicLaunch", NextLaunchValue(jobs, job)},
      {"Warnings", WarningsText(warnings)}};
  if (!dry_run.warnings.empty()) {
    plan["DataWarnings"] = TextsValue(dry_run.warnings);
  }
  if (!dry_run.unplaced.empty()) {
    json::object& failed = plan["FailedTGAllocs"].emplace_object();
    for (const Unplaced& unplaced : dry_run.unplaced) {
      failed[unplaced.group()] = MetricValue(unplaced, PoolOf(job));
    }
  }
  if (with_diff) {
    json::object diff =
        DiffValue(current, job, /*stop_after=*/false, credentials);
    AddUpdates(dry_run, diff);
    plan["Diff"] = std::move(diff);
  }
  return json::serialize(plan);
}

std::string EncodeJobOutcome(const Outcome& outcome,
                             const std::vector<std::string>& warnings) {
  const bool evaluated = !outcome.evaluation_ids().empty();
  json::object answer{{"EvalID", evaluated ? outcome.evaluation_ids(0) : ""},
                      {"EvalCreateIndex", evaluated ? outcome.index() : 0},
                      {"JobModifyIndex", outcome.version_index()},
                      {"Warnings", WarningsText(warnings)},
                      {"Index", outcome.index()},
                      {"LastContact", 0},
                      {"KnownLeader", false},
                      {"NextToken", ""},
                      {"Unchanged", outcome.unchanged()}};
  if (!outcome.child_id().empty()) {
    answer["DispatchedJobID"] = JobIdText(outcome.child_id());
    answer["JobCreateIndex"] = outcome.version_index();
  }
  return json::serialize(answer);
}

std::string EncodeSearch(const std::vector<SearchMatches>& matches) {
  json::object ids;
  json::object truncations;
  for (const SearchMatches& context : matches) {
    ids[context.context] = TextsValue(context.ids);
    truncations[context.context] = context.truncated;
  }
  return json::serialize(json::object{{"Matches", std::move(ids)},
                                      {"Truncations", std::move(truncations)}});
}

}  // namespace jaco::jobs::http
