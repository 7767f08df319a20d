// Runs submissions, decisions, state machines and schedulers of four regions in
// random order, with partitions, lost responses, stale views and failures.

#include <algorithm>
#include <array>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "gtest/gtest.h"
#include "jaco/base/error.h"
#include "jaco/base/prng.h"
#include "jaco/regions/multiregion/decision.h"
#include "jaco/regions/multiregion/submission.h"
#include "jaco/regions/multiregion/testing/region_rig.h"

namespace jaco::regions {
namespace {

constexpr size_t kModelRegions = 4;

std::string ModelName(size_t region) { return absl::StrCat("r", region); }
size_t ModelIndex(const std::string& name) {
  return static_cast<size_t>(name[1] - '0');
}

class RolloutModel {
 public:
  explicit RolloutModel(uint64_t seed) : prng_(seed) {}

  void RunWithFaults(std::map<std::string, int>& seen) {
    Submit();
    for (int i = 0; i < 500; ++i) {
      TakeAnyStep();
      Check();
      for (const RegionRig& rig : rigs_) ++seen[rig.Status()];
    }
    Heal();
    // What is still active must say that it needs an operator.
    for (const RegionRig& rig : rigs_) {
      if (rig.OfRollout() == nullptr || !IsActive(*rig.OfRollout())) continue;
      EXPECT_TRUE(rig.OfRollout()->regional().is_stuck())
          << rig.OfRollout()->description();
    }
  }

  // One more submission must succeed everywhere, whatever came before.
  void RunWithoutFaults() {
    for (size_t region = 0; region < kModelRegions; ++region)
      Submit({region, (region + 1) % kModelRegions}, /*waits=*/true);
    Submit({0, 1, 2, 3}, /*waits=*/true);
    // Regions 0 and 2 are dropped, and so do not know that 3 has the job again.
    Submit({0, 1, 2}, /*waits=*/true);
    Submit({1, 3}, /*waits=*/true);
    Heal();
    const jobs::Job job = Submit({2, 0}, /*waits=*/true);
    Heal();
    for (size_t region = 0; region < kModelRegions; ++region) {
      const bool is_listed = region % 2 == 0;
      EXPECT_EQ(rigs_[region].Programs(),
                is_listed ? job.groups(0).tasks(0).args(0) : "");
      EXPECT_TRUE(!is_listed || rigs_[region].Status() == "successful");
    }
    EXPECT_EQ(rigs_[0].tables.FindCurrent("a")->number(),
              rigs_[2].tables.FindCurrent("a")->number());
  }

 private:
  using Event = absl::AnyInvocable<void()>;

  void TakeAnyStep() {
    const size_t region = prng_.Below(kModelRegions);
    const uint64_t choice = prng_.Below(200);
    if (choice < 2) {
      Submit();
    } else if (choice < 4) {
      cut_off_[region] = prng_.Chance(1, 3);
    } else if (choice < 6) {
      views_[region].clear();  // A new leader.
    } else if (choice < 12) {
      if (rigs_[region].Status() == "running" && prng_.Chance(1, 2))
        JACO_CHECK(rigs_[region].Steer("fail: true").ok());
    } else if (choice < 30) {
      rigs_[region].Work();
    } else if (choice < 50) {
      AskPeers(region);
    } else if (choice < 80) {
      Decide(region);
    } else {
      DeliverOne();
    }
  }

  void Heal() {
    cut_off_ = {};
    for (int round = 0; round < 24; ++round) {
      for (size_t region = 0; region < kModelRegions; ++region) {
        AskPeers(region);
        while (!events_.empty()) DeliverOne();
        Decide(region);
        rigs_[region].Work();
        Check();
      }
    }
  }

  // Events run in any order, so a view can be older than the one it replaces.
  void DeliverOne() {
    if (events_.empty()) return;
    std::swap(events_[prng_.Below(events_.size())], events_.back());
    Event event = std::move(events_.back());
    events_.pop_back();
    event();
  }

  bool IsCut(size_t from, size_t to) const {
    return from != to && (cut_off_[from] || cut_off_[to]);
  }

  void Submit() {
    std::vector<size_t> order = {0, 1, 2, 3};
    for (size_t i = 1; i < order.size(); ++i)
      std::swap(order[i], order[prng_.Below(i + 1)]);
    order.resize(prng_.Between(2, kModelRegions));
    Submit(order, /*waits=*/false);
    if (prng_.Chance(1, 4)) Submit();
  }

  jobs::Job Submit(const std::vector<size_t>& order, bool waits) {
    std::string block = absl::StrCat("max_parallel: ", prng_.Below(3));
    absl::StrAppend(&block, " on_failure: ", prng_.Below(3));
    for (const size_t region : order)
      absl::StrAppend(&block, " regions { name: '", ModelName(region),
                      "' count: 1 }");
    jobs::JobRegister request;
    *request.mutable_job() =
        MultiregionJob(absl::StrCat("p", ++submissions_), block,
                       prng_.Chance(1, 2) ? "auto_revert: true" : "");
    submitted_[submissions_] = request.job().multiregion();
    RegisterEverywhere(ContextOf(order.back()), request, submissions_,
                       [waits](const auto& result) {
                         EXPECT_TRUE(result.ok() || !waits) << result.status();
                       });
    while (waits && !events_.empty()) DeliverOne();
    return request.job();
  }

  SubmissionContext ContextOf(size_t from) {
    SubmissionContext context{.own_region = ModelName(from)};
    for (size_t region = 0; region < kModelRegions; ++region) {
      if (region != from) context.members.insert(ModelName(region));
    }
    context.change = [this, from](const std::string& name, CopyCall call, bool,
                                  server::Reply<CopyResult> reply) {
      events_.emplace_back([this, from, to = ModelIndex(name),
                            call = std::move(call),
                            reply = std::move(reply)]() mutable {
        const absl::Status lost = MakeError(ErrorCode::kTimeout, "lost");
        if (IsCut(from, to) && prng_.Chance(1, 2)) return reply(lost);
        absl::StatusOr<CopyResult> result = ChangeCopy(to, call);
        if (IsCut(from, to)) result = lost;
        events_.emplace_back(
            [result, reply = std::move(reply)]() mutable { reply(result); });
      });
    };
    return context;
  }

  absl::StatusOr<CopyResult> ChangeCopy(size_t region, const CopyCall& call) {
    RegionRig& rig = rigs_[region];
    CopyResult result;
    if (const jobs::JobVersion* const current = rig.tables.FindCurrent("a")) {
      *result.mutable_rollout() = rig.tables.FindJob("a")->rollout();
      result.set_version_index(current->index());
      result.set_next_version_number(current->number() + 1);
      result.set_is_stopped(current->stop());
    }
    if (call.is_dry_run()) return result;
    jobs::Command command;
    if (call.has_job_stop()) {
      *command.mutable_job_stop() = call.job_stop();
    } else {
      const jobs::Job& job = call.job_register().job();
      *command.mutable_job_register() = call.job_register();
      *command.mutable_job_register()->mutable_job() =
          jobs::CopyForRegion(job, *jobs::FindRegion(job, ModelName(region)));
    }
    const auto outcome = rig.Try(command);
    if (!outcome.ok()) return outcome.status();
    return result;
  }

  void AskPeers(size_t from) {
    if (rigs_[from].tables.index().regional.empty()) return;
    const jobs::RegionRollout own = rigs_[from].tables.FindJob("a")->rollout();
    for (const std::string& name : own.regions()) {
      const size_t to = ModelIndex(name);
      if (to == from) continue;
      const PeerView view =
          IsCut(from, to) ? PeerView{PeerView::Kind::kUnreachable}
                          : ViewOfPeer(own, ModelName(from),
                                       ProgressOfJob(rigs_[to].tables, "a"));
      events_.emplace_back([this, from, to, view, id = own.id()] {
        views_[from][{id, to}] = view;
      });
    }
  }

  // The step is applied later, like one of a leader that is being replaced.
  void Decide(size_t region) {
    const jobs::JobTables& tables = rigs_[region].tables;
    if (tables.index().regional.empty()) return;
    const jobs::RegionRollout& own = tables.FindJob("a")->rollout();
    std::vector<PeerView> views;
    for (const std::string& name : own.regions())
      views.push_back(views_[region][{own.id(), ModelIndex(name)}]);
    const auto step = NextRegionStep(tables.FindCurrent("a")->job(),
                                     *rigs_[region].OfRollout(), views);
    if (!step) return;
    jobs::Command command;
    *command.mutable_region_step() = *step;
    events_.emplace_back(
        [this, region, command] { rigs_[region].Do(command); });
  }

  void Check() {
    std::map<uint64_t, uint32_t> running;
    for (size_t region = 0; region < kModelRegions; ++region) {
      const RegionRig& rig = rigs_[region];
      if (rig.OfRollout() == nullptr) continue;
      const uint64_t id = rig.tables.FindJob("a")->rollout().id();
      history_[{id, region}].insert(rig.Status());
      if (rig.Status() == "running") ++running[id];
      if (IsUnstarted(*rig.OfRollout())) {
        EXPECT_FALSE(rig.tables.IndexOfJob("a").live_by_version.contains(
            rig.OfRollout()->version_index()));
      }
    }
    for (const auto& [id, count] : running) {
      const uint32_t limit = submitted_[id].max_parallel();
      EXPECT_TRUE(limit == 0 || count <= limit) << count << " regions run";
    }
    for (const auto& [key, statuses] : history_)
      CheckAgainstPeers(key.first, statuses);
  }

  void CheckAgainstPeers(uint64_t id, const std::set<std::string>& statuses) {
    if (!statuses.contains("running")) return;
    for (const auto& region : submitted_[id].regions()) {
      const auto peer = history_.find({id, ModelIndex(region.name())});
      ASSERT_TRUE(peer != history_.end()) << "started before all had the job";
      if (!statuses.contains("successful")) continue;
      EXPECT_TRUE(peer->second.contains("blocked")) << "succeeded too early";
      EXPECT_FALSE(peer->second.contains("failed")) << "succeeded and failed";
    }
  }

  using RolloutAndRegion = std::pair<uint64_t, size_t>;

  Prng prng_;
  std::array<RegionRig, kModelRegions> rigs_;
  std::array<bool, kModelRegions> cut_off_ = {};
  std::array<std::map<RolloutAndRegion, PeerView>, kModelRegions> views_;
  std::vector<Event> events_;
  uint64_t submissions_ = 0;  // Also the ID of the last rollout.
  std::map<uint64_t, jobs::Multiregion> submitted_;
  std::map<RolloutAndRegion, std::set<std::string>> history_;
};

TEST(RolloutModelTest, KeepsItsRulesUnderFaultsAndFinishesWithoutThem) {
  std::map<std::string, int> seen;
  const auto first = static_cast<uint64_t>(GTEST_FLAG_GET(random_seed));
  for (uint64_t seed = first; seed < first + 40 && !HasFailure(); ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    RolloutModel model(seed);
    model.RunWithFaults(seen);
    model.RunWithoutFaults();
  }
  for (const char* status :
       {"pending", "running", "blocked", "successful", "failed", "cancelled"})
    EXPECT_GT(seen[status], 0) << status;
}

}  // namespace
}  // namespace jaco::regions
