#include "jaco/compose/cli/stack_update.h"

#include <algorithm>
#include <boost/json/serialize.hpp>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/binds/deploy.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/compose/cli/images/deployed_images.h"
#include "jaco/compose/cli/job_inputs.h"
#include "jaco/compose/cli/registry_auth.h"
#include "jaco/compose/cli/revisions.h"
#include "jaco/compose/cli/route_changes.h"
#include "jaco/compose/cli/secret_store.h"
#include "jaco/compose/cli/services/service_groups.h"
#include "jaco/compose/cli/services/service_jobs.h"
#include "jaco/compose/cli/stack_changes.h"
#include "jaco/compose/cli/stack_source.h"
#include "jaco/compose/cli/uploads/project_uploads.h"
#include "jaco/jobs/cli/output/command_plan.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/requirements.h"

namespace jaco::compose::cli {
namespace {

// Checks that every name belongs to a node. Returns false after printing an
// error.
bool KnowsHosts(jobs::cli::JobClient& client, std::set<std::string> names) {
  const auto hosts =
      names.empty() ? cmd::Json() : jobs::cli::HostsIfAllowed(client);
  if (!hosts || hosts->IsNull()) return hosts.has_value();
  for (const cmd::Json& host : hosts->Items()) names.erase(host["Name"].Text());
  if (names.empty()) return true;
  client.Fail(ErrorCode::kNodeNotFound,
              absl::StrCat("the overlay lists the host \"", *names.begin(),
                           "\", but no node with an agent has that name; `jaco "
                           "node status` lists them"));
  return false;
}

// A token may plan what it cannot submit, so the servers only warn of a missing
// permission or grant.
void TellDenials(jobs::cli::JobClient& client, const cmd::Json& plan) {
  std::vector<std::string> warnings =
      absl::StrSplit(plan["Warnings"].Text(), "\n* ");
  std::erase_if(warnings, [](const std::string& one) {
    return !one.starts_with("this token cannot run the job");
  });
  TellWarnings(client, warnings);
}

int PrintPlanOfStack(jobs::cli::JobClient& client, const jobs::Job& job,
                     const cmd::Json& was) {
  const std::string body =
      absl::StrCat(R"({"Diff":true,)", JobMember(job), "}");
  const auto plan =
      client.Put(jobs::cli::PathOf("job", job.id(), "/plan"), body);
  if (!plan) return 1;
  TellDenials(client, *plan);
  if (!jobs::cli::ChangesAnything(*plan)) return client.Say("No changes\n");
  const cmd::Json unplaced = (*plan)["FailedTGAllocs"];
  const auto hosts = unplaced.Members().empty()
                         ? cmd::Json()
                         : jobs::cli::HostsIfAllowed(client);
  if (!hosts) return 1;
  const cmd::Json wanted = cmd::Json::Parse(body).value_or(cmd::Json())["Job"];
  return client.Say(absl::StrCat(
      DescribeStackChanges(was, wanted, "these files"), "\n",
      jobs::cli::FormatDiff((*plan)["Diff"]), "\n",
      jobs::cli::FormatDryRunResult(*plan, jobs::cli::JobTerms(wanted)),
      jobs::cli::WhyUnplaced(unplaced, wanted, *hosts)));
}

}  // namespace

bool IsRefused(jobs::cli::JobClient& client, const jobs::Job& job) {
  const auto outcome =
      client.Repeat({"PUT", jobs::cli::PathOf("job", job.id(), "/plan"),
                     absl::StrCat("{", JobMember(job), "}")});
  // A token may be allowed to submit jobs but not to plan them.
  return !jobs::cli::HasCode(outcome, ErrorCode::kPermissionDenied) &&
         !client.Read(outcome);
}

std::string JobMember(const jobs::Job& job) {
  return R"("Job":)" + boost::json::serialize(jobs::JobToJson(job));
}

bool HasPlaceholders(const ComposedJob& composed) {
  return !composed.packs.empty() || !composed.binds.empty() ||
         !composed.builds.empty() || !composed.secrets.empty();
}

bool StackUpdate::Translate() {
  auto chosen = ChooseForm(client_, files_);
  if (!chosen) return false;
  chosen_ = *std::move(chosen);
  return KnowsHosts(client_, chosen_.composed.hosts);
}

void StackUpdate::Restrict(std::set<std::string> groups, Finish finish) {
  groups_ = std::move(groups);
  finish_ = std::move(finish);
  KeepInputsOf(*groups_, chosen_.composed);
}

jobs::Job StackUpdate::Finished() const {
  return finish_ ? finish_(composed().job) : composed().job;
}

bool StackUpdate::Prepare() {
  if (!PinImages()) return false;
  if (options_.warns) TellWarnings(client_, composed().warnings);
  if (!options_.is_run && !CompareWithDeployed()) return false;
  if (jobs::IsContainer(composed().job.groups(0).tasks(0)))
    return PrepareContainers();
  if (options_.images.sends_logins) {
    return Fail(
        ErrorCode::kValidationFailed,
        "--with-registry-auth needs `network: mesh`; on the host's network, "
        "set agent_registry_auth_file on the nodes");
  }
  job_ = Finished();
  return true;
}

bool StackUpdate::Fail(ErrorCode code, absl::string_view message) {
  client_.Fail(code, message);
  return false;
}

bool StackUpdate::CompareWithDeployed() {
  jobs::Job& job = chosen_.composed.job;
  if (!deployed().IsNull() &&
      deployed()["Type"].Text() != jobs::TypeName(job.type())) {
    return Fail(ErrorCode::kConflict,
                absl::StrCat("a deployment cannot switch between global "
                             "and replicated; run `jaco delete ",
                             job.id(), "` first"));
  }
  if (const absl::Status status =
          MarkRecreated(deployed(), options_.recreate, job);
      !status.ok())
    return Fail(CodeOf(status), status.message());
  const cmd::Json wanted = JsonOfStack(Finished());
  const std::string loss =
      DescribeWithheldRoute(composed(), deployed(), wanted);
  if (!loss.empty()) return Fail(ErrorCode::kConflict, loss);
  TellWarnings(client_, DescribeRemovals(deployed(), wanted));
  TellWarnings(client_, DescribeOpenedRoutes(composed(), deployed(), wanted));
  return true;
}

// Translates the files again with what their images declare.
bool StackUpdate::PinImages() {
  ComposedJob& composed = chosen_.composed;
  const ImageChoice::Options& options = options_.images;
  if (!chosen_.keeps_data ||
      !jobs::IsContainer(composed.job.groups(0).tasks(0))) {
    const bool pulls = !options.pull.empty() && options.pull != "missing";
    if (!pulls && (options.builds != ImageChoice::Builds::kNever ||
                   composed.builds.empty()))
      return true;
    return Fail(ErrorCode::kConfigMismatch,
                absl::StrCat(pulls ? "--pull" : "--no-build",
                             " needs `network: mesh`, and feature level 10 on "
                             "all servers and nodes"));
  }
  if (!options.dry_run && !composed.builds.empty() &&
      IsRefused(client_, Finished()))
    return false;
  ImageChoice choice(&client_, options, deployed());
  if (!choice.Choose(composed)) return false;
  if (choice.images().empty()) return true;
  ComposeFiles files = files_;
  files.images = choice.images();
  files.deployed_containers = DeployedContainersOf(deployed());
  AddImagesOfOthers(files);
  auto second = ChooseForm(client_, std::move(files));
  if (!second) return false;
  composed = std::move(second->composed);
  if (groups_) KeepInputsOf(*groups_, composed);
  return choice.Deliver(composed);
}

// A service may mount the VOLUMEs of one that the update leaves alone.
void StackUpdate::AddImagesOfOthers(ComposeFiles& files) const {
  for (const jobs::Group& group : composed().job.groups()) {
    if (!groups_ || groups_->contains(group.name())) continue;
    for (const jobs::Task& task : group.tasks())
      files.images[task.name()] =
          ImageOfConfig(ConfigOfService(deployed(), task.name()));
  }
}

std::set<std::string> StackUpdate::ServicesLeftAlone() const {
  std::set<std::string> names;
  if (options_.is_run) {
    for (const cmd::Json& task : ServiceTasksOf(deployed()))
      names.insert(task["Name"].Text());
  } else if (groups_) {
    const jobs::Job job = Finished();
    for (const jobs::Group& group : job.groups()) {
      if (groups_->contains(group.name())) continue;
      for (const jobs::Task& task : group.tasks()) names.insert(task.name());
    }
  }
  return names;
}

// Completes a job that may have secrets and uploads, and stores those.
bool StackUpdate::PrepareContainers() {
  ComposedJob& composed = chosen_.composed;
  const bool dry_run = options_.images.dry_run;
  SecretStore secrets(&client_, composed.job.id());
  if (!secrets.LoadRevisions(deployed()) ||
      !AddSecrets(client_, secrets, composed) || !AddLogins(secrets))
    return false;
  if (dry_run) {
    SkipBuilds(client_, deployed(), composed);
  } else if (HasPlaceholders(composed) && IsRefused(client_, Finished())) {
    return false;
  }
  if (!options_.is_run && !CheckSchedules(client_, Finished())) return false;
  const auto blobs = client_.Take(PrepareUploads(client_.session(), composed));
  if (!blobs ||
      !DeployBinds(client_, deployed(), dry_run, ServicesLeftAlone(), composed))
    return false;
  job_ = Finished();
  if (!options_.is_run) MarkRetried(client_, deployed(), job_);
  return dry_run || (SendUploads(client_, *blobs) && secrets.Save());
}

bool StackUpdate::AddLogins(SecretStore& secrets) {
  jobs::Job& job = chosen_.composed.job;
  if (options_.images.sends_logins)
    return SendRegistryLogins(client_, secrets, job);
  KeepRegistryLogins(client_, secrets, job);
  return true;
}

int StackUpdate::ShowPlan() {
  return PrintPlanOfStack(client_, job_, deployed());
}

std::optional<cmd::Json> StackUpdate::Submit(const cmd::Json& was) {
  // The other groups of a restricted update are copies from `was`.
  const auto answer = client_.Put(
      "/v1/jobs", absl::StrCat("{", JobMember(job_), R"(,"Submission":)",
                               SubmissionOfStack(client_, composed()),
                               groups_ ? EnforcingMembers(was) : "", "}"));
  const auto is =
      answer ? client_.Get(jobs::cli::PathOf("job", job_.id())) : std::nullopt;
  if (!is) return std::nullopt;
  const bool same = !was.IsNull() && was["JobModifyIndex"].Number() ==
                                         (*is)["JobModifyIndex"].Number();
  if (!same) TellWarnings(client_, DescribeStandIns(client_, was, *is));
  const std::string result =
      same ? cmd::Line("No changes")
           : cmd::Line("Applied revision: ", RevisionOf((*is)["Version"]));
  if ((options_.reports_to_stderr ? client_.session().Tell(result)
                                  : client_.Say(result)) != 0 ||
      !UpdateSchedules(client_, was, *is))
    return std::nullopt;
  return answer;
}

}  // namespace jaco::compose::cli
