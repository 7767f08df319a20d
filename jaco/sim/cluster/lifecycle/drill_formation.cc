#include "jaco/sim/cluster/lifecycle/drill_formation.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/cluster/http/cluster_json.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/lifecycle/drill_members.h"
#include "jaco/sim/cluster/lifecycle/site.h"
#include "jaco/sim/cluster/lifecycle/site_server.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/env/sim_computer.h"

namespace jaco::sim {
namespace {

constexpr size_t kDrillServersMax = 5;

std::string DrillCredentials(absl::string_view password) {
  return absl::StrCat(R"("credentials":{"username":"admin","password":")",
                      password, "\"}");
}

// Polls like an operator, which gives faults their moments.
void AwaitAdmission(DrillContext& drill, const ServerList& servers) {
  drill.site.Repeat("new servers become members", [&] {
    RestartIfExcluded(drill, drill.client.Pick(servers));
    return std::ranges::all_of(servers, [&](NodeNumber node) {
      return drill.site.at(node).IsMember();
    });
  });
}

void InitFirstServer(DrillContext& drill, NodeNumber number) {
  SiteServer& node = drill.site.at(number);
  drill.site.TurnOn(number);
  drill.site.Repeat("a cluster is initialized", [&] {
    if (node.setup().formation == Formation::kJoinTokens) {
      drill.client.Http(number,
                        {"POST", "/v1/cluster/init", R"({"name":"drill"})"});
    } else {
      RunBootstrapAction(
          drill, number, "create_cluster",
          absl::StrCat(
              R"({"cluster":{"name":"drill"},"node":{"identity":{"addr":")",
              node.host(), R"(","external_addr":["10.9.9.9"]}},)",
              DrillCredentials("password"), "}"));
    }
    return node.IsMember();
  });
}

// Checks that no cluster forms while one server disagrees with the others.
void StartMisconfigured(DrillContext& drill, const DrillCluster& cluster) {
  ServerSetup& setup = drill.site.at(cluster.servers.back()).setup();
  const ServerSetup intended = setup;
  if (!setup.etcd_restore.path.empty()) {
    setup.etcd_restore.keep_revision = !setup.etcd_restore.keep_revision;
  } else if (setup.formation == Formation::kEtcd) {
    setup.cluster_token = "other";
  } else {
    setup.expect += 2;
  }
  for (const NodeNumber number : cluster.servers) drill.site.TurnOn(number);
  drill.site.Sleep(Seconds(3));
  for (const NodeNumber number : cluster.servers) {
    drill.Expect(!drill.site.at(number).IsMember(), "one_cluster",
                 "servers with different settings have formed a cluster");
    drill.site.TurnOff(number);
  }
  setup = intended;
}

void BootstrapTogether(DrillContext& drill, const DrillCluster& cluster) {
  DrillSite& site = drill.site;
  const bool is_etcd = cluster.setup.formation == Formation::kEtcd;
  const auto size = static_cast<uint32_t>(cluster.servers.size());
  // Any majority is a safe value.
  const uint32_t expect =
      is_etcd || drill.prng.Chance(1, 2) ? size : size / 2 + 1;
  std::vector<std::string> addresses;
  addresses.reserve(size);
  for (const NodeNumber number : cluster.servers)
    addresses.push_back(site.at(number).api_address());
  const uint64_t discovery = is_etcd ? 0 : drill.prng.Below(4);
  if (discovery == 1) addresses.resize(1);
  if (discovery == 2)
    addresses = {"unknown.sim:7000", SiteServer::kGroupAddress};
  if (discovery == 3) addresses.clear();
  for (const NodeNumber number : cluster.servers) {
    site.at(number).setup().expect = expect;
    site.at(number).setup().retry_join = addresses;
  }
  if (size > 1 && expect == size && drill.prng.Chance(1, 5)) {
    StartMisconfigured(drill, cluster);
  }
  for (const NodeNumber number : cluster.servers) {
    if (drill.prng.Chance(1, 4)) site.Sleep(drill.prng.Tail(Seconds(3)));
    site.TurnOn(number);
    drill.faults.MaybeStrike(number);
  }
  if (addresses.empty()) {
    for (const NodeNumber number : cluster.servers) {
      const ApiRequest join{
          "PUT",
          absl::StrCat("/v1/agent/join?address=", SiteServer::kGroupAddress,
                       "&address=", site.at(cluster.servers[0]).host())};
      site.Repeat("`server join` succeeds", [&] {
        RestartIfExcluded(drill, number);
        return drill.client.Http(number, join).status == 200;
      });
    }
  }
  AwaitAdmission(drill, cluster.servers);
}

ApiResponse RequestJoin(DrillContext& drill, const DrillCluster& cluster,
                        NodeNumber number, const std::string& token) {
  const std::string peer =
      drill.site.at(drill.client.Pick(cluster.servers)).api_address();
  return drill.client.Http(
      number, {"POST", "/v1/node/join", net::EncodeJoinRequest({peer, token})});
}

void JoinWithToken(DrillContext& drill, const DrillCluster& cluster,
                   NodeNumber number) {
  DrillSite& site = drill.site;
  const std::string token = IssueDrillJoinToken(
      drill, cluster, drill.prng.Chance(1, 2) ? site.at(number).name() : "");
  // After a restart, a removed server briefly considers itself a member.
  const uint64_t old_id = site.at(number).id();
  site.Repeat("a server joins with a token", [&] {
    RequestJoin(drill, cluster, number, token);
    return site.at(number).IsMember() && site.at(number).id() != old_id;
  });
  // An operator who is unsure of the outcome repeats the request.
  if (drill.prng.Chance(1, 3)) RequestJoin(drill, cluster, number, token);
  if (drill.prng.Chance(1, 4)) ExpectJoinRefused(drill, cluster, token);
}

void JoinWithPassword(DrillContext& drill, const DrillCluster& cluster,
                      NodeNumber number) {
  DrillSite& site = drill.site;
  drill.client.HttpUntilDone(
      cluster.servers, {"PUT", "/v1/user/admin", R"({"password":"password"})"});
  // A server that cannot read the token of an interrupted join must be removed
  // before it can join.
  drill.faults.ExcludeIoErrors();
  const uint64_t old_id = site.at(number).id();
  const auto join = [&](absl::string_view password) {
    const char* const unreachable =
        drill.prng.Chance(1, 6) ? R"("10.9.9.9",)" : "";
    const std::string& member =
        site.at(drill.client.Pick(cluster.servers)).host();
    RunBootstrapAction(
        drill, number, "join_cluster",
        absl::StrCat(R"({"max_retries":1,"cluster":{"nodes":[)", unreachable,
                     "\"", member, "\"]},", DrillCredentials(password), "}"));
    return site.at(number).IsMember() && site.at(number).id() != old_id;
  };
  if (drill.prng.Chance(1, 4)) {
    drill.Expect(!join("wrong"), "cluster_members",
                 "a server has joined with a wrong password");
  }
  site.Repeat("a server joins with a password",
              [&] { return join("password"); });
}

void JoinAsEtcdMember(DrillContext& drill, DrillCluster& cluster,
                      NodeNumber number) {
  SiteServer& node = drill.site.at(number);
  if (drill.prng.Chance(1, 4)) {
    drill.site.TurnOn(number);
    drill.site.Sleep(Milliseconds(300));
    drill.Expect(!node.IsMember(), "cluster_members", node.name(),
                 " has joined without `member add`");
    drill.site.TurnOff(number);
  }
  if (cluster.setup.feature_level < 8) {
    // The server replaces a placeholder, and gets another ID.
    AddEtcdMember(drill, cluster, node.peer_url(), /*is_learner=*/false);
    drill.site.TurnOn(number);
    return AwaitAdmission(drill, {number});
  }
  const bool is_learner = drill.prng.Chance(1, 2);
  etcdserverpb::MemberPromoteRequest promote;
  promote.set_id(AddEtcdMember(drill, cluster, node.peer_url(), is_learner));
  drill.Expect(!drill.client.EtcdUntilDone(
                   cluster.servers, "Cluster/MemberPromote", promote, nullptr,
                   is_learner ? etcd::Error::kLearnerNotReady
                              : etcd::Error::kNotALearner),
               "cluster_members", "a member was promoted before it started");
  drill.site.TurnOn(number);
  AwaitAdmission(drill, {number});
  drill.Expect(node.id() == promote.id(), "cluster_members", "member ",
               promote.id(), " has started with ID ", node.id());
  if (!is_learner) return;
  DrillCluster grown = cluster;
  grown.servers.push_back(number);
  grown.learner = number;
  drill.site.Sleep(Milliseconds(600));
  AwaitQuiet(drill, grown);
  VerifyMembers(drill, grown);
  if (drill.prng.Chance(1, 2)) {
    drill.site.TurnOff(number);
    drill.site.Sleep(Seconds(4));
    drill.Expect(!drill.client.EtcdUntilDone(
                     cluster.servers, "Cluster/MemberPromote", promote, nullptr,
                     etcd::Error::kLearnerNotReady),
                 "cluster_members", "a learner was promoted while it was down");
    drill.site.TurnOn(number);
    AwaitQuiet(drill, grown);
    VerifyMembers(drill, grown);
  }
  drill.ArmFaults();
  drill.client.EtcdUntilDone(grown.servers, "Cluster/MemberPromote", promote,
                             nullptr, etcd::Error::kNotALearner);
}

}  // namespace

uint64_t AddEtcdMember(DrillContext& drill, const DrillCluster& cluster,
                       const std::string& url, bool is_learner) {
  etcdserverpb::MemberAddRequest add;
  add.add_peerurls(url);
  add.set_islearner(is_learner);
  etcdserverpb::MemberAddResponse added;
  if (drill.client.EtcdUntilDone(cluster.servers, "Cluster/MemberAdd", add,
                                 &added, etcd::Error::kPeerUrlsExist)) {
    return added.member().id();
  }
  etcdserverpb::MemberListRequest request;
  request.set_linearizable(true);
  etcdserverpb::MemberListResponse list;
  drill.client.EtcdUntilDone(cluster.servers, "Cluster/MemberList", request,
                             &list);
  for (const etcdserverpb::Member& member : list.members()) {
    // A placeholder of an older cluster does not keep the scheme.
    if (member.peerurls_size() == 1 &&
        absl::StrContains(member.peerurls(0), url.substr(url.find(':')))) {
      return member.id();
    }
  }
  drill.site.Report("cluster_members",
                    url + " is in use, but no member has it");
  return 0;
}

void RestartIfExcluded(DrillContext& drill, NodeNumber server) {
  const std::string status =
      drill.client.Http(server, {.target = "/v1/cluster/status"}).body;
  if (absl::StrContains(status, "takes no part") &&
      absl::StrContains(status, "I/O error")) {
    drill.site.Crash(server, StopKind::kKill, Duration());
  }
}

std::string IssueDrillJoinToken(DrillContext& drill,
                                const DrillCluster& cluster,
                                const std::string& name) {
  const auto issued = net::DecodeIssueJoinTokenResponse(
      drill.client
          .HttpUntilDone(cluster.servers, {"POST", "/v1/node/issue-join-token",
                                           net::EncodeIssueJoinTokenRequest(
                                               {.node_name = name})})
          .body);
  return issued.ok() ? issued->join_token : "";
}

void ExpectJoinRefused(DrillContext& drill, const DrillCluster& cluster,
                       const std::string& token) {
  const NodeNumber other = drill.site.Allocate({.group = cluster.setup.group});
  drill.site.TurnOn(other);
  drill.site.Repeat("a spent join token is refused", [&] {
    const ApiResponse response = RequestJoin(drill, cluster, other, token);
    drill.Expect(response.status != 200, "cluster_members",
                 "a server has joined with a spent or expired token");
    return response.status == 401 || response.status == 403 ||
           absl::StrContains(response.body, "join_token_");
  });
  drill.faults.Heal();
  drill.site.Release(other);
}

void RunBootstrapAction(DrillContext& drill, NodeNumber server,
                        const std::string& action, const std::string& body) {
  if (drill.prng.Chance(1, 3)) {
    drill.client.Http(server, {"POST", "/v1/bootstrap/validate/" + action, body,
                               "application/json"});
  }
  drill.client.Http(
      server, {"POST", "/v1/bootstrap/" + action, body, "application/json"});
  drill.site.Repeat(action + " ends", [&] {
    const std::string report =
        drill.client.Http(server, {.target = "/v1/bootstrap"}).body;
    return absl::StrContains(report, R"("state":"idle")") ||
           absl::StrContains(report, R"("state":"error")") ||
           absl::StrContains(report, R"("state":"completed")");
  });
}

DrillCluster PlanCluster(DrillContext& drill, uint64_t size,
                         std::optional<Formation> formation) {
  DrillCluster cluster;
  ServerSetup& setup = cluster.setup;
  setup.group = drill.NextNumber();
  setup.formation =
      formation.value_or(static_cast<Formation>(drill.prng.Below(4)));
  setup.rocksdb = drill.rocksdb;
  setup.detects_address =
      setup.formation != Formation::kEtcd && drill.prng.Chance(1, 2);
  setup.has_seal_key = drill.prng.Chance(1, 3);
  for (uint64_t i = 0; i < size; ++i)
    cluster.servers.push_back(drill.site.Allocate(setup));
  return cluster;
}

void FormCluster(DrillContext& drill, DrillCluster& cluster) {
  constexpr const char* kWays[] = {"join tokens", "the bootstrap API",
                                   "bootstrap_expect",
                                   "etcd's initial cluster"};
  const Formation formation = cluster.setup.formation;
  drill.site.Narrate(absl::StrCat("form a cluster of ", cluster.servers.size(),
                                  " with ",
                                  kWays[static_cast<size_t>(formation)]));
  drill.ArmFaults();
  if (formation == Formation::kBootstrapKey || formation == Formation::kEtcd) {
    BootstrapTogether(drill, cluster);
  } else {
    const ServerList all = std::exchange(cluster.servers, {cluster.servers[0]});
    InitFirstServer(drill, all[0]);
    for (size_t i = 1; i < all.size(); ++i) JoinServer(drill, cluster, all[i]);
  }
  AwaitQuiet(drill, cluster);
}

void JoinServer(DrillContext& drill, DrillCluster& cluster, NodeNumber number) {
  DrillSite& site = drill.site;
  site.Narrate("add " + site.at(number).name());
  const Formation formation = cluster.setup.formation;
  site.at(number).setup().retry_join = {SiteServer::kGroupAddress};
  if (formation != Formation::kEtcd) site.TurnOn(number);
  drill.ArmFaults();
  switch (formation) {
    case Formation::kJoinTokens:
      JoinWithToken(drill, cluster, number);
      break;
    case Formation::kBootstrapApi:
      JoinWithPassword(drill, cluster, number);
      break;
    case Formation::kBootstrapKey:
      AwaitAdmission(drill, {number});
      break;
    case Formation::kEtcd:
      JoinAsEtcdMember(drill, cluster, number);
      break;
  }
  cluster.servers.push_back(number);
  AwaitQuiet(drill, cluster);
}

void AddServer(DrillContext& drill, DrillCluster& cluster) {
  if (cluster.servers.size() == kDrillServersMax) return;
  JoinServer(drill, cluster, drill.site.Allocate(cluster.setup));
}

void DestroyCluster(DrillContext& drill, DrillCluster& cluster) {
  drill.faults.Heal();
  for (const NodeNumber number : cluster.servers) drill.site.Release(number);
  drill.site.Sleep(Milliseconds(2100));
}

}  // namespace jaco::sim
