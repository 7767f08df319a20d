#include "jaco/ops/overview/overview_service.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "jaco/auth/token/token_state.h"
#include "jaco/kv/alarm/alarm_state.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/ops/overview/region_problems.h"
#include "jaco/server/leader_call.pb.h"
#include "jaco/variables/variable_state.h"

namespace jaco::server {
namespace {

constexpr Duration kProbeTimeout = Seconds(1);

void AddToReply(const Problem& problem, VitalsReply& reply) {
  VitalsReply::Problem& one = *reply.add_problems();
  one.set_is_broken(problem.severity == Problem::Severity::kBroken);
  one.set_code(problem.code);
  one.set_what(problem.what);
  one.set_next(problem.next);
  one.set_link(problem.link);
  one.set_name_space(problem.name_space);
}

std::vector<Problem> ProblemsIn(const VitalsReply& reply) {
  std::vector<Problem> problems;
  problems.reserve(reply.problems_size());
  for (const VitalsReply::Problem& one : reply.problems()) {
    problems.push_back({.severity = one.is_broken()
                                        ? Problem::Severity::kBroken
                                        : Problem::Severity::kWarning,
                        .code = one.code(),
                        .what = one.what(),
                        .next = one.next(),
                        .link = one.link(),
                        .name_space = one.name_space()});
  }
  return problems;
}

ServerStats VitalsOf(const VitalsReply& said, absl::Time asked,
                     absl::Duration round_trip) {
  return {.disk_bytes = said.disk_bytes(),
          .disk_free_bytes = said.disk_free_bytes(),
          .keys_bytes = said.keys_bytes(),
          .clock_ahead = absl::FromUnixMillis(said.clock_unix_ms()) -
                         (asked + round_trip / 2),
          .round_trip = round_trip,
          .certificate_end =
              said.certificate_end_unix_ms() == 0
                  ? absl::InfiniteFuture()
                  : absl::FromUnixMillis(said.certificate_end_unix_ms()),
          .repair = said.repair(),
          .corruption = {said.corruption().begin(), said.corruption().end()},
          .corruption_repaired = said.corruption_repaired(),
          .problems = ProblemsIn(said),
          .region = said.region(),
          .authority = said.authority()};
}

void FillStores(const fsm::ClusterState& state, const ReplicatedKv& keys,
                Instant now, ClusterView& view) {
  view.keys_revision = keys.counts().revision;
  view.keys_following = keys.following();
  if (keys.following()) {
    view.keys_import_idle =
        absl::Nanoseconds((now - keys.last_import_step()).nanoseconds());
  }
  view.keys_bytes = keys.space().bytes();
  view.keys_used_bytes = keys.space().used_bytes();
  view.keys_quota_bytes = keys.space().quota_bytes();
  for (const auto& [key, alarm] : state.Get<fsm::AlarmState>().alarms()) {
    view.keys_full |= alarm.type() == etcdserverpb::NOSPACE;
    view.keys_corrupt |= alarm.type() == etcdserverpb::CORRUPT;
  }
  const fsm::VariableTable& variables =
      state.Get<fsm::VariableState>().variables();
  view.variables = variables.rows().size();
  view.variables_filled = std::max(
      static_cast<double>(view.variables) / fsm::VariableState::kVariablesMax,
      static_cast<double>(variables.bytes()) / fsm::VariableState::kBytesMax);
}

// Lists the tokens that expire within a week, except those that were issued as
// short-lived.
void FillTokens(const fsm::TokenState& tokens, ClusterView& view) {
  constexpr absl::Duration kWeek = absl::Hours(7 * 24);
  for (const auto& [accessor, token] : tokens.by_accessor()) {
    const absl::Time end = absl::FromUnixMillis(token->expires_at_unix_ms());
    if (view.time < end && end < view.time + kWeek &&
        end - absl::FromUnixMillis(token->issued_at_unix_ms()) > 2 * kWeek) {
      view.tokens_ending.push_back(token->identity());
    }
  }
}

}  // namespace

OverviewService::OverviewService(const OverviewSources& parts)
    : parts_(parts),
      job_health_(
          parts.node->env().loop, parts.node->env().clock,
          [this]() -> const jobs::JobTables& {
            return parts_.job_service->tables();
          },
          [this] {
            if (awaits_sweep_) Finish();
          }) {
  parts.node->leader_calls().Handle(
      LeaderCall::kVitals, [this](const LeaderCall&, ProposeDone done) {
        TellVitals(std::move(done));
      });
}

void OverviewService::TellVitals(ProposeDone done) {
  const env::Environment& env = parts_.node->env();
  const auto facts = std::make_shared<env::HostFacts>();
  env.disk->Submit(
      env::Lane::kCompute,
      [facts, host = env.host,
       path = parts_.node->options().data_dir](env::FileSystem&) {
        if (host != nullptr) *facts = host->Facts(path);
        return absl::OkStatus();
      },
      [this, facts, done = std::move(done)](const absl::Status&) mutable {
        VitalsReply reply;
        reply.set_clock_unix_ms(
            absl::ToUnixMillis(parts_.node->env().clock->WallNow()));
        reply.set_disk_bytes(facts->storage_bytes);
        reply.set_disk_free_bytes(facts->storage_free_bytes);
        reply.set_keys_bytes(parts_.keys->space().bytes());
        const absl::Time end = parts_.certificates->CertificateExpiry();
        if (end != absl::InfiniteFuture())
          reply.set_certificate_end_unix_ms(absl::ToUnixMillis(end));
        reply.set_region(parts_.node->options().region.name);
        reply.set_authority(parts_.node->options().region.authority);
        reply.set_repair(parts_.node->Repair());
        for (const std::string& finding : parts_.integrity->Findings()) {
          reply.add_corruption(finding);
        }
        reply.set_corruption_repaired(parts_.integrity->Repaired());
        for (const Problem& problem : LocalProblems())
          AddToReply(problem, reply);
        Applied applied;
        applied.result.reply = reply.SerializeAsString();
        done(std::move(applied));
      });
}

void OverviewService::Look(Reply<ClusterView> reply) {
  replies_.push_back(std::move(reply));
  if (replies_.size() > 1) return;
  Node& node = *parts_.node;
  const bool serves = node.CheckServing().ok();
  timer_ = node.env().loop->After(serves ? kProbeTimeout : Duration(),
                                  [this] { Finish(); });
  if (!serves) return;
  awaited_ = 1;
  for (const NodeStatus& member : parts_.cluster->Status().nodes) {
    if (!member.down_for) AskForVitals(raft::NodeId(member.id));
  }
  parts_.operators->Health(
      {}, [this, round = round_](absl::StatusOr<AutopilotHealth> health) {
        if (round != round_) return;
        if (health.ok()) health_ = *std::move(health);
        OnAnswer();
      });
}

void OverviewService::AskForVitals(raft::NodeId member) {
  Node& node = *parts_.node;
  const env::Clock* clock = node.env().clock;
  ++awaited_;
  ProposeDone done = [this, clock, member, round = round_,
                      asked = clock->WallNow(), since = clock->Now()](
                         const absl::StatusOr<Applied>& answer) {
    if (round != round_) return;
    VitalsReply said;
    if (answer.ok() && answer->result.status.ok() &&
        said.ParseFromString(answer->result.reply)) {
      vitals_[member.value()] = VitalsOf(
          said, asked, absl::Nanoseconds((clock->Now() - since).nanoseconds()));
    }
    OnAnswer();
  };
  if (member == node.raft()->id()) return TellVitals(std::move(done));
  LeaderCall call;
  call.mutable_vitals();
  member == node.raft()->leader()
      ? node.replica()->Ask(call.SerializeAsString(), std::move(done))
      : node.replica()->AskFollower(member, call.SerializeAsString(),
                                    std::move(done));
}

void OverviewService::OnAnswer() {
  if (--awaited_ == 0) Finish();
}

void OverviewService::FillMembers(ClusterView& view) const {
  const raft::Raft* raft = parts_.node->raft();
  std::map<uint64_t, const ServerHealth*> healths;
  uint64_t last_index = 0;
  if (health_) {
    view.failure_tolerance = health_->failure_tolerance;
    for (const ServerHealth& server : health_->servers) {
      healths[server.id] = &server;
      last_index = std::max(last_index, server.last_index);
    }
  }
  view.member_quorum = parts_.node->options().raft.member_quorum;
  const auto& rows = parts_.node->state().nodes();
  for (NodeStatus& node : std::exchange(view.status.nodes, {})) {
    const raft::NodeId id(node.id);
    MemberView& member = view.members.emplace_back();
    member.leader = raft != nullptr && raft->leader() == id;
    member.voter = raft != nullptr && raft->configuration().IsVoter(id);
    const auto row = rows.find(node.id);
    member.learner = row != rows.end() && row->second.learner();
    if (const auto health = healths.find(node.id); health != healths.end()) {
      member.health = *health->second;
      member.lag = last_index - health->second->last_index;
    }
    if (const auto vitals = vitals_.find(node.id); vitals != vitals_.end())
      member.vitals = vitals->second;
    member.node = std::move(node);
  }
}

void OverviewService::Finish() {
  const Node& node = *parts_.node;
  node.env().loop->Cancel(std::exchange(timer_, 0));
  const jobs::HealthSummary* const summary = job_health_.Read();
  awaits_sweep_ = summary == nullptr;
  if (summary == nullptr) return;
  ClusterView view{.time = node.env().clock->WallNow(),
                   .status = parts_.cluster->Status()};
  view.api_address = node.api_address();
  FillMembers(view);
  for (const Election& election : node.elections()) {
    view.elections.push_back(
        {election.term.value(), node.NameOf(election.leader), election.time,
         absl::Nanoseconds(election.leaderless.nanoseconds())});
  }
  view.region_problems = RegionProblems(
      FederationFactsOf(node.state().Get<regions::FederationState>(),
                        *parts_.regions),
      view.members);
  FillStores(node.state(), *parts_.keys, node.env().clock->Now(), view);
  FillWorkloads(*summary, view);
  FillTokens(node.state().Get<fsm::TokenState>(), view);
  ++round_;
  health_.reset();
  vitals_.clear();
  for (auto& reply : std::exchange(replies_, {})) reply(view);
}

}  // namespace jaco::server
