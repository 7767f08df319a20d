#include "jaco/sim/cluster/lifecycle/drill_operator.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/app/server_app.h"
#include "jaco/base/error.h"
#include "jaco/base/time.h"
#include "jaco/base/version.h"
#include "jaco/cluster/http/operator_json.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/lifecycle/drill_formation.h"
#include "jaco/sim/cluster/lifecycle/drill_members.h"
#include "jaco/sim/cluster/lifecycle/site.h"
#include "jaco/sim/cluster/lifecycle/site_server.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/sim_computer.h"

namespace jaco::sim {
namespace {

// Makes one attempt. Returns true if the node is known to be removed.
bool RequestRemoval(DrillContext& drill, NodeNumber asked, SiteServer& node,
                    uint64_t id) {
  const uint64_t way = drill.prng.Below(6);
  if (way > 3 || node.setup().formation == Formation::kEtcd) {
    etcdserverpb::MemberRemoveRequest request;
    request.set_id(id);
    const absl::Status status =
        drill.client.Etcd(asked, "Cluster/MemberRemove", request);
    return status.ok() || etcd::ErrorOf(status) == etcd::Error::kMemberNotFound;
  }
  const ApiRequest requests[] = {
      {"POST", "/v1/node/remove",
       absl::StrCat(R"({"hostname":")", node.name(), "\"}")},
      {"DELETE", absl::StrCat("/v1/node/", node.name(), "?force=true")},
      {"DELETE", absl::StrCat("/v1/operator/raft/peer?id=", id)},
      {"DELETE", "/v1/operator/raft/peer?address=" + node.peer_address()}};
  const int status = drill.client.Http(asked, requests[way]).status;
  return status == 200 || status == 404;
}

server::AutopilotSettings ReadDrillAutopilot(DrillContext& drill,
                                             const DrillCluster& cluster,
                                             std::string* body) {
  *body = drill.client
              .HttpUntilDone(cluster.servers,
                             {.target = "/v1/operator/autopilot/configuration"})
              .body;
  return net::DecodeAutopilot(*body).value_or(server::AutopilotSettings());
}

struct DrillMistake {
  const char* method;
  const char* target;
  const char* body;
  int status;
};

constexpr DrillMistake kMemberMistakes[] = {
    {"POST", "/v1/cluster/init", "", 409},
    {"POST", "/v1/cluster/restore", "not a backup", 409},
    {"POST", "/v1/cluster/retire-ca", R"({"force":1})", 400},
    {"POST", "/v1/node/join", R"({"peer":"10.9.9.9","join_token":"x"})", 409},
    {"POST", "/v1/node/remove", "{}", 400},
    {"DELETE", "/v1/node/unknown", "", 404},
    {"DELETE", "/v1/operator/raft/peer", "", 400},
    {"DELETE", "/v1/operator/raft/peer?id=x", "", 400},
    {"DELETE", "/v1/operator/raft/peer?id=", "", 400},
    {"DELETE", "/v1/operator/raft/peer?id=1&id=2", "", 400},
    {"DELETE", "/v1/operator/raft/peer?address=x", "", 400},
    {"PUT", "/v1/operator/raft/transfer-leadership?id=1", "", 400},
    {"PUT", "/v1/operator/autopilot/configuration?cas=x", "{}", 400},
    {"PUT", "/v1/operator/autopilot/configuration",
     R"({"LastContactThreshold":true})", 400},
    {"PUT", "/v1/operator/autopilot/configuration",
     R"({"LastContactThreshold":-1})", 400},
    {"PUT", "/v1/operator/autopilot/configuration",
     R"({"EnableRedundancyZones":true})", 400},
    {"POST", "/v1/etcd/kv/import", "{}", 400},
    {"POST", "/v1/etcd/kv/import", "[", 400},
    {"POST", "/v1/etcd/kv/import/users", "{}", 400},
    {"POST", "/v1/bootstrap/create_cluster", "{}", 409},
};

constexpr DrillMistake kNewServerMistakes[] = {
    {"POST", "/v1/cluster/init", R"({"nmae":"x"})", 400},
    {"POST", "/v1/cluster/restore?offset=5", "x", 409},
    {"POST", "/v1/node/join", "{}", 400},
    {"POST", "/v1/node/join", R"({"peer":"10.9.9.9","join_token":"x"})", 403},
    {"POST", "/v1/bootstrap/unknown", "{}", 404},
    {"POST", "/v1/bootstrap/create_cluster", "{}", 400},
    {"POST", "/v1/bootstrap/create_cluster", R"({"action":"join_cluster"})",
     400},
    {"POST", "/v1/bootstrap/create_cluster", R"({"cluster":{"name":1}})", 400},
    {"POST", "/v1/bootstrap/create_cluster", R"({"cluster":{"name":"x"}})",
     400},
    {"POST", "/v1/bootstrap/join_cluster", R"({"max_retries":-1})", 400},
    {"POST", "/v1/bootstrap/join_cluster", "{}", 400},
    {"POST", "/v1/bootstrap/recover_cluster", "{}", 400},
    {"POST", "/v1/bootstrap/validate/join_cluster",
     R"({"node":{"identity":{"addr":"x","external_addr":["y"]}}})", 406},
    {"POST", "/v1/bootstrap/validate/join_cluster",
     R"({"cluster":{"nodes":["10.9.9.9"]},"join_token":"x"})", 406},
    {"POST", "/v1/bootstrap/validate/recover_cluster",
     R"({"recovery_filename":"/missing"})", 406},
    {"POST", "/v1/bootstrap/validate/recover_cluster",
     R"({"recovery_filename":"/a","node":{"identity":{"name":"x"}}})", 406},
    {"POST", "/v1/bootstrap/validate/recover_cluster",
     R"({"recovery_filename":"/a","node":{"identity":{"addr":"::1"}}})", 406},
};

void ExpectRefusal(DrillContext& drill, const ServerList& servers,
                   const DrillMistake& mistake) {
  const int status = drill.client
                         .HttpUntilDone(servers,
                                        {mistake.method, mistake.target,
                                         mistake.body, "application/json"},
                                        mistake.status)
                         .status;
  drill.Expect(status == mistake.status, "operator_response", mistake.target,
               " accepts an invalid request: ", mistake.body);
}

// Adds a member with a mistyped URL, and removes it again.
void MakeEtcdMemberMistakes(DrillContext& drill, const DrillCluster& cluster) {
  const auto refused = [&](absl::string_view method,
                           const google::protobuf::Message& request,
                           etcd::Error error) {
    drill.Expect(!drill.client.EtcdUntilDone(cluster.servers, method, request,
                                             nullptr, error),
                 "operator_response", method, " accepts an invalid request");
  };
  etcdserverpb::MemberAddRequest add;
  add.add_peerurls("http://10.9.9.9:7000");
  etcdserverpb::MemberRemoveRequest remove;
  remove.set_id(
      AddEtcdMember(drill, cluster, add.peerurls(0), /*is_learner=*/false));
  refused("Cluster/MemberAdd", add, etcd::Error::kPeerUrlsExist);
  etcdserverpb::MemberUpdateRequest update;
  update.set_id(drill.site.at(cluster.servers[0]).id());
  *update.mutable_peerurls() = add.peerurls();
  refused("Cluster/MemberUpdate", update, etcd::Error::kPeerUrlsExist);
  etcdserverpb::MoveLeaderRequest move;
  move.set_targetid(remove.id());
  refused("Maintenance/MoveLeader", move, etcd::Error::kBadLeaderTransferee);
  drill.client.EtcdUntilDone(cluster.servers, "Cluster/MemberRemove", remove,
                             nullptr, etcd::Error::kMemberNotFound);
  refused("Cluster/MemberRemove", remove, etcd::Error::kMemberNotFound);
  update.set_id(remove.id());
  refused("Cluster/MemberUpdate", update, etcd::Error::kMemberNotFound);
  if (cluster.servers.size() > 1) return;
  remove.set_id(drill.site.at(cluster.servers[0]).id());
  refused("Cluster/MemberRemove", remove,
          etcd::Error::kNotEnoughStartedMembers);
}

// A member that has lost its disk has also lost its votes.
void ExpectNoReturnWithoutData(DrillContext& drill, NodeNumber number) {
  if (!drill.site.ok()) return;
  SiteServer& node = drill.site.at(number);
  node.Wipe();
  node.setup().expect = 0;
  node.setup().etcd_restore = {};
  node.setup().retry_join = {SiteServer::kGroupAddress};
  drill.site.TurnOn(number);
  drill.site.Sleep(Seconds(2));
  drill.Expect(!node.IsMember(), "cluster_members", node.name(),
               " has rejoined with an empty disk");
  drill.site.TurnOff(number);
}

// In etcd, a removal must leave a reachable majority.
void ExpectUnhealthyRemoval(DrillContext& drill, const ServerList& running) {
  drill.site.Sleep(Seconds(4));
  etcdserverpb::MemberRemoveRequest request;
  request.set_id(drill.site.at(running[0]).id());
  drill.Expect(
      !drill.client.EtcdUntilDone(running, "Cluster/MemberRemove", request,
                                  nullptr, etcd::Error::kUnhealthyCluster),
      "operator_response",
      "one of three members was removed while another one was down");
}

}  // namespace

void RemoveServer(DrillContext& drill, DrillCluster& cluster) {
  if (cluster.servers.size() == 1) AddServer(drill, cluster);
  DrillSite& site = drill.site;
  const ServerList before = cluster.servers;
  const NodeNumber number = drill.client.Pick(before);
  SiteServer& node = site.at(number);
  const Formation formation = cluster.setup.formation;
  const bool has_failed = before.size() > 2 && drill.prng.Chance(1, 2);
  site.Narrate(absl::StrCat("remove ", node.name(),
                            has_failed ? ", which is down" : ""));
  std::erase(cluster.servers, number);
  if (has_failed) site.TurnOff(number, StopKind::kPowerLoss);
  const bool is_wiped =
      has_failed && formation == Formation::kEtcd && drill.prng.Chance(1, 2);
  const uint64_t id = node.id();
  if (is_wiped) ExpectNoReturnWithoutData(drill, number);
  if (!has_failed && site.ok() && drill.prng.Chance(1, 6)) {
    // As jacod does if it is configured to leave when it is stopped.
    node.app().Leave([](const absl::Status& /*status*/) {});
  }
  if (has_failed && before.size() == 3 && formation == Formation::kEtcd)
    ExpectUnhealthyRemoval(drill, cluster.servers);
  drill.ArmFaults();
  site.Repeat("a member is removed", [&] {
    return RequestRemoval(drill, drill.client.Pick(before), node, id);
  });
  AwaitQuiet(drill, cluster);
  if (is_wiped) return JoinServer(drill, cluster, number);
  site.TurnOn(number);
  site.Repeat("a removed server learns of its removal", [&] {
    return absl::StrContains(
        drill.client.Http(number, {.target = "/v1/cluster/status"}).body,
        R"("lifecycle":"removed")");
  });
  if ((formation == Formation::kJoinTokens ||
       formation == Formation::kBootstrapApi) &&
      drill.prng.Chance(1, 2)) {
    return JoinServer(drill, cluster, number);
  }
  site.Release(number);
}

void MoveLeadership(DrillContext& drill, DrillCluster& cluster) {
  if (cluster.servers.size() == 1) AddServer(drill, cluster);
  DrillSite& site = drill.site;
  SiteServer& target = site.at(drill.client.Pick(cluster.servers));
  site.Narrate("make " + target.name() + " the leader");
  bool has_led = false;
  const auto observe = [&](SiteServer& /*node*/) {
    has_led |= target.IsMember() &&
               target.server().raft()->role() == raft::Role::kLeader;
  };
  observe(target);
  site.SetObserver(observe);
  drill.ArmFaults();
  // Only etcd's call works for a nonvoter.
  site.Repeat("leadership is transferred", [&] {
    const NodeNumber asked = drill.client.Pick(cluster.servers);
    if (drill.prng.Chance(1, 2)) {
      return drill.client
                 .Http(asked,
                       {"PUT", absl::StrCat(
                                   "/v1/operator/raft/transfer-leadership?id=",
                                   target.id())})
                 .status == 200;
    }
    etcdserverpb::MoveLeaderRequest request;
    request.set_targetid(target.id());
    return drill.client.Etcd(asked, "Maintenance/MoveLeader", request).ok();
  });
  site.SetObserver(nullptr);
  drill.Expect(has_led, "operator_response", "the transfer succeeded, but ",
               target.name(), " has not become the leader");
}

void ConfigureAutopilot(DrillContext& drill, DrillCluster& cluster) {
  drill.site.Narrate("configure autopilot");
  drill.ArmFaults();
  std::string body;
  server::AutopilotSettings settings =
      ReadDrillAutopilot(drill, cluster, &body);
  const std::string target = absl::StrCat(
      "/v1/operator/autopilot/configuration?cas=", settings.modify_index);
  const uint64_t wanted = ++settings.max_trailing_logs;
  drill.client.HttpUntilDone(cluster.servers,
                             {"PUT", target, net::EncodeAutopilot(settings)});
  ++settings.max_trailing_logs;
  body = drill.client
             .HttpUntilDone(cluster.servers,
                            {"PUT", target, net::EncodeAutopilot(settings)})
             .body;
  drill.Expect(absl::StartsWith(body, "false"), "operator_response",
               "a check-and-set with an old index returns ", body);
  settings = ReadDrillAutopilot(drill, cluster, &body);
  drill.Expect(
      settings.max_trailing_logs == wanted && !settings.cleanup_dead_servers,
      "operator_response", "MaxTrailingLogs was set to ", wanted,
      ", but the configuration is ", body);
}

void ReplaceAuthority(DrillContext& drill, DrillCluster& cluster) {
  DrillSite& site = drill.site;
  site.Narrate("rotate the CA");
  const ApiRequest retire{"POST", "/v1/cluster/retire-ca"};
  NodeNumber absent = cluster.servers.size() > 2 && drill.prng.Chance(1, 2)
                          ? drill.client.Pick(cluster.servers)
                          : kWorld;
  if (absent != kWorld) site.TurnOff(absent);
  drill.ArmFaults();
  const ApiRequest rotate{"POST", "/v1/cluster/rotate-ca"};
  ApiResponse response =
      drill.client.Http(drill.client.Pick(cluster.servers), rotate);
  if (response.status != 200) {
    // No server may miss two rotations, so all must have time to renew.
    if (absent != kWorld) site.TurnOn(std::exchange(absent, kWorld));
    AwaitQuiet(drill, cluster);
    site.Leap(Seconds(11));
    site.Sleep(Seconds(1));
    AwaitQuiet(drill, cluster);
    response = drill.client.HttpUntilDone(cluster.servers, rotate);
  }
  const auto rotated = net::DecodeAuthorities(response.body);
  drill.Expect(rotated.ok() && rotated->trusted > 1, "operator_response",
               "the old CA is not trusted after a rotation");
  if (absent != kWorld) {
    site.Sleep(Seconds(2));
    drill.Expect(
        drill.client.HttpUntilDone(cluster.servers, retire, 409).status == 409,
        "operator_response", "a CA was retired although server ", absent,
        " still depends on it");
    site.TurnOn(absent);
  }
  AwaitQuiet(drill, cluster);
  if (drill.prng.Chance(1, 3)) AddServer(drill, cluster);
  drill.ArmFaults();
  const auto retired = net::DecodeAuthorities(
      drill.client.HttpUntilDone(cluster.servers, retire).body);
  drill.Expect(retired.ok() && retired->trusted == 1, "operator_response",
               "a retired CA is still trusted");
  // New connections show whether the certificates on disk are the right ones.
  RestartCluster(drill, cluster);
}

void MoveServers(DrillContext& drill, DrillCluster& cluster) {
  DrillSite& site = drill.site;
  const bool all = cluster.setup.formation == Formation::kBootstrapKey &&
                   drill.prng.Chance(1, 2);
  const ServerList moving =
      all ? cluster.servers : ServerList{drill.client.Pick(cluster.servers)};
  for (const NodeNumber number : moving) {
    SiteServer& node = site.at(number);
    site.Narrate(absl::StrCat("give ", node.name(), " another address"));
    if (cluster.setup.formation == Formation::kEtcd) {
      etcdserverpb::MemberUpdateRequest update;
      update.set_id(node.id());
      update.add_peerurls(absl::StrCat("http://", node.NextHost(), ":7000"));
      drill.ArmFaults();
      drill.client.EtcdUntilDone(cluster.servers, "Cluster/MemberUpdate",
                                 update);
    }
    if (all) node.setup().retry_join = {SiteServer::kGroupAddress};
    if (all || !cluster.setup.detects_address) site.TurnOff(number);
    node.ChangeAddress();
    site.TurnOn(number);
  }
}

void RestartCluster(DrillContext& drill, DrillCluster& cluster) {
  drill.site.Narrate("cut the power of all servers");
  for (const NodeNumber number : cluster.servers) {
    drill.site.Crash(number, StopKind::kPowerLoss,
                     drill.prng.Tail(Milliseconds(200)));
  }
}

void OutliveCertificates(DrillContext& drill, DrillCluster& cluster) {
  constexpr Duration kOff = Seconds(int64_t{400} * 86'400);
  DrillSite& site = drill.site;
  // CAs are valid for ten years.
  if (site.now() + site.skipped() > Instant() + kOff * 5) return;
  site.Narrate("turn all servers off for 400 days");
  for (const NodeNumber number : cluster.servers) site.TurnOff(number);
  site.Sleep(kOff);
  for (const NodeNumber number : cluster.servers) site.TurnOn(number);
  site.Repeat("expired certificates are renewed",
              [&] { return HasFreshCertificates(drill, cluster); });
}

void MakeMistakes(DrillContext& drill, DrillCluster& cluster) {
  DrillSite& site = drill.site;
  site.Narrate("make invalid requests");
  for (const DrillMistake& mistake : kMemberMistakes)
    ExpectRefusal(drill, cluster.servers, mistake);
  MakeEtcdMemberMistakes(drill, cluster);
  const NodeNumber fresh = site.Allocate({.group = cluster.setup.group});
  site.TurnOn(fresh);
  for (const DrillMistake& mistake : kNewServerMistakes)
    ExpectRefusal(drill, {fresh}, mistake);
  site.Release(fresh);

  site.Narrate("start an older build");
  const NodeNumber number = drill.client.Pick(cluster.servers);
  site.TurnOff(number);
  site.at(number).setup().feature_level = kFeatureLevel - 1;
  const absl::Status exit = site.TryStart(number);
  drill.Expect(!exit.ok() && CodeOf(exit) == ErrorCode::kConfigMismatch,
               "feature_level", "an older build starts with ", exit.ToString());
  site.at(number).setup().feature_level = kFeatureLevel;
  site.TurnOn(number);
}

}  // namespace jaco::sim
