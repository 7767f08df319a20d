#include "jaco/sim/cluster/kv/key_clients.h"

#include <algorithm>
#include <memory>

#include "jaco/kv/proto/error.h"
#include "jaco/sim/cluster/world/cluster_client_kinds.h"

namespace jaco::sim {
namespace {

// The final read tries this many random servers before it goes to the leader.
constexpr int kReadsAnywhere = 2;

using etcdserverpb::RequestOp;
using etcdserverpb::TxnRequest;
using etcdserverpb::TxnResponse;
using google::protobuf::Message;

// The delay before the final read is retried. It is short because most servers
// may have been removed from the cluster.
constexpr Duration kKeyRetryPause = Milliseconds(40);
// An upper bound on the number of revisions that a compaction keeps.
constexpr uint64_t kKeptMax = 64;

// Returns the method and the request to send for `request`. A transaction with
// a single unconditional operation is sent as that operation.
std::pair<std::string, std::unique_ptr<Message>> CallOf(
    const TxnRequest& request) {
  const auto make = [](const auto& op) {
    return std::make_unique<std::decay_t<decltype(op)>>(op);
  };
  if (request.compare().empty() && request.success_size() == 1) {
    const RequestOp& op = request.success(0);
    if (op.has_request_range()) {
      return {"/etcdserverpb.KV/Range", make(op.request_range())};
    }
    if (op.has_request_put()) {
      return {"/etcdserverpb.KV/Put", make(op.request_put())};
    }
    if (op.has_request_delete_range()) {
      return {"/etcdserverpb.KV/DeleteRange", make(op.request_delete_range())};
    }
  }
  return {"/etcdserverpb.KV/Txn", make(request)};
}

}  // namespace

bool IsRefusal(const absl::Status& status) {
  const auto error = etcd::ErrorOf(status);
  if (!error.has_value()) return false;
  const absl::StatusCode code = etcd::ErrorStatusCode(*error);
  return error == etcd::Error::kNoLeader ||
         error == etcd::Error::kLeaderChanged ||
         error == etcd::Error::kTooManyRequests ||
         error == etcd::Error::kNoSpace ||
         code == absl::StatusCode::kFailedPrecondition ||
         code == absl::StatusCode::kPermissionDenied ||
         code == absl::StatusCode::kUnauthenticated ||
         code == absl::StatusCode::kInvalidArgument ||
         code == absl::StatusCode::kNotFound ||
         code == absl::StatusCode::kOutOfRange;
}

TxnResponse AsTxn(const Message& message) {
  if (message.GetDescriptor() == TxnResponse::descriptor()) {
    return static_cast<const TxnResponse&>(message);
  }
  TxnResponse txn;
  txn.set_succeeded(true);
  etcdserverpb::ResponseOp& op = *txn.add_responses();
  const auto take = [&txn, &message](auto* place) {
    place->CopyFrom(message);
    *txn.mutable_header() = place->header();
  };
  if (message.GetDescriptor() == etcdserverpb::RangeResponse::descriptor()) {
    take(op.mutable_response_range());
  } else if (message.GetDescriptor() ==
             etcdserverpb::PutResponse::descriptor()) {
    take(op.mutable_response_put());
  } else {
    take(op.mutable_response_delete_range());
  }
  return txn;
}

KeyClients::KeyClients(World& world, KeyHistory& history,
                       const std::vector<Operation>& operations)
    : world_(world),
      history_(history),
      agenda_(operations, ClusterClientKinds(world.options()).keys) {
  // There is always at least one client, which does the final read of all keys.
  for (uint32_t i = 0; i < std::max(agenda_.clients(), 1u); ++i) {
    Rest(clients_.emplace_back(world, i));
  }
}

bool KeyClients::Idle() const {
  return !reads_all_ && std::none_of(clients_.begin(), clients_.end(),
                                     [](const Client& client) {
                                       return client.caller.busy();
                                     });
}

void KeyClients::Rest(Client& client) {
  if (reads_all_ && client.number == 0) {
    return client.caller.Rest(kKeyRetryPause,
                              [this, &client] { Read(client); });
  }
  client.caller.Await(agenda_, client.number,
                      [this, &client](const Operation& operation) {
                        Begin(client, operation);
                      });
}

void KeyClients::Begin(Client& client, const Operation& operation) {
  if (finishing_) return;
  if (operation.what == "compact") return Compact(client);
  Send(client, client.requests.Draw(operation.what, client.caller.prng(),
                                    compacted_, history_.seen()));
}

void KeyClients::ReadAll() {
  reads_all_ = true;
  reads_of_all_ = 0;
  Read(clients_.front());
}

void KeyClients::Read(Client& client) {
  TxnRequest request;
  etcdserverpb::RangeRequest& all =
      *request.add_success()->mutable_request_range();
  all.set_key("k");
  all.set_range_end("l");
  // Most nodes may be non-members, and a call to each of them would time out.
  if (world_.Leader() != kWorld && ++reads_of_all_ > kReadsAnywhere) {
    client.caller.TurnTo(world_.Leader());
  }
  Send(client, std::move(request));
}

void KeyClients::Send(Client& client, TxnRequest request) {
  auto [method, message] = CallOf(request);
  const KeyHistory::CallNumber call =
      history_.OnCall(std::move(request), Now(), client.caller.track());
  client.caller.Call(
      std::move(method), std::move(message), world_.options().client_timeout,
      [this, &client, call](const Message* answer, const absl::Status& status) {
        OnAnswer(client, call, answer, status);
      });
}

// Compacts only revisions that a watch has already reported to the history.
void KeyClients::Compact(Client& client) {
  const auto kept = static_cast<int64_t>(client.caller.prng().Below(kKeptMax));
  etcdserverpb::CompactionRequest request;
  request.set_revision(std::max<int64_t>(history_.told() - kept, 1));
  request.set_physical(client.caller.prng().Chance(1, 2));
  compacted_ = std::max(compacted_, request.revision());
  client.caller.Call(
      "/etcdserverpb.KV/Compact", request, world_.options().client_timeout,
      [this, &client](const Message*, const absl::Status&) { Rest(client); });
}

void KeyClients::OnAnswer(Client& client, KeyHistory::CallNumber call,
                          const Message* message, const absl::Status& status) {
  if (message != nullptr) {
    TxnResponse response = AsTxn(*message);
    client.requests.Learn(response);
    history_.OnAnswer(call, std::move(response), Now(), world_.findings());
    ++answered_;
    if (finishing_) reads_all_ = false;
  } else if (IsRefusal(status)) {
    history_.OnRefused(call);
  }
  Rest(client);
}

}  // namespace jaco::sim
