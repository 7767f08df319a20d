#include "jaco/sim/cluster/world/etcd/wire_call.h"

#include <algorithm>
#include <cstddef>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/sim/cluster/world/etcd/gateway_codec.h"
#include "jaco/sim/cluster/world/etcd/grpc_codec.h"
#include "jaco/sim/cluster/world/etcd/random_messages.h"
#include "jaco/sim/env/event_queue.h"

namespace jaco::sim::etcd_wire {
namespace {

using google::protobuf::Message;

// Larger requests use plain gRPC, whose size limit is easy to predict.
constexpr size_t kReencodedBytesMax = 256 << 10;

std::unique_ptr<Message> Parsed(const google::protobuf::Descriptor* type,
                                const std::string& bytes) {
  std::unique_ptr<Message> message = etcd::NewMessage(type);
  JACO_CHECK_MSG(message->ParseFromString(bytes), "invalid ", type->name());
  return message;
}

// Returns true if `message` contains more than `depth` levels of messages.
bool NestsDeeperThan(const Message& message, int depth) {
  const google::protobuf::Reflection& reflection = *message.GetReflection();
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  for (const auto* field : fields) {
    if (field->message_type() == nullptr) continue;
    if (depth == 0) return true;
    const bool is_list = field->is_repeated();
    const int count = is_list ? reflection.FieldSize(message, field) : 1;
    for (int i = 0; i < count; ++i) {
      const Message& inner =
          is_list ? reflection.GetRepeatedMessage(message, field, i)
                  : reflection.GetMessage(message, field);
      if (NestsDeeperThan(inner, depth - 1)) return true;
    }
  }
  return false;
}

}  // namespace

bool WireCall::CanCarry(const server::CallMetadata& metadata) {
  return metadata.identity.empty() && !metadata.roles.has_value() &&
         std::ranges::all_of(metadata.token, absl::ascii_isgraph);
}

WireCall::WireCall(Channel& channel, const etcd::Method& method,
                   server::CallMetadata metadata, server::Responder* receiver)
    : channel_(channel),
      place_(channel.calls_.insert(channel.calls_.end(), this)),
      method_(*method.descriptor),
      receiver_(receiver) {
  EventQueue& queue = channel.site_.queue;
  record_->method = &method;
  record_->metadata = std::move(metadata);
  record_->started = queue.now();
  if (!method_.client_streaming()) return;
  start_ = queue.Schedule(queue.now(), kWorldOwner, {EventKind::kStream},
                          [this] { Start(); });
}

WireCall::~WireCall() {
  channel_.calls_.erase(place_);
  channel_.site_.queue.Cancel(start_);
  record_->is_client_gone = true;
  if (exchange_ == nullptr || exchange_->state != Exchange::State::kOpen) {
    return;
  }
  exchange_->is_cancelled = true;
  connection_->client->Update();
}

// ---- Requests.

void WireCall::Send(const Message& request) {
  if (record_->is_half_closed) return;
  record_->requests.push_back(request.SerializeAsString());
  if (!method_.client_streaming()) return HalfClose();
  if (exchange_ == nullptr) return;
  exchange_->request += Encode(record_->requests.back());
  connection_->client->Update();
}

void WireCall::HalfClose() {
  if (std::exchange(record_->is_half_closed, true)) return;
  if (exchange_ == nullptr) return Start();
  exchange_->is_request_complete = true;
  connection_->client->Update();
}

void WireCall::SetReading(bool reads) {
  if (std::exchange(reads_, reads) == reads || exchange_ == nullptr) return;
  exchange_->reads = reads;
  connection_->client->Update();
}

void WireCall::Start() {
  Prng& prng = channel_.prng_;
  channel_.site_.queue.Cancel(start_);
  // Protobuf's JSON printer allows less nesting than gRPC does.
  const auto is_deep = [this](const std::string& request) {
    constexpr int kJsonDepthMax = 40;
    return NestsDeeperThan(*Parsed(method_.input_type(), request),
                           kJsonDepthMax);
  };
  std::string path;
  if (FitsGateway() && channel_.ChoosesGateway() &&
      std::ranges::none_of(record_->requests, is_deep)) {
    path = GatewayPath(*record_->method, prng);
  }
  record_->uses_gateway = !path.empty();
  Exchange exchange =
      uses_gateway() ? GatewayExchange(std::move(path)) : GrpcExchange();
  const std::string prefix = uses_gateway() ? "Grpc-Metadata-" : "";
  if (std::string token = channel_.tap_.Expect(record_); !token.empty()) {
    exchange.fields.emplace_back(
        prng.Chance(1, 2) ? prefix + "token" : "Authorization",
        std::move(token));
  }
  if (record_->metadata.has_leader || prng.Chance(1, 16)) {
    exchange.fields.emplace_back(
        prefix + "hasleader", record_->metadata.has_leader ? "true" : "false");
  }
  exchange.reads = reads_;
  exchange.on_change = [this, record = record_] {
    if (!record->is_client_gone) OnChange();
  };
  // The gateway must not log a client in by its certificate.
  const bool has_unused_name = uses_gateway() && prng.Chance(1, 16);
  connection_ = channel_.Acquire(
      !uses_gateway() || prng.Chance(1, 2),
      has_unused_name ? "root" : record_->metadata.certificate_name);
  exchange_ = connection_->client->Start(std::move(exchange));
}

bool WireCall::FitsGateway() const {
  size_t bytes = 0;
  for (const std::string& request : record_->requests) bytes += request.size();
  return record_->is_half_closed && !record_->requests.empty() &&
         bytes <= kReencodedBytesMax &&
         !record_->metadata.timeout.has_value() &&
         record_->metadata.certificate_name.empty();
}

Exchange WireCall::GatewayExchange(std::string path) {
  Prng& prng = channel_.prng_;
  Exchange exchange = {.target = std::move(path)};
  if (prng.Chance(1, 8)) exchange.target += "?unused=1";
  if (prng.Chance(1, 2)) {
    exchange.fields.emplace_back("Content-Type", "application/json");
  }
  for (const std::string& request : record_->requests) {
    const bool may_omit = request.empty() && record_->requests.size() == 1;
    if (!may_omit || prng.Chance(1, 2)) {
      exchange.request +=
          RequestJson(*Parsed(method_.input_type(), request), prng);
    }
    exchange.request += Pick(prng, {"", "\n", " \r\n"});
  }
  return exchange;
}

Exchange WireCall::GrpcExchange() {
  Prng& prng = channel_.prng_;
  Exchange exchange = GrpcRequest(record_->method->grpc_path, "");
  exchange.fields[0].second += Pick(prng, {"", "", "+proto", ";charset=utf-8"});
  std::optional<Duration>& timeout = record_->metadata.timeout;
  // Some clients send the longest timeout when they mean none.
  if (!timeout.has_value() && prng.Chance(1, 16)) {
    timeout = Nanoseconds(INT64_MAX);
  }
  if (timeout.has_value()) {
    exchange.fields.emplace_back("grpc-timeout", TimeoutField(*timeout, prng));
  }
  uses_gzip_ = prng.Chance(1, 8);
  if (uses_gzip_ || prng.Chance(1, 8)) {
    exchange.fields.emplace_back("grpc-encoding",
                                 uses_gzip_ ? "gzip" : "identity");
  }
  for (const std::string& request : record_->requests) {
    exchange.request += Encode(request);
  }
  exchange.is_request_complete = record_->is_half_closed;
  return exchange;
}

std::string WireCall::Encode(const std::string& request) {
  Prng& prng = channel_.prng_;
  is_oversized_ |=
      request.size() > channel_.server_.backend().grpc.message_bytes_max;
  if (!uses_gzip_ || request.size() > kReencodedBytesMax || prng.Chance(1, 4)) {
    return Framed(request);
  }
  if (prng.Chance(3, 4)) return Framed(Gzip(request, 0), 1);
  // A gzip file may consist of several members.
  const size_t cut = prng.Between(0, request.size());
  return Framed(Gzip(request.substr(0, cut), 0) + Gzip(request.substr(cut), 0),
                1);
}

// ---- Responses.

void WireCall::OnChange() {
  const std::shared_ptr<CallRecord> record = record_;
  std::unique_ptr<Message> response;
  const auto take = [&] {
    response = uses_gateway() ? TakeGatewayResponse() : TakeGrpcResponse();
    return response != nullptr;
  };
  if (method_.server_streaming()) {
    while (take()) {
      receiver_->Send(*response);
      if (record->is_client_gone) return;
    }
  } else if (exchange_->state == Exchange::State::kComplete) {
    take();
  }
  if (exchange_->state == Exchange::State::kOpen) return;
  const absl::Status status = FinalStatus();
  if (response != nullptr) receiver_->Send(*response);
  if (!std::exchange(record->is_client_gone, true)) receiver_->End(status);
}

std::unique_ptr<Message> WireCall::TakeSentResponse() {
  auto response = Parsed(method_.output_type(), record_->responses.front());
  record_->responses.pop_front();
  has_response_ = true;
  return response;
}

std::unique_ptr<Message> WireCall::TakeGrpcResponse() {
  const std::optional<std::string> bytes = TakeFramed(exchange_->body);
  if (!bytes.has_value()) return nullptr;
  const std::deque<std::string>& sent = record_->responses;
  if (!sent.empty() && sent.front() == *bytes) return TakeSentResponse();
  ReportDamage(absl::CHexEscape(*bytes),
               sent.empty() ? "nothing more" : absl::CHexEscape(sent.front()));
  return nullptr;
}

// What follows the last response stays in the body, for HasEndedWith.
std::unique_ptr<Message> WireCall::TakeGatewayResponse() {
  std::string& body = exchange_->body;
  if (exchange_->status != 200 || record_->responses.empty()) return nullptr;
  const size_t size =
      method_.server_streaming() ? body.find('\n') : body.size();
  if (size == std::string::npos) return nullptr;
  const std::string text = body.substr(0, size);
  body.erase(0, size + 1);
  std::unique_ptr<Message> response = TakeSentResponse();
  std::string expected = ResponseJson(*response);
  if (method_.server_streaming()) {
    expected = absl::StrCat("{\"result\":", expected, "}");
  }
  if (IsSameJson(text, expected)) return response;
  ReportDamage(text, expected);
  return nullptr;
}

absl::Status WireCall::FinalStatus() const {
  const std::optional<absl::Status>& sent = record_->status;
  if (exchange_->state == Exchange::State::kComplete) {
    if (sent.has_value() && HasEndedWith(*sent)) return *sent;
    const absl::Status status =
        GrpcStatusOf(*exchange_).value_or(absl::OkStatus());
    if (is_oversized_ && absl::IsResourceExhausted(status)) return status;
  }
  if (exchange_->state == Exchange::State::kComplete ||
      !channel_.MayBreak(*connection_)) {
    ReportDamage(
        absl::StrCat("a ", exchange_->Describe()),
        absl::StrCat(record_->responses.size(), " more messages and ",
                     sent.has_value() ? sent->ToString() : "no status"));
  }
  return absl::UnavailableError("the connection broke");
}

bool WireCall::HasEndedWith(const absl::Status& status) const {
  const Exchange& exchange = *exchange_;
  if (!record_->responses.empty()) return false;
  if (uses_gateway()) {
    return exchange.Field("content-type") == "application/json" &&
           exchange.status ==
               (has_response_ ? 200 : HttpStatusOf(status.code())) &&
           (status.ok()
                ? exchange.body.empty()
                : IsSameJson(exchange.body,
                             ErrorJson(status, method_.server_streaming())));
  }
  // The server truncates a long text.
  constexpr size_t kKeptTextBytes = 1300;
  const std::optional<absl::Status> got = GrpcStatusOf(exchange);
  return got.has_value() && exchange.body.empty() &&
         got->code() == status.code() &&
         absl::StartsWith(status.message(), got->message()) &&
         got->message().size() >=
             std::min(kKeptTextBytes, status.message().size());
}

void WireCall::ReportDamage(absl::string_view received,
                            absl::string_view sent) const {
  record_->Report(channel_.site_, "etcd_response_intact",
                  absl::StrCat("the client received ", received.substr(0, 800),
                               ", but the service sent ", sent.substr(0, 800)));
}

// ---- Progress.

absl::string_view WireCall::Owed() const {
  const CallRecord& record = *record_;
  if (!record.has_begun) {
    return uses_gateway() && channel_.AreSlotsTaken() ? "" : "start the call";
  }
  if (!reads_ || (uses_gateway() && channel_.encodings_ > 0)) return "";
  if (record.status.has_value()) return "finish the response";
  if (!record.requests.empty()) return "deliver a request";
  if (method_.client_streaming() && record.is_half_closed &&
      !record.got_half_close) {
    return "deliver the half-close";
  }
  if (method_.server_streaming() && !record.responses.empty()) {
    return "send a response";
  }
  return record.awaits_resume ? "resume the stream after backpressure" : "";
}

void WireCall::Review() {
  if (exchange_ == nullptr || record_->is_client_gone) return;
  const absl::string_view owed = Owed();
  const uint64_t progress = exchange_->progress + record_->deliveries;
  if (std::exchange(reviewed_progress_, progress) != progress || owed.empty() ||
      channel_.MayBreak(*connection_)) {
    overdue_reviews_ = 0;
  } else if (++overdue_reviews_ == kOverdueReviews) {
    record_->Report(channel_.site_, "etcd_call_progress",
                    absl::StrCat("the server does not ", owed));
  }
}

}  // namespace jaco::sim::etcd_wire
