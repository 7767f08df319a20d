#include "jaco/sim/cluster/members/leaks.h"

#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/app/server_app.h"
#include "jaco/base/metrics.h"
#include "jaco/sim/cluster/world/profile.h"

namespace jaco::sim {
namespace {

// RocksDB and a reader of values may each keep a file open.
constexpr int kHandlesPerFileMax = 2;

// A server keeps the files of a snapshot transfer in case that it resumes.
constexpr Duration kIdleExportKept = Seconds(80);

void AddHeldResources(World& world, SimNode& node,
                      std::set<std::string>& held) {
  const auto add = [&](const auto&... words) {
    held.insert(absl::StrCat("node ", node.number(), " ", words...));
  };
  if (node.server()->raft()->waiting() > 0) add("has pending requests");
  // The other clients of keys watch until the run ends.
  const bool watches_end =
      !world.options().keys || key_api::IsEnabled(world.options());
  Metrics metrics;
  node.app()->Collect(&metrics);
  for (const Metric& metric : metrics) {
    const bool is_work =
        absl::c_linear_search(kWorkGauges, metric.name) ||
        (watches_end && metric.name.starts_with("etcd_debugging_mvcc_watch"));
    if (is_work && metric.value != 0) add("has a ", metric.name, " above 0");
  }
  // Frequent comparisons of digests overlap.
  const size_t timers_max =
      kIdleTimersMax * (world.options().integrity ? 3 : 1);
  if (world.queue().PendingOf(node.hardware().loop.owner()) > timers_max)
    add("has more than ", timers_max, " timers");
  std::map<std::string, int> handles;
  for (const auto& [path, is_deleted] : node.disk().OpenFiles()) {
    // A known issue: a server that joins again keeps its former log open.
    if (world.options().walk && absl::StrContains(path, "/raft/")) continue;
    if (is_deleted) add("keeps the deleted ", path, " open");
    if (++handles[path] > kHandlesPerFileMax)
      add("has opened ", path, " several times");
  }
}

// A server that has left keeps its counts as they were.
std::set<std::string> HeldResources(World& world, NodeNumber leader) {
  std::set<std::string> held;
  for (const raft::NodeId id :
       world.node(leader).server()->raft()->configuration().Members())
    AddHeldResources(world, world.node(world.NumberOf(id)), held);
  return held;
}

}  // namespace

bool AwaitNoLeaks(Runner& runner, World& world) {
  std::optional<std::set<std::string>> leaks;
  const auto find_leak = [&](bool spares_exports) -> std::string {
    if (world.Leader() == kWorld) return "there is no leader";
    const std::set<std::string> held = HeldResources(world, world.Leader());
    // Background work may take more in the meantime.
    if (!leaks.has_value()) leaks = held;
    std::erase_if(*leaks,
                  [&](const std::string& one) { return !held.contains(one); });
    for (const std::string& one : *leaks) {
      if (!spares_exports || !absl::StrContains(one, "/keys/")) return one;
    }
    return "";
  };
  const auto await = [&](Duration time, bool spares_exports) {
    return PollUntil(runner, world, time, Milliseconds(50),
                     "servers return their resources",
                     [&] { return find_leak(spares_exports); });
  };
  return await(world.options().liveness_time, true) &&
         await(kIdleExportKept, false);
}

}  // namespace jaco::sim
