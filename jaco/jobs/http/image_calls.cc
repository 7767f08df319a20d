#include "jaco/jobs/http/image_calls.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/hash.h"
#include "jaco/jobs/http/members_json.h"
#include "jaco/jobs/images/image_facts.h"
#include "jaco/jobs/model/blob_digest.h"
#include "jaco/jobs/model/requirements.h"
#include "jaco/jobs/service/images/image_service.h"

namespace jaco::jobs::http {
namespace {

absl::StatusOr<ImageQuery> ReadImageQuery(const Job& job,
                                          const job_body::Members& members) {
  ImageQuery query{members.String("Group"),
                   members.String("Task"),
                   {},
                   members.String("StoredLogin")};
  const Group* group = FindGroup(job, query.group);
  const Task* task = group == nullptr ? nullptr : FindTask(*group, query.task);
  if (task == nullptr || !IsContainer(*task))
    return job_body::Invalid("Group and Task must name a container of the job");
  images::Target& target = *query.request.mutable_target();
  target.set_user(members.String("Username"));
  target.set_password(members.String("Password"));
  target.set_offline(members.Bool("Offline"));
  query.request.set_nonce(Murmur3(members.String("RequestID")).low);
  query.request.set_newest(members.Bool("Newest"));
  query.request.set_spare(members.Bool("Spare"));
  const std::string step = members.String("Step");
  if (step == "pull") {
    query.request.set_step(images::Request::STEP_PULL);
  } else if (step == "fetch" &&
             IsBlobDigest(task->container().image_digest())) {
    query.request.set_step(images::Request::STEP_FETCH);
    target.set_digest(task->container().image_digest());
  } else if (step != "find") {
    return job_body::Invalid(
        "Step must be find, pull, or fetch for a task with an image_digest");
  }
  return query;
}

absl::StatusOr<std::vector<ImageQuery>> ReadImageQueries(
    const Job& job, const job_body::Members& body) {
  std::vector<ImageQuery> queries;
  for (const job_body::Members& one : body.Objects("Images")) {
    if (queries.size() == images::kQueriesMax)
      return job_body::Invalid(absl::StrCat("Images can have at most ",
                                            images::kQueriesMax, " entries"));
    auto query = ReadImageQuery(job, one);
    if (!query.ok()) return query.status();
    queries.push_back(*std::move(query));
  }
  return queries;
}

boost::json::object JsonOfImageResult(const ImageResult& result) {
  const images::Found& found = result.response.found();
  Container facts;
  if (!facts.ParseFromString(found.facts())) facts.Clear();
  boost::json::object json;
  json["Pending"] = result.response.pending();
  json["Error"] = result.response.error();
  json["HasNodes"] = result.has_nodes;
  json["Partial"] = result.is_partial;
  json["Digest"] = found.digest();
  json["Running"] = found.origin() == images::Found::ORIGIN_CONTAINER;
  json["OnlyOnNodes"] = found.only_on_nodes();
  json["UnixMillis"] = found.unix_ms();
  json["User"] = facts.image_user();
  boost::json::array& volumes = json["Volumes"].emplace_array();
  for (const std::string& path : facts.image_volumes())
    volumes.emplace_back(path);
  boost::json::object& check = json["Healthcheck"].emplace_object();
  for (const Pair& one : facts.image_healthcheck())
    check[one.key()] = one.value();
  return json;
}

std::string EncodeImageResults(const std::vector<ImageResult>& results) {
  boost::json::array list;
  for (const ImageResult& one : results) list.push_back(JsonOfImageResult(one));
  return boost::json::serialize(list);
}

}  // namespace

void AnswerImageQueries(net::RouteCall call, Job job) {
  auto queries = job_body::Decode<std::vector<ImageQuery>>(
      call.body, [&job](const job_body::Members& body) {
        return ReadImageQueries(job, body);
      });
  if (!queries.ok()) return call.answer.Fail(queries.status());
  auto* const service = call.services().Find<ImageService>();
  if (service == nullptr) return call.answer.Fail(net::NoService());
  service->Ask(call.caller, std::move(job), *std::move(queries),
               std::move(call.answer).Json(EncodeImageResults));
}

}  // namespace jaco::jobs::http
