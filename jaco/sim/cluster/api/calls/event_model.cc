#include "jaco/sim/cluster/api/calls/event_model.h"

#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "jaco/auth/acl/acl_state.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/api/access_model.h"
#include "jaco/sim/cluster/api/calls/acl_reads.h"
#include "jaco/sim/cluster/api/calls/allocation_patterns.h"
#include "jaco/sim/cluster/api/calls/job_patterns.h"
#include "jaco/sim/cluster/api/calls/service_reads.h"
#include "jaco/sim/cluster/api/calls/variable_calls.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/state_history.h"
#include "jaco/variables/variable_state.h"

namespace jaco::sim::api {
namespace {

using ModelEvents = std::vector<ModelEvent>;

// One change of a row. `row` is the new value, or the last one if `deleted`.
template <typename Row>
struct RowDelta {
  const Row* old;
  const Row& row;
  bool deleted;
};

void AddEvents(RowDelta<jobs::JobVersion> delta, ModelEvents& events) {
  if (delta.old != nullptr) return;
  const jobs::JobVersion& row = delta.row;
  events.push_back({"Job",
                    row.stop() ? "JobDeregistered" : "JobRegistered",
                    {row.job().id()},
                    json::object{{"ID", row.job().id()},
                                 {"Version", row.number()},
                                 {"JobModifyIndex", row.index()},
                                 {"Priority", row.job().priority()},
                                 {"Stop", row.stop()}}});
}

void AddEvents(RowDelta<jobs::JobRecord> delta, ModelEvents& events) {
  if (!delta.deleted) return;
  events.push_back({"Job",
                    "JobDeregistered",
                    {delta.row.id()},
                    json::object{{"ID", delta.row.id()}, {"Status", "dead"}}});
}

void AddEvents(RowDelta<jobs::Allocation> delta, ModelEvents& events) {
  const jobs::Allocation& row = delta.row;
  const char* type = delta.deleted ? "AllocationDeleted" : "AllocationUpdated";
  if (delta.old == nullptr) type = "PlanResult";
  events.push_back({"Allocation",
                    type,
                    {row.id(), row.job_id(), row.deployment_id()},
                    AllocationRowPattern(row)});
}

void AddEvents(RowDelta<jobs::Evaluation> delta, ModelEvents& events) {
  const jobs::Evaluation& row = delta.row;
  events.push_back({"Evaluation",
                    delta.deleted ? "EvaluationDeleted" : "EvaluationUpdated",
                    {row.id(), row.job_id(), row.deployment_id()},
                    EvaluationPattern(row)});
}

const char* DeploymentEventType(RowDelta<jobs::Deployment> delta) {
  if (delta.old == nullptr) return "PlanResult";
  if (delta.deleted) return "DeploymentDeleted";
  bool health = false;
  for (const jobs::GroupDeployment& before : delta.old->groups()) {
    for (const jobs::GroupDeployment& after : delta.row.groups()) {
      if (before.name() != after.name()) continue;
      if (before.promoted() != after.promoted()) return "DeploymentPromotion";
      health |= before.healthy() != after.healthy() ||
                before.unhealthy() != after.unhealthy();
    }
  }
  return health && delta.old->status() == delta.row.status()
             ? "DeploymentAllocHealth"
             : "DeploymentStatusUpdate";
}

void AddEvents(RowDelta<jobs::Deployment> delta, ModelEvents& events) {
  const jobs::Deployment& row = delta.row;
  events.push_back(
      {"Deployment",
       DeploymentEventType(delta),
       {row.id(), row.job_id()},
       json::object{
           {"Status", EnumWord(jobs::DeploymentStatus_Name(row.status()))},
           {"ModifyIndex", row.modify_index()}}});
}

void AddEvents(RowDelta<jobs::Host> delta, ModelEvents& events) {
  const jobs::Host& row = delta.row;
  const jobs::Host& old = delta.old == nullptr ? row : *delta.old;
  const char* type = delta.deleted ? "NodeDeregistration" : "NodeRegistration";
  if (old.ineligible() != row.ineligible()) type = "NodeEligibility";
  if (old.has_drain() != row.has_drain()) type = "NodeDrain";
  events.push_back({"Node", type, {row.id()}, HostPattern(row)});
}

void AddEvents(RowDelta<fsm::Variable> delta, ModelEvents& events) {
  const bool reencrypted =
      !delta.deleted && delta.old != nullptr &&
      delta.old->modify_index() == delta.row.modify_index();
  if (reencrypted) return;
  events.push_back({"Variable",
                    delta.deleted ? "VariableDeleted" : "VariableUpdated",
                    {delta.row.path()},
                    VariablePattern(delta.row)});
}

void AddEvents(RowDelta<fsm::Token> delta, ModelEvents& events) {
  const bool revoked = delta.row.revoked_at_unix_ms() != 0;
  if (revoked && delta.deleted) return;
  events.push_back(
      {"ACLToken",
       revoked || delta.deleted ? "ACLTokenDeleted" : "ACLTokenUpserted",
       {fsm::AccessorOf(delta.row)},
       AclTokenPattern(delta.row)});
}

void AddEvents(RowDelta<fsm::Policy> delta, ModelEvents& events) {
  events.push_back({"ACLPolicy",
                    delta.deleted ? "ACLPolicyDeleted" : "ACLPolicyUpserted",
                    {delta.row.name()},
                    PolicyPattern(delta.row, /*with_rules=*/true)});
}

void AddEvents(RowDelta<fsm::Node> delta, ModelEvents& events) {
  const char* type = delta.deleted ? "MemberRemoved" : "MemberUpdated";
  if (delta.old == nullptr) type = "MemberJoined";
  events.push_back({"Member",
                    type,
                    {delta.row.name()},
                    json::object{{"Name", delta.row.name()},
                                 {"Address", delta.row.address()}}});
}

void AddEvents(RowDelta<fsm::AuditEvent> delta, ModelEvents& events) {
  if (delta.old != nullptr) return;
  const json::value payload = AuditPattern(delta.row);
  events.push_back({"Audit", "AuditEvent", {TextIn(payload, "type")}, payload});
}

template <typename Row>
void AddRowEvents(const RowVersion& change, ModelEvents& events) {
  const Row* const old = change.Before<Row>();
  if (const Row* const row = change.As<Row>()) {
    AddEvents(RowDelta<Row>{old, *row, false}, events);
  } else if (old != nullptr) {
    AddEvents(RowDelta<Row>{old, *old, true}, events);
  }
}

// Returns true if the allocation's job version and node, from which a server
// describes its instances, are the same from `index` to `latest`.
bool HasStableInstances(const jobs::Allocation& row, uint64_t index,
                        const StateAt& latest) {
  const auto* const host = latest.Find<jobs::Host>(row.host_id());
  if (host == nullptr || FindVersion(latest, row.version_index()) == nullptr)
    return false;
  return !AnyState(
      latest.history(), index, latest.index(), [&](const StateAt& state) {
        const auto* const then = state.Find<jobs::Host>(row.host_id());
        return then == nullptr || then->facts().SerializeAsString() !=
                                      host->facts().SerializeAsString();
      });
}

void AddServiceEvents(const RowVersion& change, const StateAt& latest,
                      ModelEvents& events) {
  const jobs::Allocation* const rows[] = {change.Before<jobs::Allocation>(),
                                          change.As<jobs::Allocation>()};
  std::map<std::string, json::value> instances[2];
  std::string job_id;
  for (size_t i = 0; i < 2; ++i) {
    if (rows[i] == nullptr || rows[i]->services().empty()) continue;
    job_id = rows[i]->job_id();
    if (!HasStableInstances(*rows[i], change.index(), latest)) {
      return events.push_back({"Service",
                               kAny,
                               {kAny},
                               json::object{{"AllocID", rows[i]->id()}},
                               true});
    }
    for (const ServiceInstance& one : InstancesAt(latest, *rows[i])) {
      instances[i][one.id] = RegistrationPattern(one);
    }
  }
  for (const auto& [id, pattern] : instances[1]) {
    const auto old = instances[0].extract(id);
    const bool same = !old.empty() && old.mapped() == pattern;
    // A new version may move the service within its group.
    if (same && rows[0]->version_index() == rows[1]->version_index()) continue;
    events.push_back({"Service",
                      "ServiceRegistration",
                      {id, job_id, TextIn(pattern, "ServiceName")},
                      pattern,
                      same});
  }
  for (const auto& [id, pattern] : instances[0]) {
    events.push_back({"Service",
                      "ServiceDeregistration",
                      {id, job_id, TextIn(pattern, "ServiceName")},
                      pattern});
  }
}

}  // namespace

bool MaySubscribe(const Principal& caller, const std::string& topic) {
  if (topic == "*" || topic == "Variable" || topic == "Member" ||
      topic == "NodePool")
    return true;
  if (topic == "Audit" || topic.starts_with("ACL")) return caller.is_operator;
  return caller.Has(topic == "Node" ? "node:read" : "read-job");
}

bool ModelEvent::IsVisibleTo(const Principal& caller) const {
  return MaySubscribe(caller, topic) &&
         (topic != "Variable" || caller.MayUse("list", keys[0]));
}

std::vector<ModelEvent> EventsAt(
    uint64_t index, const StateAt& latest,
    absl::FunctionRef<bool(absl::string_view)> wanted) {
  static constexpr std::pair<absl::string_view,
                             void (*)(const RowVersion&, ModelEvents&)>
      kTopics[] = {{"Job", AddRowEvents<jobs::JobVersion>},
                   {"Job", AddRowEvents<jobs::JobRecord>},
                   {"Allocation", AddRowEvents<jobs::Allocation>},
                   {"Evaluation", AddRowEvents<jobs::Evaluation>},
                   {"Deployment", AddRowEvents<jobs::Deployment>},
                   {"Node", AddRowEvents<jobs::Host>},
                   {"Variable", AddRowEvents<fsm::Variable>},
                   {"ACLToken", AddRowEvents<fsm::Token>},
                   {"ACLPolicy", AddRowEvents<fsm::Policy>},
                   {"Member", AddRowEvents<fsm::Node>},
                   {"Audit", AddRowEvents<fsm::AuditEvent>}};
  ModelEvents events;
  for (const RowVersion* change : latest.history().ChangesAt(index)) {
    for (const auto& [topic, add] : kTopics) {
      if (wanted(topic)) add(*change, events);
    }
    if (wanted("Service")) AddServiceEvents(*change, latest, events);
  }
  return events;
}

}  // namespace jaco::sim::api
