#include "jaco/cli/cli_session.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/base/error.h"
#include "jaco/cli/io/interruption.h"

namespace jaco::cmd {
namespace {

// Of refusals before anything was done. Elections that take longer than usual
// look like a lost quorum for a while.
bool IsLeaderless(const std::optional<net::ApiError>& error) {
  return error && (error->code == ErrorCodeName(ErrorCode::kNoLeader) ||
                   error->code == ErrorCodeName(ErrorCode::kQuorumLost));
}

// Health says so with a status of its own: the body is an answer.
constexpr int kUnhealthy = 429;

std::string CodeNameOf(const absl::Status& status) {
  return std::string(ErrorCodeName(CodeOf(status)));
}

// Returns false for the common reads. Any other request counts as a write.
bool MayChangeCluster(const CliSession::Request& request) {
  constexpr absl::string_view kReadsWithBody[] = {
      "/v1/etcd/kv/range", "/v1/etcd/watch", "/v1/etcd/lease/leases",
      "/v1/etcd/lease/timetolive", "/v1/validate/"};
  return request.method != "GET" &&
         std::ranges::none_of(kReadsWithBody, [&](absl::string_view path) {
           return absl::StartsWith(request.target, path);
         });
}

bool IsAboutCredentials(const net::ApiError& error) {
  return error.code == ErrorCodeName(ErrorCode::kTokenInvalid) ||
         error.code == ErrorCodeName(ErrorCode::kTokenRevoked) ||
         error.code == ErrorCodeName(ErrorCode::kPeerUntrusted);
}

}  // namespace

CliSession::Outcome CliSession::Call(const Request& request) {
  const std::string& context = client_.context_name();
  if (context.empty()) return Exchange(request);
  if (MayChangeCluster(request) && !std::exchange(has_named_context_, true)) {
    Tell(absl::StrCat("Using context \"", context, "\" (", client_.name(),
                      ")\n"));
  }
  Outcome outcome = Exchange(request);
  if (outcome.unreachable) {
    absl::StrAppend(&outcome.error->message, "\n  The context \"", context,
                    "\" has the servers ", client_.name(), ".");
  } else if (outcome.error && IsAboutCredentials(*outcome.error)) {
    absl::StrAppend(&outcome.error->message, "\n  `jaco context add ", context,
                    " USER@HOST` renews the credentials of this context.");
  } else if (outcome.error &&
             absl::StrContains(outcome.error->message, "privileged token")) {
    absl::StrAppend(
        &outcome.error->message, "\n  `jaco context add ", context,
        " USER@HOST --allow-privileged` gives this context such a token.");
  }
  return outcome;
}

CliSession::Outcome CliSession::Exchange(const Request& request) {
  const auto answer = client_.Call(request.method, request.target, request.body,
                                   request.timeout, request.take);
  if (!answer.ok()) {
    const bool unreachable = absl::IsUnavailable(answer.status());
    return {"",
            net::ApiError{unreachable ? "" : CodeNameOf(answer.status()),
                          std::string(answer.status().message())},
            "", unreachable};
  }
  if (answer->status / 100 == 2) {
    return {answer->body, std::nullopt, answer->digest};
  }
  Outcome outcome{.http_status = answer->status, .refusal = answer->body};
  if (const auto error = net::DecodeError(answer->body); error.ok()) {
    outcome.error = *error;
  } else if (answer->status == kUnhealthy) {
    outcome.body = answer->body;
  } else {
    outcome.error = {
        "", absl::StrCat(client_.name(), " responded with HTTP status ",
                         answer->status)};
  }
  return outcome;
}

CliSession::Outcome CliSession::CallLeader(const Request& request) {
  const absl::Time give_up = absl::Now() + world_.retry_for;
  bool told = false;
  while (true) {
    Outcome outcome = Call(request);
    if (!IsLeaderless(outcome.error)) return outcome;
    if (!std::exchange(told, true)) *world_.err << "no leader, retrying\n";
    if (absl::Now() + world_.retry_every >= give_up) {
      const std::string said = std::move(outcome.error->message);
      outcome.error->message = absl::StrCat(
          "no leader after ", absl::ToInt64Seconds(world_.retry_for), " s",
          said.empty() ? "" : "\n  last response: ", said);
      return outcome;
    }
    client_.TryNext();
    absl::SleepFor(world_.retry_every);
  }
}

int CliSession::ShowPart(
    const Outcome& outcome,
    absl::StatusOr<std::string> (*pick)(absl::string_view)) {
  if (outcome.error) return Fail(*outcome.error);
  const auto part = pick(outcome.body);
  return part.ok() ? PrintBody(*part) : Fail(part.status());
}

int CliSession::PrintBody(absl::string_view json) {
  return Say(output_ == "json" ? FormatJson(json) : FormatYaml(json));
}

int CliSession::Say(absl::string_view text) {
  return WriteWhole(*world_.out, text) ? 0 : 1;
}

int CliSession::Tell(absl::string_view text) {
  return WriteWhole(*world_.err, text) ? 0 : 1;
}

int CliSession::Fail(const net::ApiError& error) {
  *world_.err << FormatError(error.code, error.message);
  return 1;
}

int CliSession::Fail(const absl::Status& status) {
  return Fail({CodeNameOf(status), std::string(status.message())});
}

}  // namespace jaco::cmd
