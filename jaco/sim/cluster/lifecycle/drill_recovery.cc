#include "jaco/sim/cluster/lifecycle/drill_recovery.h"

#include <iterator>
#include <map>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/state_resources.h"
#include "jaco/base/check.h"
#include "jaco/base/time.h"
#include "jaco/cluster/http/cluster_json.h"
#include "jaco/ops/backup/backup_format.h"
#include "jaco/raft/types.h"
#include "jaco/server/node/offline.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/lifecycle/drill_data.h"
#include "jaco/sim/cluster/lifecycle/drill_formation.h"
#include "jaco/sim/cluster/lifecycle/drill_members.h"
#include "jaco/sim/cluster/lifecycle/drill_restore.h"
#include "jaco/sim/cluster/lifecycle/site.h"
#include "jaco/sim/cluster/lifecycle/site_server.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/sim_computer.h"
#include "jaco/storage/atomic_file.h"

namespace jaco::sim {
namespace {

void InstallPeersFile(DrillContext& drill, NodeNumber number,
                      const std::string& json) {
  if (!drill.site.ok()) return;
  JACO_CHECK(
      storage::ReplaceFile(drill.site.at(number).computer().files(),
                           absl::StrCat(SiteServer::kDataDirectory, "/raft"),
                           "peers.json", json)
          .ok());
}

// Returns the last entry of a stopped server, as `jaco operator raft info`
// does.
std::pair<raft::Term, raft::LogIndex> InspectSurvivor(DrillContext& drill,
                                                      NodeNumber number) {
  if (!drill.site.ok()) return {};
  SiteServer& node = drill.site.at(number);
  const auto info =
      server::InspectOffline(node.computer().files(),
                             SiteServer::kDataDirectory, fsm::StateResources());
  if (!drill.Expect(info.ok() && info->identity.has_value() &&
                        info->identity->node_id.value() == node.id() &&
                        info->configuration.Contains(info->identity->node_id),
                    "operator_response", "the data directory of ", node.name(),
                    " does not show it as a member")) {
    return {};
  }
  const auto& log = info->log.log;
  const raft::EntryId last =
      log.entries.empty() ? log.log_start : log.entries.back()->id;
  return {last.term, last.index};
}

void TryInvalidPeersFile(DrillContext& drill, NodeNumber number) {
  constexpr const char* kFiles[] = {
      "[",
      "[]",
      "{}",
      "[1]",
      R"(["10.9.9.9:7001"])",
      R"([{"id":"1"}])",
      R"([{"id":"x","address":"10.9.9.9:7001"}])",
      R"([{"id":"1","address":"10.9.9.9:7001"}])",
      R"([{"id":1,"address":"10.9.9.9:7001","non_voter":true}])",
      R"([{"id":"1","address":"a:1"},{"id":"1","address":"b:1"}])",
      R"([{"id":"1","address":"a:1","voter":true}])",
      R"(["no port"])"};
  const char* const json = kFiles[drill.prng.Below(std::size(kFiles))];
  InstallPeersFile(drill, number, json);
  const absl::Status exit = drill.site.TryStart(number);
  drill.Expect(absl::StrContains(exit.message(), "peers.json"),
               "operator_response", "with the peers.json ", json,
               ", a server starts with ", exit.ToString());
}

// Makes the stopped servers of `cluster` a cluster again. The first has the
// newest log.
void ForceNewCluster(DrillContext& drill, DrillCluster& cluster) {
  DrillSite& site = drill.site;
  // Revisions become the time, and clocks differ by up to two seconds.
  site.Sleep(Seconds(3));
  site.Narrate(absl::StrCat("recover ", cluster.servers.size(),
                            " servers from the log of ",
                            site.at(cluster.servers[0]).name()));
  cluster.setup.group = drill.NextNumber();
  const bool moves = drill.prng.Chance(1, 4);
  std::string json;
  for (const NodeNumber number : cluster.servers) {
    SiteServer& node = site.at(number);
    node.setup().group = cluster.setup.group;
    if (moves) node.ChangeAddress();
    absl::StrAppend(&json, json.empty() ? "[" : ",", R"({"id":")", node.id(),
                    R"(","address":")", node.peer_address(),
                    R"(","non_voter":)",
                    number == cluster.servers[0] ? "false}" : "true}");
  }
  if (cluster.servers.size() == 1 && !moves && drill.prng.Chance(1, 3)) {
    json =
        absl::StrCat("[\"", site.at(cluster.servers[0]).peer_address(), "\"");
  }
  if (drill.prng.Chance(1, 3)) TryInvalidPeersFile(drill, cluster.servers[0]);
  for (const NodeNumber number : cluster.servers)
    InstallPeersFile(drill, number, json + "]");
  {
    const AtomicityProbe probe(drill, cluster.servers,
                               {{cluster.data.store.keys()},
                                drill.revision_seen + 1,
                                /*serializable=*/drill.prng.Chance(1, 2)});
    drill.ArmFaults();
    for (const NodeNumber number : cluster.servers) {
      site.TurnOn(number);
      drill.faults.MaybeStrike(number);
    }
    drill.client.EtcdUntilDone(cluster.servers, "KV/Range", AllKeysRequest());
    AwaitQuiet(drill, cluster);
  }
  ExpectJump(drill, cluster);
  VerifyData(drill, cluster);
}

// Checks what an operator can still do on a server that has no quorum.
void InspectWithoutQuorum(DrillContext& drill, NodeNumber number) {
  drill.site.TurnOn(number);
  drill.site.Sleep(Seconds(7));
  const auto status = net::DecodeStatusResponse(
      drill.client.HttpUntilDone({number}, {.target = "/v1/cluster/status"})
          .body);
  drill.Expect(
      status.ok() && status->leader.empty() && !status->leaderless.empty(),
      "operator_response", "the status does not show the lost quorum");
  drill.Expect(
      drill.client.Http(number, {.target = "/v1/cluster/backup"}).status != 200,
      "operator_response", "a backup succeeds without a quorum");
  const ApiResponse stale =
      drill.client.Http(number, {.target = "/v1/operator/snapshot?stale"});
  drill.Expect(stale.status != 200 || server::DecodeBackup(stale.body).ok(),
               "backup_is_whole", "a stale snapshot cannot be read");
  drill.site.TurnOff(number);
}

}  // namespace

void RecoverQuorum(DrillContext& drill, DrillCluster& cluster) {
  DrillSite& site = drill.site;
  while (cluster.servers.size() < 3) AddServer(drill, cluster);
  // A survivor needs the keys, which a new member may still be receiving.
  VerifyData(drill, cluster);
  AwaitQuiet(drill, cluster);
  site.Narrate("lose the quorum");
  DrillCluster behind = cluster;
  const NodeNumber early = drill.client.Pick(cluster.servers);
  behind.servers = {early};
  site.TurnOff(early, StopKind::kPowerLoss);
  std::erase(cluster.servers, early);
  PutKeys(drill, cluster);
  AddRecord(drill, cluster);
  std::map<std::pair<raft::Term, raft::LogIndex>, NodeNumber> by_log;
  for (const NodeNumber number : cluster.servers) {
    site.TurnOff(number, StopKind::kPowerLoss);
    by_log[InspectSurvivor(drill, number)] = number;
  }
  const NodeNumber newest = by_log.rbegin()->second;
  for (const NodeNumber number : std::exchange(cluster.servers, {newest})) {
    if (number != newest) site.Release(number);
  }
  if (drill.prng.Chance(1, 3)) InspectWithoutQuorum(drill, newest);
  if (drill.prng.Chance(1, 3)) {
    cluster.servers.push_back(early);
    return ForceNewCluster(drill, cluster);
  }
  if (drill.prng.Chance(1, 2)) std::swap(cluster, behind);
  if (drill.prng.Chance(1, 2)) {
    ForceNewCluster(drill, behind);
    WriteKeys(drill, behind);
  }
  DestroyCluster(drill, behind);
  ForceNewCluster(drill, cluster);
  AwaitRestoredLease(drill, cluster);
  if (drill.prng.Chance(1, 2)) AddServer(drill, cluster);
}

}  // namespace jaco::sim
