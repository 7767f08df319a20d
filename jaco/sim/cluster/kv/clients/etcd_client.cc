#include "jaco/sim/cluster/kv/clients/etcd_client.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/admin.pb.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/methods.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/kv/clients/account_requests.h"
#include "jaco/sim/cluster/kv/clients/client_context.h"
#include "jaco/sim/cluster/kv/history/key_text.h"
#include "jaco/sim/cluster/kv/model/accounts.h"
#include "jaco/sim/cluster/kv/model/call_record.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/request_rules.h"
#include "jaco/sim/cluster/world/etcd/etcd_port.h"
#include "jaco/sim/cluster/world/world.h"
#include "jaco/sim/swarm_options.h"

namespace jaco::sim::key_api {
namespace {

const etcd::Method& MethodFor(const Message& request, bool streams) {
  const auto* const type = request.GetDescriptor();
  for (const etcd::Method& method : etcd::Methods()) {
    if (method.descriptor->input_type() == type &&
        (!streams || method.descriptor->server_streaming())) {
      return method;
    }
  }
  JACO_CHECK_MSG(false, request.GetTypeName());
}

}  // namespace

void EtcdClient::Vary(Prng& prng) {
  const SwarmOptions& options = context_.world().options();
  const NodeNumber other = context_.DrawServer(prng);
  if (prng.Chance(1, 4) || IsTransient(outcome_)) settings_.server = other;
  settings_.require_leader = prng.Chance(1, 3);
  settings_.half_closes = prng.Chance(1, 2);
  // Some clients wait long enough to get the server's own timeouts.
  settings_.timeout =
      prng.Chance(1, 4)
          ? std::min(options.election_timeout * 8 + Seconds(5), Seconds(9))
          : options.client_timeout;
  if (prng.Chance(1, 32)) settings_.timeout = prng.Tail(Milliseconds(2));
  Credentials credentials = DrawCredentials(context_.old_tokens(), prng);
  settings_.user = std::move(credentials.user);
  settings_.token = std::move(credentials.token);
}

void EtcdClient::UseLeader() {
  World& world = context_.world();
  settings_ = {};
  if (world.Leader() != kWorld) settings_.server = world.Leader();
  settings_.timeout = Seconds(4);
}

void EtcdClient::Call(MessagePtr request, Done done) {
  Start({std::move(request)}, false, std::move(done));
}

void EtcdClient::Stream(std::vector<MessagePtr> requests, Done done) {
  Start(std::move(requests), true, std::move(done));
}

void EtcdClient::Cancel() {
  if (is_open_) End(absl::CancelledError("the client has cancelled the call"));
}

void EtcdClient::Start(std::vector<MessagePtr> requests, bool streams,
                       Done done) {
  const Accounts& accounts = *context_.model().latest().accounts;
  if (!accounts.enabled || !accounts.users.contains(settings_.user) ||
      context_.tokens()[settings_.user] != nullptr) {
    return Schedule(std::move(requests), streams, std::move(done));
  }
  const auto passwords =
      context_.checker().access().PasswordsOf(settings_.user, accounts);
  const std::string& password = *std::next(
      passwords.begin(), static_cast<ptrdiff_t>(attempt_ % passwords.size()));
  if (password.empty()) {
    return Schedule(std::move(requests), streams, std::move(done));
  }
  Schedule({LoginOf(settings_.user, password)}, false,
           [this, requests = std::move(requests), streams,
            done = std::move(done)](const Outcome& login) {
             IsTransient(login) ? done(login)
                                : Schedule(requests, streams, done);
           });
}

void EtcdClient::Schedule(std::vector<MessagePtr> requests, bool streams,
                          Done done) {
  JACO_CHECK(!busy());
  done_ = std::move(done);
  is_open_ = true;
  method_ = &MethodFor(*requests.front(), streams);
  last_response_ = nullptr;
  chunks_.Clear();
  Show(EventKind::kInvoke,
       [&] { return RequestText(method_->grpc_path, *requests.front()); });
  context_.After(
      Duration(),
      [this, attempt = attempt_, requests = std::move(requests)] {
        if (attempt == attempt_) Send(requests);
      },
      settings_.server);
  timeout_ = context_.After(settings_.timeout, [this] {
    End(absl::DeadlineExceededError("the client has given up"));
  });
}

void EtcdClient::Send(const std::vector<MessagePtr>& requests) {
  World& world = context_.world();
  EtcdPort* port = world.node(settings_.server).etcd();
  if (port == nullptr) return End(absl::UnavailableError("connection refused"));
  const auto token = settings_.user.empty() ? settings_.token
                                            : context_.tokens()[settings_.user];
  for (const MessagePtr& request : requests) {
    waiting_.push_back(context_.NewCall(track_, method_->grpc_path, request,
                                        token, settings_.server));
    for (const MessagePtr& other : requests) {
      if (const auto* renewal = As<pb::LeaseKeepAliveRequest>(*other))
        waiting_.back()->leases_of_stream.insert(renewal->id());
    }
    // Observe and RangeStream are not repeated after their first response.
    waiting_.back()->waits_for_leader =
        !settings_.require_leader &&
        method_->descriptor->server_streaming() ==
            method_->descriptor->client_streaming();
  }
  world.trace().Note({EventKind::kCall, settings_.server}, method_->grpc_path);
  server::CallMetadata metadata;
  if (token != nullptr) {
    metadata.token = token->text;
    metadata.certificate_name = token->certificate;
  }
  metadata.has_leader = settings_.require_leader;
  if (attempt_ % 4 == 0) metadata.timeout = settings_.timeout * 3 / 4;
  call_ = std::make_unique<EtcdCall>(
      port, method_->grpc_path,
      [this](const Message& message) { OnMessage(message); },
      [this](const absl::Status& status) { End(status); }, std::move(metadata));
  for (const MessagePtr& request : requests) {
    if (call_ == nullptr) break;
    const std::unique_ptr<Message> copy(request->New());
    copy->CopyFrom(*request);
    call_->Send(std::move(*copy));
  }
  if (call_ != nullptr && AwaitsEnd()) call_->HalfClose();
}

bool EtcdClient::AwaitsEnd() const {
  return settings_.half_closes && method_->descriptor->client_streaming();
}

void EtcdClient::OnMessage(const Message& message) {
  if (const auto* chunk = As<pb::RangeStreamResponse>(message)) {
    chunks_.MergeFrom(chunk->range_response());
    if (settings_.read_pause == Duration()) return;
    call_->SetWritable(false);
    context_.After(
        settings_.read_pause,
        [this, attempt = attempt_] {
          if (attempt == attempt_) call_->SetWritable(true);
        },
        settings_.server);
    return;
  }
  if (waiting_.empty()) {
    return context_.world().findings().Report(
        "key_history", absl::StrCat(track_, ": ", method_->grpc_path,
                                    " sent a second response"));
  }
  if (method_->descriptor->name() == "Observe") {
    return Complete(std::make_shared<CallRecord>(*waiting_.front()),
                    absl::OkStatus(), &message);
  }
  Complete(waiting_.front(), absl::OkStatus(), &message);
  waiting_.pop_front();
  if (waiting_.empty() && method_->descriptor->client_streaming() &&
      !AwaitsEnd()) {
    End(absl::OkStatus());
  }
}

void EtcdClient::End(const absl::Status& status) {
  World& world = context_.world();
  world.queue().Cancel(timeout_);
  ++attempt_;
  is_open_ = false;
  if (last_response_ == nullptr || (AwaitsEnd() && !status.ok())) {
    outcome_ = {status, nullptr};
  }
  for (const CallPtr& call : std::exchange(waiting_, {})) {
    if (status.ok() && method_->descriptor->name() != "RangeStream") {
      return world.findings().Report(
          "key_history",
          absl::StrCat(track_, ": ", method_->grpc_path,
                       " ended without a response"),
          {call->AsEvidence()});
    }
    Complete(call, status, status.ok() ? &chunks_ : nullptr);
  }
  world.trace().Note({EventKind::kReply, settings_.server, kWorld,
                      static_cast<uint32_t>(outcome_.status.code())});
  Show(EventKind::kReturn, [&] { return outcome_.Text(); });
  context_.Defer(
      [this, outcome = outcome_] { std::exchange(done_, nullptr)(outcome); });
  call_ = nullptr;
}

void EtcdClient::Complete(const CallPtr& call, const absl::Status& status,
                          const Message* response) {
  call->returned = context_.world().now();
  call->outcome.status = status;
  if (response != nullptr) {
    ++responses_;
    call->header = HeaderOf(*response);
    call->outcome.response = WithoutSender(*response);
    call->previous = std::exchange(last_response_, call->outcome.response);
  }
  outcome_ = call->outcome;
  context_.Defer([this, call, server = settings_.server] {
    context_.CloseView(server, call->server);
    context_.checker().OnReturn(call);
    Learn(*call, server);
  });
}

void EtcdClient::Learn(const CallRecord& call, NodeNumber server) {
  if (call.outcome.FailedWith(Error::kInvalidAuthToken) &&
      call.token != nullptr &&
      context_.tokens()[call.token->user] == call.token) {
    context_.tokens()[call.token->user] = nullptr;
  }
  if (!call.outcome.ok()) return;
  const Message& response = *call.outcome.response;
  if (Is<pb::AuthenticateResponse>(response)) {
    const auto token =
        std::make_shared<Token>(context_.checker().access().TokenOf(call));
    context_.tokens()[token->user] = token;
    context_.old_tokens().push_back(token);
  } else if (Is<pb::RangeResponse, pb::PutResponse, pb::DeleteRangeResponse,
                pb::TxnResponse>(response)) {
    // A member acknowledges a write that it has not applied only after 10 s.
    if (*call.returned - call.invoked > Seconds(5)) return;
    context_.OnShown(server, call.server, call.header.revision());
  } else if (const auto* renewal = As<pb::LeaseKeepAliveResponse>(response)) {
    Trace& trace = context_.world().trace();
    if (renewal->ttl() == 0 || !trace.watched()) return;
    trace.ShowOn(absl::StrCat("lease ", renewal->id()), EventKind::kLease,
                 server, "renewed by " + track_);
  }
}

void EtcdClient::Show(EventKind kind, absl::FunctionRef<std::string()> text) {
  Trace& trace = context_.world().trace();
  if (trace.watched()) trace.ShowOn(track_, kind, settings_.server, text());
}

}  // namespace jaco::sim::key_api
