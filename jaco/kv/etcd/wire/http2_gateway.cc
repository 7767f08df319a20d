#include "jaco/kv/etcd/wire/http2_gateway.h"

#include <cstddef>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/base/check.h"
#include "jaco/kv/etcd/wire/gateway_handler.h"
#include "jaco/net/http1/http_connection.h"

namespace jaco::net {

class Http2Gateway::Stream final : private GatewayOutput {
 public:
  Stream(Http2Gateway* gateway, int32_t id)
      : gateway_(gateway), id_(id), handler_(gateway->backend_, this) {}

  void Handle(const GrpcEvent& request) {
    const auto field = [&request](absl::string_view name) -> absl::string_view {
      for (const auto& [key, value] : request.metadata) {
        if (key == name) return value;
      }
      return "";
    };
    is_head_ = field(":method") == "HEAD";
    handler_.Handle({.method = field(":method"),
                     .target = field(":path"),
                     .body = request.message,
                     .field = field});
  }
  void OnWritten() { handler_.OnWritten(); }

 private:
  static GrpcMetadata HeaderOf(absl::Span<const HttpField> fields) {
    GrpcMetadata header;
    header.reserve(fields.size() + 1);
    for (const auto& [name, value] : fields) header.emplace_back(name, value);
    return header;
  }

  void Respond(int status, absl::Span<const HttpField> fields,
               std::string body) override {
    GrpcMetadata header = HeaderOf(fields);
    header.emplace_back("content-length", absl::StrCat(body.size()));
    gateway_->session_->BeginHttpResponse(id_, status, header);
    if (!is_head_) gateway_->session_->Send(id_, std::move(body));
    EndStream();
  }
  void BeginStream(absl::Span<const HttpField> fields) override {
    gateway_->session_->BeginHttpResponse(id_, 200, HeaderOf(fields));
  }
  void SendChunk(absl::string_view chunk) override {
    gateway_->session_->Send(id_, std::string(chunk));
    // The session ends the stream if the connection has too much unread data.
    if (!gateway_->session_->IsOpen(id_)) gateway_->finished_.push_back(id_);
    gateway_->on_answer_();
  }
  void EndStream() override {
    gateway_->session_->End(id_, absl::OkStatus());
    gateway_->finished_.push_back(id_);
    gateway_->on_answer_();
  }
  size_t UnreadBytes() const override {
    return gateway_->session_->UnreadBytes(id_);
  }

  Http2Gateway* const gateway_;
  const int32_t id_;
  bool is_head_ = false;
  GatewayHandler handler_;
};

Http2Gateway::Http2Gateway(GrpcSession* session, const EtcdBackend* backend,
                           std::function<void()> on_answer)
    : session_(session), backend_(backend), on_answer_(std::move(on_answer)) {}

Http2Gateway::~Http2Gateway() = default;

void Http2Gateway::Serve(const GrpcEvent& event) {
  if (event.kind == GrpcEvent::Kind::kCancelled) streams_.erase(event.stream);
  if (event.kind != GrpcEvent::Kind::kHttpRequest) return;
  DropFinished();
  std::unique_ptr<Stream>& stream = streams_[event.stream];
  JACO_CHECK(stream == nullptr);
  stream = std::make_unique<Stream>(this, event.stream);
  stream->Handle(event);
}

void Http2Gateway::OnDrained() {
  DropFinished();
  for (const auto& [id, stream] : streams_) stream->OnWritten();
}

void Http2Gateway::DropFinished() {
  for (const int32_t id : std::exchange(finished_, {})) streams_.erase(id);
}

}  // namespace jaco::net
