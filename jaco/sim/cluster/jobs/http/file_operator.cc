#include "jaco/sim/cluster/jobs/http/file_operator.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "jaco/base/hash.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"
#include "jaco/sim/cluster/jobs/files/job_features.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"
#include "jaco/sim/cluster/jobs/random_jobs.h"
#include "jaco/sim/env/stream.h"

namespace jaco::sim {
namespace {

constexpr uint64_t kJobMixStream = 3;

// Returns a value for a compare-and-set that is usually right.
uint64_t DrawExpectedValue(uint64_t right, Prng& prng) {
  const uint64_t choices[] = {right, right, right, 0, right + 1, right / 2};
  return DrawFrom(choices, prng);
}

void DrawDispatchArguments(const jobs::Job& job, jobs::JobDispatch& dispatch,
                           Prng& prng) {
  const jobs::Parameterized& rules = job.parameterized();
  if (prng.Chance(rules.payload() == jobs::PAYLOAD_RULE_FORBIDDEN ? 1 : 5, 6))
    dispatch.set_payload(std::string("\0\xff\xfe{}", prng.Between(1, 5)));
  if (prng.Chance(rules.meta_required().empty() ? 1 : 7, 8))
    jobs::SetValue("customer", DrawWord({"acme", ""}, prng),
                   dispatch.mutable_meta());
  if (prng.Chance(1, 2))
    jobs::SetValue("tier", "gold", dispatch.mutable_meta());
  dispatch.set_id_prefix(DrawWord({"", "nightly"}, prng));
  // Tokens limit the number of children that keep launching jobs.
  dispatch.set_idempotency_token(
      DrawWord({job.has_periodic() ? "once" : "", "once", "once-more"}, prng));
}

void DrawDeploymentArguments(const jobs::JobTables& tables,
                             jobs::DeploymentChange& change, Prng& prng) {
  while (change.has_promote() && prng.Chance(2, 5))
    change.mutable_promote()->add_groups(DrawWord({"g1", "g1", "g2"}, prng));
  if (change.has_verdicts() && prng.Chance(1, 3))
    change.mutable_verdicts()->add_unhealthy(change.verdicts().healthy(0));
  if (change.change_case() != jobs::DeploymentChange::CHANGE_NOT_SET) return;
  const auto all =
      tables.AllocationsOf(tables.FindDeployment(change.id())->job_id());
  if (all.empty() || prng.Chance(1, 4))
    return change.set_pause(prng.Chance(1, 2));
  change.mutable_verdicts()->add_unhealthy(all[prng.Below(all.size())]->id());
}

void DrawTagArguments(uint64_t number, jobs::JobTag& tag, Prng& prng) {
  tag.set_name(DrawWord({"gold", "v1.0"}, prng));
  tag.set_remove(prng.Chance(1, 3));
  if (tag.remove()) return;
  tag.set_description(DrawWord({"", "tested"}, prng));
  if (prng.Chance(2, 3)) tag.set_number(number);
}

// No job depends on these keys, and they sort after the agents' "rack".
void DrawMetaOverrides(jobs::HostMeta& request, Prng& prng) {
  for (const char* key : {"zone", "team.name"}) {
    jobs::MetaOverride& one = *request.add_overrides();
    one.set_key(key);
    if (prng.Chance(2, 3)) one.set_value(DrawWord({"", "a", "b"}, prng));
    if (prng.Chance(1, 2)) return;
  }
}

}  // namespace

FileOperator::FileOperator(World& world, JobModels& models, JobOperator& basic,
                           ProcessRules& rules)
    : models_(models),
      tables_(models.tables()),
      basic_(basic),
      rules_(rules),
      client_(world, models),
      mix_(MakeStream(world.seed(), Stream::kJobs, kJobMixStream).Next()) {
  Prng prng(~mix_);
  if (prng.Chance(1, 3)) return;
  const int nodes = world.options().hosts;
  const JobTheme themes[] = {
      JobTheme::kRollouts,
      JobTheme::kRollouts,
      JobTheme::kReruns,
      JobTheme::kFailures,
      JobTheme::kChildren,
      nodes > 2 ? JobTheme::kPlacement : JobTheme::kReruns,
      nodes > 3 ? JobTheme::kPlacement : JobTheme::kPreemption,
      nodes > 1 ? JobTheme::kDrains : JobTheme::kChildren,
      nodes > 1 ? JobTheme::kRollouts : JobTheme::kPreemption};
  campaign_.emplace(tables_, DrawFrom(themes, prng), basic.WithKeys(),
                    Mix64(mix_));
}

bool FileOperator::Skips(const Operation& operation) const {
  const std::string& what = operation.what;
  if (what == "job-run" && tables_.jobs().size() < 2) return false;
  if (campaign_.has_value() && (what == "job-run" || what == "job-steer"))
    return false;
  // The quarters of the operations that are kept.
  constexpr uint64_t kQuarters[] = {0, 1, 4, 4};
  Prng kind(Murmur3(what, {mix_, 0}).low);
  uint64_t kept = DrawFrom(kQuarters, kind);
  if (what == "job-dispatch") kept = 4;
  if (what == "job-run") kept = std::max<uint64_t>(kept, 1);
  if (what == "job-collect" && kind.Chance(1, 2)) kept = 0;
  if (campaign_.has_value() && (what == "host-drain" || what == "job-stop"))
    kept /= 4;
  return Mix64(operation.draw) % 4 >= kept;
}

std::string FileOperator::DrawId(Prng& prng) const {
  if (campaign_.has_value() && prng.Chance(3, 4))
    return campaign_->DrawId(prng);
  Prng job(mix_ + prng.Below(2 + mix_ % 6));
  const std::string id = DrawJobId(job);
  // Some IDs are prefixes of others.
  if (id == "batch4") return "batch";
  if (id == "web2") return DrawWord({"web", "web2"}, job);
  const bool is_parent = id == "cron" || id == "param";
  return is_parent && job.Chance(1, 2) ? "cron-param" : id;
}

// Returns a job for a command other than a registration. It may be a child.
std::string FileOperator::DrawTarget(const std::string& what,
                                     Prng& prng) const {
  std::string id = DrawId(prng);
  std::vector<std::string> ids;
  for (const auto& [other, job] : tables_.jobs()) {
    if (what == "job-dispatch"
            ? !other.starts_with("draft") &&
                  jobs::IsParent(tables_.FindCurrent(other)->job())
            : job.parent_id() == id)
      ids.push_back(other);
  }
  if (ids.empty() || prng.Chance(1, what == "job-dispatch" ? 8 : 2)) return id;
  return ids[prng.Below(ids.size())];
}

void FileOperator::Do(const Operation& operation) {
  Prng prng(operation.draw);
  const std::string& what = operation.what;
  if (campaign_.has_value()) {
    if (auto again = campaign_->TakeResubmission())
      return client_.Change(*std::move(again), prng);
    if ((what == "job-run" || what == "job-steer") && prng.Chance(7, 8)) {
      std::optional<jobs::Command> next = campaign_->Next(prng);
      if (!next.has_value() && campaign_->theme() == JobTheme::kChildren &&
          prng.Chance(1, 4))
        next = DrawCommand("job-dispatch", prng);
      if (next.has_value()) client_.Change(*std::move(next), prng);
      return;
    }
  }
  if (what == "job-key" || what == "job-app-key" || what == "job-watch" ||
      what == "task-logs")
    return basic_.Do(operation);
  if (what == "job-invalid") return client_.SubmitInvalid(prng);
  if (what == "job-calendar") return client_.PlanCalendar(prng);
  if (what == "task-restart" || what == "task-signal")
    return SendToAgent(what == "task-restart", prng);
  if (what == "job-collect") {
    models_.OnForcedCollection();
    return client_.Collect(prng);
  }
  if (std::optional<jobs::Command> command = DrawCommand(what, prng))
    client_.Change(*std::move(command), prng);
}

jobs::Command FileOperator::DrawRegistration(const std::string& id,
                                             Prng& prng) const {
  const bool with_keys = basic_.WithKeys();
  const jobs::JobVersion* current = tables_.FindCurrent(id);
  jobs::Command command;
  jobs::JobRegister& request = *command.mutable_job_register();
  const bool rewrites = current == nullptr || prng.Chance(1, 6);
  *request.mutable_job() =
      rewrites ? DrawFileJob(id, with_keys, Mix64(mix_), prng) : current->job();
  if (!rewrites && prng.Chance(7, 8))
    VaryFileJob(*request.mutable_job(), with_keys, Mix64(mix_), prng);
  request.set_preserve_counts(prng.Chance(1, 8));
  request.set_enforce_index(prng.Chance(1, 5));
  request.set_version_index(
      DrawExpectedValue(current == nullptr ? 0 : current->index(), prng));
  // An import registers jobs as stopped. This draws from a copy, so that the
  // other choices do not depend on it.
  Prng imports(Mix64(Prng(prng).Next()));
  request.set_stop(mix_ % 4 == 0 && imports.Chance(1, 3));
  return command;
}

std::optional<jobs::Command> FileOperator::DrawCommand(const std::string& what,
                                                       Prng& prng) {
  if (what == "job-run") return DrawRegistration(DrawId(prng), prng);
  const std::string id = DrawTarget(what, prng);
  const jobs::JobVersion* current = tables_.FindCurrent(id);
  if (what == "job-dispatch" && current != nullptr &&
      !jobs::IsParent(current->job()) && prng.Chance(7, 8))
    return std::nullopt;
  const uint64_t number = current == nullptr ? 0 : current->number();
  const uint64_t recent = number - std::min(number, prng.Below(7));
  std::optional<jobs::Command> command = jobs::Command();
  if (what == "job-draft") {
    *command->mutable_job_register()->mutable_job() = DrawDraftJob(prng);
  } else if (what == "job-tag") {
    command->mutable_job_tag()->set_job_id(id);
    DrawTagArguments(recent, *command->mutable_job_tag(), prng);
  } else if (what == "host-meta") {
    const auto of_node = basic_.CommandFor("host-evaluate", id, prng);
    if (!of_node.has_value()) return std::nullopt;
    command->mutable_host_meta()->set_host_id(
        of_node->host_evaluate().host_id());
    DrawMetaOverrides(*command->mutable_host_meta(), prng);
  } else if (what == "job-stable") {
    command->mutable_job_stable()->set_job_id(id);
    command->mutable_job_stable()->set_number(recent);
    command->mutable_job_stable()->set_stable(prng.Chance(3, 4));
  } else {
    command = basic_.CommandFor(what, id, prng);
  }
  if (!command.has_value()) return command;
  if (command->has_deployment_change())
    DrawDeploymentArguments(tables_, *command->mutable_deployment_change(),
                            prng);
  if (command->has_scheduler_change() && prng.Chance(1, 2))
    command->mutable_scheduler_change()->set_check_index(
        DrawExpectedValue(tables_.config().modify_index(), prng));
  if (command->has_host_drain() && prng.Chance(1, 4))
    jobs::SetValue("why", "repair",
                   command->mutable_host_drain()->mutable_meta());
  if (current == nullptr) return command;
  if (command->has_job_dispatch())
    DrawDispatchArguments(current->job(), *command->mutable_job_dispatch(),
                          prng);
  if (command->has_job_revert()) {
    command->mutable_job_revert()->set_number(recent);
    if (prng.Chance(1, 2))
      command->mutable_job_revert()->set_prior_number(
          DrawExpectedValue(number, prng));
  }
  if (command->has_job_scale()) {
    command->mutable_job_scale()->set_group(DrawWord({"g1", "g1", "g2"}, prng));
    command->mutable_job_scale()->set_message(DrawWord({"", "load"}, prng));
    if (const uint64_t index = DrawExpectedValue(current->index(), prng))
      command->mutable_job_scale()->set_version_index(index);
  }
  return command;
}

void FileOperator::SendToAgent(bool restarts, Prng& prng) {
  const bool any = prng.Chance(1, 6);
  std::vector<std::string> ids;
  for (const auto& [id, one] : tables_.allocations()) {
    if (any || IsUnfinished(one)) ids.push_back(id);
  }
  if (ids.empty()) return;
  jobs::AgentRequest request;
  request.set_allocation_id(ids[prng.Below(ids.size())]);
  request.set_task(DrawWord({"", "", "t1", "t2"}, prng));
  if (restarts) {
    request.set_restart(true);
    rules_.AllowStops(request.allocation_id());
  } else {
    request.set_signal(DrawWord({"SIGUSR2", "SIGWINCH"}, prng));
  }
  client_.SendToAgent(request, prng);
}

}  // namespace jaco::sim
