#include "jaco/sim/cluster/api/calls/metric_reads.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/base/prng.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/api/call_plan.h"
#include "jaco/sim/cluster/api/calls/job_patterns.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/state_history.h"
#include "jaco/sim/env/event.h"
#include "jaco/variables/variable_state.h"

namespace jaco::sim::api {
namespace {

// The samples of a scrape that have integer values, by name and labels.
struct Scrape {
  json::object gauges;
  std::map<std::string, uint64_t> counters;
  std::string problem;
};

Scrape ParsePrometheus(absl::string_view text) {
  Scrape scrape;
  std::set<absl::string_view> seen;
  absl::string_view family;
  bool is_gauge = false;
  for (const absl::string_view line :
       absl::StrSplit(text, '\n', absl::SkipEmpty())) {
    if (absl::StartsWith(line, "# HELP ")) continue;
    const size_t space = line.rfind(' ');
    absl::string_view name = line.substr(0, space);
    const absl::string_view value = line.substr(space + 1);
    uint64_t number = 0;
    if (!seen.insert(name).second) {
      scrape.problem = absl::StrCat("this line repeats an earlier one: ", line);
    } else if (absl::ConsumePrefix(&name, "# TYPE ")) {
      family = name;
      is_gauge = value == "gauge";
    } else if (family.empty() || !absl::StartsWith(name, family) ||
               value.find_first_not_of("0123456789.e+-") != value.npos) {
      scrape.problem = absl::StrCat("this line is malformed: ", line);
    } else if (!absl::SimpleAtoi(value, &number)) {
      continue;
    } else if (is_gauge) {
      scrape.gauges[std::string(name)] = number;
    } else {
      scrape.counters[std::string(name)] = number;
    }
  }
  return scrape;
}

Scrape ParseNomadMetrics(const json::value& body) {
  Scrape scrape;
  if (const json::array* const gauges = Field(body, "Gauges").if_array()) {
    for (const json::value& gauge : *gauges) {
      scrape.gauges[absl::StrReplaceAll(TextIn(gauge, "Name"), {{".", "_"}})] =
          NumberIn(gauge, "Value");
    }
  }
  return scrape;
}

// Only the leader reports these, so each is checked only if it is present.
json::object JobGauges(const StateAt& state) {
  std::map<std::string, int> by_status;
  for (const auto* job : state.All<jobs::JobRecord>())
    ++by_status[JobStatus(state, *job)];
  const auto hosts = state.All<jobs::Host>();
  const auto ready =
      std::ranges::count(hosts, uint64_t{0}, &jobs::Host::down_index);
  return {{"nomad_nomad_job_status_pending", by_status["pending"]},
          {"nomad_nomad_job_status_running", by_status["running"]},
          {"nomad_nomad_job_status_dead", by_status["dead"]},
          {"nomad_nomad_blocked_evals_total_blocked",
           std::ranges::count(state.All<jobs::Evaluation>(),
                              jobs::EVALUATION_STATUS_BLOCKED,
                              &jobs::Evaluation::status)},
          {"nomad_nomad_heartbeat_active", ready},
          {"jaco_hosts_down", std::ssize(hosts) - ready},
          {"jaco_allocations", state.All<jobs::Allocation>().size()}};
}

json::object TrueGauges(const View& view, const json::object& reported) {
  const ServerSample& before = view.exchange.before;
  const ServerSample& after = view.exchange.after;
  const auto variables = view.state.All<fsm::Variable>();
  size_t bytes = 0;
  for (const fsm::Variable* variable : variables)
    bytes += variable->sealed_items().size();
  json::object gauges{
      {"jaco_raft_term", before.term},
      {"jaco_raft_leader", before.leader == before.id ? 1 : 0},
      {"jaco_raft_has_leader", before.leader != 0 ? 1 : 0},
      {"jaco_raft_members", before.members.Members().size()},
      {"jaco_raft_commit_index", InRange(before.commit, after.commit)},
      {"jaco_raft_applied_index", InRange(before.applied, after.applied)},
      {"jaco_tokens", std::ranges::count(view.state.All<fsm::Token>(), 0,
                                         &fsm::Token::revoked_at_unix_ms)},
      {"jaco_variables", variables.size()},
      {"jaco_variable_bytes", bytes},
      {"jaco_variable_locks", view.state.All<fsm::VariableLock>().size()},
      {"jaco_variable_keys", view.state.All<fsm::VariableKey>().size()}};
  for (const auto& gauge : JobGauges(view.state)) {
    if (reported.contains(gauge.key())) gauges.insert(gauge);
  }
  return gauges;
}

}  // namespace

CallPlan MetricReads::Draw(NodeNumber server, Prng& prng) {
  const uint64_t form = prng.Below(3);
  CallPlan plan(form == 0 ? "GET /metrics" : "GET /v1/metrics");
  if (form == 1) plan.AddQuery("format", "prometheus");
  const bool as_json = form == 2;
  plan.invariant = "api_status";
  plan.shows_raft = true;
  plan.model = [as_json, last = last_[server]](const View& view) -> Expected {
    const Exchange& exchange = view.exchange;
    const Scrape scrape = as_json ? ParseNomadMetrics(exchange.body)
                                  : ParsePrometheus(exchange.response.body);
    if (!scrape.problem.empty()) return {.problem = scrape.problem};
    const bool same_run =
        last.starts == exchange.before.starts && last.id == exchange.before.id;
    for (const auto& [name, value] : scrape.counters) {
      const auto old = last.values.find(name);
      if (same_run && old != last.values.end() && value < old->second) {
        return {.problem = absl::StrCat(name, " fell from ", old->second,
                                        " to ", value)};
      }
    }
    const std::string why =
        Mismatch(TrueGauges(view, scrape.gauges), scrape.gauges);
    return {.problem = why.empty() ? "" : "gauges" + why};
  };
  if (as_json) return plan;
  plan.then = [this](const Exchange& exchange) {
    if (exchange.response.status != 200) return;
    last_[exchange.server] = {exchange.before.starts, exchange.before.id,
                              ParsePrometheus(exchange.response.body).counters};
  };
  return plan;
}

}  // namespace jaco::sim::api
