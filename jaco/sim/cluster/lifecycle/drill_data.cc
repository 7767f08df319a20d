#include "jaco/sim/cluster/lifecycle/drill_data.h"

#include <algorithm>
#include <cstdint>
#include <iterator>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/auth/token/token_json.h"
#include "jaco/base/prng.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/lifecycle/drill_context.h"
#include "jaco/sim/cluster/lifecycle/drill_members.h"
#include "jaco/sim/cluster/lifecycle/key_model.h"

namespace jaco::sim {
namespace {

// Every put also writes this key, which guards against repetitions.
constexpr char kDrillGuardKey[] = "~guard";
constexpr int64_t kDrillLongTtl = 900'000'000;

// Applies `txn` exactly once. It must change the key `guard`.
void CommitGuarded(DrillContext& drill, DrillCluster& cluster,
                   const std::string& guard, etcdserverpb::TxnRequest txn) {
  KeyModel& store = cluster.data.store;
  const auto known = store.keys().find(guard);
  etcdserverpb::Compare& compare = *txn.add_compare();
  compare.set_key(guard);
  compare.set_target(etcdserverpb::Compare::MOD);
  compare.set_mod_revision(
      known == store.keys().end() ? 0 : known->second.mod_revision());
  etcdserverpb::TxnResponse response;
  drill.client.EtcdUntilDone(cluster.servers, "KV/Txn", txn, &response);
  store.BeginRevision();
  drill.revision_seen = std::max(drill.revision_seen, store.revision());
  drill.Expect(response.header().revision() == store.revision(),
               "revision_continuity", "a write got revision ",
               response.header().revision(), " instead of ", store.revision());
}

void DeleteDrillKey(DrillContext& drill, DrillCluster& cluster) {
  const KeyModel::Keys& keys = cluster.data.store.keys();
  if (keys.size() < 2) return;
  // The guard is the last key.
  const std::string key =
      std::next(keys.begin(),
                static_cast<int64_t>(drill.prng.Below(keys.size() - 1)))
          ->first;
  etcdserverpb::TxnRequest txn;
  txn.add_success()->mutable_request_delete_range()->set_key(key);
  CommitGuarded(drill, cluster, key, txn);
  cluster.data.store.Delete(key);
}

void CompactDrillKeys(DrillContext& drill, DrillCluster& cluster) {
  KeyModel& store = cluster.data.store;
  etcdserverpb::CompactionRequest request;
  request.set_revision(store.revision() -
                       static_cast<int64_t>(drill.prng.Below(2)));
  if (request.revision() <= store.oldest()) return;
  drill.client.EtcdUntilDone(cluster.servers, "KV/Compact", request, nullptr,
                             etcd::Error::kCompacted);
  store.Compact(request.revision());
}

// Grants a lease with keys, or revokes such a lease. Old revisions then refer
// to a lease that no longer exists.
void GrantOrRevokeDrillLease(DrillContext& drill, DrillCluster& cluster) {
  KeyModel& store = cluster.data.store;
  for (const int64_t id : drill.revocable) {
    if (!store.leases().contains(id)) continue;
    etcdserverpb::LeaseRevokeRequest revoke;
    revoke.set_id(id);
    drill.client.EtcdUntilDone(cluster.servers, "Lease/LeaseRevoke", revoke,
                               nullptr, etcd::Error::kLeaseNotFound);
    store.Expire(id);
    drill.revision_seen = std::max(drill.revision_seen, store.revision());
    return;
  }
  etcdserverpb::LeaseGrantRequest grant;
  grant.set_id(1000 + drill.NextNumber());
  grant.set_ttl(kDrillLongTtl);
  if (drill.client
          .Etcd(drill.client.Pick(cluster.servers), "Lease/LeaseGrant", grant)
          .ok()) {
    drill.revocable.insert(grant.id());
    store.Grant(grant.id(), grant.ttl());
    PutKeys(drill, cluster, grant.id());
  } else {
    GrantLease(drill, cluster, grant.id());
  }
}

void AddDrillUser(DrillContext& drill, DrillCluster& cluster) {
  DrillData& data = cluster.data;
  const std::string name =
      data.users.empty() ? "root" : absl::StrCat("user", drill.NextNumber());
  const auto call = [&](absl::string_view method,
                        const google::protobuf::Message& request,
                        std::optional<etcd::Error> also) {
    drill.client.EtcdUntilDone(cluster.servers, method, request, nullptr, also);
  };
  etcdserverpb::AuthUserAddRequest user;
  user.set_name(name);
  user.set_password(name);
  call("Auth/UserAdd", user, etcd::Error::kUserExists);
  etcdserverpb::AuthRoleAddRequest role;
  role.set_name(name);
  call("Auth/RoleAdd", role, etcd::Error::kRoleExists);
  etcdserverpb::AuthRoleGrantPermissionRequest permission;
  permission.set_name(name);
  permission.mutable_perm()->set_permtype(authpb::Permission::WRITE);
  permission.mutable_perm()->set_key(name);
  permission.mutable_perm()->set_range_end("z");
  call("Auth/RoleGrantPermission", permission, std::nullopt);
  etcdserverpb::AuthUserGrantRoleRequest grant;
  grant.set_user(name);
  grant.set_role(name);
  call("Auth/UserGrantRole", grant, std::nullopt);
  data.users.insert(name);
  if (data.auth_enabled || drill.prng.Chance(1, 2)) return;
  call("Auth/AuthEnable", etcdserverpb::AuthEnableRequest(), std::nullopt);
  data.auth_enabled = true;
}

// Returns nullopt for a token whose secret was in a lost response.
std::optional<DrillRecord> CreateDrillRecord(DrillContext& drill,
                                             const ServerList& servers) {
  const std::string name = absl::StrCat("r", drill.NextNumber());
  const std::string marker = absl::StrCat("\"value-of-", name, "\"");
  const auto put = [&](const std::string& path, const std::string& body) {
    drill.client.HttpUntilDone(servers, {"PUT", path + name, body});
    return DrillRecord{{.target = path + name}, marker};
  };
  switch (drill.prng.Below(5)) {
    case 0:
      return put("/v1/var/", absl::StrCat(R"({"Items":{"k":)", marker, "}}"));
    case 1:
      return put(
          "/v1/acl/policy/",
          absl::StrCat(R"({"Name":")", name, R"(","Description":)", marker,
                       R"(,"Rules":"node { policy = \"read\" }"})"));
    case 2:
      return put("/v1/job/", DrillJobJson(name, marker));
    case 3:
      put("/v1/user/", R"({"password":"password"})");
      return DrillRecord{
          {.target = "/v1/users",
           .local = false,
           .token = "Basic " + absl::Base64Escape(name + ":password")},
          name};
    default:
      const auto issued = net::DecodeIssueTokenResponse(
          drill.client
              .HttpUntilDone(servers,
                             {"POST", "/v1/token",
                              absl::StrCat(R"({"identity":")", name, "\"}")},
                             409)
              .body);
      if (!issued.ok()) return std::nullopt;
      return DrillRecord{
          {.target = "/v1/tokens", .local = false, .token = issued->token},
          name};
  }
}

}  // namespace

std::string DrillJobJson(absl::string_view name, absl::string_view argument) {
  return absl::StrCat(
      R"({"Job":{"ID":")", name,
      R"(","TaskGroups":[{"Name":"g","Tasks":[{"Name":"t",)",
      R"("Driver":"raw_exec","Config":{"command":"/bin/echo","args":[)",
      argument, "]}}]}]}}");
}

etcdserverpb::RangeRequest AllKeysRequest(int64_t revision) {
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_range_end(request.key());
  request.set_revision(revision);
  return request;
}

etcdserverpb::WatchRequest WatchAllRequest(int64_t from) {
  etcdserverpb::WatchRequest request;
  etcdserverpb::WatchCreateRequest& create = *request.mutable_create_request();
  create.set_key(std::string(1, '\0'));
  create.set_range_end(create.key());
  create.set_start_revision(from);
  return request;
}

// Some revisions are large, so that an etcd snapshot needs branch pages and
// overflow pages.
void PutKeys(DrillContext& drill, DrillCluster& cluster, int64_t lease) {
  Prng& prng = drill.prng;
  const uint64_t count = prng.Chance(1, 40) ? 40 : prng.Between(1, 3);
  std::set<std::string> keys = {kDrillGuardKey};
  for (uint64_t i = 0; i < count; ++i)
    keys.insert(absl::StrCat("k", prng.Below(count * 3)));
  etcdserverpb::TxnRequest txn;
  for (const std::string& key : keys) {
    etcdserverpb::PutRequest& put = *txn.add_success()->mutable_request_put();
    put.set_key(key);
    put.set_value(absl::StrCat("v", drill.NextNumber()));
    if (key == kDrillGuardKey) continue;
    if (prng.Chance(1, 30)) put.mutable_value()->append(prng.Below(9000), '.');
    if (prng.Chance(1, 8)) put.clear_value();
    put.set_lease(lease);
  }
  CommitGuarded(drill, cluster, kDrillGuardKey, txn);
  for (const auto& operation : txn.success()) {
    const etcdserverpb::PutRequest& put = operation.request_put();
    cluster.data.store.Put(put.key(), put.value(), put.lease());
  }
}

void GrantLease(DrillContext& drill, DrillCluster& cluster, int64_t id) {
  etcdserverpb::LeaseGrantRequest request;
  request.set_id(id);
  request.set_ttl(id == kDrillShortLease ? kDrillShortTtl : kDrillLongTtl);
  drill.client.EtcdUntilDone(cluster.servers, "Lease/LeaseGrant", request,
                             nullptr, etcd::Error::kLeaseExists);
  cluster.data.store.Grant(id, request.ttl());
  if (drill.prng.Chance(3, 4)) PutKeys(drill, cluster, id);
}

void AddRecord(DrillContext& drill, DrillCluster& cluster) {
  std::optional<DrillRecord> record = CreateDrillRecord(drill, cluster.servers);
  if (!record.has_value()) return;
  cluster.data.records.insert(drill.records.size());
  drill.records.push_back(*std::move(record));
}

void WriteKeys(DrillContext& drill, DrillCluster& cluster) {
  constexpr int64_t kLeases[] = {kDrillShortLease, kDrillShortLease, -3,
                                 INT64_MAX};
  for (uint64_t left = drill.prng.Below(6); left > 0; --left) {
    const uint64_t choice = drill.prng.Below(10);
    if (choice < 3) {
      PutKeys(drill, cluster);
    } else if (choice < 5) {
      GrantLease(drill, cluster, kLeases[drill.prng.Below(std::size(kLeases))]);
    } else if (choice < 7) {
      DeleteDrillKey(drill, cluster);
    } else if (choice < 9) {
      GrantOrRevokeDrillLease(drill, cluster);
    } else {
      CompactDrillKeys(drill, cluster);
    }
  }
}

void WriteData(DrillContext& drill, DrillCluster& cluster) {
  if (drill.prng.Chance(1, 4)) drill.ArmFaults();
  WriteKeys(drill, cluster);
  if (drill.prng.Chance(2, 3)) AddRecord(drill, cluster);
  if (drill.prng.Chance(1, 6)) AddDrillUser(drill, cluster);
  AwaitQuiet(drill, cluster);
}

}  // namespace jaco::sim
