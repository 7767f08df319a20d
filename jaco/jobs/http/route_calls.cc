#include "jaco/jobs/http/route_calls.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/auth/session/access_audit.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/job_json.h"
#include "jaco/jobs/http/requests_json.h"
#include "jaco/net/api/nomad_paths.h"
#include "jaco/net/api/route_streams.h"

namespace jaco::jobs::http {
namespace {

// Returns the key of the job that the topic's row belongs to, or null.
const std::string* JobOfTopic(const JobTables& tables, const JobTopic& topic) {
  const auto job_of = [](const auto* row) {
    return row == nullptr ? nullptr : &row->job_id();
  };
  switch (topic.kind) {
    case Topic::kJob:
      return topic.id.empty() ? nullptr : &topic.id;
    case Topic::kAllocation:
      return job_of(tables.FindAllocation(topic.id));
    case Topic::kEvaluation:
      return job_of(tables.FindEvaluation(topic.id));
    case Topic::kDeployment:
      return job_of(tables.FindDeployment(topic.id));
    default:
      return nullptr;
  }
}

absl::Status CheckTopicAccess(const JobTables& tables, const JobTopic& topic,
                              net::Access access,
                              const server::Caller& caller) {
  if (caller.rights == nullptr) return absl::OkStatus();
  const std::string* const key = JobOfTopic(tables, topic);
  if (key == nullptr) return absl::OkStatus();
  return CheckJobAccess(access, caller, *key);
}

}  // namespace

absl::StatusOr<std::string> KeyOfJob(const net::RouteCall& call,
                                     const std::string& id) {
  const std::string name_space =
      NamespaceOfRequest(call.query, call.body, kDefaultNamespace);
  absl::Status status = net::CheckNamespace(name_space);
  status.Update(
      net::CheckAccess(call.access, InJob(call.caller, name_space, id)));
  if (!status.ok()) return status;
  if (absl::StrContains(id, kJobKeySeparator)) {
    return MakeError(ErrorCode::kValidationFailed,
                     "a job ID cannot contain control characters");
  }
  return JobKey(name_space, id);
}

absl::Status CheckJobAccess(net::Access access, const server::Caller& caller,
                            absl::string_view job_key) {
  return net::CheckAccess(
      access, InJob(caller, NamespaceOf(job_key), JobIdOf(job_key)));
}

void AuditRead(const net::RouteCall& call, absl::string_view what,
               absl::string_view job_key) {
  auto* const audit = call.services().Find<server::AccessAudit>();
  if (audit == nullptr) return;
  server::AccessAudit::Details subject = {{"read", std::string(what)}};
  server::AccessAudit::Details details;
  if (!job_key.empty()) {
    // Requests for made-up jobs must not fill the audit log.
    const JobTables& tables = call.Get<Jobs>().tables();
    if (tables.FindJob(std::string(job_key)) == nullptr &&
        tables.FindAllocation(call.argument) == nullptr) {
      return;
    }
    subject.emplace("namespace", NamespaceOf(job_key));
    subject.emplace("job", JobIdOf(job_key));
  }
  if (what == "logs" || what == "files") {
    details = {{"allocation", call.argument},
               {"task", call.query.First("task").value_or("")},
               {"path", call.query.First("path").value_or("")}};
  }
  audit->RecordRead(call.caller, subject, std::move(details));
}

void ServeRow(net::RouteCall call, const JobTopic& topic,
              net::Handler handler) {
  const auto* const jobs = call.services().Find<Jobs>();
  if (jobs == nullptr) return call.answer.Fail(net::NoService());
  const std::string* const key = JobOfTopic(jobs->tables(), topic);
  if (key == nullptr) return handler(std::move(call));
  const server::Caller caller =
      InJob(call.caller, NamespaceOf(*key), JobIdOf(*key));
  const absl::Status may = net::CheckAccess(call.access, caller);
  if (!may.ok()) return call.answer.Fail(may);
  if (call.access == net::Access::kReadLogs) AuditRead(call, "logs", *key);
  if (call.access == net::Access::kReadFiles) AuditRead(call, "files", *key);
  if (call.access == net::Access::kReadUsage) AuditRead(call, "usage", *key);
  call.answer.WrapReply([&](net::HttpReply reply) {
    return net::ReauthorizeStreams(call.Get<server::RequestGate>(), caller,
                                   call.access, std::move(reply));
  });
  handler(std::move(call));
}

NamespaceFilter::NamespaceFilter(const net::RouteCall& call,
                                 server::TokenPermission right)
    : gate_(&call.Get<server::RequestGate>()),
      caller_(call.caller),
      right_(right),
      requested_(net::RequestedNamespace(call.query)) {}

NamespaceFilter NamespaceFilter::All(const net::RouteCall& call,
                                     server::TokenPermission right) {
  NamespaceFilter filter(call, right);
  filter.requested_ = std::string(server::kAllNamespaces);
  return filter;
}

bool NamespaceFilter::Has(absl::string_view name_space) const {
  return Allows(name_space, "");
}

bool NamespaceFilter::HasJob(absl::string_view key) const {
  return Allows(NamespaceOf(key), JobIdOf(key));
}

bool NamespaceFilter::Allows(absl::string_view name_space,
                             absl::string_view job_id) const {
  if (requested_ != server::kAllNamespaces && requested_ != name_space)
    return false;
  if (!current_) current_ = gate_->Reauthenticate(caller_);
  return current_->ok() && MayForJob(**current_, name_space, job_id, right_);
}

Jobs* JobsOf(net::RouteCall& call) {
  auto* const jobs = call.services().Find<Jobs>();
  if (jobs == nullptr)
    call.answer.Fail(net::NotFound("this server has no jobs"));
  return jobs;
}

void AnswerRead(net::RouteCall call, JobTopic topic, Show show) {
  Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  const auto wait = net::WaitOf(call);
  if (!wait.ok()) return call.answer.Fail(wait.status());
  auto checked = [jobs, topic, access = call.access, show = std::move(show)](
                     const server::Caller& caller) mutable -> net::Shown {
    const absl::Status may =
        CheckTopicAccess(jobs->tables(), topic, access, caller);
    if (!may.ok()) return may;
    return show(*jobs);
  };
  jobs->Await(std::move(topic), wait->after, wait->limit, wait->stale,
              net::AfterWait(std::move(call), std::move(checked)));
}

void AnswerConstant(net::RouteCall call, JobTopic topic,
                    absl::string_view body) {
  AnswerRead(std::move(call), std::move(topic),
             [body = std::string(body)](Jobs&) {
               return net::HttpResponse{.body = body};
             });
}

// The caller is already authorized for the route, so a permission error is
// about the job itself. Include the reason in the response.
void FailChange(net::Answer& answer, const absl::Status& status, int refusals) {
  if (answer.asker().wants_json) return answer.Fail(status);
  if (CodeOf(status) == ErrorCode::kValidationFailed) {
    return answer.Fail(status, refusals);
  }
  if (CodeOf(status) != ErrorCode::kPermissionDenied) {
    return answer.Fail(status);
  }
  answer.Send(net::PlainText(
      403, absl::StrCat(status.message(), ": Permission denied")));
}

void AnswerChange(net::RouteCall call, Command command, EncodeOutcome encode,
                  int refusals) {
  Jobs* const jobs = JobsOf(call);
  if (jobs == nullptr) return;
  jobs->Change(call.caller, std::move(command),
               [answer = std::move(call.answer), encode = std::move(encode),
                refusals](const absl::StatusOr<Outcome>& outcome) mutable {
                 if (!outcome.ok())
                   return FailChange(answer, outcome.status(), refusals);
                 answer.Send(net::Changed(outcome->index(), encode(*outcome)));
               });
}

void AnswerPlainChange(net::RouteCall call, Command command) {
  AnswerChange(
      std::move(call), std::move(command), [](const Outcome&) { return "{}"; },
      /*refusals=*/0);
}

void ChangeJob(net::RouteCall call, Command command,
               std::vector<std::string> warnings, int refusals) {
  AnswerChange(
      std::move(call), std::move(command),
      [warnings = std::move(warnings)](const Outcome& outcome) {
        return EncodeJobOutcome(outcome, warnings);
      },
      refusals);
}

}  // namespace jaco::jobs::http
