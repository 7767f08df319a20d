#include "jaco/sim/cluster/api/calls/service_reads.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/model/agent.pb.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/calls/allocation_patterns.h"
#include "jaco/sim/cluster/api/calls/job_patterns.h"
#include "jaco/sim/cluster/api/calls/job_reads.h"
#include "jaco/sim/cluster/api/calls/list_query.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/random_choice.h"
#include "jaco/sim/cluster/api/state_history.h"
#include "jaco/sim/cluster/jobs/agent/catalog_model.h"

namespace jaco::sim::api {
namespace {

// Returns the checks of each service of the allocation's group.
std::vector<json::array> ChecksByService(const jobs::Group& group,
                                         const jobs::Allocation& allocation) {
  constexpr const char* kStatuses[] = {"pending", "success", "failure"};
  std::vector<json::array> all;
  int position = 0;
  for (const jobs::Service& service : group.services()) {
    json::array& checks = all.emplace_back();
    for (const jobs::Check& check : service.checks()) {
      const jobs::CheckState& state =
          position < allocation.checks_size()
              ? allocation.checks(position)
              : jobs::CheckState::default_instance();
      ++position;
      checks.push_back(json::object{
          {"ID", absl::StrCat(allocation.id(), "-", all.size() - 1, "-",
                              checks.size())},
          {"Check", check.name()},
          {"Service", service.name()},
          {"Task", service.task()},
          {"Group", absl::StrCat(allocation.job_id(), ".", group.name(), "[",
                                 allocation.slot(), "]")},
          {"Timestamp", state.unix_ms() / 1000},
          {"Status", kStatuses[state.status()]},
          {"Output", state.output()}});
    }
  }
  return all;
}

json::object AllocationChecks(const StateAt& state,
                              const jobs::Allocation& allocation) {
  json::object all;
  if (!IsActive(allocation) ||
      state.Find<jobs::Host>(allocation.host_id()) == nullptr)
    return Closed({});
  for (const json::array& checks :
       ChecksByService(GroupAt(state, allocation), allocation)) {
    for (const json::value& check : checks) all[TextIn(check, "ID")] = check;
  }
  return Closed(std::move(all));
}

json::object NomadInstance(const jobs::Allocation& allocation,
                           const ServiceInstance& instance) {
  json::object pattern = RegistrationPattern(instance);
  pattern["AllocID"] = allocation.id();
  pattern["JobID"] = allocation.job_id();
  pattern["NodeID"] = allocation.host_id();
  pattern["CreateIndex"] = allocation.create_index();
  pattern["ModifyIndex"] = allocation.modify_index();
  pattern["Checks"] = instance.checks;
  return pattern;
}

json::array NomadInstances(const StateAt& state,
                           const jobs::Allocation& allocation) {
  json::array list;
  for (const ServiceInstance& instance : InstancesAt(state, allocation)) {
    list.push_back(NomadInstance(allocation, instance));
  }
  return list;
}

json::array JobInstances(const StateAt& state, const jobs::JobRecord& job) {
  json::array list;
  for (const jobs::Allocation* row : AllocationsOfJob(state, job.id())) {
    for (json::value& one : NomadInstances(state, *row))
      list.push_back(std::move(one));
  }
  return list;
}

json::array ConsulChecks(const ServiceInstance& instance) {
  json::array checks;
  const auto add = [&](const std::string& id, bool passing,
                       const std::string& output) {
    checks.push_back(
        json::object{{"ServiceID", instance.id},
                     {"ServiceName", instance.name},
                     {"ServiceTags", ArrayOf(instance.tags)},
                     {"Node", instance.node->name()},
                     {"CheckID", id},
                     {"Output", output},
                     {"Status", passing ? "passing" : "critical"}});
  };
  add("service:" + instance.id, instance.healthy, "");
  for (const json::value& check : instance.checks)
    add(TextIn(check, "ID"), TextIn(check, "Status") == "success",
        TextIn(check, "Output"));
  return checks;
}

json::object ConsulInstance(const jobs::Allocation& allocation,
                            const ServiceInstance& instance) {
  return {{"Node", json::object{{"ID", allocation.host_id()},
                                {"Node", instance.node->name()},
                                {"Address", instance.node->address()},
                                {"Datacenter", instance.datacenter}}},
          {"Service", json::object{{"ID", instance.id},
                                   {"Service", instance.name},
                                   {"Tags", ArrayOf(instance.tags)},
                                   {"Address", instance.address},
                                   {"Port", instance.port}}},
          {"Checks", ConsulChecks(instance)}};
}

// Returns the instances in `datacenter`, or all if it is empty.
std::vector<ServiceInstance> AllInstances(const StateAt& state,
                                          const std::string& datacenter) {
  std::vector<ServiceInstance> all;
  for (const auto* row : state.All<jobs::Allocation>()) {
    for (ServiceInstance& one : InstancesAt(state, *row)) {
      if (datacenter.empty() || one.datacenter == datacenter)
        all.push_back(std::move(one));
    }
  }
  return all;
}

struct InstanceQuery {
  bool Matches(const ServiceInstance& instance) const {
    return instance.name == name && (!passing || instance.healthy) &&
           (datacenter.empty() || instance.datacenter == datacenter) &&
           std::ranges::all_of(tags, [&](const std::string& tag) {
             return std::ranges::count(instance.tags, tag) > 0;
           });
  }

  std::string name;
  std::string datacenter;
  std::vector<std::string> tags;
  bool passing = false;
  bool consul = false;
  uint64_t choose = 0;
  ListQuery page;
};

// Any `count` distinct allocations among `rows` are a valid choice. Returns
// those that the response shows, followed by others if it shows too few.
std::vector<const jobs::Allocation*> Chosen(
    std::vector<const jobs::Allocation*> rows, size_t count,
    const json::value& body) {
  if (const json::array* const shown = body.if_array()) {
    std::ranges::stable_sort(rows, {}, [&](const jobs::Allocation* row) {
      return std::ranges::find_if(*shown,
                                  [&](const json::value& one) {
                                    return TextIn(one, "AllocID") == row->id();
                                  }) -
             shown->begin();
    });
  }
  rows.resize(std::min(rows.size(), count));
  return rows;
}

Expected InstanceList(const InstanceQuery& query, const View& view) {
  const auto show = [&](const jobs::Allocation& row) {
    json::array list;
    for (const ServiceInstance& one : InstancesAt(view.state, row)) {
      if (!query.Matches(one)) continue;
      list.push_back(query.consul ? ConsulInstance(row, one)
                                  : NomadInstance(row, one));
    }
    return list;
  };
  auto rows = view.state.All<jobs::Allocation>();
  std::erase_if(
      rows, [&](const jobs::Allocation* row) { return show(*row).empty(); });
  std::ranges::sort(rows, {}, &jobs::Allocation::serial);
  if (query.choose != 0) rows = Chosen(rows, query.choose, view.exchange.body);
  return query.page.Page(rows, &jobs::Allocation::id, show);
}

CallPlan ListInstances(const ServiceInstance& sample, const StateAt& now,
                       Prng& prng) {
  InstanceQuery query;
  query.name = sample.name;
  query.consul = prng.Chance(1, 3);
  CallPlan plan(
      query.consul ? "GET /v1/health/service/{}" : "GET /v1/service/{}",
      query.name);
  query.passing = plan.DrawFlag("passing", prng);
  query.datacenter = sample.datacenter;
  plan.AddQuery("dc", query.datacenter);
  for (const std::string& tag : sample.tags) {
    if (prng.Chance(1, 2)) continue;
    query.tags.push_back(tag);
    plan.AddQuery("tag", tag);
  }
  if (prng.Chance(1, 8)) {
    query.tags.push_back(
        query.tags.empty() || prng.Chance(1, 2) ? "none" : query.tags[0]);
    plan.AddQuery("filter",
                  absl::StrCat("Tags contains \"", query.tags.back(), "\""));
  }
  if (query.consul) {
    plan.can_block = true;
  } else if (prng.Chance(1, 4)) {
    query.choose = prng.Between(1, 3);
    plan.AddQuery("choose", absl::StrCat(query.choose, "|key"));
  } else {
    query.page =
        ListQuery::Draw(DrawRowId<jobs::Allocation>(now, prng), prng, plan);
    query.page.prefix.clear();
    query.page.sorted_by_id = false;
  }
  plan.model = [query](const View& view) { return InstanceList(query, view); };
  return plan;
}

CallPlan ListServices(const std::string& datacenter, const std::string& prefix,
                      bool consul) {
  CallPlan plan(consul ? "GET /v1/catalog/services" : "GET /v1/services");
  plan.AddQuery(consul ? "dc" : "prefix", consul ? datacenter : prefix);
  plan.can_block = true;
  plan.model = [datacenter, prefix, consul](const View& view) -> Expected {
    std::map<std::string, std::set<std::string>> services;
    for (const ServiceInstance& one :
         AllInstances(view.state, consul ? datacenter : "")) {
      if (!consul && !one.name.starts_with(prefix)) continue;
      services[one.name].insert(one.tags.begin(), one.tags.end());
    }
    json::object catalog;
    json::array list;
    for (const auto& [name, tags] : services) {
      catalog[name] = ArrayOf(tags);
      list.push_back(
          json::object{{"ServiceName", name}, {"Tags", catalog[name]}});
    }
    if (consul) return {200, Closed(std::move(catalog))};
    return {200, json::array(list.empty() ? 0 : 1,
                             json::object{{"Namespace", "default"},
                                          {"Services", list}})};
  };
  return plan;
}

CallPlan ListChecks(const std::string& datacenter, const std::string& status) {
  CallPlan plan("GET /v1/health/state/{}", status);
  plan.AddQuery("dc", datacenter);
  plan.can_block = true;
  plan.model = [datacenter, status](const View& view) -> Expected {
    json::array list;
    for (const ServiceInstance& one : AllInstances(view.state, datacenter)) {
      for (json::value& check : ConsulChecks(one)) {
        if (status == "any" || TextIn(check, "Status") == status)
          list.push_back(std::move(check));
      }
    }
    return {200, std::move(list)};
  };
  return plan;
}

}  // namespace

std::vector<ServiceInstance> InstancesAt(const StateAt& state,
                                         const jobs::Allocation& allocation) {
  if (!ShouldRun(allocation) || allocation.tasks().empty()) return {};
  const auto* const host = state.Find<jobs::Host>(allocation.host_id());
  if (host == nullptr) return {};
  const jobs::Group& group = GroupAt(state, allocation);
  std::vector<json::array> checks = ChecksByService(group, allocation);
  std::vector<ServiceInstance> instances;
  for (const jobs::Instance& one : PredictInstances(
           *host, allocation,
           VersionAt(state, allocation.version_index()).job(), group)) {
    instances.push_back({one.id(),
                         one.name(),
                         one.datacenter(),
                         &host->facts(),
                         {one.tags().begin(), one.tags().end()},
                         one.address(),
                         one.port(),
                         one.healthy(),
                         std::move(checks[one.position()])});
  }
  return instances;
}

json::object RegistrationPattern(const ServiceInstance& instance) {
  return {{"ID", instance.id},
          {"ServiceName", instance.name},
          {"Datacenter", instance.datacenter},
          {"Tags", ArrayOf(instance.tags)},
          {"Address", instance.address},
          {"Port", instance.port},
          {"Healthy", instance.healthy}};
}

CallPlan DrawServiceRead(const StateAt& now, Prng& prng) {
  const std::vector<ServiceInstance> all = AllInstances(now, "");
  ServiceInstance sample;
  sample.name = "none";
  if (!all.empty()) sample = Pick(prng, all);
  if (prng.Chance(2, 3)) sample.datacenter.clear();
  switch (prng.Below(9)) {
    case 0:
      return ReadRow<jobs::JobRecord>("GET /v1/job/{}/services", now, prng,
                                      JobInstances);
    case 1:
      return ReadRow<jobs::Allocation>("GET /v1/allocation/{}/services", now,
                                       prng, NomadInstances);
    case 2:
      return ReadRow<jobs::Allocation>(
          OneOf(prng, {"GET /v1/allocation/{}/checks",
                       "GET /v1/client/allocation/{}/checks"}),
          now, prng, AllocationChecks);
    case 3:
      return ListChecks(sample.datacenter,
                        OneOf(prng, {"any", "passing", "warning", "critical"}));
    case 4:
      sample.name.resize(prng.Below(sample.name.size() + 1));
      return ListServices(sample.datacenter, sample.name,
                          /*consul=*/prng.Chance(1, 2));
    default:
      return ListInstances(sample, now, prng);
  }
}

}  // namespace jaco::sim::api
