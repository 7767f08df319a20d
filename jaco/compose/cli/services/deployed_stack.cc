#include "jaco/compose/cli/services/deployed_stack.h"

#include <algorithm>
#include <csignal>
#include <cstdint>
#include <map>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/compose/cli/project_command.h"
#include "jaco/compose/cli/revisions.h"
#include "jaco/compose/cli/services/service_jobs.h"
#include "jaco/compose/cli/services/service_watch.h"
#include "jaco/compose/cli/stack_update.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/model/service_labels.h"

namespace jaco::compose::cli {
namespace {

// Returns a group outside `others` that waits for `name`, or an empty string.
// A revision without replicas of `name` would let it start.
std::string GroupAwaiting(const cmd::Json& job, const std::string& name,
                          const GroupNames& others) {
  for (const auto& [waiting, awaited] : job["WaitingGroups"].Members()) {
    for (const cmd::Json& one : awaited.Items()) {
      if (one.Text() == name && !others.contains(waiting)) return waiting;
    }
  }
  return "";
}

// Keeps the revisions after `original` from displacing it as the target of a
// rollback. A failure is ignored, because it must not prevent a stop.
void MarkLaterRevisionsUnstable(jobs::cli::JobClient& client,
                                const cmd::Json& original) {
  const std::string path = jobs::cli::PathOf("job", original["ID"].Text());
  const cmd::Json history = client.GetIfAllowed(path + "/versions");
  for (const cmd::Json& one : history["Versions"].Items()) {
    const int64_t version = one["Version"].Number();
    if (version <= original["Version"].Number() || !one["Stable"].IsTrue())
      continue;
    client.Repeat(
        {"PUT", path + "/stable",
         absl::StrCat(R"({"JobID":)", original["ID"].Serialize(),
                      R"(,"Stable":false,"JobVersion":)", version, "}")});
  }
}

// Tries to replace `current` with a stopped copy of `original`, so that a start
// of the job brings back all its services.
void RestoreAsStopped(jobs::cli::JobClient& client, const cmd::Json& original,
                      const cmd::Json& current) {
  if (current["Version"].Number() == original["Version"].Number()) return;
  std::string members = R"("Stop":true)";
  for (const auto& [name, value] : original.Members()) {
    if (name == "Stop") continue;
    absl::StrAppend(&members, ",", cmd::JsonString(name), ":",
                    value.Serialize());
  }
  const cmd::Json source = client.GetIfAllowed(jobs::cli::PathOf(
      "job", original["ID"].Text(),
      absl::StrCat("/submission?version=", original["Version"].Number())));
  client.Repeat(
      {"PUT", "/v1/jobs",
       absl::StrCat(R"({"Job":{)", members, R"(},"Submission":)",
                    source.Serialize(), EnforcingMembers(current), "}")});
  MarkLaterRevisionsUnstable(client, original);
}

}  // namespace

DeployedStack::DeployedStack(jobs::cli::JobClient* client, std::string name)
    : client_(client), name_(std::move(name)) {}

std::optional<DeployedStack> DeployedStack::Find(jobs::cli::JobClient& client,
                                                 const ComposeFiles& files) {
  const auto name = ProjectName(client, files);
  auto json =
      name ? client.GetIfAny(jobs::cli::PathOf("job", *name)) : std::nullopt;
  if (json && !json->IsNull() && !jobs::cli::IsComposed(*json))
    json = FindComposed(client, *name);
  return json ? Of(client, *name, *json) : std::nullopt;
}

std::optional<DeployedStack> DeployedStack::Of(jobs::cli::JobClient& client,
                                               const std::string& name,
                                               const cmd::Json& json) {
  DeployedStack stack(&client, name);
  if (!stack.Adopt(json)) return std::nullopt;
  return stack;
}

bool DeployedStack::Adopt(const cmd::Json& json) {
  auto job = client_->Take(StackOfJson(json));
  if (!job) return false;
  json_ = json;
  job_ = *std::move(job);
  return true;
}

bool DeployedStack::Reload() {
  const cmd::Json was = json_;
  const auto is = client_->Get(jobs::cli::PathOf("job", name_));
  return is && Adopt(*is) && UpdateSchedules(*client_, was, *is);
}

bool DeployedStack::Submit(const jobs::Job& job) {
  return client_->Put("/v1/jobs", absl::StrCat("{", JobMember(job),
                                               EnforcingMembers(json_), "}")) &&
         Reload();
}

std::optional<GroupNames> DeployedStack::Select(
    ComposeFiles files, const std::vector<std::string>& services) const {
  std::vector<std::string> deployed = services;
  files.project.services = services;
  std::erase_if(deployed, [&](const std::string& service) {
    if (GroupOfService(job_, service) != nullptr) return false;
    const auto config = ReadComposeConfig(files);
    return config.ok() && !cmd::Json::Parse(config->json)
                               .value_or(cmd::Json())["services"][service]
                               .IsNull();
  });
  if (deployed.empty() && !services.empty()) return GroupNames();
  return client_->Take(GroupsOfServices(job_, deployed));
}

bool DeployedStack::CheckWholeGroups(
    const std::vector<std::string>& services) const {
  for (const std::string& service : services) {
    const jobs::Group* group = GroupOfService(job_, service);
    if (group == nullptr || group->tasks_size() == 1) continue;
    for (const jobs::Task& task : group->tasks()) {
      if (absl::c_linear_search(services, task.name())) continue;
      client_->Fail(
          ErrorCode::kValidationFailed,
          absl::StrCat("the services \"", service, "\" and \"", task.name(),
                       "\" share a namespace, so they stop together; "
                       "name both"));
      return false;
    }
  }
  return true;
}

std::optional<GroupNames> DeployedStack::Exited(const GroupNames& groups,
                                                bool only_successes) const {
  // After a stop of the whole job, all groups run again anyway.
  if (groups.empty() || !exists() || json_["Stop"].IsTrue())
    return GroupNames();
  const auto all =
      client_->Get(jobs::cli::PathOf("job", name_, "/allocations"));
  if (!all) return std::nullopt;
  GroupNames exited, others;
  for (const cmd::Json& one : jobs::cli::NewestOfEachName(*all)) {
    const std::string name = one["TaskGroup"].Text();
    if (!groups.contains(name) || !CountsAsReplica(one) ||
        jobs::cli::IsCanary(one))
      continue;
    const bool counts =
        only_successes ? HasSucceeded(one) : jobs::cli::HasEnded(one);
    (counts ? exited : others).insert(name);
  }
  for (const std::string& name : others) exited.erase(name);
  return exited;
}

bool DeployedStack::Stop(const GroupNames& groups, Timeout timeout) {
  for (const std::string& name : groups) {
    if (jobs::FindGroup(job_, name)->durable()) continue;
    client_->Fail(
        ErrorCode::kConfigMismatch,
        absl::StrCat("a stop would discard the files of service \"", name,
                     "\", because it uses the host's network or was applied "
                     "below feature level 10; `jaco job stop ",
                     name_, "` stops the stack anyway"));
    return false;
  }
  return End(groups, timeout, /*removes=*/false);
}

bool DeployedStack::Remove(const GroupNames& groups, Timeout timeout) {
  return End(groups, timeout, /*removes=*/true);
}

std::optional<std::vector<GroupNames>> DeployedStack::EarlierSteps(
    const GroupNames& groups) const {
  // A revision would retry the groups that have failed.
  auto stopped = Exited(groups);
  if (!stopped) return std::nullopt;
  for (const std::string& name : groups) {
    if (!json_["WaitingGroups"][name].IsNull()) stopped->insert(name);
  }
  std::vector<GroupNames> steps;
  for (GroupNames left = groups; !left.empty() && !json_["Stop"].IsTrue();) {
    bool has_more = false;
    for (const std::string& name : WithoutDependencies(job_, left)) {
      left.erase(name);
      has_more |= stopped->insert(name).second;
    }
    if (has_more && *stopped != groups) steps.push_back(*stopped);
  }
  return steps;
}

// An agent kills a task after its kill_timeout, which can change in place.
bool DeployedStack::AllowTimeout(const GroupNames& groups, Timeout timeout) {
  if (!timeout || json_["Stop"].IsTrue()) return true;
  const int64_t max = jobs::kKillTimeoutMax.milliseconds() / 1000;
  if (std::cmp_greater(*timeout, max)) {
    client_->Fail(ErrorCode::kValidationFailed,
                  absl::StrCat("--timeout can be at most ", max, " seconds"));
    return false;
  }
  const int64_t wanted = Seconds(static_cast<int64_t>(*timeout)).nanoseconds();
  jobs::Job job = job_;
  bool changes = false;
  for (jobs::Group& group : *job.mutable_groups()) {
    if (!groups.contains(group.name())) continue;
    for (jobs::Task& task : *group.mutable_tasks()) {
      changes |= task.kill_timeout_ns() < wanted;
      task.set_kill_timeout_ns(std::max(task.kill_timeout_ns(), wanted));
    }
  }
  if (!changes) return true;
  if (!Submit(job)) return false;
  // The evaluation of that revision updates the replicas.
  for (jobs::cli::PollBackoff pace(client_->world());; pace.Pause()) {
    const auto view = ViewStack(*client_, name_);
    if (!view || AssessServices(*view, {}) == ServiceProgress::kReached)
      return view.has_value();
  }
}

bool DeployedStack::End(const GroupNames& groups, Timeout timeout,
                        bool removes) {
  if (groups.empty()) return true;
  for (const std::string& name : groups) {
    const std::string waiting = GroupAwaiting(json_, name, groups);
    if (waiting.empty() || json_["Stop"].IsTrue()) continue;
    client_->Fail(ErrorCode::kConflict,
                  absl::StrCat("service \"", waiting, "\" waits for \"", name,
                               "\", and would start without it; name both"));
    return false;
  }
  const jobs::Job before = job_;
  const cmd::Json original = json_;
  const bool ends_all = !std::cmp_less(groups.size(), job_.groups_size());
  const auto steps = EarlierSteps(groups);
  if (!steps || !AllowTimeout(groups, timeout)) return false;
  const auto end = [&](const GroupNames& step, bool is_last) {
    // The groups stay in the job until the last step, so that a repeated `down`
    // still finds their volumes.
    return SubmitEnd(before, step, removes && is_last) &&
           AwaitExits(
               *client_, json_, step,
               timeout ? absl::Seconds(*timeout) : absl::InfiniteDuration());
  };
  for (const GroupNames& step : *steps) {
    if (end(step, /*is_last=*/false)) {
      // The servers keep an old revision only if it is the last stable one.
      MarkLaterRevisionsUnstable(*client_, original);
      continue;
    }
    if (!ends_all) return false;
    // Servers that refuse a revision, as with a full disk, still stop a job.
    client_->session().Tell("Stopping the remaining services at once\n");
    break;
  }
  if (ends_all && !removes) RestoreAsStopped(*client_, original, json_);
  return end(groups, /*is_last=*/true);
}

bool DeployedStack::SubmitEnd(const jobs::Job& before, const GroupNames& groups,
                              bool removes) {
  GroupNames others;
  jobs::Job job = job_;
  for (jobs::Group& group : *job.mutable_groups()) {
    const jobs::Group* original = jobs::FindGroup(before, group.name());
    if (original != nullptr && groups.contains(group.name())) {
      group = *original;
      jobs::MarkStopped(group);
    } else {
      others.insert(group.name());
    }
  }
  if (others.empty()) {
    // No replica is left to take over the requests, so none waits for that.
    return client_->Read(client_->Repeat(
               {"DELETE",
                jobs::cli::PathOf("job", name_, "?no_shutdown_delay=true")})) &&
           Reload();
  }
  if (removes) return Submit(CombineGroups(job_, others, job_, {}));
  return json_["Stop"].IsTrue() || Submit(job);
}

bool DeployedStack::Start(const GroupNames& groups, const GroupNames& exited) {
  jobs::Job job = job_;
  bool changes = !exited.empty();
  for (jobs::Group& group : *job.mutable_groups()) {
    if (!groups.contains(group.name())) continue;
    changes |= jobs::IsStopped(group);
    jobs::MarkStarted(group);
  }
  if (!changes && json_["Stop"].IsTrue()) {
    client_->Fail(ErrorCode::kConflict,
                  "these services cannot be started without their files; run "
                  "`jaco compose up`");
    return false;
  }
  if (!exited.empty() && jobs::IsContainer(job.groups(0).tasks(0)))
    MarkRetried(*client_, json_, job);
  return changes ? SubmitWithReruns(exited, [&] { return Submit(job); })
                 : !exists() || UpdateSchedules(*client_, json_, json_);
}

bool DeployedStack::SubmitWithReruns(const GroupNames& exited,
                                     absl::FunctionRef<bool()> submit) {
  if (exited.empty()) return submit();
  std::map<int, struct sigaction> before;
  for (const int number : {SIGINT, SIGTERM, SIGHUP})
    sigaction(number, nullptr, &before[number]);
  cmd::RememberInterruption();
  // The server may stall, so a second Ctrl-C ends the process however soon it
  // follows the first.
  struct sigaction once = {};
  sigaction(SIGINT, nullptr, &once);
  once.sa_flags |= static_cast<int>(SA_RESETHAND);
  sigaction(SIGINT, &once, nullptr);
  const bool ok = ForgetRuns(exited) && submit();
  for (const auto& [number, action] : before)
    sigaction(number, &action, nullptr);
  if (cmd::Interruption() != 0) raise(cmd::Interruption());
  return ok;
}

// The servers carry finished work over only to a group that may complete.
bool DeployedStack::ForgetRuns(const GroupNames& exited) {
  jobs::Job job = job_;
  for (jobs::Group& group : *job.mutable_groups()) {
    // An awaited group has not completed, so the next revision retries it.
    if (!exited.contains(group.name()) ||
        !GroupAwaiting(json_, group.name(), exited).empty())
      continue;
    jobs::MarkStoppedForRerun(group);
  }
  RepairDependencies(job);
  return Submit(job);
}

}  // namespace jaco::compose::cli
