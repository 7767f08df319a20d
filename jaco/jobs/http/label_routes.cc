// Routes for the tags of job versions and the dynamic meta of nodes.

#include <string>
#include <utility>

#include "jaco/base/uuid.h"
#include "jaco/cluster/operator_api.h"
#include "jaco/jobs/http/members_json.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/http/server_host.h"
#include "jaco/jobs/http/values_json.h"
#include "jaco/jobs/state/node_meta.h"
#include "jaco/jobs/state/version_tags.h"

namespace jaco::jobs::http {
namespace {

using job_body::Members;

// Executes `command`. Once this server has applied it, responds with the JSON
// that `encode` builds from the tables.
template <typename Encode>
void ChangeAndShow(net::RouteCall call, Command command, JobTopic topic,
                   Encode encode) {
  Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  jobs->Change(
      call.caller, std::move(command),
      [jobs, topic = std::move(topic), encode = std::move(encode),
       answer = std::move(call.answer)](
          const absl::StatusOr<Outcome>& outcome) mutable {
        if (!outcome.ok()) return answer.Fail(outcome.status());
        jobs->Await(
            topic, 0, Duration(), /*stale=*/false,
            [jobs, encode, index = outcome->index(),
             answer = std::move(answer)](
                const absl::StatusOr<uint64_t>& read) mutable {
              if (!read.ok()) {
                return answer.Fail(MakeError(
                    ErrorCode::kTimeout,
                    absl::StrCat(
                        "the change was made, but cannot be read back: ",
                        read.status().message())));
              }
              boost::json::object body = encode(jobs->tables());
              body["Index"] = index;
              answer.Send(net::Changed(index, boost::json::serialize(body)));
            });
      });
}

// ---- Tags.

// The path's argument is JOB/versions/TAG.
absl::StatusOr<JobTag> TagRequestOf(const net::RouteCall& call) {
  constexpr absl::string_view kInfix = "/versions/";
  const size_t infix = absl::string_view(call.argument).rfind(kInfix);
  const auto key = KeyOfJob(call, call.argument.substr(0, infix));
  if (!key.ok()) return key.status();
  if (absl::Status status = net::CheckText(call.argument); !status.ok())
    return status;
  if (infix == std::string::npos)
    return job_body::Invalid("the path must be /v1/job/ID/versions/NAME/tag");
  return job_body::Decode<JobTag>(call.body, [&](const Members& members) {
    JobTag tag;
    tag.set_job_id(*key);
    tag.set_name(call.argument.substr(infix + kInfix.size()));
    tag.set_description(members.String("Description"));
    const uint64_t number = members.Number("Version").value_or(0);
    if (!members.Bool("Latest") && members.Find("Version") != nullptr)
      tag.set_number(number);
    return tag;
  });
}

template <bool kRemoves>
void ChangeTag(net::RouteCall call) {
  auto request = TagRequestOf(call);
  if (!request.ok()) return call.answer.Fail(request.status());
  request->set_remove(kRemoves);
  Command command;
  *command.mutable_job_tag() = *request;
  ChangeAndShow(std::move(call), std::move(command),
                {Topic::kJob, request->job_id()},
                [id = request->job_id(),
                 name = request->name()](const JobTables& tables) {
                  const JobRecord* const job = tables.FindJob(id);
                  const VersionTag* const tag =
                      job == nullptr ? nullptr : TagNamed(*job, name);
                  return VersionTagValue(tag == nullptr ? VersionTag() : *tag);
                });
}

// ---- Node meta.

boost::json::object NodeMetaValue(const Host& host) {
  boost::json::object dynamic;
  for (const MetaOverride& one : host.dynamic_meta()) {
    boost::json::value& value = dynamic[one.key()];
    if (one.has_value()) value = one.value();
  }
  return {{"Meta", PairsValue(host.facts().meta())},
          {"Dynamic", std::move(dynamic)},
          {"Static", PairsValue(ReportedFacts(host).meta())}};
}

// Returns the first that exists of `id`, ?node_id and this server's own node.
absl::StatusOr<std::string> NodeOfMeta(const net::RouteCall& call,
                                       std::string id) {
  if (id.empty()) id = call.query.First("node_id").value_or("");
  if (IsUuid(id)) return id;
  const auto* const jobs = call.services().Find<Jobs>();
  auto* const cluster = call.services().Find<server::OperatorApi>();
  if (!id.empty() || jobs == nullptr || cluster == nullptr)
    return net::NotFound("node not found");
  const Host* const own =
      HostOfServer(jobs->tables(), cluster->Agent().self.name);
  if (own != nullptr) return own->id();
  return job_body::Invalid("this server runs no agent; pass a node ID");
}

absl::StatusOr<HostMeta> ReadNodeMeta(const Members& members) {
  if (members.Object("Meta").empty())
    return job_body::Invalid("missing required Meta object");
  HostMeta request;
  request.set_host_id(members.String("NodeID"));
  for (const auto& entry : members.Find("Meta")->get_object()) {
    MetaOverride& one = *request.add_overrides();
    one.set_key(std::string(net::View(entry.key())));
    if (entry.value().is_null()) continue;
    if (!entry.value().is_string())
      return job_body::Invalid("the values in Meta must be strings or null");
    one.set_value(std::string(net::View(entry.value().get_string())));
  }
  return request;
}

void ShowNodeMeta(net::RouteCall call) {
  const auto id = NodeOfMeta(call, "");
  if (!id.ok()) return call.answer.Fail(id.status());
  AnswerRead(std::move(call), {Topic::kHost, *id},
             [id = *id](Jobs& jobs) -> net::Shown {
               const Host* const host = jobs.tables().FindHost(id);
               if (host == nullptr) return net::NotFound("node not found");
               return net::HttpResponse{
                   .body = boost::json::serialize(NodeMetaValue(*host))};
             });
}

void ApplyNodeMeta(net::RouteCall call) {
  auto request = job_body::Decode<HostMeta>(call.body, ReadNodeMeta);
  if (!request.ok()) return call.answer.Fail(request.status());
  const auto id = NodeOfMeta(call, request->host_id());
  if (!id.ok()) return call.answer.Fail(id.status());
  request->set_host_id(*id);
  Command command;
  *command.mutable_host_meta() = *std::move(request);
  ChangeAndShow(std::move(call), std::move(command), {Topic::kHost, *id},
                [id = *id](const JobTables& tables) {
                  const Host* const host = tables.FindHost(id);
                  return NodeMetaValue(host == nullptr ? Host() : *host);
                });
}

constexpr net::Route kLabelRoutes[] = {
    net::PutRoute("/v1/job/{id...}/tag", ChangeTag<false>,
                  net::Access::kTagJobs),
    {"DELETE", "/v1/job/{id...}/tag", net::Access::kTagJobs,
     net::ReadFrom::kNothing, ChangeTag<true>},
    net::ReadRoute("/v1/client/metadata", ShowNodeMeta,
                   net::Access::kReadHosts),
    net::PutRoute("/v1/client/metadata", ApplyNodeMeta,
                  net::Access::kWriteHosts),
};

}  // namespace

absl::Span<const net::Route> RoutesOfLabels() { return kLabelRoutes; }

}  // namespace jaco::jobs::http
