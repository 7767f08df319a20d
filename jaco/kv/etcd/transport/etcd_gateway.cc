#include <algorithm>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/field.hpp>
#include <boost/beast/http/status.hpp>
#include <boost/system/error_code.hpp>
#include <cstddef>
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
#include "jaco/net/http/http_request_reader.h"

namespace jaco::net {
namespace {

namespace http = boost::beast::http;
using boost::system::error_code;

constexpr char kJson[] = "application/json";
constexpr char kText[] = "text/plain; charset=utf-8";

// Enough for a 1.5 MiB value in base64 plus the surrounding JSON.
constexpr size_t kBodyBytesMax = 4 << 20;
// Limit on buffered pipelined requests.
constexpr size_t kAheadBytesMax = 64 << 10;
// Larger responses are encoded off the event loop thread, because each MiB
// takes about ten milliseconds.
constexpr size_t kLoopBytesMax = 64 << 10;
// A stream gets no more events while this many bytes are waiting for its
// client.
constexpr size_t kUnreadBytesMax = 1 << 20;

HttpServerOptions ReaderOptions() {
  HttpServerOptions options;
  options.body_bytes_max = kBodyBytesMax;
  options.archive_bytes_max = kBodyBytesMax;
  return options;
}

// Allow cross-origin requests from any origin, as etcd does.
constexpr absl::string_view kCors =
    "Access-Control-Allow-Headers: accept, content-type, authorization\r\n"
    "Access-Control-Allow-Methods: POST, GET, OPTIONS, PUT, DELETE\r\n"
    "Access-Control-Allow-Origin: *\r\n";

// One HTTP/1.1 connection. Requests are served one at a time.
class EtcdGateway final : public EtcdProtocol, private server::Responder {
 public:
  EtcdGateway(const EtcdBackend* backend, std::function<void()> on_answer)
      : backend_(backend), on_answer_(std::move(on_answer)) {
    reader_.Begin();
  }
  ~EtcdGateway() override {
    if (call_ != nullptr) call_->Cancel();
  }

  absl::Status Feed(absl::string_view bytes) override {
    if (phase_ == Phase::kClosed) return absl::OkStatus();
    ahead_.append(bytes.data(), bytes.size());
    Go();
    return absl::OkStatus();
  }
  bool WantsBytes() const override { return ahead_.size() < kAheadBytesMax; }
  // Ignores the limit, because HTTP/1.1 cannot interleave responses.
  void Drain(size_t /*limit*/, std::string* out) override {
    if (out->empty()) {
      out->swap(out_);
    } else {
      out->append(std::exchange(out_, ""));
    }
  }
  void OnWritten() override {
    if (is_full_ && HasRoom()) {
      is_full_ = false;
      const std::shared_ptr<server::Call> call = call_;
      if (call != nullptr) call->Resume();
    }
  }
  bool wants_to_send() const override { return !out_.empty(); }
  bool done() const override {
    return out_.empty() && phase_ == Phase::kClosed;
  }
  void Shutdown() override {
    closing_ = true;
    const bool is_idle = ahead_.empty() && reader_.buffer().size() == 0;
    if (phase_ == Phase::kHeader && is_idle) phase_ = Phase::kClosed;
  }

 private:
  enum class Phase { kHeader, kBody, kAnswer, kClosed };

  // ---- Requests.

  // Parses all buffered requests. Guards against reentry, because a response
  // may be produced during parsing.
  void Go() {
    if (std::exchange(is_going_, true)) return;
    ReadRequests();
    is_going_ = false;
  }

  void ReadRequests() {
    while (phase_ == Phase::kHeader || phase_ == Phase::kBody) {
      const error_code error = phase_ == Phase::kHeader ? reader_.ParseHeader()
                                                        : reader_.ParseBody();
      if (error == http::error::need_more) {
        if (ahead_.empty()) return;
        Take();
      } else if (error) {
        Refuse(ParseErrorResponse(error, options_.header_bytes_max,
                                  reader_.body_bytes_max()));
      } else if (phase_ == Phase::kHeader) {
        OnHeader();
      } else {
        OnRequest();
      }
    }
  }

  void Take() {
    const boost::asio::mutable_buffer space = reader_.Space();
    const size_t size = std::min(space.size(), ahead_.size());
    ahead_.copy(static_cast<char*>(space.data()), size);
    ahead_.erase(0, size);
    reader_.Commit(size);
  }

  void OnHeader() {
    constexpr unsigned kHttp11 = 11;
    const HttpWireRequest& message = reader_.message();
    is_http10_ = message.version() < kHttp11;
    is_head_ = message.method() == http::verb::head;
    if (auto refusal = RefusalOfHeader(message)) {
      return Refuse(*std::move(refusal));
    }
    if (!reader_.ExpectBody(/*known=*/true)) {
      return Refuse(ParseErrorResponse(http::error::body_limit,
                                       options_.header_bytes_max,
                                       reader_.body_bytes_max()));
    }
    if (AwaitsContinue(message) && !reader_.BodyIsHere()) {
      out_ += "HTTP/1.1 100 Continue\r\n\r\n";
      on_answer_();
    }
    phase_ = Phase::kBody;
  }

  // Rejects a malformed request and closes the connection, because the end of
  // the request is unknown.
  void Refuse(HttpResponse response) {
    closing_ = true;
    phase_ = Phase::kAnswer;
    Answer(response.status, response.content_type, response.body);
  }

  void OnRequest() {
    phase_ = Phase::kAnswer;
    closing_ = closing_ || !reader_.message().keep_alive();
    const HttpRequest request = RequestOf(reader_.message());
    const absl::string_view path =
        request.target.substr(0, request.target.find('?'));
    if (request.method == "OPTIONS") return Answer(200, kText, "");
    if (absl::StartsWith(path, "/v3")) return OnCall(request, path);
    const bool is_read = request.method == "GET" || is_head_;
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
      backend_->health(path, QuestionOf(request), PageLater());
    } else {
      return false;
    }
    return true;
  }

  static server::HealthQuestion QuestionOf(const HttpRequest& request) {
    server::HealthQuestion question;
    const auto query = Query::Of(request.target);
    if (!query.ok()) return question;
    question.exclude = query->All("exclude");
    question.serializable = query->Flag("serializable").value_or(false);
    question.verbose = query->Flag("verbose").value_or(false);
    return question;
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
    const auto token = reader_.message()[http::field::authorization];
    return {.token = std::string(token.data(), token.size())};
  }

  // ---- Responses of calls.

  bool HasRoom() const override {
    const bool has_room = out_.size() < kUnreadBytesMax;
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
    if (!status.ok() && !is_streaming_) {
      return Answer(http_status, kJson, etcd::GatewayStreamError(status));
    }
    BeginStream();
    if (!status.ok()) SendChunk(etcd::GatewayStreamError(status));
    if (!is_http10_) out_ += "0\r\n\r\n";
    is_streaming_ = false;
    OnAnswered();
  }

  void AnswerCall(const absl::Status& status) {
    const std::string body = std::exchange(body_, "");
    Answer(etcd::GatewayHttpStatus(status.code()), kJson,
           status.ok() ? body : etcd::GatewayError(status));
  }

  void BeginStream() {
    if (std::exchange(is_streaming_, true)) return;
    // HTTP/1.0 has no chunked encoding, so closing the connection ends the
    // body.
    closing_ = closing_ || is_http10_;
    AppendHeader(200, kJson,
                 is_http10_ ? "" : "Transfer-Encoding: chunked\r\n");
  }

  // Sends each message as its own chunk, because clients parse chunk by chunk.
  void SendChunk(absl::string_view message) {
    if (is_http10_) {
      absl::StrAppend(&out_, message);
    } else {
      absl::StrAppend(&out_, absl::Hex(message.size()), "\r\n", message,
                      "\r\n");
    }
    on_answer_();
  }

  // ---- HTTP responses.

  void AppendHeader(int status, absl::string_view type,
                    absl::string_view length) {
    const auto reason =
        http::obsolete_reason(static_cast<http::status>(status));
    absl::StrAppend(&out_, "HTTP/1.1 ", status, " ",
                    absl::string_view(reason.data(), reason.size()), "\r\n",
                    "Content-Type: ", type, "\r\n", kCors, length,
                    closing_     ? "Connection: close\r\n"
                    : is_http10_ ? "Connection: keep-alive\r\n"
                                 : "",
                    "\r\n");
  }

  void Answer(int status, absl::string_view type, absl::string_view body) {
    AppendHeader(status, type,
                 absl::StrCat("Content-Length: ", body.size(), "\r\n"));
    if (!is_head_) absl::StrAppend(&out_, body);
    OnAnswered();
  }

  void OnAnswered() {
    phase_ = closing_ ? Phase::kClosed : Phase::kHeader;
    if (phase_ == Phase::kClosed) {
      reader_.End();
    } else {
      reader_.Begin();
    }
    on_answer_();
    Go();
  }

  const EtcdBackend* const backend_;
  const std::function<void()> on_answer_;
  // Guards callbacks that may run after this object is destroyed.
  const std::shared_ptr<EtcdGateway*> self_ =
      std::make_shared<EtcdGateway*>(this);
  const HttpServerOptions options_ = ReaderOptions();
  HttpRequestReader reader_{options_};
  std::string ahead_;  // input not yet passed to the reader
  std::string out_;
  Phase phase_ = Phase::kHeader;
  bool is_going_ = false;
  bool closing_ = false;  // close after this response
  bool is_http10_ = false;
  bool is_head_ = false;

  const etcd::Method* method_ = nullptr;
  std::shared_ptr<server::Call> call_;  // null unless a call is open
  std::string body_;                    // the response of a unary call
  bool is_encoding_ = false;            // body_ is being encoded off the loop
  std::optional<absl::Status> ended_;   // set if the call ended during that
  bool is_streaming_ = false;           // the header has been sent
  mutable bool is_full_ = false;
};

}  // namespace

std::unique_ptr<EtcdProtocol> MakeEtcdGateway(const EtcdBackend* backend,
                                              std::function<void()> on_answer) {
  return std::make_unique<EtcdGateway>(backend, std::move(on_answer));
}

}  // namespace jaco::net
