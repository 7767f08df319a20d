#include "jaco/regions/multiregion/rollout_coordinator.h"

#include <utility>

#include "jaco/jobs/service/job_log.h"

namespace jaco::regions {
namespace {

constexpr char kProgressCall[] = "multiregion_progress";
constexpr Duration kRolloutTick = Milliseconds(200);
constexpr Duration kProgressPause = Milliseconds(300);
constexpr Duration kProgressTimeout = Seconds(5);
// A submission reaches one region after the other. For this long, a region that
// lacks the version is not reported as a problem.
constexpr Duration kArrivalTime = Seconds(5);

}  // namespace

RolloutCoordinator::RolloutCoordinator(server::NodeHandle* node,
                                       RegionCalls* calls)
    : node_(node),
      calls_(calls),
      task_(node, kRolloutTick, [this] { return Look(); }) {
  calls->Handle(kProgressCall, [this](const Region&, absl::string_view payload,
                                      RegionCalls::Reply reply) {
    ServeProgress(payload, std::move(reply));
  });
  node->WatchState([this] { OnStateMoved(); });
}

// The read makes a region without a quorum count as unreachable.
void RolloutCoordinator::ServeProgress(absl::string_view payload,
                                       RegionCalls::Reply reply) {
  ProgressCall call;
  if (absl::Status status = ParsePayload(payload, &call); !status.ok())
    return reply(std::move(status));
  node_->ReadSoon([this, call = std::move(call),
                   reply = std::move(reply)](absl::Status read) mutable {
    if (!read.ok()) return reply(std::move(read));
    ProgressList list;
    for (const std::string& id : call.job_ids())
      *list.add_jobs() = ProgressOfJob(jobs::JobTablesOf(*node_), id);
    reply(list.SerializeAsString());
  });
}

void RolloutCoordinator::OnStateMoved() {
  if (!task_.IsLeader() || ticking_in_ == node_->raft()->term() ||
      jobs::JobTablesOf(*node_).index().regional.empty())
    return;
  ticking_in_ = node_->raft()->term();
  task_.Wake();
}

// Returns true to run again after one tick.
bool RolloutCoordinator::Look() {
  const jobs::JobTables& tables = jobs::JobTablesOf(*node_);
  if (task_.TakeNewLeadership()) {
    for (auto& [name, peer] : peers_) peer.views.clear();
  }
  if (tables.index().regional.empty()) {
    std::erase_if(peers_,
                  [](const auto& peer) { return !peer.second.is_being_asked; });
    ticking_in_.reset();
    return false;
  }
  if (!task_.IsSettled()) return true;
  std::map<std::string, std::vector<Question>> questions;
  for (const auto& [version_index, deployment] : tables.index().regional) {
    const jobs::Job& job = tables.FindVersion(version_index)->job();
    const jobs::RegionRollout& rollout = tables.FindJob(job.id())->rollout();
    Advance(job, *deployment, rollout.id());
    for (const std::string& name : rollout.regions()) {
      if (name != job.region())
        questions[name].push_back({job.id(), job.region(), rollout});
    }
  }
  for (auto& [name, list] : questions) Ask(name, std::move(list));
  return true;
}

void RolloutCoordinator::Advance(const jobs::Job& job,
                                 const jobs::Deployment& deployment,
                                 uint64_t rollout_id) {
  const int64_t age_ms = jobs::WallMs(*node_) - deployment.create_unix_ms();
  const bool is_arriving = age_ms >= 0 && age_ms < kArrivalTime.milliseconds();
  std::vector<PeerView> views;
  for (const auto& region : job.multiregion().regions()) {
    const auto& known = peers_[region.name()].views;
    const auto view = known.find(rollout_id);
    views.push_back(view == known.end() ? PeerView() : view->second);
    if (is_arriving && views.back().kind == PeerView::Kind::kBehind)
      views.back() = {};
  }
  std::optional<jobs::RegionStep> step = NextRegionStep(job, deployment, views);
  if (!step) return;
  jobs::Command command;
  *command.mutable_region_step() = *std::move(step);
  task_.Propose(jobs::ForLog(*node_, std::move(command)));
}

void RolloutCoordinator::Ask(const std::string& region,
                             std::vector<Question> questions) {
  Peer& peer = peers_[region];
  if (peer.is_being_asked || node_->env().clock->Now() < peer.next_call) return;
  peer.is_being_asked = true;
  ProgressCall call;
  for (const Question& one : questions) call.add_job_ids(one.job_id);
  calls_->Call(region, kProgressCall, call.SerializeAsString(),
               kProgressTimeout,
               [this, region, questions = std::move(questions)](
                   const absl::StatusOr<std::string>& response) {
                 TakeResponse(peers_[region], questions, response);
               });
}

void RolloutCoordinator::TakeResponse(
    Peer& peer, const std::vector<Question>& questions,
    const absl::StatusOr<std::string>& response) {
  ProgressList list;
  const bool responded = response.ok() && ParsePayload(*response, &list).ok() &&
                         list.jobs_size() == std::ssize(questions);
  peer = {.next_call = node_->env().clock->Now() + kProgressPause};
  int position = 0;
  for (const Question& one : questions) {
    peer.views[one.rollout.id()] =
        responded ? ViewOfPeer(one.rollout, one.own_name, list.jobs(position++))
                  : PeerView{PeerView::Kind::kUnreachable};
  }
  task_.Wake();
}

}  // namespace jaco::regions
