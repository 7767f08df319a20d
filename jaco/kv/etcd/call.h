// One call of the etcd API. It connects a transport (gRPC, the JSON gateway or
// the simulator) to the class that implements the method.

#ifndef JACO_KV_ETCD_CALL_H_
#define JACO_KV_ETCD_CALL_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "google/protobuf/message.h"
#include "jaco/base/metrics.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/kv/proto/error.h"

namespace jaco::etcd {
struct Method;
}  // namespace jaco::etcd

namespace jaco::server {

// Information that accompanies a call's messages.
struct CallMetadata {
  std::string token;  // from Auth/Authenticate; may be empty
  // The common name of the client certificate, which is used as a user name.
  // Empty if there is no certificate or the call came through the gateway.
  std::string certificate_name;
  // If set, the call fails when there has been no leader for a while.
  bool has_leader = false;
  std::optional<Duration> timeout;  // nullopt: no deadline
  // Set only for calls through jaco's own API, never by a transport: the
  // caller's identity, and the roles of its token, which replace a user's
  // roles.
  std::string identity = {};
  std::optional<std::vector<std::string>> roles = std::nullopt;
};

// Returns the lower-case names of the headers that MetadataFromHeaders reads.
std::vector<std::string> CallMetadataNames();
CallMetadata MetadataFromHeaders(
    absl::Span<const std::pair<std::string, std::string>> headers);

// Call counters for one method.
struct CallCounts {
  uint64_t started = 0;
  // Finished calls, including cancelled ones, indexed by gRPC status code.
  std::array<uint64_t, 17> handled = {};
  DurationHistogram durations;
  uint64_t received_bytes = 0;
  uint64_t sent_bytes = 0;
};

class Call;

// The open calls of one service. The service checks their deadlines
// periodically, because a timer per call would cost more than producing most
// responses. A call therefore times out slightly late.
struct OpenCalls {
  const env::Clock* clock = nullptr;
  std::list<Call*> calls;
  std::list<Call*> held;  // the calls that wait for a leader, oldest first
  size_t held_bytes = 0;  // size of their messages
  std::function<void()> on_hold;  // runs when a call is added to `held`
  // How long a call is retried while there is no leader. 0 disables retries.
  Duration retry_timeout;
};

// Receives the responses of one call. Must outlive the call.
class Responder {
 public:
  virtual ~Responder() = default;

  // Returns false to apply backpressure to a stream. When the stream may
  // continue, the transport calls Call::OnWritable. Direct responses to the
  // client's messages are sent regardless.
  virtual bool HasRoom() const = 0;
  virtual void Send(const google::protobuf::Message& message) = 0;
  // A transport that uses protobuf's wire format may also accept it as input.
  virtual bool AcceptsSerialized() const { return false; }
  virtual void SendSerialized(std::string&& /*message*/) {}
  // Finishes the call; no other method is called afterwards. May be called
  // while the transport is inside a method of the call.
  virtual void End(const absl::Status& status) = 0;
};

// Must be used on the event loop thread.
class Call : public std::enable_shared_from_this<Call> {
 public:
  // Limit on the total size of the messages buffered by all held calls.
  static constexpr size_t kHeldBytesMax = size_t{64} << 20;

  Call() = default;
  virtual ~Call();
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  // ---- Methods for transports. A transport must cancel an open call before
  // dropping it.

  // Delivers a request, which must have the method's request type. The call may
  // move from `request`.
  void Receive(google::protobuf::Message&& request);
  // Signals that the client will send no more messages.
  void HalfClose();
  // Signals that the responder can accept messages again.
  void Resume();
  // Cancels the call because the client is gone. The responder is not notified.
  void Cancel();

  // Returns true if the call has neither finished nor been cancelled.
  bool IsOpen() const { return responder_ != nullptr; }

  // ---- Methods for the service.

  // `method`, `open` and `counts` must outlive the call.
  void Begin(const etcd::Method& method, CallMetadata metadata,
             Responder* responder, OpenCalls* open, CallCounts* counts);
  // Makes the call fail with `status` when the next message arrives.
  void Refuse(absl::Status status) { refusal_ = std::move(status); }
  // Buffers incoming messages until `Release`. The service fails the call with
  // `error` if it is still held at `until`. The caller of `Release` must keep
  // the call alive.
  void Hold(Instant until, absl::Status error);
  void Release();
  // Requires is_held().
  const absl::Status& held_error() const { return held_->error; }
  // Returns the time at which a held call times out.
  Instant held_until() const { return held_ ? held_->until : Instant::Never(); }
  bool is_held() const { return held_.has_value(); }
  // These three do nothing if the call is not open.
  void Send(const google::protobuf::Message& message);
  // Finishes the call, unless `status` is an error that it can recover from.
  void End(const absl::Status& status);
  // Finishes the call in any case.
  void Finish(const absl::Status& status);

  const etcd::Method& method() const { return *method_; }
  const CallMetadata& metadata() const { return metadata_; }
  // Return the call's deadline and the error that it fails with at the
  // deadline.
  Instant deadline() const { return deadline_; }
  absl::Status DeadlineError() const;

 protected:
  virtual void OnMessage(google::protobuf::Message&& request) = 0;
  virtual void OnHalfClose() {}
  virtual void OnWritable() {}
  // Called when the call has finished or was cancelled. Must stop all work for
  // the call.
  virtual void OnClose() {}
  // Called by `End` if no response was sent yet. Returns true if the call
  // continues despite `error`.
  virtual bool Recover(const absl::Status& /*error*/) { return false; }
  virtual void OnRetry() {}

  // Holds the call until there is a leader, and then calls `OnRetry`. `bytes`
  // is the size of the request. Returns false if a retry after `error` is
  // unsafe or useless, or if the retry timeout has passed.
  bool HoldForRetry(const absl::Status& error, size_t bytes);
  // Gives the next failure a full retry timeout.
  void ResetRetryTimeout() { retry_until_ = Instant::Never(); }

  bool HasRoom() const { return IsOpen() && responder_->HasRoom(); }
  bool AcceptsSerialized() const {
    return IsOpen() && responder_->AcceptsSerialized();
  }
  // Requires AcceptsSerialized().
  void SendSerialized(std::string message);
  // Makes the call fail with `error` after `time_limit`, unless it finishes
  // first or the client's own deadline is earlier.
  void EndAfter(Duration time_limit, etcd::Error error);

 private:
  struct Held {
    Instant until;
    absl::Status error;
    std::list<Call*>::iterator place;  // position in OpenCalls::held
    bool is_retry = false;
    std::vector<std::unique_ptr<google::protobuf::Message>> messages;
    size_t bytes = 0;
    bool is_half_closed = false;
  };

  void Keep(google::protobuf::Message& request);
  Held TakeHeld();
  void Close(absl::StatusCode code);

  const etcd::Method* method_ = nullptr;
  CallMetadata metadata_;
  Responder* responder_ = nullptr;
  OpenCalls* open_ = nullptr;
  std::list<Call*>::iterator place_;  // position in open_
  CallCounts* counts_ = nullptr;
  Instant began_;
  Instant deadline_ = Instant::Never();
  etcd::Error deadline_error_ = etcd::Error::kDeadlineExceeded;
  absl::Status refusal_;
  std::optional<Held> held_;
  Instant retry_until_ = Instant::Never();
  bool was_held_ = false;
  bool has_sent_ = false;
};

class CallSource {
 public:
  virtual ~CallSource() = default;

  // Starts a call. `responder` must outlive the call and is not used before the
  // first message arrives. No call may be used after the source is destroyed.
  virtual std::shared_ptr<Call> Begin(const etcd::Method& method,
                                      CallMetadata metadata,
                                      Responder* responder) = 0;
};

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_CALL_H_
