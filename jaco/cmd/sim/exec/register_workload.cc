#include "jaco/cmd/sim/exec/register_workload.h"

#include <boost/json.hpp>

#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"
#include "jaco/cmd/sim/exec/error_codes.h"

namespace jaco::sim {

ExecWorkload::Invocation RegisterWorkload::Invoke(const ExecRequest& request) {
  const uint64_t draw = request.call.draw;
  const int64_t key = keys_[draw % keys_.size()];
  const std::string type = request.call.what.substr(name_.size() + 1);
  boost::json::object body = {{"type", type}, {"key", key}};
  RegisterModel::Input input;
  if (type == "write") {
    input = {RegisterModel::Kind::kWrite, request.id};
    body["value"] = input.value;
  } else if (type == "cas") {
    const Recent& recent = recent_[key];
    input = {RegisterModel::Kind::kCas, request.id,
             Mix64(draw) % 4 == 0 ? recent.previous : recent.latest};
    body["from"] = input.expected;
    body["to"] = input.value;
  }
  const std::string partition = absl::StrCat("key ", key);
  started_[request.id] = {
      history_.Invoke(request.track, request.sent, input, partition), key,
      input};
  return {std::move(body),
          absl::StrCat(RegisterModel::Describe(input, std::nullopt), " (",
                       partition, ")")};
}

std::optional<ExecWorkload::Completion> RegisterWorkload::Complete(
    const ExecRequest& request, const ReplyLine& reply, Instant now) {
  using Kind = RegisterModel::Kind;
  const auto& [history_id, key, input] = started_.at(request.id);
  RegisterModel::Output output;
  std::string text = "ok";
  if ((reply.error == kCodeNotFound && input.kind != Kind::kWrite) ||
      (reply.type == "read_ok" && !reply.value.has_value())) {
    output.result = RegisterModel::Result::kNotFound;
    text = "not found";
  } else if (reply.error == kCodePreconditionFailed &&
             input.kind == Kind::kCas) {
    output.result = RegisterModel::Result::kMismatch;
    text = "mismatch";
  } else if (reply.error.has_value()) {
    return std::nullopt;
  } else {
    output.value = reply.value.value_or(input.value);
    if (input.kind == Kind::kRead) absl::StrAppend(&text, " ", output.value);
    Recent& recent = recent_[key];
    if (recent.latest != output.value) recent = {output.value, recent.latest};
  }
  history_.Return(history_id, now, output);
  // Growing intervals end a run soon after a violation at a linear total cost.
  if (++completed_ > next_check_) {
    next_check_ = completed_ + completed_ / 2;
    history_.Check(findings_);
  }
  return Completion{std::move(text)};
}

void RegisterWorkload::Reject(const ExecRequest& request, Instant /*now*/) {
  history_.Discard(started_.at(request.id).history_id);
}

std::optional<Operation> RegisterWorkload::NextFinalOperation() {
  if (final_reads_ == keys_.size()) return std::nullopt;
  return Operation{.what = name_ + "-read", .draw = final_reads_++};
}

}  // namespace jaco::sim
