#include "jaco/jobs/http/consul/node_catalog.h"

#include <algorithm>
#include <boost/json.hpp>
#include <optional>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/http/consul/consul_format.h"
#include "jaco/jobs/http/values_json.h"

namespace jaco::jobs::http {
namespace {

namespace json = boost::json;

using SelectedInstances = std::vector<const Instance*>;

net::HttpResponse ConsulError(int status, absl::string_view message) {
  return {.status = status,
          .body = std::string(message),
          .content_type = "text/plain"};
}

// The status is not 404, which Consul's clients would take for a missing key.
net::HttpResponse NotACatalogRead() {
  return ConsulError(501, "jaco serves only Consul's catalog and health reads");
}

absl::StatusOr<SelectedInstances> SelectInstances(const Input& catalog,
                                                  const net::Query& query) {
  absl::Status status = CheckConsulQuery(query);
  const std::vector<std::string> tags = WantedTags(query, &status);
  const absl::StatusOr<bool> passing = query.Flag("passing");
  status.Update(passing.status());
  if (!status.ok()) return status;
  const std::string datacenter = query.First("dc").value_or("");
  SelectedInstances selected;
  for (const Instance& one : catalog.instances()) {
    const auto has_tag = [&one](const std::string& tag) {
      return std::ranges::count(one.tags(), tag) > 0;
    };
    if ((!*passing || one.healthy()) && std::ranges::all_of(tags, has_tag) &&
        (datacenter.empty() || one.datacenter() == datacenter)) {
      selected.push_back(&one);
    }
  }
  return selected;
}

std::string EncodeServiceTags(const SelectedInstances& instances) {
  std::map<std::string, std::set<std::string>> tags;
  for (const Instance* one : instances)
    tags[one->name()].insert(one->tags().begin(), one->tags().end());
  json::object services;
  for (const auto& [name, all] : tags) services[name] = TextsValue(all);
  return json::serialize(services);
}

json::object HealthEntryWithOneCheck(const Instance& instance) {
  json::array checks;
  checks.push_back(ConsulOverallCheck(instance));
  return ConsulHealthEntry(instance, std::move(checks));
}

bool IsOfService(const Instance& instance, absl::string_view name) {
  return absl::EqualsIgnoreCase(instance.name(), name);
}

bool IsInState(const Instance& instance, absl::string_view state) {
  return state == "any" ||
         state == (instance.healthy() ? "passing" : "critical");
}

// A path that lists the instances that match its last segment.
struct InstanceList {
  absl::string_view prefix;
  bool (*matches)(const Instance&, absl::string_view);
  json::object (*encode)(const Instance&);
};
constexpr InstanceList kInstanceLists[] = {
    {"/v1/catalog/service/", IsOfService, ConsulCatalogEntry},
    {"/v1/health/service/", IsOfService, HealthEntryWithOneCheck},
    {"/v1/health/checks/", IsOfService, ConsulOverallCheck},
    {"/v1/health/state/", IsInState, ConsulOverallCheck}};

// Returns nullopt for an unknown path.
std::optional<std::string> EncodeCatalogRead(
    absl::string_view path, const SelectedInstances& instances) {
  if (path == "/v1/catalog/services") return EncodeServiceTags(instances);
  for (const InstanceList& list : kInstanceLists) {
    if (!absl::ConsumePrefix(&path, list.prefix)) continue;
    json::array rows;
    for (const Instance* one : instances) {
      if (list.matches(*one, path)) rows.push_back(list.encode(*one));
    }
    return json::serialize(rows);
  }
  return std::nullopt;
}

Duration CatalogWaitOf(const net::Query& query) {
  absl::Duration wait;
  if (!absl::ParseDuration(query.First("wait").value_or(""), &wait) ||
      wait <= absl::ZeroDuration()) {
    return NodeCatalog::kWaitMax;
  }
  return Milliseconds(std::min(absl::ToInt64Milliseconds(wait),
                               NodeCatalog::kWaitMax.milliseconds()));
}

}  // namespace

void NodeCatalog::Update(Input catalog, absl::Time now) {
  catalog_ = std::move(catalog);
  // The time keeps the index growing across restarts of the agent.
  index_ = std::max(index_ + 1, absl::ToUnixMillis(now));
  for (size_t left = waiters_.size(); left > 0; --left) ReleaseFirst();
}

void NodeCatalog::Serve(const net::HttpRequest& request, Instant now,
                        net::HttpReply reply) {
  if (request.method != "GET") return reply(NotACatalogRead());
  auto query = net::Query::Of(request.target);
  if (!query.ok()) return reply(ConsulError(400, query.status().message()));
  std::string path(request.target.substr(0, request.target.find('?')));
  if (query->First("index") != absl::StrCat(index_))
    return reply(Respond(path, *query));
  if (waiters_.size() >= kWaitersMax) ReleaseFirst();
  const Instant deadline = now + CatalogWaitOf(*query);
  waiters_.emplace(
      deadline, Waiter{std::move(path), *std::move(query), std::move(reply)});
}

void NodeCatalog::Expire(Instant now) {
  while (!waiters_.empty() && waiters_.begin()->first <= now) ReleaseFirst();
}

void NodeCatalog::ReleaseFirst() {
  Waiter waiter = std::move(waiters_.extract(waiters_.begin()).mapped());
  waiter.reply(Respond(waiter.path, waiter.query));
}

net::HttpResponse NodeCatalog::Respond(const std::string& path,
                                       const net::Query& query) const {
  if (path == "/v1/agent/self") {
    json::object self;
    self["Config"] =
        json::object{{"Datacenter", datacenter_}, {"NodeName", node_name_}};
    return {.body = json::serialize(self)};
  }
  // An empty catalog would make a proxy drop its routes.
  if (mark() == 0)
    return ConsulError(503, "no server has sent the catalog yet");
  if (catalog_.too_large()) {
    return ConsulError(503,
                       "the catalog is too large for agent_consul_catalog; "
                       "read it from a server");
  }
  const auto instances = SelectInstances(catalog_, query);
  if (!instances.ok()) return ConsulError(400, instances.status().message());
  std::optional<std::string> body = EncodeCatalogRead(path, *instances);
  if (!body) return NotACatalogRead();
  return {.body = *std::move(body),
          .headers = {{"X-Consul-Index", absl::StrCat(index_)},
                      {"X-Consul-KnownLeader", "true"},
                      {"X-Consul-LastContact", "0"}}};
}

}  // namespace jaco::jobs::http
