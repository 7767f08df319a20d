#include "jaco/jobs/service/job_service.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/base/error.h"
#include "jaco/base/uuid.h"
#include "jaco/jobs/model/disk_chunk.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/scheduler/scheduler.h"
#include "jaco/jobs/service/copies/skipped_hooks.h"
#include "jaco/jobs/service/job_authorizer.h"
#include "jaco/jobs/service/job_log.h"
#include "jaco/jobs/service/job_metrics.h"
#include "jaco/jobs/service/launcher.h"
#include "jaco/jobs/service/uploads/blob_collector.h"
#include "jaco/jobs/service/uploads/blob_reads.h"
#include "jaco/jobs/state/machine.h"
#include "jaco/server/crypto/token.h"
#include "jaco/server/leader_call.pb.h"
#include "jaco/variables/variable_state.h"

namespace jaco::jobs {
namespace {

// The maximum number of marks (assignment fingerprints) in a poll. It exceeds
// the per-node allocation limit, because an agent may also have marks of
// allocations that have finished without its knowledge.
constexpr int kMarksMax = 4 * kHostAllocationsMax;
constexpr size_t kSecretBytesMin = 32;

absl::Status Invalid(absl::string_view why) {
  return MakeError(ErrorCode::kValidationFailed, why);
}

absl::Status Stopping() {
  return MakeError(ErrorCode::kNoLeader, "this server is stopping");
}

bool IsForOperators(Command::ChangeCase change) {
  return (change >= Command::kJobRegister && change <= Command::kHostPurge) ||
         (change >= Command::kJobRevert &&
          change <= Command::kSchedulerChange) ||
         (change >= Command::kVolumePut && change <= Command::kVolume);
}

absl::Status CheckChange(const fsm::ClusterState& state,
                         const Command& command) {
  if (!IsForOperators(command.change_case()) ||
      command.volume().change_case() >= VolumeCommand::kReport) {
    return Invalid("operators cannot request this change");
  }
  if (command.ByteSizeLong() > kJobBytesMax + kSubmissionBytesMax) {
    return MakeError(
        ErrorCode::kTooLarge,
        absl::StrCat("a job can be at most ", kJobBytesMax,
                     " bytes, and its source at most ", kSubmissionBytesMax));
  }
  const std::string& deleted = command.namespace_delete();
  if (!deleted.empty() &&
      state.Get<fsm::VariableState>().HasNamespace(deleted)) {
    return Invalid(absl::StrCat("namespace \"", deleted,
                                "\" has variables; delete them first"));
  }
  return absl::OkStatus();
}

absl::Status ValidateAgentRequest(const AgentRequest& agent_request) {
  if (agent_request.agent_request_case() ==
      AgentRequest::AGENT_REQUEST_NOT_SET) {
    return Invalid("the request for the agent is empty");
  }
  if (agent_request.has_disk()) return Invalid("only agents may read disks");
  if (agent_request.has_signal() && !IsSignal(agent_request.signal())) {
    return Invalid(absl::StrCat("the signal is not one of ", kSignals));
  }
  if (agent_request.has_log() && agent_request.task().empty()) {
    return Invalid("must provide task name");
  }
  return absl::OkStatus();
}

absl::Status CheckCall(const AgentCall& call) {
  if (call.call_case() == AgentCall::CALL_NOT_SET) {
    return Invalid("this server does not support the agent's request");
  }
  if (!IsUuid(call.host_id()) || call.secret().size() < kSecretBytesMin) {
    return Invalid("the agent's request lacks a valid node ID or secret");
  }
  const auto& reports = call.reports().reports();
  const bool within_limits =
      call.poll().marks_size() <= kMarksMax &&
      call.poll().ended_size() <= kMarksMax &&
      call.poll().replicas_size() <= kMarksMax &&
      call.volume_report().directories_size() <= kReportDirectoriesMax &&
      call.volume_report().ByteSizeLong() <= kVolumeReportBytesMax &&
      call.lookup().known_size() <= kLookupInputsMax &&
      reports.size() <= kChangesPerCommand / 2 &&
      std::all_of(reports.begin(), reports.end(), IsWellFormed) &&
      call.result().data().size() <=
          std::max(kLogReadBytesMax, kDiskChunkBytesMax) &&
      call.result().error().size() <= kEventBytesMax;
  return within_limits ? absl::OkStatus()
                       : Invalid("the agent's request exceeds the size limits");
}

void DropLevel10Fields(Poll& poll) {
  poll.clear_volumes();
  if (!poll.facts().has_mesh()) return;
  poll.mutable_facts()->mutable_mesh()->clear_faults();
  poll.mutable_facts()->mutable_mesh()->clear_reach();
  poll.mutable_facts()->mutable_mesh()->clear_is_probing();
}

}  // namespace

JobService::JobService(server::NodeHandle* node, server::KvService* keys,
                       server::AccessOptions access)
    : node_(node),
      keys_(keys),
      access_(access),
      leader_(node),
      agent_endpoint_(node, &leader_),
      reports_(node),
      lookups_(node, keys),
      ingress_(node),
      hold_(node),
      waiters_(node) {
  node->leader_calls().Handle(
      server::LeaderCall::kJobs,
      [this](const server::LeaderCall& call, server::ProposeDone done) {
        agent_endpoint_.Serve(call.jobs(), std::move(done));
      });
  node->WatchRows(
      std::string(kRowPrefix),
      [this](raft::LogIndex index, absl::Span<const fsm::RowChange> changes) {
        OnRows(index, changes);
      });
  node->WatchState([this] {
    leader_.OnStateMoved();
    agent_endpoint_.OnStateMoved();
  });
}

const JobTables& JobService::tables() const { return JobTablesOf(*node_); }

void JobService::OnRows(raft::LogIndex index,
                        absl::Span<const fsm::RowChange> changes) {
  leader_.OnRowsChanged();
  for (const fsm::RowChange& change : changes) {
    waiters_.OnChange(index, change);
    if (waiters_.size() == 0 && !agent_endpoint_.has_polls()) continue;
    const ChangedRow row = Describe(tables(), change);
    if (waiters_.size() > 0) waiters_.WakeAllOf(row);
    agent_endpoint_.OnHostChanged(row.host_id);
  }
}

// Checks that the cluster supports `feature`. A server that has not caught up
// cannot know the cluster's feature level.
absl::Status JobService::CheckKnows(fsm::Feature feature) const {
  if (absl::Status serving = node_->CheckServing(); !serving.ok()) {
    return serving;
  }
  if (node_->state().Has(feature)) return absl::OkStatus();
  if (!node_->state().cluster().has_value()) {
    return MakeError(ErrorCode::kNoLeader,
                     "this server has not heard from a leader yet");
  }
  return MakeError(
      ErrorCode::kConfigMismatch,
      absl::StrCat("jobs need feature level ", static_cast<uint32_t>(feature),
                   ", the cluster is at ", node_->state().feature_level(),
                   ": upgrade all servers"));
}

absl::Status JobService::CheckZone(const Job& job) const {
  const std::string& zone = job.periodic().time_zone();
  const env::Clock& clock = *node_->env().clock;
  if (zone.empty() || clock.ZoneOffset(zone, clock.WallNow()).has_value()) {
    return absl::OkStatus();
  }
  return Invalid(absl::StrCat(
      "Invalid time zone \"", zone,
      "\": use a name such as \"Europe/Berlin\", and make sure that the "
      "package tzdata is installed before the servers start. On Debian 13, "
      "names such as \"US/Eastern\" need tzdata-legacy"));
}

bool JobService::DropUnsupported(Job& job) const {
  const fsm::ClusterState& state = node_->KnownState();
  return state.cluster().has_value() && !state.Has(fsm::Feature::kContainers) &&
         DropWhatLevel7Ignores(job);
}

absl::Status JobService::CheckSupports(Job job) const {
  const fsm::ClusterState& state = node_->KnownState();
  if (!state.cluster().has_value() || state.Has(fsm::Feature::kDataSafety)) {
    return absl::OkStatus();
  }
  DropUnsupported(job);
  return CheckJob(job, state.feature_level());
}

absl::Status JobService::CheckMaySubmit(const server::Caller& caller,
                                        const Job& job) const {
  Command command;
  *command.mutable_job_register()->mutable_job() = job;
  return AuthorizeJobCommand(node_->state(), access_, caller, command);
}

int64_t JobService::NextLaunch(const Job& job) const {
  return LaunchAfter(job, WallMs(*node_), *node_->env().clock);
}

int64_t JobService::NowUnixMs() const { return WallMs(*node_); }

void JobService::Change(const server::Caller& caller, Command command,
                        server::Reply<Outcome> reply) {
  hold_.Run<Outcome>(
      [this, caller,
       request = std::move(command)](server::Reply<Outcome> done) {
        Command change = request;
        // Older servers accept this setting and drop it.
        if (change.has_pool_put() &&
            !node_->state().Has(fsm::Feature::kRegions)) {
          change.mutable_pool_put()->clear_node_identity_ttl_ns();
        }
        absl::Status status = CheckKnows(FeatureOf(change));
        status.Update(CheckChange(node_->state(), change));
        status.Update(
            AuthorizeJobCommand(node_->state(), access_, caller, change));
        status.Update(CheckZone(change.job_register().job()));
        if (status.ok() && change.volume().has_repository_put()) {
          auto& repository = *change.mutable_volume()->mutable_repository_put();
          status = CheckOwnPassphrase(node_, repository);
          if (status.ok()) status = SealSecrets(node_, repository);
        }
        if (!status.ok()) return node_->Refuse(status, std::move(done));
        ProposeJobs(*node_, caller, std::move(change), std::move(done));
      },
      std::move(reply));
}

void JobService::Await(JobTopic topic, uint64_t after, Duration wait,
                       bool stale, server::Reply<uint64_t> reply) {
  waiters_.Await(std::move(topic), {after, std::min(wait, kWaitMax), stale},
                 std::move(reply));
}

void JobService::DryRun(Job job, server::Reply<DryRunResult> reply) {
  JobRegister request;
  *request.mutable_job() = std::move(job);
  hold_.Read([this, request = std::move(request),
              reply = std::move(reply)](absl::Status status) mutable {
    if (status.ok())
      status = CheckRegister(tables(), request, node_->state().feature_level());
    if (status.ok()) status = CheckZone(request.job());
    if (!status.ok()) return reply(std::move(status));
    reply(jobs::DryRun(tables(), request.job(), WallMs(*node_),
                       node_->state().feature_level()));
  });
}

template <typename Answer>
void JobService::AskLeader(const LeaderCall& call,
                           server::Reply<Answer> reply) {
  if (absl::Status status = CheckKnows(fsm::Feature::kJobs); !status.ok()) {
    return node_->Refuse(std::move(status), std::move(reply));
  }
  server::LeaderCall wrapped;
  wrapped.set_jobs(call.SerializeAsString());
  node_->AskLeader(
      wrapped.SerializeAsString(),
      [reply = std::move(reply)](const absl::StatusOr<std::string>& bytes,
                                 raft::LogIndex /*index*/) mutable {
        if (!bytes.ok()) return reply(bytes.status());
        Answer answer;
        if (answer.ParseFromString(*bytes)) return reply(std::move(answer));
        reply(absl::InternalError("cannot parse the leader's response"));
      });
}

template <typename Answer>
void JobService::AskAnyLeader(LeaderCall call, server::Reply<Answer> reply) {
  hold_.Run<Answer>(
      [this, call = std::move(call)](server::Reply<Answer> done) {
        const bool may_repeat = call.collect() ||
                                call.agent_request().has_log() ||
                                call.agent_request().has_inspect();
        AskLeader<Answer>(call, [may_repeat, done = std::move(done)](
                                    absl::StatusOr<Answer> answer) mutable {
          if (may_repeat && !answer.ok() &&
              CodeOf(answer.status()) == ErrorCode::kTimeout) {
            answer =
                MakeError(ErrorCode::kNoLeader, "the leader is not responding");
          }
          done(std::move(answer));
        });
      },
      std::move(reply));
}

void JobService::Send(AgentRequest agent_request,
                      server::Reply<AgentRequestResult> reply) {
  if (absl::Status status = ValidateAgentRequest(agent_request); !status.ok()) {
    return node_->Refuse(std::move(status), std::move(reply));
  }
  if (agent_request.has_inspect() &&
      node_->KnownState().cluster().has_value() &&
      !node_->KnownState().Has(fsm::Feature::kOperations)) {
    return node_->Refuse(
        MakeError(ErrorCode::kConfigMismatch,
                  "files and usage need feature level 9: upgrade all servers"),
        std::move(reply));
  }
  LeaderCall call;
  *call.mutable_agent_request() = std::move(agent_request);
  AskAnyLeader<AgentRequestResult>(
      std::move(call), [reply = std::move(reply)](
                           absl::StatusOr<AgentRequestResult> result) mutable {
        if (!result.ok() || result->error_code().empty()) {
          return reply(std::move(result));
        }
        const auto code = ErrorCodeFromName(result->error_code());
        reply(MakeError(code.value_or(ErrorCode::kInternal), result->error()));
      });
}

std::vector<FullDisk> JobService::KnownFullDisks() const {
  if (!leader_.IsLeader()) return {};
  return agent_endpoint_.usage().FullDisks(tables(), node_->env().clock->Now());
}

void JobService::CollectGarbage(absl::AnyInvocable<void(absl::Status)> done) {
  CollectBlobs(*node_);
  LeaderCall call;
  call.set_collect(true);
  AskAnyLeader<Work>(
      std::move(call),
      [done = std::move(done)](const absl::StatusOr<Work>& begun) mutable {
        done(begun.status());
      });
}

void JobService::Serve(const server::Caller& caller, AgentCall call,
                       server::Reply<Work> reply) {
  // Unknown fields from a newer agent must not reach the Raft log.
  call.DiscardUnknownFields();
  if (call.has_poll() && !node_->state().Has(fsm::Feature::kOperations))
    call.mutable_poll()->clear_usage();
  if (call.has_poll() && !node_->state().Has(fsm::Feature::kDataSafety))
    DropLevel10Fields(*call.mutable_poll());
  absl::Status status = ending_ ? Stopping() : CheckCall(call);
  if (!status.ok()) return node_->Refuse(std::move(status), std::move(reply));
  call.set_secret(server::HashToken(call.secret()));
  if (call.has_reports() || call.has_volume_report())
    return Report(std::move(call), std::move(reply));
  if (call.has_lookup())
    return lookups_.Serve(std::move(call), std::move(reply));
  if (call.has_ingress()) return ingress_.Serve(call, std::move(reply));
  if (call.has_blob_read()) {
    return ServeBlobRead(node_, keys_, std::move(call), std::move(reply));
  }
  LeaderCall asked;
  asked.set_may_join(caller.agent != server::Caller::Agent::kHost);
  if (const fsm::Token* token =
          node_->state().Get<fsm::TokenState>().FindByHash(caller.token_hash))
    asked.set_bound_pool(token->node_pool());
  if (call.poll().of_server() && caller.identity == server::Caller().identity) {
    asked.set_server_address(node_->api_address());
  }
  *asked.mutable_agent() = std::move(call);
  if (!asked.agent().has_poll()) return AskLeader(asked, std::move(reply));
  if (node_->state().Has(fsm::Feature::kContainers))
    return Poll(asked, std::move(reply));
  // The leader's build may refuse newer facts. Drop them only if it does,
  // because this server may just lag behind a cluster whose jobs rely on them.
  Poll(asked, [this, asked,
               reply = std::move(reply)](absl::StatusOr<Work> work) mutable {
    if (work.ok() || CodeOf(work.status()) != ErrorCode::kConfigMismatch)
      return reply(std::move(work));
    DropLevel8Facts(asked.mutable_agent()->mutable_poll()->mutable_facts());
    Poll(asked, std::move(reply));
  });
}

// On a follower, polls may use only part of the forwarding capacity, so that
// writes can still reach the leader.
void JobService::Poll(const LeaderCall& call, server::Reply<Work> reply) {
  const size_t polls_max = leader_.IsLeader()
                               ? 2 * kHostsMax
                               : node_->options().limits.forwards * 3 / 4;
  if (polls_.size() >= polls_max) {
    return node_->Refuse(
        MakeError(ErrorCode::kRateLimited,
                  "too many agent polls are waiting at this server"),
        std::move(reply));
  }
  const uint64_t number = ++poll_numbers_;
  polls_[number] = std::move(reply);
  AskLeader<Work>(call, [this, number](absl::StatusOr<Work> work) {
    if (auto poll = polls_.extract(number)) poll.mapped()(std::move(work));
  });
}

// A lagging server may not know a new node yet. It rejects the report, and the
// agent retries.
void JobService::Report(AgentCall call, server::Reply<Work> reply) {
  const Host* host = tables().FindHostBySecret(call.secret());
  if (host == nullptr || host->id() != call.host_id()) {
    return node_->Refuse(
        MakeError(ErrorCode::kPermissionDenied,
                  "this server does not know a node with this ID and secret"),
        std::move(reply));
  }
  if (call.has_volume_report()) {
    Command command;
    VolumeReport& report = *command.mutable_volume()->mutable_report() =
        call.volume_report();
    report.set_host_id(call.host_id());
    for (VolumeResult& result : *report.mutable_results())
      WarnOfSkippedHooks(tables(), result);
    return ProposeJobs(*node_, {.identity = "system"}, std::move(command),
                       [reply = std::move(reply)](const auto& outcome) mutable {
                         outcome.ok() ? reply(Work()) : reply(outcome.status());
                       });
  }
  for (jobs::Report& report : *call.mutable_reports()->mutable_reports()) {
    report.set_host_id(call.host_id());
  }
  reports_.Add(std::move(*call.mutable_reports()),
               [reply = std::move(reply)](absl::Status status) mutable {
                 status.ok() ? reply(Work()) : reply(std::move(status));
               });
}

// As in Nomad, only the leader exports these metrics, so that summing over
// servers gives correct totals.
void JobService::Collect(Metrics* metrics) {
  ingress_.CollectTraffic(metrics);
  if (!leader_.IsLeader()) return;
  CollectJobMetrics(tables(), metrics);
  ingress_.Collect(metrics);
  agent_endpoint_.usage().Collect(tables(), node_->env().clock->Now(), metrics);
}

void JobService::EndWaits() {
  ending_ = true;
  hold_.End();
  waiters_.End();
  ingress_.EndWaits();
  for (auto& [number, reply] : std::exchange(polls_, {})) reply(Stopping());
}

}  // namespace jaco::jobs
