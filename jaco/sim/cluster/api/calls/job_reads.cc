#include "jaco/sim/cluster/api/calls/job_reads.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/net/api/query.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/calls/allocation_patterns.h"
#include "jaco/sim/cluster/api/calls/job_patterns.h"
#include "jaco/sim/cluster/api/calls/list_query.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/random_choice.h"
#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {
namespace {

using Allocations = std::vector<const jobs::Allocation*>;

// Makes `plan` list the rows that `select` returns for a state.
template <typename Select, typename Show>
CallPlan ListRows(CallPlan plan, bool sorted_by_id, const StateAt& now,
                  Prng& prng, const Select& select, const Show& show) {
  const auto known = select(now);
  ListQuery query = ListQuery::Draw(
      known.empty() ? "none" : Pick(prng, known)->id(), prng, plan);
  query.sorted_by_id = sorted_by_id;
  plan.model = [query, select, show](const View& view) {
    return query.Page(
        select(view.state), [](const auto& row) { return row.id(); },
        [&](const auto& row) { return show(view.state, row); });
  };
  return plan;
}

// Returns the index below which rows belong to a purged job with the same ID.
uint64_t FirstIndexOfJob(const StateAt& state, const std::string& id) {
  const auto* const job = state.Find<jobs::JobRecord>(id);
  return job == nullptr ? 0 : job->create_index();
}

CallPlan ListJobs(const StateAt& now, Prng& prng) {
  CallPlan plan(OneOf(prng, {"GET /v1/jobs", "GET /v1/node/pool/{}/jobs"}),
                "default");
  const bool meta = plan.DrawFlag("meta", prng);
  const uint64_t filter = prng.Below(6);
  if (filter == 0) plan.AddQuery("filter", "Periodic is not nil");
  if (filter == 1)
    plan.AddQuery("filter",
                  R"(ParentID == "" and ParameterizedJob is not nil)");
  const auto select = [filter](const StateAt& state) {
    auto rows = state.All<jobs::JobRecord>();
    std::erase_if(rows, [&](const jobs::JobRecord* row) {
      const jobs::Job& job = CurrentVersion(state, *row).job();
      return (filter == 0 && !job.has_periodic()) ||
             (filter == 1 &&
              (!job.has_parameterized() || !job.parent_id().empty()));
    });
    return rows;
  };
  return ListRows(
      std::move(plan), /*sorted_by_id=*/true, now, prng, select,
      [meta](const StateAt& state, const jobs::JobRecord& job) {
        json::object stub = JobStubPattern(state, job);
        stub["Meta"] =
            meta ? PairsPattern(CurrentVersion(state, job).job().meta())
                 : json::value();
        return stub;
      });
}

CallPlan ReadJob(const StateAt& now, Prng& prng) {
  return ReadRow<jobs::JobRecord>(
      "GET /v1/job/{}", now, prng,
      [](const StateAt& state, const jobs::JobRecord& job) {
        const jobs::JobVersion& current = CurrentVersion(state, job);
        json::object pattern = JobPattern(state, current);
        if (!current.job().has_periodic()) return pattern;
        pattern["LastSkippedLaunch"] = TimeValue(job.skipped_unix_ms());
        if (current.stop() || current.job().periodic().disabled())
          pattern["NextLaunch"] = nullptr;
        return pattern;
      });
}

CallPlan ReadSummary(const StateAt& now, Prng& prng) {
  return prng.Chance(2, 3) ? ReadRow<jobs::JobRecord>("GET /v1/job/{}/summary",
                                                      now, prng, SummaryPattern)
                           : ReadRow<jobs::JobRecord>("GET /v1/job/{}/scale",
                                                      now, prng, ScalePattern);
}

// Plans check the contents of diffs. This checks which versions are compared.
json::object VersionDiffPattern(const jobs::JobVersion& before,
                                const jobs::JobVersion& after) {
  std::map<std::string, const char*> types;
  for (const jobs::Group& group : before.job().groups())
    types[group.name()] = "Deleted";
  for (const jobs::Group& group : after.job().groups()) {
    const jobs::Group* old = jobs::FindGroup(before.job(), group.name());
    const bool same_meta =
        PairsPattern(before.job().meta()) == PairsPattern(after.job().meta());
    types[group.name()] =
        old == nullptr ? "Added"
        : same_meta && old->SerializeAsString() == group.SerializeAsString()
            ? "None"
        : old->count() != group.count() ? "Edited"
                                        : kAny;
  }
  json::array groups;
  for (const auto& [name, type] : types)
    groups.push_back(json::object{{"Name", name}, {"Type", type}});
  return {{"ID", after.job().id()},
          {"Type", before.stop() == after.stop() ? kAny : "Edited"},
          {"TaskGroups", std::move(groups)}};
}

CallPlan ReadVersions(const StateAt& now, Prng& prng) {
  const bool diffs = prng.Chance(1, 4);
  CallPlan plan = ReadRow<jobs::JobRecord>(
      "GET /v1/job/{}/versions", now, prng,
      [diffs](const StateAt& state, const jobs::JobRecord& job) {
        json::array versions;
        for (const uint64_t index : job.versions()) {
          versions.insert(versions.begin(),
                          JobPattern(state, VersionAt(state, index)));
        }
        json::array changes;
        for (int i = job.versions_size() - 1; diffs && i > 0; --i)
          changes.push_back(
              VersionDiffPattern(VersionAt(state, job.versions(i - 1)),
                                 VersionAt(state, job.versions(i))));
        return json::object{{"Versions", std::move(versions)},
                            {"Diffs", OrNull(changes)}};
      });
  plan.SetFlag("diffs", diffs, prng);
  return plan;
}

CallPlan ReadSubmission(const StateAt& now, Prng& prng) {
  const std::string id = DrawRowId<jobs::JobRecord>(now, prng);
  const uint64_t number = prng.Below(4);
  CallPlan plan("GET /v1/job/{}/submission", net::PercentEncode(id));
  const bool latest = prng.Chance(1, 3);
  if (!latest) plan.AddQuery("version", number);
  plan.can_block = true;
  plan.model = [id, number, latest](const View& view) -> Expected {
    const auto* const job = view.state.Find<jobs::JobRecord>(id);
    if (job == nullptr) return {404};
    for (const uint64_t index : job->versions()) {
      const jobs::JobVersion& version = VersionAt(view.state, index);
      const jobs::Submission& file = version.submission();
      const bool wanted = latest ? index == *job->versions().rbegin()
                                 : version.number() == number;
      if (!wanted || file.source().empty()) continue;
      return {200, json::object{
                       {"Source", file.source()},
                       {"Format", file.format()},
                       {"Variables", file.variables()},
                       {"VariableFlags", PairsPattern(file.variable_flags())},
                       {"JobID", id},
                       {"Version", version.number()},
                       {"JobModifyIndex", index}}};
    }
    return {404};
  };
  return plan;
}

CallPlan ListEvaluations(const StateAt& now, Prng& prng) {
  const std::string job =
      prng.Chance(1, 3) ? "" : DrawRowId<jobs::JobRecord>(now, prng);
  const bool filtered = job.empty() || prng.Chance(1, 2);
  CallPlan plan(filtered ? "GET /v1/evaluations" : "GET /v1/job/{}/evaluations",
                net::PercentEncode(job));
  std::string status;
  if (filtered) {
    status =
        OneOf(prng, {"", "", "pending", "blocked", "complete", "canceled"});
    plan.AddQuery("job", job);
    plan.AddQuery("status", status);
  }
  const auto select = [job](const StateAt& state) {
    return job.empty() ? state.All<jobs::Evaluation>()
                       : EvaluationsOfJob(state, job);
  };
  const auto known = select(now);
  ListQuery query = ListQuery::Draw(
      known.empty() ? "none" : Pick(prng, known)->id(), prng, plan);
  query.sorted_by_id = job.empty();
  plan.model = [select, query, status](const View& view) {
    ListQuery narrowed = query;
    const auto rows = select(view.state);
    for (const jobs::Evaluation* row : rows) {
      if (!status.empty() &&
          EnumWord(jobs::EvaluationStatus_Name(row->status())) != status) {
        narrowed.hidden.insert(row->id());
      }
    }
    return narrowed.Page(rows, &jobs::Evaluation::id, EvaluationPattern);
  };
  return plan;
}

CallPlan ReadEvaluation(const StateAt& now, Prng& prng) {
  static constexpr int kRelatedMax = 32;  // In each direction.
  const bool with_related = prng.Chance(2, 3);
  CallPlan plan = ReadRow<jobs::Evaluation>(
      "GET /v1/evaluation/{}", now, prng,
      [with_related](const StateAt& state, const jobs::Evaluation& evaluation) {
        json::object pattern = EvaluationPattern(evaluation);
        pattern["RelatedEvals"] = nullptr;
        if (!with_related) return pattern;
        json::array& related = pattern["RelatedEvals"].emplace_array();
        for (const auto link :
             {&jobs::Evaluation::previous_id, &jobs::Evaluation::blocked_id}) {
          const jobs::Evaluation* row = &evaluation;
          for (int i = 0; i < kRelatedMax; ++i) {
            row = state.Find<jobs::Evaluation>((row->*link)());
            if (row == nullptr) break;
            related.push_back(json::object{{"ID", row->id()}});
          }
        }
        return pattern;
      });
  plan.SetFlag("related", with_related, prng);
  return plan;
}

CallPlan ListStubs(CallPlan plan, bool sorted_by_id, const StateAt& now,
                   Prng& prng,
                   const std::function<Allocations(const StateAt&)>& select) {
  const bool resources = plan.DrawFlag("resources", prng);
  const bool tasks = prng.Chance(1, 3);
  if (!tasks || prng.Chance(1, 2)) {
    plan.AddQuery("task_states", tasks ? "true" : "false");
  }
  return ListRows(
      std::move(plan), sorted_by_id, now, prng, select,
      [resources, tasks](const StateAt& state, const jobs::Allocation& row) {
        return AllocationStubPattern(state, row, resources, tasks);
      });
}

// Lists the allocations whose `link` names a random row of type Owner.
template <typename Owner>
CallPlan ListOwned(absl::string_view route,
                   const std::string& (jobs::Allocation::*link)() const,
                   const StateAt& now, Prng& prng) {
  const auto* const sample =
      now.Find<jobs::Allocation>(DrawRowId<jobs::Allocation>(now, prng));
  const std::string id = sample != nullptr && !(sample->*link)().empty()
                             ? (sample->*link)()
                             : DrawRowId<Owner>(now, prng);
  return ListStubs(CallPlan(route, id), /*sorted_by_id=*/false, now, prng,
                   [id, link](const StateAt& state) {
                     const Owner* const owner = state.Find<Owner>(id);
                     Allocations rows = AllocationsOfJob(
                         state, owner == nullptr ? "" : owner->job_id());
                     std::erase_if(rows, [&](const jobs::Allocation* row) {
                       return (row->*link)() != id;
                     });
                     return rows;
                   });
}

CallPlan ListAllocations(const StateAt& now, Prng& prng) {
  switch (prng.Below(3)) {
    case 0:
      return ListOwned<jobs::Evaluation>("GET /v1/evaluation/{}/allocations",
                                         &jobs::Allocation::evaluation_id, now,
                                         prng);
    case 1:
      return ListOwned<jobs::Deployment>("GET /v1/deployment/allocations/{}",
                                         &jobs::Allocation::deployment_id, now,
                                         prng);
    default:
      return ListStubs(
          CallPlan("GET /v1/allocations"), /*sorted_by_id=*/true, now, prng,
          [](const StateAt& state) { return state.All<jobs::Allocation>(); });
  }
}

CallPlan ListJobAllocations(const StateAt& now, Prng& prng) {
  const std::string id = DrawRowId<jobs::JobRecord>(now, prng);
  CallPlan plan("GET /v1/job/{}/allocations", net::PercentEncode(id));
  const bool all = plan.DrawFlag("all", prng);
  return ListStubs(std::move(plan), /*sorted_by_id=*/false, now, prng,
                   [id, all](const StateAt& state) {
                     Allocations rows = AllocationsOfJob(state, id);
                     const uint64_t first =
                         all ? 0 : FirstIndexOfJob(state, id);
                     std::erase_if(rows, [&](const jobs::Allocation* row) {
                       return row->version_index() < first;
                     });
                     return rows;
                   });
}

CallPlan ReadAllocation(const StateAt& now, Prng& prng) {
  return ReadRow<jobs::Allocation>("GET /v1/allocation/{}", now, prng,
                                   AllocationPattern);
}

CallPlan ReadDeployments(const StateAt& now, Prng& prng) {
  if (prng.Chance(1, 2))
    return ReadRow<jobs::Deployment>("GET /v1/deployment/{}", now, prng,
                                     DeploymentPattern);
  return ListRows(
      CallPlan("GET /v1/deployments"), /*sorted_by_id=*/true, now, prng,
      [](const StateAt& state) { return state.All<jobs::Deployment>(); },
      DeploymentPattern);
}

CallPlan ReadJobDeployments(const StateAt& now, Prng& prng) {
  const std::string id = DrawRowId<jobs::JobRecord>(now, prng);
  const bool latest = prng.Chance(1, 2);
  CallPlan plan(
      latest ? "GET /v1/job/{}/deployment" : "GET /v1/job/{}/deployments",
      net::PercentEncode(id));
  const bool all = !latest && plan.DrawFlag("all", prng);
  const auto select = [id, all](const StateAt& state) {
    auto rows = state.Where(&jobs::Deployment::job_id, id);
    const uint64_t first = all ? 0 : FirstIndexOfJob(state, id);
    std::erase_if(rows, [&](const jobs::Deployment* row) {
      return row->job_create_index() < first;
    });
    std::ranges::stable_sort(rows, std::ranges::greater(),
                             &jobs::Deployment::version_index);
    return rows;
  };
  if (!latest)
    return ListRows(std::move(plan), /*sorted_by_id=*/false, now, prng, select,
                    DeploymentPattern);
  plan.can_block = true;
  plan.model = [select](const View& view) -> Expected {
    const auto rows = select(view.state);
    return {200, rows.empty() ? json::value()
                              : DeploymentPattern(view.state, *rows.front())};
  };
  return plan;
}

CallPlan ReadHosts(const StateAt& now, Prng& prng) {
  if (prng.Chance(1, 2)) {
    return ReadRow<jobs::Host>("GET /v1/node/{}", now, prng,
                               [](const StateAt&, const jobs::Host& host) {
                                 return HostPattern(host);
                               });
  }
  const std::string pool = OneOf(prng, {"", "all", "default"});
  CallPlan plan(pool.empty() ? "GET /v1/nodes" : "GET /v1/node/pool/{}/nodes",
                pool);
  // Any of Nomad's parameters selects Nomad's list, which is linearizable.
  const bool os = prng.Chance(1, 2);
  plan.AddQuery("os", os ? "true" : "false");
  plan.stale = false;
  const bool resources = plan.DrawFlag("resources", prng);
  return ListRows(
      std::move(plan), /*sorted_by_id=*/true, now, prng,
      [](const StateAt& state) { return state.All<jobs::Host>(); },
      [resources, os](const StateAt&, const jobs::Host& host) {
        json::object stub = HostStubPattern(host, resources);
        stub["Attributes"] =
            os ? Closed(json::object{{"os.name", ""}}) : json::value();
        return stub;
      });
}

CallPlan ListHostAllocations(const StateAt& now, Prng& prng) {
  const std::string id = DrawRowId<jobs::Host>(now, prng);
  const auto select = [id](const StateAt& state) {
    Allocations rows = state.Where(&jobs::Allocation::host_id, id);
    std::ranges::sort(rows, {}, &jobs::Allocation::serial);
    return rows;
  };
  CallPlan plan =
      ListRows(CallPlan("GET /v1/node/{}/allocations", id),
               /*sorted_by_id=*/false, now, prng, select, AllocationPattern);
  plan.model = [list = std::move(plan.model)](const View& view) {
    return view.caller.Has("read-job") ? list(view)
                                       : Expected{200, json::array()};
  };
  return plan;
}

template <typename Row>
CallPlan SearchIn(const std::string& context, const StateAt& now, Prng& prng) {
  static constexpr size_t kMatchesMax = 20;
  std::string prefix = DrawRowId<Row>(now, prng);
  // The prefix may also be the whole ID, or longer.
  prefix += "0";
  prefix =
      prefix.substr(0, prng.Below(prng.Chance(1, 2) ? 3 : prefix.size() + 1));
  CallPlan plan("PUT /v1/search");
  plan.SetStale(prng.Chance(1, 4), prng);
  plan.request.body = json::serialize(json::object{
      {"Prefix", prefix},
      {"Context", OneOf(prng, {"all", "", context.c_str(), context.c_str()})}});
  plan.model = [context, prefix](const View& view) -> Expected {
    auto rows = view.state.All<Row>(prefix);
    if (context == "nodes" && !view.caller.Has("node:read")) rows.clear();
    json::array ids;
    for (const Row* row : rows) {
      if (ids.size() < kMatchesMax) ids.emplace_back(row->id());
    }
    return {200,
            json::object{{"Matches", json::object{{context, ids}}},
                         {"Truncations",
                          json::object{{context, rows.size() > kMatchesMax}}}}};
  };
  return plan;
}

Expected SchedulerSettings(const View& view) {
  const auto* const row = view.state.Find<jobs::SchedulerConfig>("config");
  const auto& config =
      row == nullptr ? jobs::SchedulerConfig::default_instance() : *row;
  const json::object preemption{
      {"SystemSchedulerEnabled", !config.system_does_not_preempt()},
      {"SysBatchSchedulerEnabled", config.sysbatch_preempts()},
      {"BatchSchedulerEnabled", config.batch_preempts()},
      {"ServiceSchedulerEnabled", config.service_preempts()}};
  return {200,
          json::object{{"SchedulerConfig",
                        json::object{{"SchedulerAlgorithm",
                                      config.binpack() ? "binpack" : "spread"},
                                     {"ModifyIndex", config.modify_index()},
                                     {"PreemptionConfig", preemption}}}}};
}

CallPlan ReadSystem(const StateAt& now, Prng& prng) {
  switch (prng.Below(7)) {
    case 0:
      return SearchIn<jobs::JobRecord>("jobs", now, prng);
    case 1:
      return SearchIn<jobs::Allocation>("allocs", now, prng);
    case 2:
      return SearchIn<jobs::Evaluation>("evals", now, prng);
    case 3:
      return SearchIn<jobs::Deployment>("deployment", now, prng);
    case 4:
    case 5:
      return SearchIn<jobs::Host>("nodes", now, prng);
    default:
      break;
  }
  CallPlan plan("GET /v1/operator/scheduler/configuration");
  plan.can_block = true;
  plan.model = SchedulerSettings;
  return plan;
}

}  // namespace

CallPlan DrawJobRead(const StateAt& now, Prng& prng) {
  constexpr CallPlan (*kReads[])(const StateAt&, Prng&) = {
      ListJobs,           ReadJob,
      ReadSummary,        ReadSummary,
      ReadVersions,       ReadSubmission,
      ListEvaluations,    ReadEvaluation,
      ListAllocations,    ListAllocations,
      ListJobAllocations, ReadAllocation,
      ReadDeployments,    ReadJobDeployments,
      ReadHosts,          ListHostAllocations,
      ReadSystem};
  const auto draw = Pick(prng, kReads);
  return draw(now, prng);
}

}  // namespace jaco::sim::api
