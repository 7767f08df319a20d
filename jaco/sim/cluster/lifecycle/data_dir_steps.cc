#include "jaco/sim/cluster/lifecycle/data_dir_steps.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/lifecycle/drill_formation.h"
#include "jaco/sim/cluster/lifecycle/drill_members.h"
#include "jaco/sim/env/sim_file_system.h"
#include "jaco/storage/atomic_file.h"
#include "jaco/storage/log_format.h"
#include "jaco/storage/state_store.h"

namespace jaco::sim {
namespace {

// The time from a start to the first scrub and comparison of digests.
constexpr Duration kFirstIntegrityCheck = Seconds(30);

// Grows the cluster to three servers, and turns a follower off. Returns the
// follower, or kWorld if the run must end.
NodeNumber StopOneFollower(DrillContext& drill, DrillCluster& cluster) {
  while (cluster.servers.size() < 3) AddServer(drill, cluster);
  if (!AwaitQuiet(drill, cluster)) return kWorld;
  ServerList followers = cluster.servers;
  std::erase(followers, LeaderOf(drill, cluster));
  const NodeNumber number = drill.client.Pick(followers);
  drill.site.TurnOff(number);
  return drill.site.ok() ? number : kWorld;
}

void AwaitMention(DrillContext& drill, NodeNumber server,
                  const std::string& target, const std::string& text) {
  drill.site.Repeat(absl::StrCat(target, " reports ", text), [&] {
    return absl::StrContains(drill.client.Http(server, {.target = target}).body,
                             text);
  });
}

void CopyDataFiles(SimFileSystem& from, SimFileSystem& to,
                   const std::string& directory) {
  JACO_CHECK(storage::MakeDirectory(to, directory).ok());
  const std::vector<std::string> names = from.List(directory).value();
  for (const std::string& name : names) {
    const std::string path = absl::StrCat(directory, "/", name);
    if (from.HasFile(path)) {
      JACO_CHECK(
          storage::ReplaceFile(to, directory, name, from.Contents(path)).ok());
    } else {
      CopyDataFiles(from, to, path);
    }
  }
}

// Stores `state` without its first token. All checksums are valid afterwards.
void StoreWithoutOneToken(const fsm::ClusterState& state,
                          SimFileSystem& files) {
  const auto store = storage::OpenRocksDbStateStore(
      files, absl::StrCat(SiteServer::kDataDirectory, "/state"));
  if (!store.ok()) return;
  const auto stored = (*store)->Load();
  if (!stored.ok()) return;
  const auto rows = state.TakeRows()();
  std::vector<storage::RowChange> changes;
  for (const auto& [key, value] : stored->rows) changes.push_back({.key = key});
  int tokens = 0;
  for (const auto& [key, value] : rows) {
    if (!key.starts_with("t/") || ++tokens > 1) changes.push_back({key, value});
  }
  JACO_CHECK((*store)->Write(changes, state.applied()).ok());
  JACO_CHECK((*store)->Flush().ok());
}

}  // namespace

void CorruptRaftFile(DrillContext& drill, DrillCluster& cluster) {
  DrillSite& site = drill.site;
  const NodeNumber number = drill.client.Pick(cluster.servers);
  SiteServer& node = site.at(number);
  AwaitQuiet(drill, cluster);
  site.TurnOff(number);
  site.TurnOn(number);
  site.Sleep(kFirstIntegrityCheck - Seconds(2));
  if (!site.ok()) return;

  const bool in_log = drill.prng.Chance(2, 3);
  const std::string directory =
      absl::StrCat(SiteServer::kDataDirectory, in_log ? "/raft" : "/snapshots");
  SimFileSystem& files = node.computer().files();
  auto names = files.List(directory).value_or(std::vector<std::string>());
  std::erase_if(names, [&](const std::string& name) {
    return !name.ends_with(in_log ? ".log" : ".snapshot");
  });
  if (names.empty()) return;
  const std::string path =
      absl::StrCat(directory, "/", std::ranges::max(names));
  site.Narrate(absl::StrCat("corrupt ", path, " on ", node.name()));
  node.DiscardRecording();
  files.FlipBit(path, storage::kSegmentHeaderBytes + drill.prng.Below(4), 0);
  site.Sleep(Seconds(8));
  AwaitMention(drill, number, "/v1/cluster/overview", "corruption_repaired");
  // A single server could not start if the corruption were still there.
  site.Crash(number, StopKind::kPowerLoss, Milliseconds(10));
}

void DivergeClusterState(DrillContext& drill, DrillCluster& cluster) {
  if (!cluster.setup.rocksdb) return CorruptRaftFile(drill, cluster);
  const NodeNumber number = StopOneFollower(drill, cluster);
  if (number == kWorld) return;
  DrillSite& site = drill.site;
  SiteServer& node = site.at(number);
  site.Narrate("delete a token from the state store of " + node.name());
  StoreWithoutOneToken(site.at(LeaderOf(drill, cluster)).server().state(),
                       node.computer().files());
  // The site compares the states within a group.
  node.setup().group = drill.NextNumber();
  node.Start();
  if (!AwaitQuiet(drill, cluster)) return;
  // There may be no token, or the server may have preferred a snapshot.
  const bool differs =
      std::ranges::any_of(cluster.servers, [&](NodeNumber other) {
        return site.at(other).server().state().digest() !=
               node.server().state().digest();
      });
  if (differs) {
    site.RunFor(kFirstIntegrityCheck * 2, [&] { return !node.up(); });
    drill.Expect(absl::IsDataLoss(node.failure()), "state_digest", node.name(),
                 " has not noticed that its state differs");
  }
  node.setup().group = cluster.setup.group;
  site.TurnOn(number);
}

void CloneDataDirectory(DrillContext& drill, DrillCluster& cluster) {
  const NodeNumber number = StopOneFollower(drill, cluster);
  if (number == kWorld) return;
  DrillSite& site = drill.site;
  SiteServer& original = site.at(number);
  const NodeNumber second = site.Allocate(original.setup());
  SiteServer& clone = site.at(second);
  site.Narrate(
      absl::StrCat("start ", clone.name(), " as a clone of ", original.name()));
  CopyDataFiles(original.computer().files(), clone.computer().files(),
                SiteServer::kDataDirectory);
  site.TurnOn(number);
  if (!AwaitQuiet(drill, cluster)) return;
  const NodeNumber leader = LeaderOf(drill, cluster);
  if (leader != number) {
    site.TurnOn(second);
    AwaitMention(drill, leader, "/v1/cluster/status",
                 "two servers run as " + original.name());
    AwaitMention(drill, second, "/v1/cluster/status", "is a clone");
    // The original must still be the member.
    AwaitQuiet(drill, cluster);
  }
  site.Release(second);
  // The cluster counts as unhealthy until the conflict is this old.
  site.Sleep(Seconds(32));
}

}  // namespace jaco::sim
