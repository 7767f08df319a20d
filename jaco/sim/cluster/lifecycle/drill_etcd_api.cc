#include "jaco/sim/cluster/lifecycle/drill_etcd_api.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <iterator>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/app/server_app.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/kv/etcd/pages.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/sim/cluster/kv/model/error_table.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/lifecycle/drill_data.h"
#include "jaco/sim/cluster/lifecycle/drill_formation.h"
#include "jaco/sim/cluster/lifecycle/drill_members.h"
#include "jaco/sim/cluster/lifecycle/drill_operator.h"
#include "jaco/sim/cluster/lifecycle/site_client.h"
#include "jaco/sim/cluster/lifecycle/site_server.h"

namespace jaco::sim {
namespace {

void ExpectEtcdError(DrillContext& drill, const ServerList& servers,
                     absl::string_view method,
                     const google::protobuf::Message& request,
                     etcd::Error error) {
  drill.Expect(
      !drill.client.EtcdUntilDone(servers, method, request, nullptr, error),
      "operator_response", method, " must fail with \"",
      key_api::ExpectedText(error), "\"");
}

void AwaitEtcdPage(DrillContext& drill, NodeNumber server,
                   absl::string_view path, int status,
                   const server::HealthRequest& query = {}) {
  drill.site.Repeat(
      absl::StrCat(path, " of server ", server, " returns ", status), [&] {
        if (!drill.site.at(server).listening()) return false;
        const auto got = std::make_shared<int>(0);
        drill.site.at(server).app().AskHealth(
            path, query,
            [got](const server::EtcdPage& page) { *got = page.http_status; });
        drill.site.RunFor(Seconds(3), [&] { return *got != 0; });
        return *got == status;
      });
}

// Predicts the member API for members that never start.
class UnstartedMembers {
 public:
  // Calls `servers`, which must outlive the object. The cluster has `started`
  // other members.
  UnstartedMembers(DrillContext& drill, const ServerList& servers,
                   size_t started)
      : drill_(drill), servers_(servers), started_(started) {}

  void ChangeOne() {
    Prng& prng = drill_.prng;
    if (ids_.size() == 1 || prng.Chance(1, 3)) return Add();
    const uint64_t id =
        prng.Chance(1, 2) ? ids_.back() : ids_[prng.Below(ids_.size())];
    const uint64_t kind = prng.Below(4);
    kind == 0 ? Remove(id) : kind == 1 ? Promote(id) : Update(id);
  }

  void RemoveAll() {
    while (!members_.empty()) Remove(members_.begin()->first);
  }

  void Verify() { CheckList(List()); }

 private:
  using Error = etcd::Error;
  using Members = google::protobuf::RepeatedPtrField<etcdserverpb::Member>;
  struct Entry {
    etcdserverpb::Member member;
    std::set<int> addresses;
  };

  // Fills in the URLs of `entry`, and returns the error that they must cause.
  std::optional<Error> DrawUrls(Entry& entry) {
    // URLs with the same number have the same address. 0 marks invalid ones.
    constexpr std::pair<const char*, int> kUrls[] = {
        {"http://10.9.9.9:7000", 1},  {"https://10.9.9.9:7000", 1},
        {"http://10.9.9.9:700", 2},   {"http://10.9.9.99:7000", 3},
        {"https://peer.sim:7000", 4}, {"https://PEER.sim:7000", 4},
        {"http://[fd00::a]:7000", 5}, {"http://[FD00::A]:7000", 5},
        {"http://10.9.9.8:7000", 6},  {"http://10.9.9.7:7000", 7},
        {"10.9.9.6:7000", 0},         {"http://10.9.9.6", 0}};
    Prng& prng = drill_.prng;
    entry.member.clear_peerurls();
    entry.addresses.clear();
    for (uint64_t left = prng.Chance(1, 16) ? 0 : prng.Between(1, 2); left > 0;
         --left) {
      const auto [url, address] = kUrls[prng.Below(std::size(kUrls))];
      if (entry.addresses.insert(address).second)
        entry.member.add_peerurls(url);
    }
    if (entry.addresses.empty() || entry.addresses.contains(0))
      return Error::kMemberUrlsInvalid;
    if (entry.member.id() != 0 && !members_.contains(entry.member.id()))
      return Error::kMemberNotFound;
    for (const auto& [id, other] : members_) {
      for (const int address : other.addresses) {
        if (id != entry.member.id() && entry.addresses.contains(address))
          return Error::kPeerUrlsExist;
      }
    }
    return std::nullopt;
  }

  // Makes a change that must succeed. Only a repetition may get `repeated`.
  // Returns true if it has the response to the first attempt.
  bool Change(absl::string_view method,
              const google::protobuf::Message& request,
              google::protobuf::Message& response,
              std::optional<Error> repeated) {
    const absl::Status status = drill_.client.Etcd(drill_.client.Pick(servers_),
                                                   method, request, &response);
    if (status.ok()) return true;
    drill_.Expect(absl::IsUnavailable(status), "operator_response", method,
                  " returns ", status.message());
    drill_.client.EtcdUntilDone(servers_, method, request, nullptr, repeated);
    return false;
  }

  void Add() {
    Entry entry;
    entry.member.set_islearner(drill_.prng.Chance(1, 2));
    const std::optional<Error> error = DrawUrls(entry);
    etcdserverpb::MemberAddRequest request;
    *request.mutable_peerurls() = entry.member.peerurls();
    request.set_islearner(entry.member.islearner());
    if (error.has_value())
      return ExpectEtcdError(drill_, servers_, "Cluster/MemberAdd", request,
                             *error);
    etcdserverpb::MemberAddResponse response;
    if (!Change("Cluster/MemberAdd", request, response,
                Error::kPeerUrlsExist)) {
      *response.mutable_members() = List();
      for (const auto& member : response.members()) {
        if (member.name().empty() && !members_.contains(member.id()))
          *response.mutable_member() = member;
      }
    }
    const uint64_t id = response.member().id();
    entry.member.set_id(id);
    drill_.Expect(id != 0 && std::ranges::count(ids_, id) == 0 &&
                      response.member().SerializeAsString() ==
                          entry.member.SerializeAsString(),
                  "cluster_members", "MemberAdd returns ",
                  response.member().ShortDebugString());
    ids_.push_back(id);
    members_[id] = std::move(entry);
    CheckList(response.members());
  }

  void Update(uint64_t id) {
    Entry entry = members_.contains(id) ? members_.at(id) : Entry();
    entry.member.set_id(id);
    const std::optional<Error> error = DrawUrls(entry);
    etcdserverpb::MemberUpdateRequest request;
    request.set_id(id);
    *request.mutable_peerurls() = entry.member.peerurls();
    if (error.has_value())
      return ExpectEtcdError(drill_, servers_, "Cluster/MemberUpdate", request,
                             *error);
    members_[id] = std::move(entry);
    etcdserverpb::MemberUpdateResponse response;
    if (Change("Cluster/MemberUpdate", request, response, std::nullopt))
      CheckList(response.members());
  }

  void Promote(uint64_t id) {
    etcdserverpb::MemberPromoteRequest request;
    request.set_id(id);
    ExpectEtcdError(drill_, servers_, "Cluster/MemberPromote", request,
                    !members_.contains(id) ? Error::kMemberNotFound
                    : members_.at(id).member.islearner()
                        ? Error::kLearnerNotReady
                        : Error::kNotALearner);
  }

  void Remove(uint64_t id) {
    etcdserverpb::MemberRemoveRequest request;
    request.set_id(id);
    if (members_.erase(id) == 0)
      return ExpectEtcdError(drill_, servers_, "Cluster/MemberRemove", request,
                             Error::kMemberNotFound);
    etcdserverpb::MemberRemoveResponse response;
    if (Change("Cluster/MemberRemove", request, response,
               Error::kMemberNotFound))
      CheckList(response.members());
  }

  Members List() {
    etcdserverpb::MemberListRequest request;
    request.set_linearizable(true);
    etcdserverpb::MemberListResponse response;
    drill_.client.EtcdUntilDone(servers_, "Cluster/MemberList", request,
                                &response);
    return response.members();
  }

  void CheckList(const Members& listed) {
    std::string expected;
    std::string actual;
    for (const auto& [id, entry] : members_)
      absl::StrAppend(&expected, "{", entry.member.ShortDebugString(), "}");
    for (const auto& member : listed) {
      if (member.name().empty())
        absl::StrAppend(&actual, "{", member.ShortDebugString(), "}");
    }
    drill_.Expect(actual == expected && static_cast<size_t>(listed.size()) ==
                                            started_ + members_.size(),
                  "cluster_members", "of ", listed.size(),
                  " members, the unstarted ones are [", actual,
                  "] instead of [", expected, "]");
  }

  DrillContext& drill_;
  const ServerList& servers_;
  const size_t started_;
  std::vector<uint64_t> ids_ = {
      12'345};  // An unknown ID, and all that were added.
  std::map<uint64_t, Entry> members_;
};

using EtcdCallList = std::vector<std::pair<const char*, key_api::MessagePtr>>;

// Returns the reads that exist in a local and a linearizable form.
EtcdCallList ReadsOfBothForms(bool is_local) {
  etcdserverpb::RangeRequest range = AllKeysRequest();
  range.set_serializable(true);
  // One linearizable range makes the whole transaction linearizable.
  etcdserverpb::TxnRequest txn;
  *txn.add_success()->mutable_request_range() = range;
  range.set_serializable(is_local);
  *txn.add_failure()->mutable_request_range() = range;
  etcdserverpb::MemberListRequest list;
  list.set_linearizable(!is_local);
  return {{"KV/Range", key_api::Share(range)},
          {"KV/RangeStream", key_api::Share(range)},
          {"Cluster/MemberList", key_api::Share(list)},
          {"KV/Txn", key_api::Share(txn)}};
}

void ExpectLocalCallsWork(DrillContext& drill, const DrillCluster& cluster,
                          NodeNumber server) {
  using key_api::Share;
  EtcdCallList calls = ReadsOfBothForms(/*is_local=*/true);
  if (cluster.data.auth_enabled) {
    calls.pop_back();  // Its permissions are read from the leader.
  } else {
    calls.emplace_back("Maintenance/HashKV",
                       Share(etcdserverpb::HashKVRequest()));
    calls.emplace_back("Maintenance/Defragment",
                       Share(etcdserverpb::DefragmentRequest()));
    calls.emplace_back("Maintenance/Snapshot",
                       Share(etcdserverpb::SnapshotRequest()));
  }
  calls.emplace_back("Maintenance/Alarm", Share(etcdserverpb::AlarmRequest()));
  calls.emplace_back("Watch/Watch", Share(WatchAllRequest(0)));
  for (const auto& [method, request] : calls)
    drill.client.EtcdUntilDone({server}, method, *request);
  AwaitEtcdPage(drill, server, "/livez", 200);
  AwaitEtcdPage(drill, server, "/health", 200, {.serializable = true});
  AwaitEtcdPage(drill, server, "/readyz", 200,
                {.exclude = {"linearizable_read"}});
  AwaitEtcdPage(drill, server, "/health", 503);
  AwaitEtcdPage(drill, server, "/readyz", 503);
}

void ExpectNoLeaderError(DrillContext& drill, absl::string_view call,
                         SiteStream& stream) {
  const absl::Status status = stream.ready()
                                  ? stream.Read(nullptr)
                                  : absl::UnknownError("nothing in time");
  drill.Expect(
      status.message() == key_api::ExpectedText(etcd::Error::kNoLeader),
      "operator_response", "without a quorum, ", call, " returns ",
      status.ToString());
}

}  // namespace

void VerifyEtcdStatus(DrillContext& drill, const DrillCluster& cluster) {
  DrillSite& site = drill.site;
  const NodeNumber number = cluster.learner != kWorld && drill.prng.Chance(2, 3)
                                ? cluster.learner
                                : drill.client.Pick(cluster.servers);
  SiteServer& node = site.at(number);
  const bool is_learner = number == cluster.learner;
  site.Repeat("Status describes " + node.name(), [&] {
    etcdserverpb::StatusResponse status;
    if (!drill.client
             .Etcd(number, "Maintenance/Status", etcdserverpb::StatusRequest(),
                   &status)
             .ok() ||
        !node.IsMember())
      return false;
    site.SetLastError(status.ShortDebugString());
    const raft::Raft& raft = *node.server().raft();
    const auto& space = node.server().keys().space();
    return status.header().member_id() == node.id() &&
           status.header().revision() == cluster.data.store.revision() &&
           status.leader() == raft.leader().value() &&
           status.raftterm() == raft.term().value() &&
           status.raftindex() == raft.commit().value() &&
           status.raftappliedindex() == raft.applied().value() &&
           status.islearner() == is_learner &&
           std::cmp_equal(status.dbsizequota(), space.quota_bytes()) &&
           std::cmp_equal(status.dbsize(), space.bytes()) &&
           (status.dbsizeinuse() > 0) == (status.dbsize() > 0) &&
           absl::StartsWith(status.version(), "3.6.") &&
           status.storageversion() == "3.6.0";
  });
  AwaitEtcdPage(drill, number, "/readyz", is_learner ? 503 : 200);

  etcdserverpb::MoveLeaderRequest move;
  move.set_targetid(node.id());
  if (is_learner)
    ExpectEtcdError(drill, cluster.servers, "Maintenance/MoveLeader", move,
                    etcd::Error::kBadLeaderTransferee);
  site.Repeat("only the leader accepts MoveLeader", [&] {
    const NodeNumber leader = LeaderOf(drill, cluster);
    if (leader == kWorld) return false;
    move.set_targetid(site.at(leader).id());
    const absl::Status status =
        drill.client.Etcd(number, "Maintenance/MoveLeader", move);
    return number == leader ? status.ok()
                            : etcd::ErrorOf(status) == etcd::Error::kNotLeader;
  });
}

void EditEtcdMembers(DrillContext& drill, DrillCluster& cluster) {
  drill.site.Narrate("change members that never start");
  // A member that is down prevents no change, and must learn of all of them.
  const NodeNumber absent =
      cluster.servers.size() > 2 && drill.prng.Chance(1, 2)
          ? drill.client.Pick(cluster.servers)
          : kWorld;
  ServerList running = cluster.servers;
  if (absent != kWorld) {
    drill.site.TurnOff(absent);
    std::erase(running, absent);
    drill.site.Sleep(Seconds(4));
  }
  UnstartedMembers members(drill, running, cluster.servers.size());
  for (int i = 0; i < 10; ++i) {
    members.ChangeOne();
    members.Verify();
  }
  if (absent != kWorld) drill.site.TurnOn(absent);
  running = cluster.servers;
  if (drill.prng.Chance(1, 3)) RestartCluster(drill, cluster);
  PutKeys(drill, cluster);
  members.Verify();
  members.RemoveAll();
}

void ProbeEtcdLimits(DrillContext& drill, DrillCluster& cluster) {
  drill.site.Narrate("send the largest requests");
  etcdserverpb::TxnRequest txn;
  const auto add = [&] {
    txn.add_success()->mutable_request_delete_range()->set_key("missing");
  };
  while (txn.success_size() < kSiteTxnOperations) add();
  drill.client.EtcdUntilDone(cluster.servers, "KV/Txn", txn);
  add();
  ExpectEtcdError(drill, cluster.servers, "KV/Txn", txn,
                  etcd::Error::kTooManyOperations);

  etcdserverpb::DeleteRangeRequest deletion;
  deletion.mutable_key()->assign(kSiteRequestBytes - 100, 'm');
  drill.client.EtcdUntilDone(cluster.servers, "KV/DeleteRange", deletion);
  deletion.mutable_key()->resize(kSiteRequestBytes);
  ExpectEtcdError(drill, cluster.servers, "KV/DeleteRange", deletion,
                  etcd::Error::kRequestTooLarge);
}

void ServeWithoutQuorum(DrillContext& drill, DrillCluster& cluster) {
  using key_api::Share;
  DrillSite& site = drill.site;
  while (cluster.servers.size() < 3) AddServer(drill, cluster);
  const NodeNumber survivor = drill.client.Pick(cluster.servers);
  // A new member may still be receiving the keys.
  drill.client.EtcdUntilDone({survivor}, "KV/Range", AllKeysRequest());
  site.Narrate("stop all servers but " + site.at(survivor).name());
  const auto watch = WatchAllRequest(cluster.data.store.revision() + 100);
  SiteStream plain(site, survivor, "Watch/Watch", watch);
  SiteStream strict(site, survivor, "Watch/Watch", watch,
                    /*requires_leader=*/true);
  if (!plain.Read(nullptr).ok() || !strict.Read(nullptr).ok()) return;
  for (const NodeNumber number : cluster.servers) {
    if (number != survivor) site.TurnOff(number, StopKind::kPowerLoss);
  }
  site.Sleep(Seconds(5));
  ExpectNoLeaderError(drill, "a watch that requires a leader", strict);
  SiteStream refused(site, survivor, "KV/Range", AllKeysRequest(),
                     /*requires_leader=*/true);
  site.Sleep(Milliseconds(100));
  ExpectNoLeaderError(drill, "a read that requires a leader", refused);

  EtcdCallList calls = ReadsOfBothForms(/*is_local=*/false);
  etcdserverpb::PutRequest put;
  put.set_key("never written");
  calls.emplace_back("KV/Put", Share(put));
  calls.emplace_back("Lease/LeaseKeepAlive",
                     Share(etcdserverpb::LeaseKeepAliveRequest()));
  calls.emplace_back("Lease/LeaseTimeToLive",
                     Share(etcdserverpb::LeaseTimeToLiveRequest()));
  calls.emplace_back("Lease/LeaseLeases",
                     Share(etcdserverpb::LeaseLeasesRequest()));
  std::deque<SiteStream> streams;
  for (const auto& [method, request] : calls)
    streams.emplace_back(site, survivor, method, *request);
  ExpectLocalCallsWork(drill, cluster, survivor);
  site.Sleep(Seconds(8));
  for (size_t i = 0; i < calls.size(); ++i)
    ExpectNoLeaderError(drill, calls[i].first, streams[i]);
  drill.Expect(!plain.ready(), "operator_response",
               "a watch that requires no leader has ended without one");
  for (const NodeNumber number : cluster.servers) site.TurnOn(number);
}

}  // namespace jaco::sim
