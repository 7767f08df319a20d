#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/base/metrics.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/etcd/pages.h"
#include "jaco/kv/etcd/transport/etcd_protocol.h"
#include "jaco/kv/proto/gateway_json.h"
#include "jaco/kv/proto/methods.h"
#include "jaco/net/api/metrics_text.h"
#include "jaco/net/api/query.h"
#include "jaco/net/http/http_connection.h"
#include "jaco/net/http/http_messages.h"

namespace jaco::net {
namespace {

constexpr char kJson[] = "application/json";
constexpr char kText[] = "text/plain; charset=utf-8";

constexpr size_t kHeaderBytesMax = 16 << 10;
// The maximum size of a request body: enough for a 1.5 MiB value in base64 plus
// the surrounding JSON.
constexpr size_t kBodyBytesMax = 4 << 20;
// The maximum number of buffered bytes of pipelined requests.
constexpr size_t kAheadBytesMax = 64 << 10;
// The size of the largest response that is encoded on the event loop thread.
// Larger responses use another thread, because each MiB takes about ten
// milliseconds.
constexpr size_t kLoopBytesMax = 64 << 10;
// A stream gets no more events while this many bytes are waiting for its
// client.
constexpr size_t kUnreadBytesMax = 1 << 20;

// Returns the header fields of a response. Like etcd's, they allow cross-origin
// requests from any origin.
std::array<HttpField, 4> GatewayFields(absl::string_view content_type) {
  return {
      {{"Content-Type", content_type},
       {"Access-Control-Allow-Headers", "accept, content-type, authorization"},
       {"Access-Control-Allow-Methods", "POST, GET, OPTIONS, PUT, DELETE"},
       {"Access-Control-Allow-Origin", "*"}}};
}

// One HTTP/1.1 connection. Requests are served one at a time.
class EtcdGateway final : public EtcdProtocol, private server::Responder {
 public:
  EtcdGateway(const EtcdBackend* backend, std::function<void()> on_answer)
      : backend_(backend), on_answer_(std::move(on_answer)) {}
  ~EtcdGateway() override {
    if (call_ != nullptr) call_->Cancel();
  }

  absl::Status Feed(absl::string_view bytes) override {
    if (http_.closed()) return absl::OkStatus();
    ahead_.append(bytes.data(), bytes.size());
    ProcessInput();
    return absl::OkStatus();
  }
  bool WantsBytes() const override { return ahead_.size() < kAheadBytesMax; }
  // Ignores the limit, because HTTP/1.1 cannot interleave responses.
  void Drain(size_t /*limit*/, std::string* out) override {
    HttpOutput output = http_.TakeOutput();
    if (out->empty() && output.body.empty()) {
      out->swap(output.front);
    } else {
      absl::StrAppend(out, output.front, output.body);
    }
  }
  void OnWritten() override {
    if (is_full_ && HasRoom()) {
      is_full_ = false;
      const std::shared_ptr<server::Call> call = call_;
      if (call != nullptr) call->Resume();
    }
  }
  bool wants_to_send() const override { return http_.output_bytes() > 0; }
  bool done() const override { return http_.closed() && !wants_to_send(); }
  void Shutdown() override {
    ahead_.empty() ? http_.CloseWhenIdle() : http_.CloseAfterResponse();
  }

 private:
  // ---- Requests.

  // Parses all buffered requests. Guards against reentry, because a response
  // may be produced during parsing.
  void ProcessInput() {
    if (std::exchange(is_processing_, true)) return;
    ReadRequests();
    is_processing_ = false;
  }

  void ReadRequests() {
    using Event = HttpConnection::Event;
    while (true) {
      switch (http_.Poll()) {
        case Event::kNeedInput:
          if (ahead_.empty()) return;
          ahead_.erase(0, http_.Feed(ahead_));
          break;
        case Event::kHeader:
          OnHeader();
          break;
        case Event::kRequest:
          OnRequest();
          break;
        case Event::kError:
          OnError();
          break;
        case Event::kPaused:
          return;
      }
    }
  }

  void OnHeader() {
    http_.AcceptBody(kBodyBytesMax);
    if (!http_.IsBodyBuffered() && http_.SendContinue()) on_answer_();
  }

  void OnError() {
    HttpResponse response = RequestErrorResponse(http_.error());
    Answer(response.status, response.content_type, std::move(response.body));
  }

  void OnRequest() {
    const HttpRequest request = RequestOf(http_);
    const absl::string_view path =
        request.target.substr(0, request.target.find('?'));
    if (request.method == "OPTIONS") return Answer(200, kText, "");
    if (absl::StartsWith(path, "/v3")) return OnCall(request, path);
    const bool is_read = request.method == "GET" || request.method == "HEAD";
    if (!is_read || !OnPage(request, path)) {
      Answer(404, kText, "404 page not found\n");
    }
  }

  // ---- Version, health and metrics endpoints.

  bool OnPage(const HttpRequest& request, absl::string_view path) {
    if (path == "/version") {
      AnswerPage(server::VersionPage(*backend_->cluster));
    } else if (path == "/metrics") {
      Metrics metrics;
      backend_->collect(&metrics);
      Answer(200, kPrometheusContentType, EncodePrometheus(metrics));
    } else if (path == "/health" || path == "/livez" || path == "/readyz") {
      backend_->health(path, HealthRequestOf(request), PageLater());
    } else {
      return false;
    }
    return true;
  }

  static server::HealthRequest HealthRequestOf(const HttpRequest& request) {
    server::HealthRequest pending;
    const auto query = Query::Of(request.target);
    if (!query.ok()) return pending;
    pending.exclude = query->All("exclude");
    pending.serializable = query->Flag("serializable").value_or(false);
    pending.verbose = query->Flag("verbose").value_or(false);
    return pending;
  }

  // Returns a callback that sends the page, unless the client has disconnected
  // by then.
  server::PageDone PageLater() {
    return [self = std::weak_ptr<EtcdGateway*>(self_)](
               const server::EtcdPage& page) {
      if (const auto gateway = self.lock()) (*gateway)->AnswerPage(page);
    };
  }

  void AnswerPage(const server::EtcdPage& page) {
    Answer(page.http_status, page.content_type, page.body);
  }

  // ---- Calls.

  void OnCall(const HttpRequest& request, absl::string_view path) {
    method_ = etcd::FindGatewayMethod(path);
    if (method_ == nullptr) return Answer(404, kText, "Not Found\n");
    if (request.method != "POST") {
      return Answer(405, kText, "Method Not Allowed\n");
    }
    std::vector<std::unique_ptr<google::protobuf::Message>> messages;
    const absl::Status parsed = ParseMessages(request.body, &messages);
    if (!parsed.ok()) {
      return Answer(etcd::GatewayHttpStatus(parsed.code()), kJson,
                    etcd::GatewayError(parsed));
    }
    const std::shared_ptr<server::Call> call =
        backend_->service->Begin(*method_, Metadata(), this);
    call_ = call;
    for (const auto& message : messages) call->Receive(std::move(*message));
    call->HalfClose();
  }

  // Parses the body. For a streaming call, each JSON object is one message.
  absl::Status ParseMessages(
      absl::string_view body,
      std::vector<std::unique_ptr<google::protobuf::Message>>* messages) {
    absl::Status parsed;
    do {
      messages->push_back(etcd::NewMessage(method_->descriptor->input_type()));
      parsed = etcd::ParseGatewayJson(&body, messages->back().get());
    } while (parsed.ok() && method_->descriptor->client_streaming() &&
             !etcd::IsGatewayJsonEnd(body));
    return parsed;
  }

  server::CallMetadata Metadata() const {
    return {.token = std::string(http_.field("Authorization"))};
  }

  // ---- Responses of calls.

  bool HasRoom() const override {
    const bool has_room = http_.output_bytes() < kUnreadBytesMax;
    if (!has_room) is_full_ = true;
    return has_room;
  }

  void Send(const google::protobuf::Message& message) override {
    if (!method_->descriptor->server_streaming()) {
      if (message.ByteSizeLong() > kLoopBytesMax) return Encode(message);
      return etcd::AppendGatewayJson(message, &body_);
    }
    BeginStream();
    SendChunk(etcd::GatewayStreamMessage(message));
  }

  void Encode(const google::protobuf::Message& message) {
    const std::shared_ptr<google::protobuf::Message> copy(message.New());
    copy->CopyFrom(message);
    const auto text = std::make_shared<std::string>();
    is_encoding_ = true;
    backend_->compute(
        [copy, text] { etcd::AppendGatewayJson(*copy, text.get()); },
        [self = std::weak_ptr<EtcdGateway*>(self_), text] {
          if (const auto gateway = self.lock()) (*gateway)->OnEncoded(*text);
        });
  }

  void OnEncoded(std::string& text) {
    body_.swap(text);
    is_encoding_ = false;
    if (ended_.has_value()) AnswerCall(*std::exchange(ended_, std::nullopt));
  }

  void End(const absl::Status& status) override {
    call_ = nullptr;
    const int http_status = etcd::GatewayHttpStatus(status.code());
    if (!method_->descriptor->server_streaming()) {
      if (!is_encoding_) return AnswerCall(status);
      ended_ = status;
      return;
    }
    if (!status.ok() && !http_.streaming()) {
      return Answer(http_status, kJson, etcd::GatewayStreamError(status));
    }
    BeginStream();
    if (!status.ok()) SendChunk(etcd::GatewayStreamError(status));
    http_.EndStream();
    OnAnswered();
  }

  void AnswerCall(const absl::Status& status) {
    std::string body = std::exchange(body_, "");
    Answer(etcd::GatewayHttpStatus(status.code()), kJson,
           status.ok() ? std::move(body) : etcd::GatewayError(status));
  }

  void BeginStream() {
    if (!http_.streaming()) http_.BeginStream(200, GatewayFields(kJson));
  }

  // Sends each message as its own chunk, because clients parse chunk by chunk.
  void SendChunk(absl::string_view message) {
    http_.SendChunk(message);
    on_answer_();
  }

  // ---- HTTP responses.

  void Answer(int status, absl::string_view type, std::string body) {
    http_.Respond(status, GatewayFields(type), std::move(body));
    OnAnswered();
  }

  void OnAnswered() {
    http_.NextRequest();
    on_answer_();
    ProcessInput();
  }

  const EtcdBackend* const backend_;
  const std::function<void()> on_answer_;
  // Guards callbacks that may run after this object is destroyed.
  const std::shared_ptr<EtcdGateway*> self_ =
      std::make_shared<EtcdGateway*>(this);
  HttpConnection http_{
      {.header_bytes_max = kHeaderBytesMax, .body_bytes_max = kBodyBytesMax}};
  std::string ahead_;  // input not yet passed to http_
  bool is_processing_ = false;

  const etcd::Method* method_ = nullptr;
  std::shared_ptr<server::Call> call_;  // null unless a call is open
  std::string body_;                    // the response of a unary call
  bool is_encoding_ = false;            // body_ is being encoded off the loop
  // The call's final status, if the call ended while body_ was being encoded.
  std::optional<absl::Status> ended_;
  mutable bool is_full_ = false;
};

}  // namespace

std::unique_ptr<EtcdProtocol> MakeEtcdGateway(const EtcdBackend* backend,
                                              std::function<void()> on_answer) {
  return std::make_unique<EtcdGateway>(backend, std::move(on_answer));
}

}  // namespace jaco::net
