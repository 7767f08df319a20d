#include "jaco/kv/etcd/wire/gateway_handler.h"

#include <algorithm>
#include <utility>

#include "absl/container/inlined_vector.h"
#include "absl/strings/match.h"
#include "jaco/base/check.h"
#include "jaco/base/host_port.h"
#include "jaco/base/rare.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/gateway_json.h"
#include "jaco/net/api/query.h"

namespace jaco::net {
namespace {

constexpr char kJson[] = "application/json";
constexpr char kText[] = "text/plain; charset=utf-8";

// A header field with this prefix carries gRPC metadata.
constexpr char kMetadataPrefix[] = "grpc-metadata-";

// Returns "*" if `allowed` allows everything, else the item that equals
// `value`, or else an empty string.
absl::string_view FindAllowed(const std::vector<std::string>& allowed,
                              absl::string_view value) {
  if (allowed.empty() || std::ranges::count(allowed, "*") > 0) return "*";
  for (const std::string& item : allowed) {
    if (absl::EqualsIgnoreCase(item, value)) return item;
  }
  return "";
}

bool IsHostAllowed(const GatewayOptions& options, absl::string_view host) {
  if (options.hosts.empty()) return true;
  const auto parsed = ParseHostPort(host);
  if (parsed.ok()) host = parsed->host;
  return !FindAllowed(options.hosts, host).empty();
}

absl::InlinedVector<HttpField, 4> GatewayFields(absl::string_view content_type,
                                                absl::string_view origin) {
  if (origin.empty()) return {HttpField{"Content-Type", content_type}};
  return {
      {"Content-Type", content_type},
      {"Access-Control-Allow-Headers", "accept, content-type, authorization"},
      {"Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE"},
      {"Access-Control-Allow-Origin", origin}};
}

server::CallMetadata MetadataOf(const GatewayRequest& request) {
  std::vector<std::pair<std::string, std::string>> metadata;
  metadata.emplace_back("authorization", request.field("authorization"));
  for (const std::string& name : server::CallMetadataNames()) {
    const absl::string_view value = request.field(kMetadataPrefix + name);
    if (!value.empty()) metadata.emplace_back(name, value);
  }
  return server::MetadataFromHeaders(metadata);
}

server::HealthRequest HealthRequestOf(absl::string_view target) {
  server::HealthRequest pending;
  const auto query = Query::Of(target);
  if (!query.ok()) return pending;
  pending.exclude = query->All("exclude");
  pending.serializable = query->Flag("serializable").value_or(false);
  pending.verbose = query->Flag("verbose").value_or(false);
  return pending;
}

// Parses the body. For a streaming call, each JSON object is one message.
absl::Status ParseMessages(
    const etcd::Method& method, absl::string_view body,
    std::vector<std::unique_ptr<google::protobuf::Message>>* messages) {
  absl::Status parsed;
  do {
    messages->push_back(etcd::NewMessage(method.descriptor->input_type()));
    parsed = etcd::ParseGatewayJson(&body, messages->back().get());
  } while (parsed.ok() && method.descriptor->client_streaming() &&
           !etcd::IsGatewayJsonEnd(body));
  return parsed;
}

}  // namespace

std::vector<std::string> GatewayFieldNames() {
  std::vector<std::string> names = {"authorization", "host", "origin"};
  for (const std::string& name : server::CallMetadataNames()) {
    names.push_back(kMetadataPrefix + name);
  }
  return names;
}

GatewayHandler::GatewayHandler(const EtcdBackend* backend,
                               GatewayOutput* output)
    : backend_(backend),
      output_(output),
      self_(std::make_shared<GatewayHandler*>(this)) {}

GatewayHandler::~GatewayHandler() {
  if (is_encoding_) {
    JACO_RARE("gateway: the client leaves while its response is encoded");
  }
  if (call_ != nullptr) call_->Cancel();
  ReleaseSlot();
}

void GatewayHandler::Handle(const GatewayRequest& request) {
  JACO_CHECK(call_ == nullptr && !is_encoding_ && !is_streaming_);
  const GatewayOptions& options = backend_->gateway;
  allowed_origin_ = FindAllowed(options.origins, request.field("origin"));
  if (!IsHostAllowed(options, request.field("host"))) {
    return Answer(421, kText,
                  "the Host header is not in this server's host whitelist\n");
  }
  const absl::string_view path =
      request.target.substr(0, request.target.find('?'));
  if (request.method == "OPTIONS") return Answer(200, kText, "");
  if (options.serves_calls && absl::StartsWith(path, "/v3")) {
    // CORS alone only hides the response, after the call has taken effect.
    if (!request.field("origin").empty() && allowed_origin_.empty()) {
      return Answer(403, kText, "the origin is not in etcd_cors_origins\n");
    }
    return OnCall(request, path);
  }
  const bool is_read = request.method == "GET" || request.method == "HEAD";
  if (!is_read || !OnPage(request.target, path)) {
    Answer(404, kText, "404 page not found\n");
  }
}

void GatewayHandler::Reject(int status, absl::string_view type,
                            std::string body) {
  allowed_origin_ = FindAllowed(backend_->gateway.origins, "");
  Answer(status, type, std::move(body));
}

void GatewayHandler::OnWritten() {
  if (is_full_ && HasRoom()) {
    JACO_RARE("gateway: a stream resumes after backpressure");
    is_full_ = false;
    const std::shared_ptr<server::Call> call = call_;
    if (call != nullptr) call->Resume();
  }
}

// ---- Version, health and metrics endpoints.

bool GatewayHandler::OnPage(absl::string_view target, absl::string_view path) {
  if (path != "/version" && path != "/metrics" && path != "/health" &&
      !absl::StartsWith(path, "/livez") && !absl::StartsWith(path, "/readyz"))
    return false;
  // The path is copied because an immediate response releases the request.
  backend_->page(
      std::string(path), HealthRequestOf(target),
      [self = std::weak_ptr<GatewayHandler*>(self_)](server::EtcdPage page) {
        if (const auto gateway = self.lock()) {
          (*gateway)->Answer(page.http_status, page.content_type,
                             std::move(page.body));
        }
      });
  return true;
}

// ---- Calls.

void GatewayHandler::OnCall(const GatewayRequest& request,
                            absl::string_view path) {
  method_ = etcd::FindGatewayMethod(path);
  if (method_ == nullptr) return Answer(404, kText, "Not Found\n");
  if (request.method != "POST") {
    return Answer(405, kText, "Method Not Allowed\n");
  }
  std::vector<std::unique_ptr<google::protobuf::Message>> messages;
  const absl::Status parsed = ParseMessages(*method_, request.body, &messages);
  if (!parsed.ok()) {
    return Answer(etcd::GatewayHttpStatus(parsed.code()), kJson,
                  etcd::GatewayError(parsed));
  }
  auto start = [this, metadata = MetadataOf(request),
                messages = std::move(messages)]() mutable {
    const std::shared_ptr<server::Call> call =
        backend_->service->Begin(*method_, std::move(metadata), this);
    call_ = call;
    for (const auto& message : messages) call->Receive(std::move(*message));
    call->HalfClose();
  };
  if (backend_->gateway.slots == nullptr) return start();
  ticket_ =
      backend_->gateway.slots->Acquire(request.body.size(), std::move(start));
  if (ticket_ == 0) End(etcd::MakeError(etcd::Error::kTooManyRequests));
}

void GatewayHandler::ReleaseSlot() {
  if (ticket_ != 0) backend_->gateway.slots->Release(std::exchange(ticket_, 0));
}

// ---- Responses of calls.

bool GatewayHandler::HasRoom() const {
  const bool has_room =
      output_->UnreadBytes() < backend_->gateway.unread_bytes_max;
  if (!has_room) is_full_ = true;
  return has_room;
}

void GatewayHandler::Send(const google::protobuf::Message& message) {
  if (!method_->descriptor->server_streaming()) {
    if (message.ByteSizeLong() > backend_->gateway.loop_bytes_max) {
      return Encode(message);
    }
    return etcd::AppendGatewayJson(message, &body_);
  }
  BeginStream();
  output_->SendChunk(etcd::GatewayStreamMessage(message));
}

void GatewayHandler::Encode(const google::protobuf::Message& message) {
  const std::shared_ptr<google::protobuf::Message> copy(message.New());
  copy->CopyFrom(message);
  const auto text = std::make_shared<std::string>();
  is_encoding_ = true;
  backend_->compute(
      [copy, text] { etcd::AppendGatewayJson(*copy, text.get()); },
      [self = std::weak_ptr<GatewayHandler*>(self_), text] {
        if (const auto gateway = self.lock()) (*gateway)->OnEncoded(*text);
      });
}

void GatewayHandler::OnEncoded(std::string& text) {
  body_.swap(text);
  is_encoding_ = false;
  if (ended_.has_value()) AnswerCall(*std::exchange(ended_, std::nullopt));
}

void GatewayHandler::End(const absl::Status& status) {
  call_ = nullptr;
  ReleaseSlot();
  const int http_status = etcd::GatewayHttpStatus(status.code());
  if (!method_->descriptor->server_streaming()) {
    if (!is_encoding_) return AnswerCall(status);
    ended_ = status;
    return;
  }
  if (!status.ok() && !is_streaming_) {
    return Answer(http_status, kJson, etcd::GatewayStreamError(status));
  }
  BeginStream();
  if (!status.ok()) output_->SendChunk(etcd::GatewayStreamError(status));
  is_streaming_ = false;
  output_->EndStream();
}

void GatewayHandler::AnswerCall(const absl::Status& status) {
  std::string body = std::exchange(body_, "");
  Answer(etcd::GatewayHttpStatus(status.code()), kJson,
         status.ok() ? std::move(body) : etcd::GatewayError(status));
}

void GatewayHandler::BeginStream() {
  if (std::exchange(is_streaming_, true)) return;
  output_->BeginStream(GatewayFields(kJson, allowed_origin_));
}

void GatewayHandler::Answer(int status, absl::string_view type,
                            std::string body) {
  output_->Respond(status, GatewayFields(type, allowed_origin_),
                   std::move(body));
}

}  // namespace jaco::net
