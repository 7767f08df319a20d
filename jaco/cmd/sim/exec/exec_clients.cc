#include "jaco/cmd/sim/exec/exec_clients.h"

#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/cmd/sim/exec/error_codes.h"
#include "jaco/cmd/sim/exec/log_workload.h"
#include "jaco/cmd/sim/exec/register_workload.h"

namespace jaco::sim {

// A write comes first, because the first operation serves as the liveness
// probe.
std::vector<ClientKind::Share> ExecClients::OperationsOf(
    const NodeDescription& description) {
  std::vector<ClientKind::Share> shares = {
      {"register-write", 2}, {"register-read", 4}, {"kv-write", 1},
      {"kv-cas", 2},         {"kv-read", 3},       {"log-send", 2},
      {"log-poll", 2}};
  std::erase_if(shares, [&](const ClientKind::Share& share) {
    return !description.workloads.contains(
        std::string(share.what.substr(0, share.what.find('-'))));
  });
  return shares;
}

ExecClients::ExecClients(ProcessWorld& world,
                         const NodeDescription& description)
    : world_(world) {
  for (const std::string& name : description.workloads) {
    if (name == "log") {
      workloads_[name] = std::make_unique<LogWorkload>(world.findings());
    } else {
      using Keys = std::vector<int64_t>;
      workloads_[name] = std::make_unique<RegisterWorkload>(
          name, name == "kv" ? Keys{1, 2, 3} : Keys{0}, world.findings());
    }
  }
}

ExecWorkload& ExecClients::WorkloadOf(const Call& call) {
  return *workloads_.at(call.what.substr(0, call.what.find('-')));
}

boost::json::object ExecClients::Invoke(const Call& call, NodeNumber server,
                                        Trial::Done done) {
  JACO_CHECK(!pending_.contains(call.client));
  senders_.push_back(call.client);
  ExecRequest request{.id = static_cast<int64_t>(senders_.size()),
                      .call = call,
                      .track = absl::StrCat("client ", call.client + 1),
                      .sent = world_.now()};
  auto [body, text] = WorkloadOf(call).Invoke(request);
  body["msg_id"] = request.id;
  world_.trace().ShowOn(request.track, EventKind::kInvoke, server, text);
  pending_[call.client] = {
      std::move(request), absl::StrCat(body["type"].as_string().c_str(), "_ok"),
      server, std::move(done)};
  return body;
}

absl::Status ExecClients::OnReply(NodeNumber server, const ReplyLine& reply) {
  const uint64_t client = reply.client - 1;
  const auto index = static_cast<size_t>(reply.in_reply_to - 1);
  if (index >= senders_.size() || senders_[index] != client) {
    return absl::InvalidArgumentError(
        "this client sent no request with this msg_id");
  }
  const auto found = pending_.find(client);
  if (found == pending_.end() ||
      found->second.request.id != reply.in_reply_to) {
    return absl::OkStatus();
  }
  if (!reply.error.has_value() && reply.type != found->second.success_type) {
    return absl::InvalidArgumentError(absl::StrCat(
        "\"type\" must be ", found->second.success_type, " or error"));
  }
  if (reply.error == kCodeNotSupported ||
      reply.error == kCodeMalformedRequest) {
    return absl::InvalidArgumentError(
        "a server must accept the requests of the workloads that it declares");
  }
  Pending pending = std::move(found->second);
  pending_.erase(found);
  const auto [text, retry] = Complete(pending.request, reply);
  world_.trace().ShowOn(pending.request.track, EventKind::kReturn, server,
                        text);
  const bool was_waiting = pending.done(!retry);
  JACO_CHECK(was_waiting);
  return absl::OkStatus();
}

ExecWorkload::Completion ExecClients::Complete(const ExecRequest& request,
                                               const ReplyLine& reply) {
  ExecWorkload& workload = WorkloadOf(request.call);
  auto completion = workload.Complete(request, reply, world_.now());
  if (completion.has_value()) return *std::move(completion);
  const bool definite = IsDefiniteError(*reply.error);
  if (definite) workload.Reject(request, world_.now());
  return {.text = absl::StrCat(definite ? "failed" : "unknown", ": error ",
                               *reply.error, " ", Excerpt(reply.text)),
          .retry = true};
}

void ExecClients::OnAbandoned(const Call& call) {
  const Pending& pending = pending_.at(call.client);
  world_.trace().ShowOn(pending.request.track, EventKind::kReturn,
                        pending.server, "unknown: no response");
  pending_.erase(call.client);
}

std::optional<Operation> ExecClients::NextFinalOperation() {
  for (const auto& [name, workload] : workloads_) {
    if (auto operation = workload->NextFinalOperation()) return operation;
  }
  return std::nullopt;
}

void ExecClients::CheckFinal() {
  for (const auto& [name, workload] : workloads_) workload->CheckFinal();
}

}  // namespace jaco::sim
