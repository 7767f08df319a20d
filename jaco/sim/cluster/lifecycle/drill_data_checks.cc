// The checks that drill_data.h declares.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/lifecycle/drill_data.h"
#include "jaco/sim/cluster/lifecycle/key_model.h"
#include "jaco/sim/cluster/lifecycle/site.h"
#include "jaco/sim/cluster/lifecycle/site_client.h"
#include "jaco/sim/cluster/world/http/api_client.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {
namespace {

constexpr char kDataPreserved[] = "data_preserved";
constexpr char kRevisionContinuity[] = "revision_continuity";

void VerifyDrillKeys(DrillContext& drill, NodeNumber server,
                     const KeyModel& store, int64_t revision) {
  etcdserverpb::RangeResponse range;
  const bool readable =
      drill.client.EtcdUntilDone({server}, "KV/Range", AllKeysRequest(revision),
                                 &range, etcd::Error::kCompacted);
  drill.Expect(readable, kDataPreserved, "revision ", revision,
               " is compacted");
  drill.Expect(range.header().revision() == store.revision(),
               kRevisionContinuity, "server ", server, " is at revision ",
               range.header().revision(), " instead of ", store.revision());
  const std::string difference = KeyDifference(
      revision == 0 ? store.keys() : store.KeysAt(revision), range);
  drill.Expect(difference.empty(), kDataPreserved, "a read of revision ",
               revision, " on server ", server, " returns ", difference);
}

void VerifyDrillEvents(DrillContext& drill, NodeNumber server,
                       const KeyModel& store) {
  SiteStream watch(drill.site, server, "Watch/Watch",
                   WatchAllRequest(store.oldest() + 1));
  auto next = store.events().begin();
  while (next != store.events().end()) {
    etcdserverpb::WatchResponse response;
    const bool is_open = watch.Read(&response).ok() && !response.canceled();
    if (!drill.Expect(is_open, kDataPreserved, "a watch does not deliver ",
                      DescribeKeyValue(next->kv())))
      return;
    for (const mvccpb::Event& event : response.events()) {
      if (next == store.events().end() ||
          event.SerializeAsString() != next->SerializeAsString()) {
        return drill.site.Report(kDataPreserved,
                                 "a watch delivers an unexpected event: " +
                                     DescribeKeyValue(event.kv()));
      }
      ++next;
    }
  }
}

void ExpectCompactedWatch(DrillContext& drill, NodeNumber server, int64_t from,
                          int64_t oldest) {
  SiteStream watch(drill.site, server, "Watch/Watch", WatchAllRequest(from));
  etcdserverpb::WatchResponse response;
  while (watch.Read(&response).ok() && !response.canceled() &&
         response.events().empty()) {
  }
  drill.Expect(response.compact_revision() == oldest, kRevisionContinuity,
               "a watch from revision ", from,
               " is not told that the history starts at ", oldest,
               "; it got compact_revision ", response.compact_revision());
}

void VerifyDrillLeases(DrillContext& drill, const DrillCluster& cluster) {
  const KeyModel& store = cluster.data.store;
  etcdserverpb::LeaseLeasesResponse list;
  drill.client.EtcdUntilDone(cluster.servers, "Lease/LeaseLeases",
                             etcdserverpb::LeaseLeasesRequest(), &list);
  drill.Expect(static_cast<size_t>(list.leases_size()) == store.leases().size(),
               kDataPreserved, "the cluster has ", list.leases_size(),
               " leases instead of ", store.leases().size());
  for (const auto& [id, ttl] : store.leases()) {
    etcdserverpb::LeaseTimeToLiveRequest request;
    request.set_id(id);
    request.set_keys(true);
    etcdserverpb::LeaseTimeToLiveResponse lease;
    drill.client.EtcdUntilDone(cluster.servers, "Lease/LeaseTimeToLive",
                               request, &lease);
    std::set<std::string> attached;
    for (const auto& [key, kv] : store.keys()) {
      if (kv.lease() == id) attached.insert(key);
    }
    drill.Expect(lease.grantedttl() == ttl &&
                     attached == std::set<std::string>(lease.keys().begin(),
                                                       lease.keys().end()),
                 kDataPreserved, "lease ", id, " has TTL ", lease.grantedttl(),
                 " and ", lease.keys_size(), " keys instead of ", ttl, " and ",
                 attached.size());
  }
}

void VerifyDrillUser(DrillContext& drill, const DrillCluster& cluster,
                     const std::string& name) {
  etcdserverpb::AuthUserGetRequest get_user;
  get_user.set_name(name);
  etcdserverpb::AuthUserGetResponse user;
  drill.client.EtcdUntilDone(cluster.servers, "Auth/UserGet", get_user, &user);
  drill.Expect(user.roles_size() == 1 && user.roles(0) == name, kDataPreserved,
               "user ", name, " has the wrong roles");
  etcdserverpb::AuthRoleGetRequest get_role;
  get_role.set_role(name);
  etcdserverpb::AuthRoleGetResponse role;
  drill.client.EtcdUntilDone(cluster.servers, "Auth/RoleGet", get_role, &role,
                             etcd::Error::kRoleNotFound);
  // The role root reports access to all keys.
  drill.Expect(
      role.perm_size() == 1 &&
          (name == "root" ||
           (role.perm(0).key() == name && role.perm(0).range_end() == "z" &&
            role.perm(0).permtype() == authpb::Permission::WRITE)),
      kDataPreserved, "role ", name, " has the wrong permissions");
  // Checking a password is expensive.
  if (!cluster.data.auth_enabled || !drill.prng.Chance(1, 4)) return;
  etcdserverpb::AuthenticateRequest login;
  login.set_name(name);
  login.set_password(name);
  drill.Expect(
      drill.client.EtcdUntilDone(cluster.servers, "Auth/Authenticate", login,
                                 nullptr, etcd::Error::kAuthenticationFailed),
      kDataPreserved, "the password of user ", name, " is refused");
}

void VerifyDrillUsers(DrillContext& drill, const DrillCluster& cluster) {
  etcdserverpb::AuthUserListResponse list;
  drill.client.EtcdUntilDone(cluster.servers, "Auth/UserList",
                             etcdserverpb::AuthUserListRequest(), &list);
  // The list also has jaco's operators, which are checked as records.
  std::set<std::string> users;
  for (const std::string& name : list.users()) {
    if (name == "root" || absl::StartsWith(name, "user")) users.insert(name);
  }
  drill.Expect(users == cluster.data.users, kDataPreserved, "the cluster has ",
               users.size(), " users instead of ", cluster.data.users.size());
  etcdserverpb::AuthStatusResponse status;
  drill.client.EtcdUntilDone(cluster.servers, "Auth/AuthStatus",
                             etcdserverpb::AuthStatusRequest(), &status);
  drill.Expect(status.enabled() == cluster.data.auth_enabled, kDataPreserved,
               "authentication is ", status.enabled() ? "enabled" : "disabled");
  for (const std::string& name : users) VerifyDrillUser(drill, cluster, name);
}

void VerifyDrillRecords(DrillContext& drill, const DrillCluster& cluster) {
  for (size_t i = 0; i < drill.records.size(); ++i) {
    const DrillRecord& record = drill.records[i];
    const int missing = record.read.local ? 404 : 401;
    const ApiResponse response =
        drill.client.HttpUntilDone(cluster.servers, record.read, missing);
    const bool exists = cluster.data.records.contains(i);
    drill.Expect(exists ? response.status == 200 &&
                              absl::StrContains(response.body, record.marker)
                        : response.status == missing,
                 kDataPreserved, record.marker,
                 exists ? " must exist" : " must not exist", ", but ",
                 record.read.target, " returns status ", response.status);
  }
}

}  // namespace

void VerifyData(DrillContext& drill, const DrillCluster& cluster) {
  if (!drill.site.ok()) return;
  const KeyModel& store = cluster.data.store;
  for (const NodeNumber server : cluster.servers)
    VerifyDrillKeys(drill, server, store, 0);
  const NodeNumber server = drill.client.Pick(cluster.servers);
  const uint64_t age = drill.prng.Between(
      0, static_cast<uint64_t>(store.revision() - store.oldest()));
  VerifyDrillKeys(drill, server, store,
                  store.revision() - static_cast<int64_t>(age));
  VerifyDrillEvents(drill, server, store);
  if (store.oldest() > 1)
    ExpectCompactedWatch(drill, server, store.oldest() - 1, store.oldest());
  VerifyDrillLeases(drill, cluster);
  VerifyDrillUsers(drill, cluster);
  VerifyDrillRecords(drill, cluster);
}

void ExpectJump(DrillContext& drill, DrillCluster& cluster) {
  etcdserverpb::RangeResponse range;
  drill.client.EtcdUntilDone(cluster.servers, "KV/Range", AllKeysRequest(),
                             &range);
  const int64_t revision = range.header().revision();
  if (!drill.Expect(revision > drill.revision_seen + 1, kRevisionContinuity,
                    "the cluster continues at revision ", revision,
                    ", but clients have seen ", drill.revision_seen)) {
    return;
  }
  ExpectCompactedWatch(drill, drill.client.Pick(cluster.servers),
                       drill.revision_seen + 1, revision);
  drill.revision_seen = revision;
  cluster.data.store.Jump(revision);
}

bool ObserveExpiry(DrillContext& drill, DrillCluster& cluster) {
  etcdserverpb::LeaseLeasesResponse list;
  drill.client.EtcdUntilDone(cluster.servers, "Lease/LeaseLeases",
                             etcdserverpb::LeaseLeasesRequest(), &list);
  for (const auto& lease : list.leases()) {
    if (lease.id() == kDrillShortLease) return false;
  }
  cluster.data.store.Expire(kDrillShortLease);
  drill.revision_seen =
      std::max(drill.revision_seen, cluster.data.store.revision());
  return true;
}

AtomicityProbe::AtomicityProbe(DrillContext& drill, const ServerList& servers,
                               Options options)
    : drill_(drill), servers_(servers), options_(std::move(options)) {
  Poll();
}

void AtomicityProbe::Poll() {
  DrillSite& site = drill_.site;
  etcdserverpb::RangeRequest request = AllKeysRequest();
  request.set_serializable(options_.serializable);
  for (const NodeNumber server : servers_) {
    const auto read = reads_.find(server);
    if (read != reads_.end() && read->second.ready()) {
      Check(server, read->second);
      reads_.erase(read);
    }
    reads_.try_emplace(server, site, server, "KV/Range", request);
  }
  pause_ = std::min(pause_ * 3 / 2, Milliseconds(400));
  timer_ = site.queue().Schedule(site.now() + pause_, kWorldOwner,
                                 {EventKind::kClient}, [this] { Poll(); });
}

void AtomicityProbe::Check(NodeNumber server, SiteStream& read) {
  etcdserverpb::RangeResponse range;
  if (!read.Read(&range).ok()) return;
  drill_.Expect(range.header().revision() >= options_.revision_min,
                kRevisionContinuity, "server ", server, " serves revision ",
                range.header().revision(), ", which is below ",
                options_.revision_min);
  std::string difference;
  for (const KeyModel::Keys& keys : options_.allowed) {
    difference = KeyDifference(keys, range);
    if (difference.empty()) return;
  }
  drill_.site.Report(
      kDataPreserved,
      absl::StrCat("server ", server,
                   " serves incomplete or wrong keys: ", difference));
}

}  // namespace jaco::sim
