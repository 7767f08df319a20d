#include "jaco/sim/cluster/wire/etcd/rig.h"

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "google/protobuf/unknown_field_set.h"
#include "jaco/env/event_loop.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/sim/cluster/world/etcd/grpc_codec.h"
#include "jaco/sim/cluster/world/etcd/http1_client.h"
#include "jaco/sim/cluster/world/etcd/random_messages.h"

namespace jaco::sim::etcd_wire {

void ScriptedCall::OnMessage(google::protobuf::Message&& request) {
  requests.push_back(request.SerializeAsString());
  if (on_request != nullptr) on_request(*this);
}

std::string MessageOfSize(size_t bytes) {
  constexpr int kUnknownField = 99;
  etcdserverpb::PutRequest message;
  auto* fields =
      etcdserverpb::PutRequest::GetReflection()->MutableUnknownFields(&message);
  std::string* padding = fields->AddLengthDelimited(kUnknownField);
  padding->assign(bytes, 'x');
  while (message.ByteSizeLong() != bytes) {
    // The size skips a value where the padding's length needs one byte less.
    message.ByteSizeLong() > bytes ? padding->pop_back()
                                   : fields->AddVarint(kUnknownField, 0);
  }
  return message.SerializeAsString();
}

void SendValue(ScriptedCall& call, size_t bytes) {
  etcdserverpb::RangeResponse response;
  response.add_kvs()->mutable_value()->assign(bytes, 'v');
  call.Send(response);
}

Rig::Rig(Prng prng) : prng_(prng), link_(StreamOptions::Draw(prng_)) {
  link_.delay = link_.delay / 10;
  backend_.service = this;
  backend_.compute = [this](env::Task job, env::Task done) {
    loop_.After(Microseconds(100),
                [job = std::move(job), done = std::move(done)]() mutable {
                  job();
                  done();
                });
  };
  Configure({});
}

void Rig::Configure(const net::EtcdWireSettings& settings) {
  backend_.grpc = net::SessionOptionsOf(settings);
  backend_.gateway = net::GatewayOptionsOf(settings, &loop_);
}

WireServer& Rig::server() {
  if (!server_.has_value()) {
    server_.emplace(site_, net::BackendFor(endpoint_, backend_));
  }
  return *server_;
}

std::shared_ptr<server::Call> Rig::Begin(const etcd::Method& method,
                                         server::CallMetadata metadata,
                                         server::Responder* responder) {
  const auto& call = calls_.emplace_back(std::make_shared<ScriptedCall>());
  call->on_request = on_request_;
  call->Begin(method, std::move(metadata), responder, &open_, &counts_);
  return call;
}

Rig::Protocol Rig::DrawProtocol() {
  return Pick(prng_, {Protocol::kGrpc, Protocol::kJsonOverHttp2,
                      Protocol::kJsonOverHttp1});
}

Http2Client& Rig::ConnectHttp2(Http2Options options) {
  return static_cast<Http2Client&>(Connect(Protocol::kGrpc, options));
}

WireClient& Rig::Connect(Protocol protocol, Http2Options options) {
  auto stream = server().Connect(link_, Prng(prng_.Next()));
  const Prng prng(prng_.Next());
  if (protocol == Protocol::kJsonOverHttp1) {
    return *clients_.emplace_back(std::make_unique<Http1Client>(
        queue_, findings_, std::move(stream), prng));
  }
  return *clients_.emplace_back(std::make_unique<Http2Client>(
      queue_, findings_, std::move(stream), options, prng));
}

std::shared_ptr<Exchange> Rig::Ask(WireClient& client, Exchange request) {
  std::shared_ptr<Exchange> exchange = client.Start(std::move(request));
  Settle();
  return exchange;
}

Exchange Rig::RangeRequest(Protocol protocol) {
  return protocol == Protocol::kGrpc
             ? GrpcRequest("/etcdserverpb.KV/Range", Framed(""))
             : Exchange{.target = "/v3/kv/range", .request = "{}"};
}

Exchange Rig::WatchRequest(Protocol protocol) {
  if (protocol != Protocol::kGrpc) {
    return {.target = "/v3/watch", .request = "{}"};
  }
  Exchange watch = GrpcRequest("/etcdserverpb.Watch/Watch", Framed(""));
  watch.is_request_complete = false;
  return watch;
}

bool Rig::RunFor(Duration time) {
  constexpr uint64_t kRigEventsMax = 2'000'000;
  const EventId end =
      queue_.Schedule(queue_.now() + time, kWorldOwner, {}, [] {});
  bool was_busy = false;
  for (Event event; queue_.Pop(&event) && event.id != end;) {
    if (!Expect(++events_ < kRigEventsMax, "connections come to rest")) {
      return false;
    }
    was_busy |= event.label.kind != EventKind::kTimer;
    event.task();
  }
  return was_busy;
}

void Rig::Settle() {
  while (RunFor(Milliseconds(1))) {
  }
}

bool Rig::Expect(bool holds, absl::string_view rule) {
  if (!holds) {
    findings_.Report("etcd_wire_protocol",
                     absl::StrCat("expected that ", rule));
  }
  return holds;
}

bool Rig::Expect(bool holds, absl::string_view rule, const Exchange& exchange) {
  return holds ||
         Expect(false,
                absl::StrCat(rule, ", but ", exchange.method, " ",
                             exchange.target, " '",
                             absl::CHexEscape(exchange.request.substr(0, 60)),
                             "' has the ", exchange.Describe()));
}

void Rig::ExpectResponse(const Exchange& exchange, int status,
                         absl::string_view body) {
  Expect(exchange.state == Exchange::State::kComplete &&
             exchange.status == status && exchange.body == body,
         absl::StrCat("the response is ", status, " '", absl::CHexEscape(body),
                      "'"),
         exchange);
}

void Rig::Finish() {
  clients_.clear();
  Settle();
  Expect(open_calls() == 0, "a disconnect cancels the client's calls");
  Expect(server().sockets() == 0, "the server closes unused sockets");
}

}  // namespace jaco::sim::etcd_wire
