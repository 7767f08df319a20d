#include "jaco/sim/cluster/jobs/agent/agent_monitor.h"

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/agent/runner/alloc_runner.h"
#include "jaco/agent/runner/setup/port_check.h"
#include "jaco/agent/runner/task_runner.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/command.pb.h"
#include "jaco/sim/cluster/jobs/agent/launch_model.h"
#include "jaco/sim/cluster/jobs/agent/template_model.h"
#include "jaco/sim/cluster/jobs/models/job_entry.h"
#include "jaco/sim/cluster/jobs/random_jobs.h"

namespace jaco::sim {

void AgentMonitor::OnAgentStart(const agent::Agent& agent,
                                const env::Clock& clock,
                                agent::Processes& processes,
                                agent::Servers& servers, env::Disk& disk) {
  agent_ = &agent;
  clock_ = &clock;
  processes_ = &processes;
  servers_ = &servers;
  disk_ = &disk;
}

void AgentMonitor::OnAgentExit() {
  if (session_.restored) {
    ReadClock();
    for (auto& [id, runner] : runners_)
      runner.OnAgentExit(/*was_saving=*/session_.disk_jobs > 0);
  }
  session_ = {};
  view_.inputs.clear();
  clock_ = nullptr;
}

void AgentMonitor::OnDiskFault() {
  session_.disk_may_fail = true;
  for (auto& [id, runner] : runners_) runner.LoseTrack();
}

void AgentMonitor::ReadTemplateRestarts() {
  using enum agent::TaskRunState;
  if (!std::exchange(session_.may_restart, false)) return;
  for (auto& [id, runner] : runners_) {
    if (!runner.is_exact() || !runner.MayRestartForTemplate()) continue;
    ReadClock();
    const agent::AllocRunner* actual = agent_->FindRunner(id);
    if (actual == nullptr) continue;
    const jobs::Group& group = actual->assignment().job().groups(0);
    for (int i = 0; i < group.tasks_size(); ++i) {
      const agent::TaskRunState state = actual->StateOf(i);
      if (state == kRunning || state == kDraining)
        runner.OnDraining(group.tasks(i).name(), state == kDraining);
    }
  }
}

void AgentMonitor::Submit(env::Lane lane, Job job, Disk::Done done) {
  ++session_.disk_jobs;
  disk_->Submit(lane, std::move(job),
                [this, done = std::move(done)](absl::Status status) mutable {
                  --session_.disk_jobs;
                  done(std::move(status));
                });
}

// An agent makes its first call in the event in which it restores its records.
void AgentMonitor::ReadClock() {
  JACO_CHECK(clock_ != nullptr);
  view_.now = clock_->Now();
  view_.wall_ms = absl::ToUnixMillis(clock_->WallNow());
  session_.may_restart = true;
  if (std::exchange(session_.restored, true)) return;
  for (auto& [id, runner] : runners_) runner.OnAgentStart();
}

void AgentMonitor::BeforeInput() {
  ReadClock();
  for (auto& [id, runner] : runners_) {
    runner.CheckDeadlines();
    if (session_.registered && session_.free_to_report_since.has_value())
      runner.CheckReported(*session_.free_to_report_since);
  }
}

RunnerModel* AgentMonitor::ForOutput(const std::string& allocation) {
  ReadClock();
  const auto runner = runners_.find(allocation);
  return runner == runners_.end() ? nullptr : &runner->second;
}

RunnerModel* AgentMonitor::ForInput(const std::string& allocation) {
  RunnerModel* runner = ForOutput(allocation);
  if (runner != nullptr) runner->CheckDeadlines();
  return runner;
}

// ---- Servers.

void AgentMonitor::Call(const agent::Destination& to,
                        const jobs::AgentCall& call, Duration timeout,
                        Servers::Done done) {
  view_.node.set_id(call.host_id());
  OnCall(call);
  std::vector<uint64_t> marks(call.poll().marks().begin(),
                              call.poll().marks().end());
  servers_->Call(
      to, call, timeout,
      [this, kind = call.call_case(), host_id = call.host_id(),
       used_secret = to.token == call.secret(), marks = std::move(marks),
       asked = view_.now, change = models_.last_change(),
       done = std::move(done)](absl::StatusOr<jobs::Work> work) mutable {
        BeforeInput();
        if (kind == jobs::AgentCall::kPoll)
          work.ok() ? OnWork(*work, marks, asked)
                    : OnPollError(work.status(), host_id, used_secret);
        if (kind == jobs::AgentCall::kResult) --session_.open_requests;
        if (kind == jobs::AgentCall::kReports && work.ok())
          session_.free_to_report_since = view_.now;
        if (kind == jobs::AgentCall::kLookup && work.ok())
          OnInputs(*work, change == models_.last_change());
        done(std::move(work));
      });
}

void AgentMonitor::OnCall(const jobs::AgentCall& call) {
  if (call.has_reports()) ReadTemplateRestarts();
  ReadClock();
  for (const jobs::Report& report : call.reports().reports()) {
    session_.free_to_report_since.reset();
    if (RunnerModel* runner = ForOutput(report.id())) runner->OnReport(report);
  }
  const auto expected = session_.expected_errors.extract(call.result().id());
  const std::string result =
      call.result().finished() ? kLogIsComplete : call.result().error_code();
  if (!expected.empty() && expected.mapped() != result) {
    view_.findings.Report(
        "task_signal",
        absl::StrCat(view_.node.facts().name(),
                     " responds to a restart, signal or log read with \"",
                     result, "\" instead of \"", expected.mapped(), "\""));
  }
  if (auto request = session_.requests.extract(call.result().id())) {
    request.mapped().clear_id();
    if (call.result().error_code().empty())
      models_.OnCarriedOut(request.mapped());
  }
  if (!call.has_lookup()) return;
  session_.last_lookup = view_.now;
  const size_t dropped = std::erase_if(view_.inputs, [&](const auto& cached) {
    return absl::c_none_of(
        call.lookup().known(), [&](const jobs::Input& known) {
          return known.mark() != 0 && known.kind() == cached.first.first &&
                 known.name() == cached.first.second;
        });
  });
  if (dropped == 0) return;
  for (auto& [id, runner] : runners_) runner.OnInputs();
}

void AgentMonitor::OnWork(const jobs::Work& work,
                          const std::vector<uint64_t>& marks, Instant asked) {
  if (!std::exchange(session_.registered, true))
    session_.free_to_report_since.reset();
  for (const jobs::Assignment& assignment : work.assignments()) {
    if (const std::string error = CheckAssignment(models_.tables(), assignment);
        !error.empty()) {
      view_.findings.Report("task_launch",
                            absl::StrCat("the assignment of ", assignment.id(),
                                         " is wrong: ", error));
    }
    RunnerModel& runner =
        runners_.try_emplace(assignment.id(), view_, assignment).first->second;
    if (runner.mark() != assignment.mark()) runner.OnAssignment(assignment);
    if (session_.disk_may_fail) runner.LoseTrack();
  }
  std::set<absl::string_view> listed;
  for (const jobs::Listed& one : work.listed()) listed.insert(one.id());
  for (const auto& [id, runner] : runners_) {
    if (work.unchanged() && absl::c_linear_search(marks, runner.mark()))
      listed.insert(id);
  }
  const bool has_strays =
      absl::c_any_of(session_.processes, [&](const agent::ProcessId& id) {
        return !listed.contains(id.allocation);
      });
  for (auto& [id, runner] : runners_) {
    if (!listed.contains(id)) {
      runner.OnAbandoned();
    } else if (!has_strays || session_.confirmed.contains(id)) {
      session_.confirmed.insert(id);
      runner.OnConfirmed(asked);
    }
  }
  for (const jobs::AgentRequest& request : work.agent_requests())
    OnRequest(request);
}

void AgentMonitor::OnPollError(const absl::Status& error,
                               const std::string& host_id, bool used_secret) {
  const ErrorCode code = CodeOf(error);
  const bool purged = used_secret && code == ErrorCode::kTokenInvalid;
  const bool refused =
      (code == ErrorCode::kNotFound || code == ErrorCode::kConflict) &&
      absl::StrContains(error.message(), host_id);
  if (!purged && !refused) return;
  session_.registered = false;
  for (auto& [id, runner] : runners_) runner.OnAbandoned();
}

void AgentMonitor::OnRequest(const jobs::AgentRequest& request) {
  // The agent queues the requests for which it has no free call.
  const bool queued = ++session_.open_requests > kResultsMax;
  session_.requests[request.id()] = request;
  RunnerModel* runner = ForOutput(request.allocation_id());
  if (runner == nullptr || (queued && request.has_log())) return;
  if (queued) runner->LoseTrack();
  const std::optional<std::string> error = runner->OnRequest(request);
  if (error.has_value()) session_.expected_errors[request.id()] = *error;
}

void AgentMonitor::OnInputs(const jobs::Work& work, bool tables_unchanged) {
  for (const jobs::Input& input : work.inputs()) {
    if (!view_.inputs.insert_or_assign({input.kind(), input.name()}, input)
             .second)
      view_.inputs_replaced = view_.now;
  }
  if (tables_unchanged) CheckInstances();
  if (work.inputs().empty()) return;
  for (auto& [id, runner] : runners_) runner.OnInputs();
}

// After a lookup, the agent has the current instances, even if the response did
// not mention them.
void AgentMonitor::CheckInstances() {
  const auto input =
      view_.inputs.find({jobs::Input::KIND_SERVICE, kWatchedService});
  if (input == view_.inputs.end() ||
      std::exchange(session_.instances_checked_at, models_.last_change()) ==
          models_.last_change())
    return;
  const jobs::JobTables& tables = models_.tables();
  const bool may_read =
      absl::c_any_of(tables.allocations(), [&](const auto& row) {
        const jobs::Allocation& one = row.second;
        return IsUnfinished(one) && one.host_id() == view_.node.id() &&
               absl::c_any_of(tables.GroupOf(one).tasks(), ReadsWatchedService);
      });
  if (!may_read) return;
  const std::string error = FieldDifferences(
      PredictTemplateInput(input->second, tables, {}), input->second);
  if (error.empty()) return;
  view_.findings.Report(
      "task_config",
      absl::StrCat(view_.node.facts().name(), " has the wrong instances of ",
                   kWatchedService, ": ", error));
}

std::string AgentMonitor::StaleInput(
    const std::map<std::string, std::string>& keys) const {
  // An agent that needs no inputs drops them without a call.
  if (view_.now - session_.last_lookup > Seconds(2)) return "";
  for (const auto& [name, input] : view_.inputs) {
    const std::string error = FieldDifferences(
        PredictTemplateInput(input, models_.tables(), keys), input);
    if (!error.empty())
      return absl::StrCat(view_.node.facts().name(), " has an old value of ",
                          input.name(), ": ", error);
  }
  return "";
}

// ---- Processes.

agent::Processes::Observer AgentMonitor::Follow(const agent::ProcessId& id,
                                                Observer observer) {
  session_.processes.insert(id);
  return {.running =
              [this, id, running = std::move(observer.running)]() mutable {
                if (RunnerModel* runner = ForInput(id.allocation))
                  runner->OnRunning(id.task);
                running();
              },
          .ended =
              [this, id, ended = std::move(observer.ended)](
                  agent::ProcessEnd end) mutable {
                session_.processes.erase(id);
                if (RunnerModel* runner = ForInput(id.allocation))
                  runner->OnEnded(id.task, end);
                ended(std::move(end));
              }};
}

void AgentMonitor::Start(const agent::ProcessId& id, agent::ProcessSpec spec,
                         Observer observer) {
  if (RunnerModel* runner = ForOutput(id.allocation))
    runner->OnStart(id.task, spec);
  processes_->Start(id, std::move(spec), Follow(id, std::move(observer)));
}

void AgentMonitor::Attach(const agent::ProcessId& id, Observer observer) {
  if (RunnerModel* runner = ForOutput(id.allocation)) runner->OnAttach(id.task);
  processes_->Attach(id, Follow(id, std::move(observer)));
}

void AgentMonitor::Stop(const agent::ProcessId& id,
                        const agent::StopPolicy& policy) {
  if (RunnerModel* runner = ForOutput(id.allocation))
    runner->OnStop(id.task, policy);
  processes_->Stop(id, policy);
}

void AgentMonitor::Signal(const agent::ProcessId& id,
                          absl::string_view signal) {
  if (RunnerModel* runner = ForOutput(id.allocation))
    runner->OnSignal(id.task, signal);
  processes_->Signal(id, signal);
}

void AgentMonitor::Renew(const agent::ProcessId& id, Instant lease) {
  if (RunnerModel* runner = ForOutput(id.allocation))
    runner->OnRenew(id.task, lease);
  processes_->Renew(id, lease);
}

void AgentMonitor::Write(const agent::ProcessId& id,
                         std::vector<agent::TaskFile> files,
                         absl::AnyInvocable<void(absl::Status)> done) {
  if (RunnerModel* runner = ForOutput(id.allocation))
    runner->OnWrite(id.task, files);
  processes_->Write(
      id, std::move(files),
      [this, id, done = std::move(done)](absl::Status status) mutable {
        if (RunnerModel* runner = ForInput(id.allocation))
          runner->OnWritten(id.task, status.ok());
        done(std::move(status));
      });
}

void AgentMonitor::Ask(const agent::ProcessId& id, agent::Probe probe,
                       absl::AnyInvocable<void(agent::ProbeResult)> done) {
  // Before it starts a process, the agent looks for ports that are in use.
  if (probe.timeout == agent::PortCheck::kTimeout &&
      !session_.processes.contains(id))
    return processes_->Ask(id, std::move(probe), std::move(done));
  if (RunnerModel* runner = ForOutput(id.allocation))
    runner->OnProbe(id.task, probe);
  const Duration timeout = probe.timeout;
  processes_->Ask(id, std::move(probe),
                  [this, id, timeout,
                   done = std::move(done)](agent::ProbeResult result) mutable {
                    if (RunnerModel* runner = ForInput(id.allocation))
                      runner->OnProbeResult(timeout, result);
                    done(std::move(result));
                  });
}

// The agent may delete an allocation just before it handles a request for it.
void AgentMonitor::Remove(absl::string_view allocation,
                          absl::AnyInvocable<void()> done) {
  runners_.erase(std::string(allocation));
  session_.expected_errors.clear();
  processes_->Remove(allocation, std::move(done));
}

}  // namespace jaco::sim
