#include "jaco/sim/cluster/regions/region_run.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/sim/checkers/findings.h"
#include "jaco/sim/cluster/regions/region_caller.h"
#include "jaco/sim/cluster/regions/region_clients.h"
#include "jaco/sim/cluster/regions/region_goals.h"
#include "jaco/sim/cluster/regions/region_nemesis.h"
#include "jaco/sim/cluster/regions/region_operator.h"
#include "jaco/sim/cluster/regions/region_world.h"
#include "jaco/sim/cluster/regions/rollouts.h"
#include "jaco/sim/cluster/regions/shared_objects.h"
#include "jaco/sim/cluster/regions/stolen_key.h"
#include "jaco/sim/replica/frame_text.h"
#include "jaco/sim/trace.h"

namespace jaco::sim {
namespace {

// A run with more events than this is in a loop.
constexpr uint64_t kRegionEventsMax = 20'000'000;

class RegionRun {
 public:
  RegionRun(const Scenario& scenario, Observer* observer, uint64_t last_event)
      : scenario_(scenario),
        trace_(observer),
        world_(scenario, trace_, findings_,
               std::min(last_event, kRegionEventsMax)) {
    trace_.SetFrameText(DescribeFrame);
  }

  RunResult Run();

 private:
  void ScheduleFaults();
  void At(Instant at, EventLabel label, env::Task task);
  void Operate();
  void Settle();
  void Await(absl::string_view goal, std::string (*missing)(RegionWorld&));
  void WriteEverywhere();

  const Scenario& scenario_;
  Trace trace_;
  Findings findings_;
  RegionWorld world_;
  DrillSite& site_ = world_.site();
  RegionCaller caller_{world_};
  RegionNemesis nemesis_{world_};
  SharedObjects shared_{world_, caller_};
  Rollouts rollouts_{world_, caller_};
  RegionOperator operator_{world_, caller_, nemesis_, shared_};
  // The times of the scenario count from the moment at which all regions run.
  Duration offset_;
};

RunResult RegionRun::Run() {
  operator_.FormRegions();
  // Otherwise the regions first meet during the faults.
  if (!world_.drill().prng.Chance(1, 5)) {
    operator_.Repair();
    site_.Sleep(Seconds(1));
    if (!world_.drill().prng.Chance(1, 4)) operator_.AcceptChanges();
  }
  offset_ = world_.now() - Instant();
  ScheduleFaults();
  Operate();
  Settle();
  if (trace_.events() >= kRegionEventsMax)
    findings_.Report("liveness", "the run has too many events");
  RunResult result = {.nodes = site_.ok() ? "" : world_.Describe(),
                      .calls = caller_.calls(),
                      .operations = caller_.successes(),
                      .crashes = nemesis_.crashes()};
  for (const RegionCluster& cluster : world_.regions()) {
    const DrillSite::Agreement& agreed = site_.agreement(cluster.setup.group);
    result.leaders += agreed.leaders.size();
    if (!agreed.digests.empty())
      result.committed += agreed.digests.rbegin()->first.value();
  }
  // Servers that end with their world have not crashed. Those with a recording
  // check it now.
  trace_.SetObserver(nullptr);
  for (const NodeNumber node : world_.ServersOf()) site_.TurnOff(node);
  result.violation = findings_.first();
  result.liveness =
      result.violation && result.violation->invariant == "liveness";
  result.events = trace_.events();
  result.simulated = world_.now() - Instant();
  result.hash = trace_.hash();
  return result;
}

void RegionRun::At(Instant at, EventLabel label, env::Task task) {
  if (at > Instant() + scenario_.options.fault_time) return;
  site_.queue().Schedule(at + offset_, kWorldOwner, label, std::move(task));
}

void RegionRun::ScheduleFaults() {
  const ClientKind clients = RegionClientKind(scenario_.options);
  const ClientKind outages = RegionOutageKind(scenario_.options);
  const ClientKind rollouts = RolloutClientKind(scenario_.options);
  const ClientKind shared = SharedObjectClientKind(scenario_.options);
  for (const Fault& fault : scenario_.faults) {
    At(fault.at,
       {EventKind::kFault, kWorld, fault.node,
        static_cast<uint32_t>(fault.kind)},
       [this, &fault] { nemesis_.Strike(fault); });
  }
  for (const Operation& operation : scenario_.operations) {
    if (outages.Includes(operation.what)) {
      At(operation.at, {EventKind::kClient},
         [this, &operation] { nemesis_.Strike(operation); });
    } else if (shared.Includes(operation.what)) {
      At(operation.at, {EventKind::kClient},
         [this, &operation] { shared_.Start(operation); });
    } else if (rollouts.Includes(operation.what)) {
      At(operation.at, {EventKind::kClient},
         [this, &operation] { rollouts_.Start(operation); });
    } else if (clients.Includes(operation.what)) {
      At(operation.at, {EventKind::kClient}, [this, &operation] {
        StartRegionOperation(world_, caller_, operation);
      });
    }
  }
  At(Instant() + scenario_.options.fault_time, {EventKind::kPhase},
     [this] { nemesis_.Heal(); });
}

// An operation starts late if the one before it is still in progress.
void RegionRun::Operate() {
  const ClientKind kind = RegionOperatorKind(scenario_.options);
  const Instant end = Instant() + offset_ + scenario_.options.fault_time;
  for (const Operation& operation : scenario_.operations) {
    if (!kind.Includes(operation.what)) continue;
    site_.Sleep(std::min(operation.at + offset_, end) - world_.now());
    if (!site_.ok() || world_.now() >= end) break;
    operator_.Perform(operation);
  }
  site_.Sleep(end - world_.now());
}

void RegionRun::Await(absl::string_view goal,
                      std::string (*missing)(RegionWorld&)) {
  site_.Repeat(goal, [&] {
    std::string text = missing(world_);
    const bool is_reached = text.empty();
    site_.SetLastError(std::move(text));
    return is_reached;
  });
}

void RegionRun::Settle() {
  operator_.UpgradeAll();
  Await("the regions agree on their members", MissingAgreement);
  site_.Repeat("all requests end", [this] { return caller_.idle(); });
  site_.Repeat("the operator repairs the federation", [this] {
    if (!operator_.Repair()) return false;
    const std::string missing = MissingMember(world_);
    site_.SetLastError(missing);
    return missing.empty();
  });
  site_.Repeat("the copies equal the authority's objects", [this] {
    if (!operator_.AcceptChanges()) return false;
    const std::string missing = shared_.MissingCopy();
    site_.SetLastError(missing);
    return missing.empty();
  });
  WriteEverywhere();
  rollouts_.Finish();
  shared_.ProbeRevokedTokens();
  if (world_.drill().prng.Chance(1, 8)) ActWithStolenKey(world_);
  operator_.StopOriginal();
  if (world_.has_authority() && world_.drill().prng.Chance(1, 4))
    shared_.RevokeWithFullDisks();
  Await("servers return their resources", LeakedResource);
}

void RegionRun::WriteEverywhere() {
  Prng& prng = world_.drill().prng;
  for (const RegionCluster& from : world_.regions()) {
    for (const RegionCluster& to : world_.regions()) {
      const auto write = [&] {
        RegionRequest request = DrawRegionRequest(world_, prng);
        request.entry = world_.drill().client.Pick(from.servers);
        request.region = to.name();
        MakeVariableWrite(to.name(), prng, request);
        return caller_.Call(std::move(request)).status == 200;
      };
      site_.Repeat(
          absl::StrCat("a write to ", to.name(), " through ", from.name()),
          write);
    }
  }
}

}  // namespace

std::vector<ClientKind> RegionClientKinds(const SwarmOptions& options) {
  return {RegionClientKind(options), RegionOutageKind(options),
          RegionOperatorKind(options), SharedObjectClientKind(options),
          RolloutClientKind(options)};
}

absl::Status CheckRegionScenario(const Scenario& scenario) {
  const SwarmOptions& options = scenario.options;
  if (options.regions < 2 || options.servers < options.regions) {
    return absl::InvalidArgumentError(
        "regions must be 0, 2 or 3, and each region needs a server");
  }
  if (!HasRegions(options) ||
      (options.upgrade_from != 0 && options.upgrade_from != 9)) {
    return absl::InvalidArgumentError(
        "regions cannot be combined with another workload, with changes of "
        "members, or with an upgrade from a level below 9");
  }
  for (const Fault& fault : scenario.faults) {
    if (absl::c_linear_search(kRegionFaultKinds, fault.kind)) continue;
    return absl::InvalidArgumentError(absl::StrCat(
        "worlds with regions have no fault ", FaultKindName(fault.kind)));
  }
  return absl::OkStatus();
}

RunResult RunRegions(const Scenario& scenario, Observer* observer,
                     uint64_t last_event) {
  return RegionRun(scenario, observer, last_event).Run();
}

}  // namespace jaco::sim
