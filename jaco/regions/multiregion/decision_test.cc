#include "jaco/regions/multiregion/decision.h"

#include <array>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "jaco/regions/multiregion/testing/region_rig.h"

namespace jaco::regions {
namespace {

PeerView ViewNamed(absl::string_view word) {
  if (word == "unknown") return {};
  if (word == "unreachable") return {PeerView::Kind::kUnreachable};
  if (word == "behind") return {PeerView::Kind::kBehind};
  if (word == "newer") return {PeerView::Kind::kNewer};
  if (word == "dropped") return {PeerView::Kind::kNewerWithoutThis};
  PeerView view{PeerView::Kind::kSame};
  JACO_CHECK(jobs::DeploymentStatus_Parse(
      "DEPLOYMENT_STATUS_" + absl::AsciiStrToUpper(word), &view.status));
  return view;
}

// Returns the step of region b, given the states of the regions a, b and c.
std::string StepOfSecond(const std::string& strategy,
                         const std::string& states) {
  jobs::Job job = MultiregionJob(
      "",
      strategy +
          " regions { name: 'a' } regions { name: 'b' } regions { name: 'c' }");
  job.set_region("b");
  std::vector<PeerView> views;
  for (const absl::string_view word : absl::StrSplit(states, ' '))
    views.push_back(ViewNamed(word));
  jobs::Deployment deployment;
  deployment.set_status(views[1].status);
  deployment.mutable_regional()->set_started(views[1].status !=
                                             jobs::DEPLOYMENT_STATUS_PENDING);
  const auto step = NextRegionStep(job, deployment, views);
  if (!step) return "none";
  return absl::StrCat(jobs::RegionStep::Action_Name(step->action()).substr(7),
                      step->is_stuck() ? "!" : "");
}

TEST(RegionStepTest, FollowsTheStrategy) {
  const std::string one = "max_parallel: 1";
  const std::string all = "on_failure: ON_FAILURE_FAIL_ALL";
  const std::string local = one + " on_failure: ON_FAILURE_FAIL_LOCAL";
  const std::vector<std::array<std::string, 3>> cases = {
      {"", "pending pending pending", "START"},
      {"", "pending pending unknown", "none"},
      {"", "pending pending behind", "WAIT!"},
      {"", "unreachable running running", "WAIT!"},
      {"", "running running running", "none"},
      {one, "running pending pending", "WAIT"},
      {one, "blocked pending pending", "START"},
      {"max_parallel: 2", "running pending pending", "START"},
      {"", "blocked blocked running", "WAIT"},
      {"", "successful blocked blocked", "SUCCEED"},
      {"", "blocked blocked unreachable", "WAIT!"},
      {"", "failed running unreachable", "FAIL"},
      {"", "blocked running failed", "none"},
      {"", "blocked blocked failed", "WAIT!"},
      {"", "cancelled pending pending", "CANCEL"},
      {all, "blocked blocked failed", "FAIL"},
      {local, "failed pending pending", "START"},
      {local, "failed blocked blocked", "WAIT!"},
      {"", "failed running newer", "CANCEL"},
      {"", "dropped running blocked", "STOP_JOB"},
      {"", "dropped pending pending", "CANCEL"},
  };
  for (const auto& [strategy, states, step] : cases)
    EXPECT_EQ(StepOfSecond(strategy, states), step)
        << strategy << ": " << states;
}

}  // namespace
}  // namespace jaco::regions
