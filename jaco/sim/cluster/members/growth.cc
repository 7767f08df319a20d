#include "jaco/sim/cluster/members/growth.h"

#include <limits>

#include "absl/strings/str_cat.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/raft/raft.h"
#include "jaco/server/replica/snapshots.h"
#include "jaco/sim/cluster/world/sim_node.h"
#include "jaco/sim/cluster/world/small_tables.h"

namespace jaco::sim {
namespace {

// Entries that came while a snapshot was being taken.
constexpr uint64_t kEntriesMeanwhile = 16;
// Identity, votes, marks, snapshots, what is being received, and segments that
// are about to go.
constexpr uint64_t kOtherFiles = 24;
// Tables of RocksDB and what it notes about them, also of one that was set
// aside.
constexpr uint64_t kStoreFiles = 40;

// Returns how many table files the live data of the key store can fill. Files
// that the store has leaked do not count toward its size.
uint64_t FullKeyTables(SimNode& node, const SwarmOptions& options) {
  if (!options.small_tables) return 0;
  return node.server()->keys().space().bytes() / kSmallTableBytes;
}

std::string OvergrownMember(SimNode& node, const SwarmOptions& options,
                            const GrowthLimits& limits) {
  const raft::Log& log = node.server()->raft()->log();
  const uint64_t entries = log.last().index - log.start().index;
  if (entries > limits.entries) {
    return absl::StrCat("node ", node.number(), " keeps ", entries, " entries");
  }
  const uint64_t files = node.files();
  if (files > limits.files &&
      files - limits.files > entries + FullKeyTables(node, options)) {
    return absl::StrCat("node ", node.number(), " keeps ", files, " files for ",
                        entries, " entries");
  }
  return "";
}

}  // namespace

GrowthLimits GrowthLimitsOf(const SwarmOptions& options) {
  return {.entries =
              options.snapshot_entries +
              server::Snapshots::kTrailingForLive * options.snapshot_trailing +
              kEntriesMeanwhile,
          // Each segment of the log has an entry at least. Whoever joined again
          // keeps what it had before.
          .files = options.walk
                       ? std::numeric_limits<uint64_t>::max()
                       : kOtherFiles + (options.rocksdb ? kStoreFiles : 0)};
}

std::string Overgrown(World& world, const GrowthLimits& limits) {
  const NodeNumber leader = world.Leader();
  if (leader == kWorld) return "";
  const raft::Configuration& members =
      world.node(leader).server()->raft()->configuration();
  for (NodeNumber i = 1; i <= world.servers(); ++i) {
    SimNode& node = world.node(i);
    const bool runs = node.up() && node.server()->raft() != nullptr;
    if (!runs || !members.Contains(world.IdOf(i))) continue;
    if (std::string what = OvergrownMember(node, world.options(), limits);
        !what.empty()) {
      return what;
    }
  }
  return "";
}

std::string WithoutStore(World& world) {
  for (NodeNumber i = 1; i <= world.servers(); ++i) {
    SimNode& node = world.node(i);
    const bool runs = node.up() && node.server()->raft() != nullptr;
    if (!runs || node.server()->lifecycle() != server::Lifecycle::kMember) {
      continue;
    }
    const std::string current =
        absl::StrCat(SimNode::kDataDirectory, "/state/CURRENT");
    if (!node.disk().HasFile(current)) {
      return absl::StrCat("node ", i, " has no state store");
    }
  }
  return "";
}

}  // namespace jaco::sim
