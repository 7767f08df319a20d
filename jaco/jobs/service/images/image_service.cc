#include "jaco/jobs/service/images/image_service.h"

#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/fsm/feature.h"
#include "jaco/jobs/images/stored_login.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/service/images/image_hosts.h"
#include "jaco/jobs/service/job_authorizer.h"
#include "jaco/jobs/state/machine.h"
#include "jaco/variables/variable_cipher.h"
#include "jaco/variables/variable_state.h"

namespace jaco::jobs {
namespace {

// Collects the results of one call.
struct ImageResults {
  std::vector<ImageResult> all;
  size_t missing;
  server::Reply<std::vector<ImageResult>> reply;
};

// A node that does not respond is soon marked as down, and no longer asked.
images::Response ResponseOfHost(
    const absl::StatusOr<AgentRequestResult>& result) {
  images::Response response;
  if (result.ok()) {
    if (!response.ParseFromString(result->data()))
      response.set_error("invalid response");
    return response;
  }
  const ErrorCode code = CodeOf(result.status());
  response.set_pending(
      code == ErrorCode::kPeerUnreachable || code == ErrorCode::kTimeout ||
      code == ErrorCode::kNoLeader || code == ErrorCode::kRateLimited);
  if (!response.pending())
    response.set_error(std::string(result.status().message()));
  return response;
}

// Asks the nodes about one image: in turn for a pull, and otherwise at once.
class ImageRound : public std::enable_shared_from_this<ImageRound> {
 public:
  ImageRound(Jobs* jobs, ImageQuery query, ImageHosts hosts,
             std::shared_ptr<ImageResults> results, size_t position)
      : jobs_(jobs),
        query_(std::move(query)),
        hosts_(std::move(hosts)),
        results_(std::move(results)),
        result_(results_->all[position]) {}

  void Start() {
    result_.is_partial = hosts_.is_partial;
    result_.has_nodes = !hosts_.entries.empty();
    if (!result_.has_nodes) return Finish();
    waiting_ = is_pull() ? 1 : hosts_.entries.size();
    for (size_t i = 0, count = waiting_; i < count; ++i) Send(i);
  }

 private:
  bool is_pull() const {
    return query_.request.step() == images::Request::STEP_PULL;
  }

  void Send(size_t index) {
    images::Request asked = query_.request;
    if (asked.step() == images::Request::STEP_FIND && !asked.newest()) {
      asked.set_allocation_id(hosts_.entries[index].allocation_id);
      asked.set_task(query_.task);
    }
    AgentRequest request;
    request.set_host_id(hosts_.entries[index].id);
    request.set_image(asked.SerializeAsString());
    jobs_->Send(std::move(request),
                [self = shared_from_this(),
                 index](const absl::StatusOr<AgentRequestResult>& result) {
                  self->Take(index, ResponseOfHost(result));
                });
  }

  void Take(size_t index, images::Response response) {
    const ImageHosts::Entry& host = hosts_.entries[index];
    const bool has_failed = !response.error().empty();
    if (has_failed)
      response.set_error(
          absl::StrCat("node ", host.name, ": ", response.error()));
    if (is_pull()) {
      if (index == 0 || !has_failed || response.is_missing())
        result_.response = response;
      const bool goes_on = has_failed && !response.is_missing() &&
                           index + 1 < hosts_.entries.size();
      return goes_on ? Send(index + 1) : Finish();
    }
    Merge(host, response);
    if (--waiting_ == 0) Finish();
  }

  void Merge(const ImageHosts::Entry& host, const images::Response& response) {
    images::Response& merged = result_.response;
    const auto rank = [](const images::Response& one) {
      return std::tuple(one.has_found(), one.found().origin(),
                        one.found().unix_ms());
    };
    if (response.pending()) merged.set_pending(true);
    if (rank(response) > rank(merged))
      *merged.mutable_found() = response.found();
    const bool matters = query_.request.step() == images::Request::STEP_FETCH
                             ? host.is_user || !query_.request.spare()
                             : host.is_user && !response.is_missing();
    if (matters && merged.error().empty()) merged.set_error(response.error());
  }

  void Finish() {
    if (--results_->missing == 0) results_->reply(results_->all);
  }

  Jobs* const jobs_;
  const ImageQuery query_;
  const ImageHosts hosts_;
  const std::shared_ptr<ImageResults> results_;
  ImageResult& result_;
  size_t waiting_ = 0;
};

}  // namespace

absl::Status ImageService::Check(const server::Caller& caller,
                                 const Job& job) const {
  if (!node_->state().Has(fsm::Feature::kDataSafety)) {
    return MakeError(
        ErrorCode::kConfigMismatch,
        "image digests need feature level 10: upgrade all servers");
  }
  Command command;
  *command.mutable_job_register()->mutable_job() = job;
  const absl::Status status =
      AuthorizeJobCommand(node_->state(), access_, caller, command);
  return status.ok() ? CheckOverwrite(jobs_->tables(), command) : status;
}

// The caller need not be able to read the stored login. The job that it may
// submit could, and the login goes only to the registry that it is stored for.
void ImageService::FillTarget(const Job& job, ImageQuery& query) const {
  const Task& task = *FindTask(*FindGroup(job, query.group), query.task);
  images::Target& target = *query.request.mutable_target();
  target.set_job(job.id());
  target.set_name(task.image());
  target.set_auth_soft_fail(task.container().auth_soft_fail());
  target.set_timeout_ns(task.container().pull_timeout_ns());
  if (query.stored_login.empty()) return;
  const std::string of_job = absl::StrCat("nomad/jobs/", JobIdOf(job.id()));
  for (const std::string& path :
       {of_job, absl::StrCat(of_job, "/", query.group, "/", query.task)}) {
    const fsm::Variable* row =
        node_->state().Get<fsm::VariableState>().variables().Find(
            fsm::QualifiedPath(NamespaceOf(job.id()), path));
    if (row == nullptr || !fsm::CheckVariablePath(path).ok()) continue;
    auto items = server::VariableCipher(node_).Open(*row);
    if (items.ok()) images::UseStoredLogin(query.stored_login, *items, target);
  }
}

void ImageService::Ask(const server::Caller& caller, Job job,
                       std::vector<ImageQuery> queries,
                       server::Reply<std::vector<ImageResult>> reply) {
  JobTopic topic{JobTopic::Kind::kJob, job.id()};
  jobs_->Await(
      std::move(topic), 0, Duration(), /*stale=*/false,
      [this, caller, job = std::move(job), queries = std::move(queries),
       reply = std::move(reply)](const absl::StatusOr<uint64_t>& read) mutable {
        const absl::Status status =
            read.ok() ? Check(caller, job) : read.status();
        if (!status.ok()) return reply(status);
        if (queries.empty()) return reply(std::vector<ImageResult>());
        const auto results = std::make_shared<ImageResults>(
            ImageResults{std::vector<ImageResult>(queries.size()),
                         queries.size(), std::move(reply)});
        for (size_t i = 0; i < queries.size(); ++i) {
          ImageQuery& query = queries[i];
          FillTarget(job, query);
          const Group& group = *FindGroup(job, query.group);
          ImageHosts hosts =
              ChooseImageHosts(jobs_->tables(), job, group,
                               *FindTask(group, query.task), query.request);
          std::make_shared<ImageRound>(jobs_, std::move(query),
                                       std::move(hosts), results, i)
              ->Start();
        }
      });
}

}  // namespace jaco::jobs
