#include "jaco/sim/cluster/lifecycle/site.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "jaco/base/check.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/raft/raft.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/lifecycle/site_server.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/event_queue.h"
#include "jaco/sim/env/sim_clock.h"
#include "jaco/sim/env/sim_computer.h"
#include "jaco/sim/env/stream.h"
#include "jaco/sim/swarm_options.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {
namespace {

constexpr Duration kSiteGoalTimeout = Seconds(120);
constexpr size_t kSiteEvidenceMax = 6;

SwarmOptions DrawSiteHardware(uint64_t seed) {
  Prng prng = MakeStream(seed, Stream::kLifecycle);
  SwarmOptions options;
  options.link.delay_tail = Microseconds(int64_t{20} << prng.Below(7));
  options.disk.job_tail = Microseconds(int64_t{20} << prng.Below(7));
  options.copy_on_write = prng.Chance(1, 3);
  return options;
}

}  // namespace

DrillSite::DrillSite(const Start& start, Trace& trace, Findings& findings)
    : start_(start),
      options_(start.hardware != nullptr ? *start.hardware
                                         : DrawSiteHardware(start.seed)),
      trace_(trace),
      findings_(findings),
      fabric_(queue_, trace, start.seed, options_.link) {
  for (NodeNumber number = 1; number <= kNodesMax; ++number) {
    servers_.push_back(std::make_unique<SiteServer>(*this, number));
  }
  Sleep(start.now - Instant());
}

DrillSite::~DrillSite() {
  for (const auto& node : servers_) node->Stop(StopKind::kKill);
}

NodeNumber DrillSite::Allocate(const ServerSetup& setup) {
  JACO_CHECK(setup.group != 0);
  NodeNumber number = 1;
  for (; at(number).setup().group != 0; ++number)
    JACO_CHECK(number < kNodesMax);
  at(number).setup() = setup;
  return number;
}

void DrillSite::Release(NodeNumber number) {
  at(number).setup() = {};
  if (!ok()) return;
  TurnOff(number);
  at(number).Wipe();
}

NodeNumber DrillSite::NodeAt(absl::string_view address) const {
  const absl::string_view host = address.substr(0, address.find(':'));
  for (NodeNumber number = 1; number <= kNodesMax; ++number) {
    if (servers_[number - 1]->host() == host) return number;
  }
  return kWorld;
}

void DrillSite::TurnOn(NodeNumber number) {
  turned_on_.insert(number);
  if (ok() && !at(number).up()) at(number).Start();
}

void DrillSite::TurnOff(NodeNumber number, StopKind kind) {
  turned_on_.erase(number);
  if (ok()) at(number).Stop(kind);
}

void DrillSite::Crash(NodeNumber number, StopKind kind, Duration down_for) {
  if (!ok()) return;
  at(number).Stop(kind);
  queue_.Schedule(now() + down_for, kWorldOwner,
                  {EventKind::kRestart, kWorld, number}, [this, number] {
                    if (turned_on_.contains(number)) TurnOn(number);
                  });
}

absl::Status DrillSite::TryStart(NodeNumber number) {
  if (!ok()) return absl::CancelledError("the run has ended");
  SiteServer& node = at(number);
  node.Start();
  RunFor(Seconds(5), [&node] { return !node.up(); });
  TurnOff(number);
  return node.failure();
}

void DrillSite::Step() {
  Event event;
  JACO_CHECK(queue_.Pop(&event));
  if (trace_.watched() && event.label.kind == EventKind::kFrame) {
    const auto [frame, number] = fabric_.Arriving(event.id);
    trace_.Begin(now(), event.label, number, trace_.TextOf(*frame));
  } else {
    trace_.Begin(now(), event.label);
  }
  event.task();
  event.task = nullptr;
  if (event.label.node != kWorld) AfterEvent(event.label.node);
}

void DrillSite::AfterEvent(NodeNumber number) {
  SiteServer& node = at(number);
  if (!node.up()) return;
  const std::optional<StopKind> cut_off = node.computer().cut_off();
  if (!cut_off.has_value() && node.failure().ok()) {
    CheckAgreement(node);
    if (observer_ != nullptr) observer_(node);
    return;
  }
  if (turned_on_.contains(number) &&
      !node.computer().IsExplainedByDiskFault(node.failure(),
                                              /*waits_for_space=*/false)) {
    Report("server_failed",
           absl::StrCat(node.name(), ": ", node.failure().ToString()));
  }
  Crash(number, cut_off.value_or(StopKind::kKill), Milliseconds(300));
}

void DrillSite::CheckAgreement(SiteServer& node) {
  const raft::Raft* const raft = node.server().raft();
  const fsm::ClusterState& state = node.server().state();
  if (node.id() == 0 || raft == nullptr || !state.cluster().has_value()) return;
  Agreement& agreed = agreement(node.setup().group);
  if (agreed.cluster_id.empty()) agreed.cluster_id = state.cluster()->id();
  if (agreed.cluster_id != state.cluster()->id()) {
    Report("one_cluster",
           absl::StrCat(node.name(), " is in cluster ", state.cluster()->id(),
                        ", but its group has already formed cluster ",
                        agreed.cluster_id));
  }
  if (raft->role() == raft::Role::kLeader &&
      agreed.leaders.try_emplace(raft->term(), raft->id()).first->second !=
          raft->id()) {
    Report("election_safety",
           absl::StrCat(node.name(), " is the second leader of term ",
                        raft->term().value()));
  }
  if (agreed.digests.try_emplace(state.applied(), state.digest())
          .first->second != state.digest()) {
    Report(
        "state_digest",
        absl::StrCat(node.name(), " has another state than its peers at index ",
                     state.applied().value()));
  }
}

bool DrillSite::RunFor(Duration time, absl::FunctionRef<bool()> done) {
  bool is_over = false;
  const EventId timer =
      queue_.Schedule(now() + time, kWorldOwner, {EventKind::kClient},
                      [&is_over] { is_over = true; });
  while (ok() && !is_over && !done()) Step();
  queue_.Cancel(timer);
  return done();
}

void DrillSite::Sleep(Duration time) {
  RunFor(time, [] { return false; });
}

bool DrillSite::Repeat(absl::string_view goal,
                       absl::FunctionRef<bool()> attempt) {
  const Instant deadline = now() + kSiteGoalTimeout;
  Duration pause = Milliseconds(5);
  last_error_.clear();
  while (ok() && !attempt()) {
    if (now() >= deadline)
      Report("liveness",
             absl::StrCat(
                 "not in time: ", goal,
                 last_error_.empty() ? "" : "; last error: ", last_error_));
    Sleep(pause);
    pause = std::min(pause * 3, Milliseconds(300));
  }
  return ok();
}

void DrillSite::Leap(Duration time) {
  for (const NodeNumber number : turned_on_) queue_.Pause(number);
  Sleep(time);
  for (const NodeNumber number : turned_on_) queue_.Resume(number);
}

bool DrillSite::ok() const {
  return !findings_.first().has_value() && trace_.events() < start_.last_event;
}

void DrillSite::Report(absl::string_view invariant, std::string detail) {
  if (!ok()) return;
  if (!steps_.empty())
    absl::StrAppend(&detail, "; last step: ", steps_.back().text);
  findings_.Report(invariant, std::move(detail), steps_);
}

void DrillSite::Narrate(std::string text) {
  if (!ok()) return;
  trace_.Show({EventKind::kPhase}, text);
  if (steps_.size() == kSiteEvidenceMax) steps_.erase(steps_.begin());
  steps_.push_back({"drill", now(), now(), std::move(text)});
}

absl::Time DrillSite::WallNow() const {
  return SimClock::WallOrigin() +
         absl::Nanoseconds((now() + skipped()).nanoseconds());
}

}  // namespace jaco::sim
