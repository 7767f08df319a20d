#include "jaco/ops/events/event_json.h"

#include <algorithm>
#include <boost/json.hpp>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/auth/acl/acl_json.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/allocation_json.h"
#include "jaco/jobs/http/catalog_json.h"
#include "jaco/jobs/http/deployment_json.h"
#include "jaco/jobs/http/evaluation_json.h"
#include "jaco/jobs/http/host_json.h"
#include "jaco/jobs/http/job_json.h"
#include "jaco/jobs/http/namespace_json.h"
#include "jaco/jobs/http/requests_json.h"
#include "jaco/jobs/http/volume_json.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/volume_copies.h"
#include "jaco/jobs/state/catalog.h"
#include "jaco/jobs/state/job_state.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/server/permissions.h"
#include "jaco/variables/variable_json.h"

namespace jaco::net {
namespace {

struct Event {
  std::string type;
  std::string key;
  std::function<std::string()> payload;
  // Additional keys by which a subscription can select this event.
  std::vector<std::string> other_keys = {};
  std::string name_space = {};  // Empty for a row that belongs to none.
  std::string job = {};         // Likewise.
};

std::string PlainId(absl::string_view key) {
  return std::string(jobs::JobIdOf(key));
}

template <typename Row>
absl::string_view NamespaceOfRow(const Row& row) {
  if constexpr (requires { row.job_id(); }) {
    return jobs::NamespaceOf(row.job_id());
  } else {
    return "";
  }
}
absl::string_view NamespaceOfRow(const jobs::JobVersion& row) {
  return jobs::NamespaceOf(row.job().id());
}
absl::string_view NamespaceOfRow(const jobs::JobRecord& row) {
  return jobs::NamespaceOf(row.id());
}
absl::string_view NamespaceOfRow(const jobs::Volume& row) {
  return row.name_space();
}
// A variable's stored path has the form of a job's key.
absl::string_view NamespaceOfRow(const fsm::Variable& row) {
  return jobs::NamespaceOf(row.path());
}

template <typename Row>
std::string JobOfRow(const Row& row) {
  if constexpr (requires { row.job_id(); }) {
    return PlainId(row.job_id());
  } else {
    return "";
  }
}
std::string JobOfRow(const jobs::JobVersion& row) {
  return PlainId(row.job().id());
}
std::string JobOfRow(const jobs::JobRecord& row) { return PlainId(row.id()); }

// One change of a row.
template <typename Row>
struct Changed {
  explicit Changed(const fsm::RowChange& change)
      : is_new(change.before == nullptr), is_gone(change.after == nullptr) {
    if (!is_new) before.ParseFromString(change.before->second);
    row.ParseFromString((is_gone ? change.before : change.after)->second);
  }

  bool is_new;
  bool is_gone;
  Row before;
  Row row;  // the new value, or the last value if deleted
};

using MaybeEvent = std::optional<Event>;
using Events = std::vector<Event>;
using Tables = jobs::JobTables;

template <typename Row>
std::vector<std::string> JobAndDeploymentOf(const Row& row) {
  if (row.deployment_id().empty()) return {PlainId(row.job_id())};
  return {PlainId(row.job_id()), row.deployment_id()};
}

MaybeEvent Of(const Tables& tables, const Changed<jobs::JobVersion>& change) {
  if (!change.is_new) return std::nullopt;
  return Event{change.row.stop() ? "JobDeregistered" : "JobRegistered",
               PlainId(change.row.job().id()), [&tables, row = change.row] {
                 return jobs::http::EncodeJob(tables, row);
               }};
}

MaybeEvent Of(const Tables& /*tables*/,
              const Changed<jobs::JobRecord>& change) {
  if (!change.is_gone) return std::nullopt;
  return Event{
      "JobDeregistered", PlainId(change.row.id()), [id = change.row.id()] {
        return boost::json::serialize(
            boost::json::object{{"ID", PlainId(id)},
                                {"Namespace", Text(jobs::NamespaceOf(id))},
                                {"Status", "dead"},
                                {"Stop", true}});
      }};
}

MaybeEvent Of(const Tables& tables, const Changed<jobs::Allocation>& change) {
  return Event{change.is_new    ? "PlanResult"
               : change.is_gone ? "AllocationDeleted"
                                : "AllocationUpdated",
               change.row.id(),
               [&tables, row = change.row] {
                 return jobs::http::EncodeAllocationStub(tables, row,
                                                         {.resources = true});
               },
               JobAndDeploymentOf(change.row)};
}

MaybeEvent Of(const Tables& tables, const Changed<jobs::Evaluation>& change) {
  return Event{change.is_gone ? "EvaluationDeleted" : "EvaluationUpdated",
               change.row.id(),
               [&tables, row = change.row] {
                 return jobs::http::EncodeEvaluation(tables, row,
                                                     /*with_related=*/false);
               },
               JobAndDeploymentOf(change.row)};
}

const char* TypeOf(const Changed<jobs::Deployment>& change) {
  if (change.is_new) return "PlanResult";
  if (change.is_gone) return "DeploymentDeleted";
  const char* type = "DeploymentStatusUpdate";
  for (const jobs::GroupDeployment& now : change.row.groups()) {
    const auto* const before = jobs::FindGroup(change.before, now.name());
    if (before == nullptr) continue;
    if (now.promoted() != before->promoted()) return "DeploymentPromotion";
    if (change.row.status() == change.before.status() &&
        (now.healthy() != before->healthy() ||
         now.unhealthy() != before->unhealthy())) {
      type = "DeploymentAllocHealth";
    }
  }
  return type;
}

MaybeEvent Of(const Tables& tables, const Changed<jobs::Deployment>& change) {
  return Event{TypeOf(change),
               change.row.id(),
               [&tables, row = change.row] {
                 return jobs::http::EncodeDeployment(tables, row);
               },
               {PlainId(change.row.job_id())}};
}

// Returns the service instances of `row`. If its job version or node no longer
// exists, only the service names are known.
std::vector<jobs::Instance> FormerInstancesOf(const Tables& tables,
                                              const jobs::Allocation& row) {
  if (row.services().empty() || !jobs::IsLive(row) || row.tasks().empty())
    return {};
  if (tables.FindVersion(row.version_index()) != nullptr &&
      tables.FindHost(row.host_id()) != nullptr) {
    return jobs::InstancesOf(tables, row);
  }
  std::vector<jobs::Instance> instances;
  for (const std::string& name : row.services()) {
    jobs::Instance& instance = instances.emplace_back();
    instance.set_id(absl::StrCat("_nomad-task-", row.id(), "-", name));
    instance.set_name(name);
    instance.set_allocation_id(row.id());
    instance.set_job_id(row.job_id());
    instance.set_host_id(row.host_id());
  }
  return instances;
}

// An instance is registered again whenever any of its fields changes, such as
// its health.
Events OfServices(const Tables& tables, const fsm::RowChange& bytes) {
  const Changed<jobs::Allocation> change(bytes);
  auto before = FormerInstancesOf(tables, change.before);
  Events events;
  const auto add = [&](const char* type, const jobs::Allocation& row,
                       const jobs::Instance& one) {
    events.push_back({type,
                      one.id(),
                      [&tables, row, one] {
                        return jobs::http::EncodeInstance(tables, row, one);
                      },
                      {PlainId(row.job_id()), one.name()},
                      std::string(NamespaceOfRow(row)),
                      JobOfRow(row)});
  };
  if (!change.is_gone) {
    for (const jobs::Instance& now : FormerInstancesOf(tables, change.row)) {
      const auto was = std::ranges::find(before, now.id(), &jobs::Instance::id);
      const bool same = was != before.end() &&
                        was->SerializeAsString() == now.SerializeAsString();
      if (was != before.end()) before.erase(was);
      if (!same) add("ServiceRegistration", change.row, now);
    }
  }
  for (const jobs::Instance& gone : before) {
    add("ServiceDeregistration", change.before, gone);
  }
  return events;
}

MaybeEvent Of(const Tables& /*tables*/, const Changed<jobs::Host>& change) {
  const char* type = change.is_gone ? "NodeDeregistration" : "NodeRegistration";
  if (!change.is_new && change.before.ineligible() != change.row.ineligible())
    type = "NodeEligibility";
  if (!change.is_new && change.before.has_drain() != change.row.has_drain())
    type = "NodeDrain";
  return Event{type, change.row.id(),
               [row = change.row] { return jobs::http::EncodeHost(row); }};
}

MaybeEvent Of(const Tables& tables, const Changed<jobs::Volume>& change) {
  // For Nomad's clients, only a current copy is a volume.
  const bool exists = !change.is_gone && IsCurrent(change.row);
  if (!exists && (change.is_new || !IsCurrent(change.before)))
    return std::nullopt;
  return Event{exists ? "HostVolumeRegistered" : "HostVolumeDeleted",
               change.row.id(),
               [&tables, row = change.row] {
                 return jobs::http::EncodeVolume(tables, row,
                                                 /*with_allocations=*/false);
               },
               {change.row.name()}};
}

MaybeEvent Of(const Tables& /*tables*/, const Changed<jobs::NodePool>& change) {
  return Event{change.is_gone ? "NodePoolDeleted" : "NodePoolUpserted",
               change.row.name(),
               [row = change.row] { return jobs::http::EncodeNamed(row); }};
}

// Re-encryption with another key is invisible to clients and produces no event.
MaybeEvent Of(const Tables& /*tables*/, const Changed<fsm::Variable>& change) {
  if (!change.is_gone &&
      change.before.modify_index() == change.row.modify_index())
    return std::nullopt;
  return Event{change.is_gone ? "VariableDeleted" : "VariableUpdated",
               PlainId(change.row.path()), [row = change.row] {
                 return EncodeVariable(row, nullptr, nullptr);
               }};
}

MaybeEvent Of(const Tables& /*tables*/, const Changed<fsm::Token>& change) {
  if (change.is_gone && change.row.revoked_at_unix_ms() != 0)
    return std::nullopt;
  const bool has_ended = change.is_gone || change.row.revoked_at_unix_ms() != 0;
  return Event{has_ended ? "ACLTokenDeleted" : "ACLTokenUpserted",
               AccessorOf(change.row),
               [row = change.row] { return EncodeAclToken(row, ""); }};
}

MaybeEvent Of(const Tables& /*tables*/, const Changed<fsm::Policy>& change) {
  return Event{change.is_gone ? "ACLPolicyDeleted" : "ACLPolicyUpserted",
               change.row.name(), [row = change.row] {
                 return EncodePolicy(row, /*with_rules=*/true);
               }};
}

MaybeEvent Of(const Tables& /*tables*/, const Changed<fsm::Node>& change) {
  return Event{change.is_new    ? "MemberJoined"
               : change.is_gone ? "MemberRemoved"
                                : "MemberUpdated",
               change.row.name(), [row = change.row] {
                 return boost::json::serialize(boost::json::object{
                     {"Name", row.name()},
                     {"Address", row.address()},
                     {"Version", row.version()},
                     {"Status",
                      Text(absl::StripPrefix(fsm::NodeStatus_Name(row.status()),
                                             "NODE_STATUS_"))}});
               }};
}

MaybeEvent Of(const Tables& /*tables*/,
              const Changed<fsm::AuditEvent>& change) {
  if (!change.is_new) return std::nullopt;
  const std::string type = absl::AsciiStrToLower(
      absl::StripPrefix(fsm::AuditType_Name(change.row.type()), "AUDIT_TYPE_"));
  return Event{"AuditEvent", type, [type, row = change.row] {
                 boost::json::object details;
                 for (const auto& detail : row.details())
                   details[detail.key()] = detail.value();
                 return boost::json::serialize(boost::json::object{
                     {"index", row.index()},
                     {"type", type},
                     {"ts", TimeText(absl::FromUnixMillis(row.time_unix_ms()))},
                     {"identity", row.identity()},
                     {"payload", std::move(details)}});
               }};
}

struct Source {
  absl::string_view topic;
  bool (*may_see)(const server::Caller& caller);
  absl::string_view rows;
  Events (*events_of)(const Tables& tables, const fsm::RowChange& change);
};

template <typename Row>
constexpr Source From(absl::string_view topic,
                      bool (*may_see)(const server::Caller&)) {
  return {topic, may_see, fsm::RowTraits<Row>::kPrefix,
          [](const Tables& tables, const fsm::RowChange& change) {
            Events events;
            const Changed<Row> changed(change);
            if (MaybeEvent event = Of(tables, changed)) {
              event->name_space = std::string(NamespaceOfRow(changed.row));
              event->job = JobOfRow(changed.row);
              events.push_back(*std::move(event));
            }
            return events;
          }};
}

template <server::TokenPermission kRight>
bool Has(const server::Caller& caller) {
  return May(caller, kRight);
}
bool IsOperator(const server::Caller& caller) {
  return caller.rights == nullptr;
}
bool IsAnybody(const server::Caller& /*caller*/) { return true; }

constexpr Source kSources[] = {
    From<jobs::Allocation>("Allocation", Has<server::kReadJobs>),
    {"Service", Has<server::kReadJobs>,
     fsm::RowTraits<jobs::Allocation>::kPrefix, OfServices},
    From<jobs::Deployment>("Deployment", Has<server::kReadJobs>),
    From<jobs::Evaluation>("Evaluation", Has<server::kReadJobs>),
    From<jobs::JobVersion>("Job", Has<server::kReadJobs>),
    From<jobs::JobRecord>("Job", Has<server::kReadJobs>),
    From<jobs::Host>("Node", Has<server::kReadHosts>),
    From<jobs::NodePool>("NodePool", IsAnybody),
    From<jobs::Volume>("HostVolume", Has<server::kReadVolumes>),
    From<fsm::Variable>("Variable", IsAnybody),
    From<fsm::Node>("Member", IsAnybody),
    From<fsm::Token>("ACLToken", IsOperator),
    From<fsm::Policy>("ACLPolicy", IsOperator),
    From<fsm::AuditEvent>("Audit", IsOperator)};

// Nomad topics that are accepted but never have events in jaco.
constexpr absl::string_view kSilentTopics[] = {
    "ACLRole",   "ACLAuthMethod", "ACLBindingRule",
    "CSIPlugin", "CSIVolume",     "Operator"};

// Returns true if `wanted` matches `event`. If `event` is null, returns true if
// any key of `topic` is wanted.
bool Wants(const Subscription& wanted, absl::string_view topic,
           const Event* event) {
  return std::ranges::any_of(wanted, [&](const auto& one) {
    const auto matches = [&one](const std::string& key) {
      return server::GlobDistance(one.second, key) >= 0;
    };
    return (one.first == "*" || one.first == topic) &&
           (event == nullptr || matches(event->key) ||
            std::ranges::any_of(event->other_keys, matches));
  });
}

// Returns true if the event is in the stream's namespace, and the caller may
// see it there.
bool IsVisible(const Source& source, const Event& event,
               const server::Caller& caller, absl::string_view name_space) {
  if (event.name_space.empty()) return true;
  if (name_space != server::kAllNamespaces && name_space != event.name_space) {
    return false;
  }
  return source.topic == "Variable"
             ? MayIn(caller, event.name_space, server::kListVariable, event.key)
             : source.may_see(InJob(caller, event.name_space, event.job));
}

std::string Quote(absl::string_view text) {
  return boost::json::serialize(Text(text));
}

std::string Encode(absl::string_view topic, const Event& event,
                   uint64_t index) {
  return absl::StrCat(
      R"({"Topic":")", topic, R"(","Type":")", event.type, R"(","Key":)",
      Quote(event.key), R"(,"Namespace":)",
      Quote(event.name_space.empty() ? "default" : event.name_space),
      R"(,"FilterKeys":)",
      event.other_keys.empty()
          ? "null"
          : boost::json::serialize(boost::json::value_from(event.other_keys)),
      R"(,"Index":)", index, R"(,"Payload":{")",
      topic == "HostVolume" ? "Volume" : topic, "\":", event.payload(), "}}");
}

std::string Frame(uint64_t index, absl::string_view events) {
  return absl::StrCat(R"({"Index":)", index, R"(,"Events":[)", events, "]}\n");
}

}  // namespace

absl::Status CheckTopic(absl::string_view topic, const server::Caller& caller) {
  if (topic == "*" || std::ranges::count(kSilentTopics, topic) > 0)
    return absl::OkStatus();
  const auto* source = std::ranges::find(kSources, topic, &Source::topic);
  if (source == std::end(kSources)) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat(
            "unknown topic ", QuotedForMessage(topic),
            "; valid topics are Job, Allocation, Evaluation, Deployment, "
            "Service, Node, NodePool, HostVolume, Variable, Member, ACLToken, "
            "ACLPolicy and Audit"));
  }
  if (source->may_see(caller)) return absl::OkStatus();
  return MakeError(ErrorCode::kPermissionDenied,
                   absl::StrCat("this token may not see the topic ", topic));
}

std::string EncodeEvents(const fsm::ClusterState& state,
                         const server::ChangeBatch& batch,
                         const Subscription& wanted,
                         const server::Caller& caller,
                         absl::string_view name_space) {
  const server::Caller reader = InAnyJob(caller, name_space);
  const Tables& tables = state.Get<jobs::JobState>().tables();
  std::string events;
  for (const fsm::RowChange& change : batch.changes) {
    for (const Source& source : kSources) {
      if (!absl::StartsWith(change.key(), source.rows) ||
          !source.may_see(reader) || !Wants(wanted, source.topic, nullptr)) {
        continue;
      }
      for (const Event& event : source.events_of(tables, change)) {
        if (!Wants(wanted, source.topic, &event)) continue;
        if (!IsVisible(source, event, reader, name_space)) continue;
        absl::StrAppend(&events, events.empty() ? "" : ",",
                        Encode(source.topic, event, batch.index));
      }
    }
  }
  return events.empty() ? "" : Frame(batch.index, events);
}

std::string EncodeGap(uint64_t from, uint64_t until) {
  const Event gap{"Gap", "", [=] {
                    return absl::StrCat(R"({"From":)", from, R"(,"Until":)",
                                        until, "}");
                  }};
  return Frame(until, Encode("Stream", gap, until));
}

}  // namespace jaco::net
