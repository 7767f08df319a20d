#include "jaco/sim/cluster/jobs/job_operator.h"

#include <iterator>
#include <map>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/switches.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/kv/alarm/alarm_service.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/sim/cluster/jobs/agent/template_model.h"
#include "jaco/sim/cluster/jobs/compose_files.h"
#include "jaco/sim/cluster/jobs/containers/container_jobs.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"
#include "jaco/sim/cluster/jobs/group_goal.h"
#include "jaco/sim/cluster/jobs/job_tracks.h"
#include "jaco/sim/cluster/jobs/mesh/mesh_jobs.h"
#include "jaco/sim/cluster/jobs/models/job_models.h"
#include "jaco/sim/cluster/jobs/random_jobs.h"
#include "jaco/sim/cluster/jobs/sim_processes.h"

namespace jaco::sim {
namespace {

constexpr int kOperatorTries = 3;

// Returns a random row, or null if `rows` is empty.
template <typename Row>
const Row* DrawRow(const std::map<std::string, Row>& rows, Prng& prng) {
  if (rows.empty()) return nullptr;
  return &std::next(rows.begin(), static_cast<int>(prng.Below(rows.size())))
              ->second;
}

void DrawDrain(jobs::HostDrain& drain, Prng& prng) {
  drain.set_enable(true);
  drain.set_ignore_system_jobs(prng.Chance(1, 3));
  const uint64_t kind = prng.Below(3);
  if (kind == 1) drain.set_deadline_ns(-1);
  if (kind == 2) {
    drain.set_deadline_ns(prng.Between(Seconds(1), Seconds(6)).nanoseconds());
  }
}

// Fills in a random change to a deployment, preferring an active deployment.
void DrawSteering(const jobs::JobTables& tables, jobs::DeploymentChange& change,
                  Prng& prng) {
  const jobs::Deployment* deployment = nullptr;
  for (int i = 0;
       i < 8 && (deployment == nullptr || !jobs::IsActive(*deployment)); ++i) {
    deployment = DrawRow(tables.deployments(), prng);
  }
  if (deployment == nullptr) return;
  change.set_id(deployment->id());
  const uint64_t die = prng.Below(12);
  if (die < 4) {
    change.mutable_promote();
  } else if (die < 7) {
    change.set_pause(deployment->status() != jobs::DEPLOYMENT_STATUS_PAUSED);
  } else if (die < 10) {
    change.set_fail(true);
  }
  if (die < 10) return;
  for (const jobs::Allocation* one :
       tables.AllocationsOf(deployment->job_id())) {
    if (one->deployment_id() == deployment->id() && one->healthy() &&
        one->verdict() == jobs::VERDICT_NONE) {
      change.mutable_verdicts()->add_healthy(one->id());
    }
  }
}

void DrawConfig(jobs::SchedulerConfig& config, Prng& prng) {
  config.set_binpack(prng.Chance(1, 4));
  config.set_system_does_not_preempt(prng.Chance(1, 4));
  config.set_sysbatch_preempts(prng.Chance(1, 2));
  config.set_batch_preempts(prng.Chance(1, 2));
  config.set_service_preempts(prng.Chance(3, 4));
}

// Fills in a command that acts on an existing job. Returns false if `what` is
// not such a command.
bool DrawAboutJob(const std::string& what, const jobs::JobVersion& current,
                  jobs::Command& command, Prng& prng) {
  const std::string& id = current.job().id();
  if (what == "job-revert") {
    command.mutable_job_revert()->set_job_id(id);
    command.mutable_job_revert()->set_number(prng.Below(current.number() + 1));
  } else if (what == "job-scale") {
    jobs::JobScale& scale = *command.mutable_job_scale();
    scale.set_job_id(id);
    scale.set_group("g1");
    scale.set_count(static_cast<uint32_t>(
        prng.Below(jobs::IsParent(current.job()) ? 3 : 6)));
  } else if (what == "job-dispatch" && current.job().has_periodic() &&
             (!current.job().has_parameterized() || prng.Chance(1, 6))) {
    command.mutable_job_force()->set_job_id(id);
  } else if (what == "job-dispatch") {
    command.mutable_job_dispatch()->set_job_id(id);
    if (prng.Chance(1, 2))
      command.mutable_job_dispatch()->set_idempotency_token("once");
  }
  return command.change_case() != jobs::Command::CHANGE_NOT_SET;
}

jobs::Command StopOf(const std::string& job_id, bool purge = false) {
  jobs::Command command;
  command.mutable_job_stop()->set_job_id(job_id);
  command.mutable_job_stop()->set_purge(purge);
  return command;
}

}  // namespace

NodeNumber JobOperator::DrawServer(Prng& prng) const {
  return static_cast<NodeNumber>(prng.Between(1, world_.servers()));
}

void JobOperator::At(NodeNumber server, Call call) {
  if (server == kWorld) return;
  world_.queue().Schedule(world_.now(), owner_, {EventKind::kClient, server},
                          [this, server, call = std::move(call)]() mutable {
                            server::Server* up = world_.node(server).server();
                            if (up != nullptr) call(up->Get<jobs::Jobs>());
                          });
}

void JobOperator::Do(const Operation& operation) {
  Prng prng(operation.draw);
  const std::string& what = operation.what;
  if (what == "job-collect") return Collect();
  if (what == "job-key") return WriteConfig(DrawServer(prng));
  if (what == "job-watch") return Watch(prng);
  if (what == "task-logs" || what == "task-restart")
    return AgentRequest(what, prng);
  if (what == "job-app-key") return ChangeAppKey(prng);
  std::string id = DrawJobId(prng);
  if (what == "job-dispatch") id = prng.Chance(3, 4) ? "param" : "cron";
  if (HasContainers(world_.options())) id = ContainerJobKey(id);
  if (std::optional<jobs::Command> command = CommandFor(what, id, prng)) {
    Change(*std::move(command), prng, kOperatorTries);
  }
}

std::optional<jobs::Command> JobOperator::CommandFor(const std::string& what,
                                                     const std::string& id,
                                                     Prng& prng) {
  jobs::Command command;

  const jobs::JobVersion* current = tables_.FindCurrent(id);
  const jobs::Allocation* allocation = DrawRow(tables_.allocations(), prng);
  const jobs::Host* host = DrawRow(tables_.hosts(), prng);
  if (current != nullptr && DrawAboutJob(what, *current, command, prng))
    return command;
  if (what == "job-run") {
    command = RunCommandFor(id, prng);
  } else if (what == "job-compose") {
    command = ComposeCommand(prng);
  } else if (what == "job-volume") {
    command = DrawVolumeCommand(tables_, prng);
  } else if (what == "job-stop" || what == "job-stop-now") {
    command = StopOf(id, /*purge=*/prng.Chance(1, 2));
    command.mutable_job_stop()->set_no_shutdown_delay(what != "job-stop");
  } else if (what == "job-evaluate") {
    command.mutable_job_evaluate()->set_job_id(id);
    command.mutable_job_evaluate()->set_force_reschedule(prng.Chance(1, 2));
  } else if (what == "job-steer" && !tables_.deployments().empty()) {
    DrawSteering(tables_, *command.mutable_deployment_change(), prng);
  } else if (what == "job-configure") {
    auto& config = *command.mutable_scheduler_change()->mutable_config();
    DrawConfig(config, prng);
    if (HasMesh(world_.options()) && prng.Chance(1, 2))
      config.set_mesh_pool(DrawMeshPool(prng));
    if (HasMesh(world_.options()) && prng.Chance(1, 2)) {
      config.set_client_addresses(prng.Chance(1, 2) ? jobs::kSwitchOn
                                                    : jobs::kSwitchOff);
    }
  } else if (what.starts_with("task-move") && allocation != nullptr) {
    command.mutable_allocation_stop()->set_id(allocation->id());
    command.mutable_allocation_stop()->set_no_shutdown_delay(what !=
                                                             "task-move");
  } else if (what == "host-drain" && host != nullptr) {
    command.mutable_host_drain()->set_host_id(host->id());
    DrawDrain(*command.mutable_host_drain(), prng);
  } else if (what == "host-undrain" && host != nullptr) {
    command.mutable_host_drain()->set_host_id(host->id());
    command.mutable_host_drain()->set_mark_eligible(prng.Chance(5, 6));
  } else if (what == "host-eligibility" && host != nullptr) {
    command.mutable_host_eligibility()->set_host_id(host->id());
    command.mutable_host_eligibility()->set_eligible(prng.Chance(3, 4));
  } else if (what == "host-evaluate" && host != nullptr) {
    command.mutable_host_evaluate()->set_host_id(host->id());
  } else if (what == "host-purge" && host != nullptr) {
    command.mutable_host_purge()->set_host_id(host->id());
  } else {
    return std::nullopt;
  }
  return command;
}

// Creates the job's namespace instead if that does not exist yet. The first job
// may also give way to a change of the mesh pool, which it would prevent.
jobs::Command JobOperator::RunCommandFor(const std::string& id, Prng& prng) {
  jobs::Command command;
  if (!tables_.HasNamespace(jobs::NamespaceOf(id))) {
    command.mutable_namespace_put()->set_name(
        std::string(jobs::NamespaceOf(id)));
    return command;
  }
  const bool mesh = HasMesh(world_.options());
  if (mesh && tables_.jobs().empty() && prng.Chance(1, 2)) {
    command.mutable_scheduler_change()->mutable_config()->set_mesh_pool(
        DrawMeshPool(prng));
    return command;
  }
  const jobs::JobVersion* current = tables_.FindCurrent(id);
  const bool containers = HasContainers(world_.options());
  jobs::Job& job = *command.mutable_job_register()->mutable_job();
  if (mesh && prng.Chance(1, 40)) {
    job = DrawLargeMeshJob(prng);
    return command;
  }
  if (current == nullptr || prng.Chance(1, 6)) {
    job = DrawJob(std::string(jobs::JobIdOf(id)), WithKeys(), prng);
    if (containers) AddContainerFeatures(tables_, job, prng);
    if (mesh) AddMeshFeatures(job, prng);
    return command;
  }
  job = current->job();
  if (mesh && world_.options().upgrade_from == 0) VaryStops(job, prng);
  if (prng.Chance(5, 6)) Vary(job, prng);
  if (containers) VaryContainerFeatures(job, prng);
  if (mesh) VaryMeshFeatures(job, prng);
  return command;
}

jobs::Command JobOperator::ComposeCommand(Prng& prng) {
  if (prng.Chance(1, 10))
    return StopOf(kComposeStackId, /*purge=*/prng.Chance(1, 2));
  if (!stack_shape_.has_value() || prng.Chance(1, 5))
    stack_shape_ = prng.Next();
  jobs::Command command;
  *command.mutable_job_register()->mutable_job() =
      JobOfComposeFile(DrawComposeStack(*stack_shape_, prng),
                       /*keeps_data=*/false, world_.findings());
  return command;
}

void JobOperator::Change(jobs::Command command, Prng prng, int tries) {
  deletions_.insert({command.volume_delete().id(), command.claim_delete(),
                     command.host_purge().host_id()});
  if (command.job_stop().purge())
    deletions_.insert(command.job_stop().job_id());
  deletions_.erase("");
  const NodeNumber server = tries == 0 ? world_.Leader() : DrawServer(prng);
  At(server, [this, server, command = std::move(command), prng,
              tries](jobs::Jobs& jobs) {
    world_.trace().NoteAs(
        {EventKind::kCall, server}, "jobs",
        world_.trace().watched() ? command.ShortDebugString() : "");
    const size_t handle = tracks_.Invoke(
        server, world_.trace().watched() ? DescribeJobCommand(command) : "");
    jobs.Change(
        server::Caller::Local(), command,
        [this, command, prng, handle, server,
         tries](const absl::StatusOr<jobs::Outcome>& outcome) {
          tracks_.Return(handle, server,
                         outcome.ok() ? "ok" : outcome.status().message());
          if (outcome.ok()) return;
          // A stack whose services are all global is a system job.
          if (command.job_register().job().id() == kComposeStackId &&
              absl::StrContains(outcome.status().message(), "purge it first"))
            return Change(StopOf(kComposeStackId, /*purge=*/true), prng, 1);
          if (CodeOf(outcome.status()) == ErrorCode::kValidationFailed) {
            // These commands may legitimately be rejected because of their
            // timing.
            if (command.has_job_evaluate() ||
                command.change_case() > jobs::Command::kHostPurge) {
              return;
            }
            return world_.findings().Report(
                "job_refused", std::string(outcome.status().message()));
          }
          if (tries > 1) Change(command, prng, tries - 1);
        });
  });
}

void JobOperator::AgentRequest(const std::string& what, Prng& prng) {
  const jobs::Allocation* allocation = DrawRow(tables_.allocations(), prng);
  if (allocation == nullptr) return;
  jobs::AgentRequest agent_request;
  agent_request.set_allocation_id(allocation->id());
  agent_request.set_task("t1");
  if (what == "task-logs") {
    agent_request.mutable_log()->set_bytes_max(1 << 16);
  } else {
    agent_request.set_restart(true);
    tracks_.Note(allocation->id(), "an operator requests a restart");
    rules_.AllowStops(allocation->id());
  }
  const bool has_run =
      !allocation->tasks().empty() && allocation->tasks(0).start_unix_ms() != 0;
  At(DrawServer(prng), [this, agent_request, has_run](jobs::Jobs& jobs) {
    jobs.Send(agent_request,
              [this, agent_request, has_run](
                  const absl::StatusOr<jobs::AgentRequestResult>& result) {
                if (!result.ok() || !agent_request.has_log()) return;
                const std::string line = Supervisors::LineOf(
                    {agent_request.allocation_id(), agent_request.task()});
                if (absl::StrReplaceAll(result->data(), {{line, ""}}).empty() &&
                    (!has_run || !result->data().empty())) {
                  return;
                }
                world_.findings().Report(
                    "task_logs",
                    absl::StrCat("the log of ", agent_request.allocation_id(),
                                 " is not what its task wrote"));
              });
  });
}

// Issues a blocking query and checks that it times out only if nothing changed.
void JobOperator::Watch(Prng& prng) {
  const jobs::Allocation* allocation = DrawRow(tables_.allocations(), prng);
  if (allocation == nullptr) return;
  const uint64_t after = allocation->modify_index();
  const NodeNumber server = DrawServer(prng);
  At(server, [this, server, after, id = allocation->id()](jobs::Jobs& jobs) {
    constexpr Duration kWait = Seconds(2);
    const Instant until = world_.node(server).Now() + kWait;
    jobs.Await(
        {jobs::JobTopic::Kind::kAllocation, id}, after, kWait, false,
        [this, &jobs, server, after, id,
         until](const absl::StatusOr<uint64_t>& index) {
          const jobs::Allocation* now = jobs.tables().FindAllocation(id);
          if (!index.ok() || now == nullptr) return;
          const bool early = world_.node(server).Now() < until;
          if (*index == now->modify_index() && (*index > after || !early))
            return;
          world_.findings().Report(
              "job_query", absl::StrCat("a query for ", id, " after ", after,
                                        " returned ", *index));
        });
  });
}

void JobOperator::WriteConfig(NodeNumber server) {
  if (!WithKeys()) return;
  At(server, [this, server](jobs::Jobs& /*jobs*/) {
    kv::Command command;
    command.mutable_put()->set_key(kConfigKey);
    command.mutable_put()->set_value(absl::StrCat("c", ++configs_));
    world_.node(server).server()->keys().Write(std::move(command),
                                               [](const auto&) {});
  });
}

// Disarms all alarms. A full disk raises an alarm that blocks writes of keys
// until it is disarmed.
void JobOperator::DisarmAlarms(NodeNumber server) {
  At(server, [this, server](jobs::Jobs& /*jobs*/) {
    server::Server& up = *world_.node(server).server();
    for (const auto& [key, alarm] :
         up.state().Get<fsm::AlarmState>().alarms()) {
      up.Get<server::AlarmService>().Set(alarm, /*raised=*/false,
                                         [](const absl::Status&) {});
    }
  });
}

void JobOperator::ReadConfig() {
  const NodeNumber server = world_.Leader();
  At(server, [this, server](jobs::Jobs& /*jobs*/) {
    etcdserverpb::RangeRequest range;
    range.set_key(kConfigKey);
    world_.node(server).server()->keys().Range(
        std::move(range), [this, server](const auto& found) {
          if (!found.ok()) return;
          if (found->kvs().empty()) {
            DisarmAlarms(server);
            return WriteConfig(server);
          }
          config_ = found->kvs(0).value();
        });
  });
}

void JobOperator::WriteKey(NodeNumber server, std::string key,
                           std::optional<std::string> value) {
  if (!WithKeys()) return;
  kv::Command command;
  if (value.has_value()) {
    command.mutable_put()->set_key(std::move(key));
    command.mutable_put()->set_value(*std::move(value));
  } else {
    command.mutable_delete_range()->set_key(std::move(key));
  }
  At(server, [this, server, command](jobs::Jobs& /*jobs*/) {
    world_.node(server).server()->keys().Write(command, [](const auto&) {});
  });
}

void JobOperator::ChangeAppKey(Prng& prng) {
  const std::string key = DrawWord(
      {"app/a", "app/a", "app/b", "app/b", kNumberKey, "app/sub/c", "apple"},
      prng);
  std::optional<std::string> value;
  if (prng.Chance(4, 5)) value = DrawWord({"", "1", "2", "3", "x"}, prng);
  WriteKey(DrawServer(prng), key, value);
}

void JobOperator::RepairKeys() {
  if (!WithKeys()) return;
  const NodeNumber server = world_.Leader();
  At(server, [this, server](jobs::Jobs& /*jobs*/) {
    etcdserverpb::RangeRequest range;
    range.set_key(kAppKeyPrefix);
    range.set_range_end(absl::StrCat(kConfigKey, "0"));
    world_.node(server).server()->keys().Range(
        std::move(range), [this, server](const auto& found) {
          if (!found.ok()) return;
          keys_.clear();
          for (const auto& pair : found->kvs())
            keys_[pair.key()] = pair.value();
          for (const char* key : {"app/a", kNumberKey, kConfigKey}) {
            if (keys_.contains(key) && keys_[key] != "x") continue;
            DisarmAlarms(server);
            WriteKey(server, key, absl::StrCat(++configs_));
          }
        });
  });
}

void JobOperator::RescheduleSystemJobs() {
  for (const jobs::Evaluation* delayed : tables_.index().delayed) {
    if (delayed->job_type() != jobs::JOB_TYPE_SYSTEM) continue;
    jobs::Command command;
    command.mutable_job_evaluate()->set_job_id(delayed->job_id());
    command.mutable_job_evaluate()->set_force_reschedule(true);
    Change(std::move(command), Prng(0), /*tries=*/0);
  }
}

void JobOperator::StopMisplaced(const std::set<std::string>& host_ids) {
  if (host_ids.empty()) return;
  for (const auto& [id, one] : tables_.allocations()) {
    if (!jobs::IsLive(one) || !host_ids.contains(one.host_id()) ||
        Meets(tables_.VersionOf(one).job(), tables_.GroupOf(one),
              *tables_.FindHost(one.host_id())))
      continue;
    jobs::Command command;
    command.mutable_allocation_stop()->set_id(id);
    Change(std::move(command), Prng(0), /*tries=*/0);
  }
}

void JobOperator::StopLaunches() {
  for (const std::string& id : tables_.index().launching) {
    Change(StopOf(id), Prng(0), /*tries=*/0);
  }
}

void JobOperator::StopBacklog() {
  constexpr int kChildrenKept = 6;
  // Worlds with job files have more parents and larger children.
  constexpr uint32_t kAllocationsKept = 12;
  uint32_t allocations = 0;
  for (const auto& [parent, children] : tables_.index().children) {
    int open = 0;
    for (const std::string& id : children) {
      if (tables_.StatusOf(id) == jobs::JobStatus::kDead) continue;
      for (const jobs::Group& group : tables_.FindCurrent(id)->job().groups())
        allocations += group.count();
      if (world_.options().job_files ? allocations <= kAllocationsKept
                                     : ++open <= kChildrenKept)
        continue;
      // Each stop adds an evaluation, and a job with one pending is not dead.
      if (tables_.FindCurrent(id)->stop()) continue;
      Change(StopOf(id), Prng(0), /*tries=*/0);
    }
  }
}

void JobOperator::Drain(const std::string& host_id) {
  jobs::Command command;
  command.mutable_host_drain()->set_host_id(host_id);
  command.mutable_host_drain()->set_enable(true);
  command.mutable_host_drain()->set_deadline_ns(Seconds(6).nanoseconds());
  Change(std::move(command), Prng(0), /*tries=*/0);
}

void JobOperator::PurgeJobs() {
  for (const auto& [id, job] : tables_.jobs()) {
    Change(StopOf(id, /*purge=*/true), Prng(0), /*tries=*/0);
  }
}

void JobOperator::PurgeHosts() {
  for (const auto& [id, host] : tables_.hosts()) {
    jobs::Command command;
    command.mutable_host_purge()->set_host_id(id);
    Change(std::move(command), Prng(0), /*tries=*/0);
  }
}

void JobOperator::Collect() {
  At(world_.Leader(),
     [](jobs::Jobs& jobs) { jobs.CollectGarbage([](const absl::Status&) {}); });
}

}  // namespace jaco::sim
