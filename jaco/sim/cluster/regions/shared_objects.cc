#include "jaco/sim/cluster/regions/shared_objects.h"

#include <algorithm>
#include <boost/json.hpp>
#include <iterator>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/auth/acl/acl_state.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/sim/cluster/regions/region_clients.h"

namespace jaco::sim {
namespace {

struct SharedKind {
  const char* name;  // As in GET /v1/federation/sync.
  const char* path;
  const char* more_fields;
};

constexpr SharedKind kSharedKinds[] = {
    {"policy", "/v1/acl/policy", R"(,"Rules":"node { policy = \"read\" }")"},
    {"namespace", "/v1/namespace", ""},
    {"node pool", "/v1/node/pool", ""},
    {"role", "/v1/acl/role", R"(,"Policies":[{"Name":"common"}])"},
};
constexpr size_t kSharedRole = 3;
constexpr int kFillingWritesMax = 40;

// Returns an empty object unless `body` is a JSON object.
boost::json::object SharedJsonOf(const std::string& body) {
  boost::system::error_code error;
  const boost::json::value value = boost::json::parse(body, error);
  return value.is_object() ? value.get_object() : boost::json::object();
}

std::string SharedTextOf(const boost::json::object& object, const char* key) {
  const boost::json::value* const value = object.if_contains(key);
  return value != nullptr && value->is_string() ? value->get_string().c_str()
                                                : "";
}

CopyRules::Objects SharedObjectsOf(const fsm::ClusterState& state,
                                   bool with_local_tokens) {
  CopyRules::Objects objects;
  const auto add = [&objects](absl::string_view kind, const auto& rows) {
    for (const auto& [key, row] : rows)
      objects[absl::StrCat(kind, "/", row.name())] = row.description();
  };
  add("policy", state.Get<fsm::AclState>().policies());
  add("role", state.Get<fsm::AclState>().roles());
  add("namespace", state.Get<jobs::JobState>().tables().namespaces());
  add("node pool", state.Get<jobs::JobState>().tables().pools());
  for (const auto& [name, token] : state.Get<fsm::TokenState>().tokens()) {
    if (token.revoked_at_unix_ms() == 0 &&
        (with_local_tokens || token.label().global())) {
      objects["token/" + name] = token.hash();
    }
  }
  return objects;
}

bool IsBackupOfFederatedRegion(const regions::FederationState& federation) {
  const auto is_member = [](const auto& row) { return !row.second.removed(); };
  const auto& rows = federation.rows();
  const auto own = rows.find(federation.identity()->key());
  return federation.identity()->detached() && own != rows.end() &&
         is_member(*own) && std::ranges::count_if(rows, is_member) > 1;
}

// Favors the last few.
size_t DrawRecent(size_t size, Prng& prng) {
  return size - 1 -
         prng.Below(prng.Chance(1, 2) ? size : std::min<size_t>(size, 3));
}

}  // namespace

ClientKind SharedObjectClientKind(const SwarmOptions& options) {
  return {"shared-objects",
          HasRegions(options) ? options.clients : 0,
          options.client_pause,
          {{"shared-create", 3},
           {"shared-update", 2},
           {"shared-delete", 1},
           {"shared-issue", 4},
           {"shared-revoke", 3},
           {"shared-use", 2}}};
}

SharedObjects::SharedObjects(RegionWorld& world, RegionCaller& caller)
    : world_(world), caller_(caller), rules_(world.reporter()) {
  for (size_t kind = 0; kind < kSharedRole; ++kind)
    objects_.push_back({kind, "first"});
  world.AddObserver([this](SiteServer& node) { Observe(node); });
}

void SharedObjects::Observe(SiteServer& node) {
  const fsm::ClusterState& applied = node.server().state();
  CopyRules::State state = {
      .cluster = node.setup().group,
      .region = node.setup().region,
      .follows = !node.setup().authority.empty(),
      .objects = SharedObjectsOf(applied, /*with_local_tokens=*/true)};
  const regions::FederationState& federation = FederationAt(node);
  if (federation.identity()) {
    state.key = federation.identity()->key();
    state.restore_index = federation.identity()->restore_index();
    state.is_backup = IsBackupOfFederatedRegion(federation);
  }
  if (const auto member = federation.MemberNamed(node.setup().authority);
      member.ok()) {
    state.authority_key = (*member)->key();
  }
  for (const auto& [name, token] : applied.Get<fsm::TokenState>().tokens()) {
    if (token.revoked_at_unix_ms() != 0 && token.label().global())
      state.revoked.insert("token/" + name);
  }
  for (const Token& token : tokens_) {
    const std::string name = "token/" + token.identity;
    if (!token.secret.empty() && rules_.revoked_anywhere().contains(name) &&
        node.server().Recognizes(token.secret)) {
      state.accepted.insert(name);
    }
  }
  rules_.OnState(std::move(state), world_.now());
}

// ---- Clients.

void SharedObjects::Start(const Operation& operation) {
  Prng prng(operation.draw);
  RegionRequest request = DrawRegionRequest(world_, prng);
  // Its authority may be about to change.
  if (world_.ClusterOf(request.entry)->in_maintenance) return;
  const std::string& what = operation.what;
  if (what == "shared-create") {
    objects_.push_back({prng.Below(std::size(kSharedKinds)),
                        absl::StrCat("o", objects_.size())});
    return Put(objects_.size() - 1, std::move(request), prng);
  }
  if (what == "shared-issue") return Issue(std::move(request), prng);
  if (what == "shared-update" || what == "shared-delete") {
    const size_t object = DrawRecent(objects_.size(), prng);
    return what == "shared-update"
               ? Put(object, std::move(request), prng)
               : Delete(objects_[object], std::move(request), prng);
  }
  if (tokens_.empty()) return;
  const Token& token = tokens_[DrawRecent(tokens_.size(), prng)];
  what == "shared-revoke" ? Revoke(token, std::move(request), prng)
                          : Use(token, std::move(request), prng);
}

ApiRequest SharedObjects::PutRequest(const Object& object) {
  const SharedKind& kind = kSharedKinds[object.kind];
  const std::string& key = object.kind == kSharedRole ? object.id : object.name;
  return {
      .method = "PUT",
      .target = absl::StrCat(kind.path, key.empty() ? "" : "/", key),
      .body = absl::StrCat(
          R"({"Name":")", object.name, R"(","Description":"write )", ++writes_,
          "\"", object.id.empty() ? "" : R"(,"ID":")" + object.id + "\"",
          kind.more_fields, "}")};
}

void SharedObjects::Put(size_t object, RegionRequest request, Prng prng) {
  const ApiRequest put = PutRequest(objects_[object]);
  request.is_authoritative = true;
  request.http.method = put.method;
  request.http.target = put.target;
  request.http.body = put.body;
  caller_.Send(
      std::move(request), prng, [this, object](const ApiResponse& response) {
        if (response.status != 200) return;
        JACO_RARE("regions: a shared object is written");
        if (objects_[object].kind != kSharedRole) return;
        objects_[object].id = SharedTextOf(SharedJsonOf(response.body), "ID");
      });
}

void SharedObjects::Delete(const Object& object, RegionRequest request,
                           Prng prng) {
  const SharedKind& kind = kSharedKinds[object.kind];
  const std::string& key = object.kind == kSharedRole ? object.id : object.name;
  if (key.empty()) return;
  rules_.OnDeletionSent(absl::StrCat(kind.name, "/", object.name));
  request.is_authoritative = true;
  request.http.method = "DELETE";
  request.http.target = absl::StrCat(kind.path, "/", key);
  caller_.Send(std::move(request), prng);
}

void SharedObjects::Issue(RegionRequest request, Prng prng) {
  const size_t number = tokens_.size();
  const Token& token = tokens_.emplace_back(
      Token{absl::StrCat("t", number), /*is_global=*/!prng.Chance(1, 4)});
  request.is_authoritative = token.is_global;
  request.http.method = "POST";
  request.http.target = "/v1/token";
  request.http.body =
      absl::StrCat(R"({"identity":")", token.identity, "\"",
                   token.is_global ? R"(,"global":true})" : "}");
  caller_.Send(std::move(request), prng,
               [this, number](const ApiResponse& response) {
                 tokens_[number].secret =
                     SharedTextOf(SharedJsonOf(response.body), "token");
               });
}

// On the socket, a revocation must work without the authority.
void SharedObjects::Revoke(const Token& token, RegionRequest request,
                           Prng prng) {
  rules_.OnDeletionSent("token/" + token.identity);
  request.may_be_authoritative = true;
  request.is_valid = request.http.local;
  request.http.method = "DELETE";
  request.http.target = "/v1/token/" + token.identity;
  caller_.Send(std::move(request), prng, [](const ApiResponse& response) {
    if (response.status == 200) JACO_RARE("regions: a token is revoked");
  });
}

void SharedObjects::Use(const Token& token, RegionRequest request, Prng prng) {
  if (token.secret.empty()) return;
  request.http.local = false;
  request.http.token = token.secret;
  request.http.target = "/v1/vars";
  const ServerList servers = world_.ServersOf(
      request.region.empty() ? world_.ClusterOf(request.entry)->name()
                             : request.region);
  // The response does not show which of two clusters with one name has sent it.
  const RegionCluster* const cluster = world_.ClusterOf(servers[0]);
  if (servers.size() != cluster->servers.size()) return;
  caller_.Send(std::move(request), prng,
               [this, name = "token/" + token.identity, sent = world_.now(),
                cluster, group = cluster->setup.group](const ApiResponse& got) {
                 if (got.status == 200 && cluster->setup.group == group)
                   rules_.OnAccepted(group, name, sent);
               });
}

// ---- The operator.

void SharedObjects::Populate(const RegionCluster& cluster) {
  DrillContext& drill = world_.drill();
  const auto put = [&](const Object& object) {
    drill.client.HttpUntilDone(cluster.servers, PutRequest(object));
  };
  put({0, "common"});
  for (size_t kind = 0; kind < kSharedRole; ++kind) {
    if (drill.prng.Chance(1, 2)) put({kind, "first"});
  }
}

bool SharedObjects::KeepTokens(const RegionCluster& cluster) {
  if (!cluster.was_rebuilt) return true;
  rules_.OnKeepSent(cluster.setup.group);
  return caller_
             .Call({.entry = world_.drill().client.Pick(cluster.servers),
                    .http = {.method = "POST",
                             .target = "/v1/federation/sync/keep-tokens"}})
             .status == 200;
}

bool SharedObjects::Accept(const RegionCluster& cluster) {
  if (cluster.setup.authority.empty()) return KeepTokens(cluster);
  DrillContext& drill = world_.drill();
  const ApiResponse shown =
      caller_.Call({.entry = drill.client.Pick(cluster.servers),
                    .http = {.target = "/v1/federation/sync"}});
  const boost::json::object sync = SharedJsonOf(shown.body);
  const std::string state = SharedTextOf(sync, "state");
  drill.site.SetLastError(shown.body);
  if (state != "held") return state == "in_sync";
  JACO_RARE("regions: the operator accepts held changes");
  drill.site.Narrate(absl::StrCat("accept in ", cluster.name(), " that ",
                                  SharedTextOf(sync, "reason")));
  for (const boost::json::value& held : sync.at("held").as_array()) {
    const boost::json::object& change = held.as_object();
    if (SharedTextOf(change, "action") == "add") continue;
    rules_.OnConsent(cluster.setup.group, SharedTextOf(change, "kind") + "/" +
                                              SharedTextOf(change, "name"));
  }
  caller_.Call(
      {.entry = drill.client.Pick(cluster.servers),
       .http = {.method = "POST",
                .target = "/v1/federation/sync/accept",
                .body = absl::StrCat(R"({"plan":")", SharedTextOf(sync, "plan"),
                                     "\"}")}});
  return false;
}

void SharedObjects::ProbeRevokedTokens() {
  Prng& prng = world_.drill().prng;
  for (const RegionCluster& cluster : world_.regions()) {
    for (const Token& token : tokens_) {
      if (!rules_.revoked_anywhere().contains("token/" + token.identity) ||
          !prng.Chance(1, 3)) {
        continue;
      }
      RegionRequest request = DrawRegionRequest(world_, prng);
      request.region = cluster.name();
      Use(token, std::move(request), Prng(prng.Next()));
    }
  }
  world_.site().Repeat("all requests end", [this] { return caller_.idle(); });
}

void SharedObjects::RevokeWithFullDisks() {
  DrillSite& site = world_.site();
  const std::vector<RegionCluster>& all = world_.regions();
  const size_t first = world_.drill().prng.Below(all.size());
  const RegionCluster& full = all[first];
  const RegionCluster& other = all[(first + 1) % all.size()];
  const auto ask = [this](const RegionCluster& region, const char* method,
                          std::string target, std::string body) {
    return caller_.Call({.entry = world_.drill().client.Pick(region.servers),
                         .http = {.method = method,
                                  .target = std::move(target),
                                  .body = std::move(body)}});
  };
  const ApiResponse issued =
      ask(all[0], "POST", "/v1/token", R"({"identity":"last","global":true})");
  const std::string secret = SharedTextOf(SharedJsonOf(issued.body), "token");
  if (secret.empty()) return;
  const auto all_say = [&](bool accepts) {
    return std::ranges::all_of(full.servers, [&](NodeNumber node) {
      return site.at(node).IsMember() &&
             site.at(node).server().Recognizes(secret) == accepts;
    });
  };
  site.Repeat("a new token is copied",
              [&] { return all_say(true) && MissingCopy().empty(); });
  site.Narrate("the disks of " + full.name() + " are full");
  for (const NodeNumber node : full.servers)
    site.at(node).computer().FillDisk();
  // The log has allocated space in advance.
  for (int i = 0; i < kFillingWritesMax; ++i) {
    const ApiResponse written = caller_.Call(
        {.entry = full.servers[0],
         .http = {.method = "PUT",
                  .target = "/v1/var/filler",
                  .body = absl::StrCat(R"({"Items":{"v":")",
                                       std::string(8'000, 'x'), "\"}}")}});
    if (written.status == 200) continue;
    JACO_RARE("regions: a token is revoked while a region cannot write");
    break;
  }
  rules_.OnDeletionSent("token/last");
  site.Repeat("a region with full disks refuses a revoked token", [&] {
    return ask(other, "DELETE", "/v1/token/last", "").status == 200 &&
           all_say(false);
  });
  for (const NodeNumber node : full.servers)
    site.at(node).computer().MakeRoom();
  site.Repeat("the revocation is stored",
              [this] { return MissingCopy().empty(); });
}

// Together with CopyRules, this makes every region refuse a token that one of
// them has seen revoked.
std::string SharedObjects::MissingCopy() {
  DrillSite& site = world_.site();
  const SiteServer& source = site.at(world_.regions()[0].servers[0]);
  if (!source.IsMember()) return source.name() + " is no member";
  const CopyRules::Objects wanted =
      SharedObjectsOf(source.server().state(), /*with_local_tokens=*/false);
  for (const RegionCluster& cluster : world_.regions()) {
    if (cluster.setup.authority.empty()) continue;
    for (const NodeNumber number : cluster.servers) {
      const SiteServer& node = site.at(number);
      if (!node.IsMember()) return node.name() + " is no member";
      const CopyRules::Objects copies =
          SharedObjectsOf(node.server().state(), /*with_local_tokens=*/false);
      const auto [copy, original] = std::ranges::mismatch(copies, wanted);
      if (copy == copies.end() && original == wanted.end()) continue;
      return absl::StrCat(
          node.name(), " has ", copy == copies.end() ? "nothing" : copy->first,
          " where its authority has ",
          original == wanted.end() ? "nothing" : original->first);
    }
  }
  return "";
}

}  // namespace jaco::sim
