#include "jaco/jobs/http/exec_routes.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/jobs/http/exec_parameters.h"
#include "jaco/jobs/http/route_calls.h"
#include "jaco/jobs/service/exec_service.h"
#include "jaco/jobs/service/job_authorizer.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::jobs::http {
namespace {

// Opens its session on first use, which follows a valid upgrade.
class ExecSocket final : public net::BodyStream {
 public:
  ExecSocket(ExecService* service, ExecRequest request)
      : service_(service), request_(std::move(request)) {}
  ~ExecSocket() override {
    if (session_.ok()) (*session_)->End("the client disconnected");
  }

  std::optional<std::string> Next(Ready ready) override {
    return Open() ? (*session_)->Next(std::move(ready)) : std::nullopt;
  }
  bool Receive(absl::string_view message, Ready ready) override {
    return !Open() || (*session_)->Receive(message, std::move(ready));
  }
  std::string Heartbeat() override { return "{}"; }
  std::string Failure() override {
    return Open() ? (*session_)->failure()
                  : std::string(session_.status().message());
  }

 private:
  bool Open() {
    if (service_ != nullptr)
      session_ = std::exchange(service_, nullptr)->Open(std::move(request_));
    return session_.ok();
  }

  ExecService* service_;
  ExecRequest request_;
  absl::StatusOr<std::shared_ptr<ExecSession>> session_;
};

// What a client asks for. An action has a job and no command.
struct ExecTarget {
  const server::Services* services = nullptr;
  server::Caller caller;
  net::Access access = net::Access::kExecTasks;
  std::string allocation_id, task, job_key, action;
  ExecParameters parameters;
  bool terminal = false;
};

// Returns the task if the caller's current permissions allow the session.
absl::StatusOr<const Task*> AuthorizedTask(const ExecTarget& target) {
  const auto caller =
      target.services->Get<server::RequestGate>().Reauthenticate(target.caller);
  if (!caller.ok()) return caller.status();
  const JobTables& tables = target.services->Get<Jobs>().tables();
  const Allocation* const allocation =
      tables.FindAllocation(target.allocation_id);
  if (allocation == nullptr ||
      (!target.action.empty() && allocation->job_id() != target.job_key)) {
    return net::NotFound(absl::StrCat(
        "Unknown allocation ", net::QuotedForMessage(target.allocation_id)));
  }
  absl::Status may =
      CheckJobAccess(target.access, *caller, allocation->job_id());
  if (!may.ok()) return may;
  for (const Task& task : tables.GroupOf(*allocation).tasks()) {
    if (task.name() != target.task) continue;
    may = AuthorizeExec(*caller, tables.VersionOf(*allocation).job(),
                        /*isolated=*/task.driver() != "raw_exec");
    may.Update(AuthorizeExecSpec(*caller, allocation->job_id(), task,
                                 target.parameters.spec));
    if (!may.ok()) return may;
    return &task;
  }
  return net::NotFound(
      absl::StrCat("unknown task name ", net::QuotedForMessage(target.task)));
}

absl::StatusOr<std::vector<std::string>> CommandOfTarget(
    const ExecTarget& target) {
  const auto task = AuthorizedTask(target);
  if (!task.ok()) return task.status();
  if (target.action.empty()) return target.parameters.spec.words;
  for (const Action& action : (*task)->actions()) {
    if (action.name() != target.action) continue;
    std::vector<std::string> words = {action.command()};
    words.insert(words.end(), action.args().begin(), action.args().end());
    return words;
  }
  return net::NotFound(
      absl::StrCat("action ", net::QuotedForMessage(target.action),
                   " not found in task ", net::QuotedForMessage(target.task)));
}

void AcceptExec(const ExecTarget& target, net::Answer& answer) {
  const auto command = CommandOfTarget(target);
  if (!command.ok()) return answer.Fail(command.status());
  auto* const service = target.services->Find<ExecService>();
  if (service == nullptr) return answer.Fail(net::NoService());
  const JobTables& tables = target.services->Get<Jobs>().tables();
  const Allocation& allocation = *tables.FindAllocation(target.allocation_id);
  const Host* const host = tables.FindHost(allocation.host_id());
  ExecParameters parameters = target.parameters;
  const auto ports =
      ResolveForwardedPorts(parameters.ports, allocation,
                            host == nullptr ? HostFacts() : host->facts());
  if (!ports.ok()) return answer.Fail(ports.status());
  parameters.spec.words = *command;
  parameters.spec.ports = *ports;
  ExecRequest request = {
      .caller = target.caller,
      .allocation_id = target.allocation_id,
      .task = target.task,
      .command = *command,
      .terminal = target.terminal,
      .details = {{"namespace", std::string(NamespaceOf(allocation.job_id()))},
                  {"job", std::string(JobIdOf(allocation.job_id()))},
                  {"allocation", target.allocation_id},
                  {"task", target.task},
                  {"action", target.action}},
      .authorize = [target] { return AuthorizedTask(target).status(); }};
  request.details.merge(AuditDetailsOf(parameters));
  if (!parameters.is_plain) request.options = parameters.spec.Options();
  answer.Send(
      {.status = net::kSwitchingProtocols,
       .stream = std::make_unique<ExecSocket>(service, std::move(request))});
}

std::string RequiredExecParameter(const net::RouteCall& call,
                                  const std::string& name,
                                  absl::Status* status) {
  std::string value = call.query.First(name).value_or("");
  if (value.empty())
    status->Update(net::FieldError(name, absl::StrCat("must provide ", name)));
  return value;
}

void ServeExec(net::RouteCall call) {
  Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  absl::Status status;
  ExecTarget target = {&call.services(), call.caller, call.access};
  target.task = RequiredExecParameter(call, "task", &status);
  target.terminal = net::FlagOf(call, "tty", &status);
  if (call.access == net::Access::kRunActions) {
    target.job_key = call.argument;
    target.action = RequiredExecParameter(call, "action", &status);
    target.allocation_id = RequiredExecParameter(call, "allocID", &status);
  } else {
    const auto parameters = ReadExecParameters(call.query);
    status.Update(parameters.status());
    if (parameters.ok()) target.parameters = *parameters;
    const ExecParameters& given = target.parameters;
    if (given.spec.words.empty() || given.spec.detach) target.terminal = false;
    target.allocation_id = call.argument;
  }
  if (!status.ok()) return call.answer.Fail(status);
  jobs->Await({Topic::kAllocation, target.allocation_id}, /*after=*/0,
              Duration(), /*stale=*/false,
              [target, answer = std::move(call.answer)](
                  const absl::StatusOr<uint64_t>& index) mutable {
                index.ok() ? AcceptExec(target, answer)
                           : answer.Fail(index.status());
              });
}

std::string EncodeJobActions(const Job& job) {
  boost::json::array all;
  for (const Group& group : job.groups()) {
    for (const Task& task : group.tasks()) {
      for (const Action& action : task.actions()) {
        all.push_back(boost::json::object{
            {"Name", action.name()},
            {"Command", action.command()},
            {"Args",
             boost::json::array(action.args().begin(), action.args().end())},
            {"TaskName", task.name()},
            {"TaskGroupName", group.name()}});
      }
    }
  }
  return boost::json::serialize(all);
}

void ListJobActions(net::RouteCall call) {
  std::string key = call.argument;
  AnswerRead(
      // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks)
      std::move(call), {Topic::kJob, key}, [key](Jobs& jobs) -> net::Shown {
        const JobVersion* const version = jobs.tables().FindCurrent(key);
        if (version == nullptr) return net::NotFound("job not found");
        return net::HttpResponse{.body = EncodeJobActions(version->job())};
      });
}

constexpr net::Route kExecRoutes[] = {
    {"GET",
     "/v1/client/allocation/{id}/exec",
     net::Access::kExecTasks,
     net::ReadFrom::kLeader,
     OfRow<Topic::kAllocation, ServeExec>,
     {.websocket = true}},
    {"GET",
     "/v1/job/{id...}/action",
     net::Access::kRunActions,
     net::ReadFrom::kLeader,
     OfJob<ServeExec>,
     {.websocket = true}},
    net::ReadRoute("/v1/job/{id...}/actions", OfJob<ListJobActions>),
};

}  // namespace

std::unique_ptr<net::BodyStream> NewExecSocket(ExecService* service,
                                               ExecRequest request) {
  return std::make_unique<ExecSocket>(service, std::move(request));
}

net::RouteList ExecRoutes() { return {&net::kJobPaths, kExecRoutes}; }

}  // namespace jaco::jobs::http
