#include "jaco/resources/event/event_json.h"

#include <algorithm>
#include <boost/json.hpp>
#include <functional>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/net/sansio/json_fields.h"
#include "jaco/resources/acl/acl_json.h"
#include "jaco/resources/job/allocation_json.h"
#include "jaco/resources/job/host_json.h"
#include "jaco/resources/job/job_json.h"
#include "jaco/resources/job/job_state.h"
#include "jaco/resources/job/requests_json.h"
#include "jaco/resources/variable/variable_json.h"
#include "jaco/server/rights.h"

namespace jaco::net {
namespace {

struct Event {
  std::string type;
  std::string key;
  std::function<std::string()> payload;
  std::string job_id = {};  // a key to ask for it by, too
};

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
  Row row;  // as it is now, or was last
};

using MaybeEvent = std::optional<Event>;
using Tables = jobs::JobTables;

MaybeEvent Of(const Tables& tables, const Changed<jobs::JobVersion>& change) {
  if (!change.is_new) return std::nullopt;
  return Event{change.row.stop() ? "JobDeregistered" : "JobRegistered",
               change.row.job().id(),
               [&tables, row = change.row] { return EncodeJob(tables, row); }};
}

MaybeEvent Of(const Tables& /*tables*/,
              const Changed<jobs::JobRecord>& change) {
  if (!change.is_gone) return std::nullopt;
  return Event{"JobDeregistered", change.row.id(), [id = change.row.id()] {
                 return boost::json::serialize(
                     boost::json::object{{"ID", id},
                                         {"Namespace", "default"},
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
                 return EncodeAllocationStub(tables, row, {.resources = true});
               },
               change.row.job_id()};
}

MaybeEvent Of(const Tables& tables, const Changed<jobs::Evaluation>& change) {
  return Event{change.is_gone ? "EvaluationDeleted" : "EvaluationUpdated",
               change.row.id(),
               [&tables, row = change.row] {
                 return EncodeEvaluation(tables, row, /*with_related=*/false);
               },
               change.row.job_id()};
}

MaybeEvent Of(const Tables& /*tables*/, const Changed<jobs::Host>& change) {
  const char* type = change.is_gone ? "NodeDeregistration" : "NodeRegistration";
  if (!change.is_new && change.before.ineligible() != change.row.ineligible())
    type = "NodeEligibility";
  if (!change.is_new && change.before.has_drain() != change.row.has_drain())
    type = "NodeDrain";
  return Event{type, change.row.id(),
               [row = change.row] { return EncodeHost(row); }};
}

// Another key changes nothing that anybody sees.
MaybeEvent Of(const Tables& /*tables*/, const Changed<fsm::Variable>& change) {
  if (!change.is_gone &&
      change.before.modify_index() == change.row.modify_index())
    return std::nullopt;
  return Event{
      change.is_gone ? "VariableDeleted" : "VariableUpdated", change.row.path(),
      [row = change.row] { return EncodeVariable(row, nullptr, nullptr); }};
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
  MaybeEvent (*event_of)(const Tables& tables, const fsm::RowChange& change);
};

template <typename Row>
constexpr Source From(absl::string_view topic,
                      bool (*may_see)(const server::Caller&)) {
  return {topic, may_see, fsm::RowTraits<Row>::kPrefix,
          [](const Tables& tables, const fsm::RowChange& change) {
            return Of(tables, Changed<Row>(change));
          }};
}

template <server::Right kRight>
bool Has(const server::Caller& caller) {
  return May(caller, kRight);
}
bool IsOperator(const server::Caller& caller) {
  return caller.rights == nullptr;
}
bool IsAnybody(const server::Caller& /*caller*/) { return true; }

constexpr Source kSources[] = {
    From<jobs::Allocation>("Allocation", Has<server::kReadJobs>),
    From<jobs::Evaluation>("Evaluation", Has<server::kReadJobs>),
    From<jobs::JobVersion>("Job", Has<server::kReadJobs>),
    From<jobs::JobRecord>("Job", Has<server::kReadJobs>),
    From<jobs::Host>("Node", Has<server::kReadHosts>),
    From<fsm::Variable>("Variable", IsAnybody),
    From<fsm::Node>("Member", IsAnybody),
    From<fsm::Token>("ACLToken", IsOperator),
    From<fsm::Policy>("ACLPolicy", IsOperator),
    From<fsm::AuditEvent>("Audit", IsOperator)};

// Nomad has these, and nothing here happens to them.
constexpr absl::string_view kSilentTopics[] = {
    "Deployment",     "Service",   "NodePool",  "ACLRole",    "ACLAuthMethod",
    "ACLBindingRule", "CSIPlugin", "CSIVolume", "HostVolume", "Operator"};

// Without `event` the question is whether some key of the topic is wanted.
bool Wants(const Subscription& wanted, absl::string_view topic,
           const Event* event) {
  return std::ranges::any_of(wanted, [&](const auto& one) {
    return (one.first == "*" || one.first == topic) &&
           (event == nullptr ||
            server::GlobDistance(one.second, event->key) >= 0 ||
            one.second == event->job_id);
  });
}

std::string Quote(absl::string_view text) {
  return boost::json::serialize(Text(text));
}

std::string Encode(absl::string_view topic, const Event& event,
                   uint64_t index) {
  return absl::StrCat(
      R"({"Topic":")", topic, R"(","Type":")", event.type, R"(","Key":)",
      Quote(event.key), R"(,"Namespace":"default","FilterKeys":)",
      event.job_id.empty() ? "null" : "[" + Quote(event.job_id) + "]",
      R"(,"Index":)", index, R"(,"Payload":{")", topic, "\":", event.payload(),
      "}}");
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
        absl::StrCat("there is no topic ", QuotedForMessage(topic),
                     "; there are Job, Allocation, Evaluation, Node, Variable, "
                     "Member, ACLToken, ACLPolicy and Audit"));
  }
  if (source->may_see(caller)) return absl::OkStatus();
  return MakeError(ErrorCode::kPermissionDenied,
                   absl::StrCat("this token may not see the topic ", topic));
}

std::string EncodeEvents(const fsm::ClusterState& state,
                         const server::ChangeBatch& batch,
                         const Subscription& wanted,
                         const server::Caller& caller) {
  std::string events;
  for (const fsm::RowChange& change : batch.changes) {
    const auto* source =
        std::ranges::find_if(kSources, [&change](const Source& one) {
          return absl::StartsWith(change.key(), one.rows);
        });
    if (source == std::end(kSources) || !source->may_see(caller) ||
        !Wants(wanted, source->topic, nullptr)) {
      continue;
    }
    const MaybeEvent event =
        source->event_of(state.Get<fsm::JobState>().tables(), change);
    if (!event || !Wants(wanted, source->topic, &*event)) continue;
    if (source->topic == "Variable" &&
        !May(caller, server::kListVariable, event->key))
      continue;
    absl::StrAppend(&events, events.empty() ? "" : ",",
                    Encode(source->topic, *event, batch.index));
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
