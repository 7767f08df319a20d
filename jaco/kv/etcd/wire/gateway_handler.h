// The JSON gateway and the version, health and metrics endpoints, independent
// of the HTTP version.

#ifndef JACO_KV_ETCD_WIRE_GATEWAY_HANDLER_H_
#define JACO_KV_ETCD_WIRE_GATEWAY_HANDLER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "google/protobuf/message.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/etcd/pages.h"
#include "jaco/kv/etcd/wire/etcd_protocol.h"
#include "jaco/kv/proto/methods.h"
#include "jaco/net/http1/http_connection.h"

namespace jaco::net {

// The views must stay valid until the response is complete or
// GatewayHandler::Handle returns, whichever is first.
struct GatewayRequest {
  absl::string_view method;
  absl::string_view target;
  absl::string_view body;
  // Returns the value of one of the GatewayFieldNames, or an empty string.
  absl::FunctionRef<absl::string_view(absl::string_view name)> field;
};

// Returns the lower-case names of the header fields that the gateway reads.
std::vector<std::string> GatewayFieldNames();

// Receives a response: either one call of Respond, or a stream. No method may
// destroy the handler, but Respond and EndStream may start the next request.
class GatewayOutput {
 public:
  virtual ~GatewayOutput() = default;

  virtual void Respond(int status, absl::Span<const HttpField> fields,
                       std::string body) = 0;
  virtual void BeginStream(absl::Span<const HttpField> fields) = 0;
  virtual void SendChunk(absl::string_view chunk) = 0;
  virtual void EndStream() = 0;
  // Returns the number of bytes that wait for the client.
  virtual size_t UnreadBytes() const = 0;
};

// Serves one request at a time. Must be used on the event loop thread.
class GatewayHandler final : private server::Responder {
 public:
  // The arguments must outlive the handler.
  GatewayHandler(const EtcdBackend* backend, GatewayOutput* output);
  // Cancels the request in progress.
  ~GatewayHandler() override;
  GatewayHandler(const GatewayHandler&) = delete;
  GatewayHandler& operator=(const GatewayHandler&) = delete;

  void Handle(const GatewayRequest& request);
  // Responds to a request that could not be parsed.
  void Reject(int status, absl::string_view type, std::string body);
  // Resumes a stream that was paused by backpressure, if the client has caught
  // up.
  void OnWritten();

 private:
  bool OnPage(absl::string_view target, absl::string_view path);
  void OnCall(const GatewayRequest& request, absl::string_view path);
  void ReleaseSlot();

  bool HasRoom() const override;
  void Send(const google::protobuf::Message& message) override;
  void End(const absl::Status& status) override;
  void Encode(const google::protobuf::Message& message);
  void OnEncoded(std::string& text);
  void AnswerCall(const absl::Status& status);
  void BeginStream();
  void Answer(int status, absl::string_view type, std::string body);

  const EtcdBackend* const backend_;
  GatewayOutput* const output_;
  // Guards callbacks that may run after this object is destroyed.
  const std::shared_ptr<GatewayHandler*> self_;
  // The origin that may read the response. Empty if there is none.
  absl::string_view allowed_origin_;
  const etcd::Method* method_ = nullptr;
  std::shared_ptr<server::Call> call_;  // null unless a call is open
  std::string body_;                    // the response of a unary call
  bool is_encoding_ = false;            // body_ is being encoded off the loop
  // The call's final status, if the call ended while body_ was being encoded.
  std::optional<absl::Status> ended_;
  uint64_t ticket_ = 0;  // from CallSlots, or 0
  bool is_streaming_ = false;
  mutable bool is_full_ = false;
};

}  // namespace jaco::net

#endif  // JACO_KV_ETCD_WIRE_GATEWAY_HANDLER_H_
