#include "jaco/cmd/sim/exec/log_workload.h"

#include <boost/json.hpp>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"

namespace jaco::sim {
namespace {

// Reads a log from its start after the faults, up to the highest known offset.
constexpr char kFinalPoll[] = "log-poll for an acknowledged message";
constexpr char kSkipsMessage[] = "a poll skips a message";

}  // namespace

int64_t& LogWorkload::CursorOf(const Call& call) {
  Log& log = LogOf(call);
  return call.what == kFinalPoll ? log.final_cursor : log.cursors[call.client];
}

ExecWorkload::Invocation LogWorkload::Invoke(const ExecRequest& request) {
  Log& log = LogOf(request.call);
  if (request.call.what == "log-send") {
    log.sends[request.id] = {};
    return {{{"type", "send"}, {"key", log.key}, {"msg", request.id}},
            absl::StrCat("send ", request.id, " to ", log.key)};
  }
  const int64_t cursor = CursorOf(request.call);
  boost::json::object body;
  body["type"] = "poll";
  body["offsets"].emplace_object()[log.key] = cursor;
  return {std::move(body), absl::StrCat("poll ", log.key, " from ", cursor)};
}

std::optional<ExecWorkload::Completion> LogWorkload::Complete(
    const ExecRequest& request, const ReplyLine& reply, Instant now) {
  if (reply.error.has_value()) return std::nullopt;
  if (reply.type == "send_ok") return CompleteSend(request, reply.offset, now);
  const auto found = reply.msgs.find(LogOf(request.call).key);
  if (found == reply.msgs.end()) return CompletePoll(request, {}, now);
  return CompletePoll(request, found->second, now);
}

ExecWorkload::Completion LogWorkload::CompleteSend(const ExecRequest& request,
                                                   int64_t offset,
                                                   Instant now) {
  Log& log = LogOf(request.call);
  const Evidence evidence{request.track, request.sent, now,
                          absl::StrCat("send ", request.id, " to ", log.key,
                                       " -> offset ", offset)};
  Observe(log, offset, request.id, evidence);
  Fact& last = log.last_sent[request.call.client];
  if (offset < last.value) {
    Report("a client's sends are out of order", {last.evidence, evidence});
  }
  last = {offset, evidence};
  return {absl::StrCat("ok offset ", offset)};
}

ExecWorkload::Completion LogWorkload::CompletePoll(
    const ExecRequest& request, const ReplyLine::Records& records,
    Instant now) {
  Log& log = LogOf(request.call);
  int64_t& cursor = CursorOf(request.call);
  const int64_t from = cursor;
  for (const auto& [offset, message] : records) {
    const Evidence evidence{
        request.track, request.sent, now,
        absl::StrCat("poll ", log.key, " from ", from, " -> message ", message,
                     " at offset ", offset,
                     cursor == from
                         ? " first"
                         : absl::StrCat(" after offset ", cursor - 1))};
    if (offset < cursor) Report("a poll goes backwards", {evidence});
    Observe(log, offset, message, evidence);
    if (offset > cursor) ObserveGap(log, cursor, offset, evidence);
    cursor = offset + 1;
  }
  return {absl::StrCat("ok ", records.size(), " messages"),
          records.empty() && request.call.what == kFinalPoll};
}

void LogWorkload::Observe(Log& log, int64_t offset, int64_t message,
                          const Evidence& evidence) {
  const auto sent = log.sends.find(message);
  if (sent == log.sends.end()) {
    return Report("no client sent this message to this log", {evidence});
  }
  Send& send = sent->second;
  if (!send.offset.has_value()) send.offset = Fact{offset, evidence};
  CheckNotRejected(send);
  if (send.offset->value != offset) {
    Report("a message has two offsets", {send.offset->evidence, evidence});
  }
  const Fact& first =
      log.messages.try_emplace(offset, Fact{message, evidence}).first->second;
  if (first.value != message) {
    Report("an offset has two messages", {first.evidence, evidence});
  }
  const auto gap = log.gaps.upper_bound(offset);
  if (gap != log.gaps.end() && gap->second.value <= offset) {
    Report(kSkipsMessage, {gap->second.evidence, evidence});
  }
}

void LogWorkload::ObserveGap(Log& log, int64_t begin, int64_t end,
                             const Evidence& poll) {
  const auto known = log.messages.lower_bound(begin);
  if (known != log.messages.end() && known->first < end) {
    Report(kSkipsMessage, {known->second.evidence, poll});
  }
  log.gaps.try_emplace(end, Fact{begin, poll});
}

void LogWorkload::Reject(const ExecRequest& request, Instant now) {
  if (request.call.what != "log-send") return;
  Send& send = LogOf(request.call).sends.at(request.id);
  send.rejection =
      Evidence{request.track, request.sent, now,
               absl::StrCat("send ", request.id, " -> definite error")};
  CheckNotRejected(send);
}

void LogWorkload::CheckNotRejected(const Send& send) {
  if (!send.rejection.has_value() || !send.offset.has_value()) return;
  Report("a rejected message is in the log",
         {*send.rejection, send.offset->evidence});
}

std::optional<Operation> LogWorkload::NextFinalOperation() {
  for (size_t i = 0; i < logs_.size(); ++i) {
    const Log& log = logs_[i];
    if (log.messages.lower_bound(log.final_cursor) != log.messages.end()) {
      return Operation{.what = kFinalPoll, .draw = i};
    }
  }
  return std::nullopt;
}

void LogWorkload::Report(absl::string_view rule,
                         std::vector<Evidence> evidence) {
  std::string detail(rule);
  for (const Evidence& item : evidence) {
    absl::StrAppend(&detail, "; ", item.track, ": ", item.text);
  }
  findings_.Report("log_history", std::move(detail), std::move(evidence));
}

}  // namespace jaco::sim
