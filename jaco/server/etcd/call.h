// One call of etcd's API. On one side is a transport: gRPC, the JSON gateway or
// the simulator. On the other is the class that answers the method.

#ifndef JACO_SERVER_ETCD_CALL_H_
#define JACO_SERVER_ETCD_CALL_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "google/protobuf/message.h"
#include "jaco/base/time.h"
#include "jaco/env/clock.h"
#include "jaco/etcd/error.h"

namespace jaco::etcd {
struct Method;
}  // namespace jaco::etcd

namespace jaco::server {

// Facts that a call brings beside its messages.
struct CallMetadata {
  std::string token;  // of Auth/Authenticate; empty: none
  // The common name of the client's certificate, which is a user's name; empty:
  // none, or the call came through the gateway.
  std::string certificate_name;
  // Refuse the call without a leader, and end it when there is none for long.
  bool has_leader = false;
  std::optional<Duration> timeout;  // nullopt: the client waits for ever
  // No transport sets these two: the caller as jaco's own API knows it, and the
  // roles of its token, which count instead of a user's.
  std::string identity = {};
  std::optional<std::vector<std::string>> roles = std::nullopt;
};

// The header fields that MetadataFromHeaders reads, in lower case.
std::vector<std::string> CallMetadataNames();
CallMetadata MetadataFromHeaders(
    absl::Span<const std::pair<std::string, std::string>> headers);

// Calls of one method.
struct CallCounts {
  uint64_t started = 0;
  // By gRPC's code; calls that were cancelled are among them.
  std::array<uint64_t, 17> handled = {};
};

class Call;

// The calls of one service that go on. The service ends those whose time is
// over, a little late: a timer for each would cost more than most answers.
struct OpenCalls {
  const env::Clock* clock = nullptr;
  std::list<Call*> calls;
  size_t held_bytes = 0;  // of messages that wait: see Call::Hold
};

// Takes the answers of one call; outlives it.
class Responder {
 public:
  virtual ~Responder() = default;

  // Whether a stream should go on. Once it should not and then should again,
  // the transport calls Call::OnRoom. Answers to a client's own messages come
  // nevertheless.
  virtual bool HasRoom() const = 0;
  virtual void Send(const google::protobuf::Message& message) = 0;
  // The last that is heard of the call. It may come while the transport is in a
  // method of the call.
  virtual void End(const absl::Status& status) = 0;
};

// Loop thread.
class Call : public std::enable_shared_from_this<Call> {
 public:
  // Messages of all calls that are held may have so many bytes.
  static constexpr size_t kHeldBytesMax = size_t{64} << 20;

  Call() = default;
  virtual ~Call();
  Call(const Call&) = delete;
  Call& operator=(const Call&) = delete;

  // ---- For transports, which cancel every call that has not ended before they
  // forget it.

  // `request` has the type that the method takes; its content may be taken.
  void Receive(google::protobuf::Message&& request);
  // No further message will come.
  void HalfClose();
  // There is room again.
  void Resume();
  // Nobody waits any more. The responder will not hear of it.
  void Cancel();

  // Whether it has neither ended nor been cancelled.
  bool IsOpen() const { return responder_ != nullptr; }

  // ---- For the service that answers.

  // `open` and `counts` outlive the call.
  void Begin(CallMetadata metadata, Responder* responder, OpenCalls* open,
             CallCounts* counts);
  // From now on the next message ends the call with `status`.
  void Refuse(absl::Status status) { refusal_ = std::move(status); }
  // From now on messages wait for Release, whose caller keeps the call alive.
  void Hold(Instant until) { held_ = Held{.until = until}; }
  void Release();
  // The time from which on a call that is held has waited too long.
  Instant held_until() const { return held_ ? held_->until : Instant::Never(); }
  bool is_held() const { return held_.has_value(); }
  // Neither has an effect on a call that is not open.
  void Send(const google::protobuf::Message& message);
  void End(const absl::Status& status);

  const CallMetadata& metadata() const { return metadata_; }
  // The time when it has to have ended, and the error that it ends with then.
  Instant deadline() const { return deadline_; }
  etcd::Error deadline_error() const { return deadline_error_; }

 protected:
  virtual void OnMessage(google::protobuf::Message&& request) = 0;
  virtual void OnHalfClose() {}
  virtual void OnRoom() {}
  // The call has ended, or was cancelled: stop what goes on for it.
  virtual void OnClose() {}

  bool HasRoom() const { return IsOpen() && responder_->HasRoom(); }
  // Lets the call end with `error` after `patience`, if it has not ended by
  // then and the client does not give up before.
  void EndAfter(Duration patience, etcd::Error error);

 private:
  struct Held {
    Instant until;
    std::vector<std::unique_ptr<google::protobuf::Message>> messages;
    size_t bytes = 0;
    bool is_half_closed = false;
  };

  void Keep(google::protobuf::Message& request);
  Held TakeHeld();
  void Close(absl::StatusCode code);

  CallMetadata metadata_;
  Responder* responder_ = nullptr;
  OpenCalls* open_ = nullptr;
  std::list<Call*>::iterator place_;  // in open_
  CallCounts* counts_ = nullptr;
  Instant deadline_ = Instant::Never();
  etcd::Error deadline_error_ = etcd::Error::kDeadlineExceeded;
  absl::Status refusal_;
  std::optional<Held> held_;
};

class CallSource {
 public:
  virtual ~CallSource() = default;

  // Begins a call. `responder` outlives it and hears nothing before the first
  // message has come. Once the source is gone, no call may be used.
  virtual std::shared_ptr<Call> Begin(const etcd::Method& method,
                                      CallMetadata metadata,
                                      Responder* responder) = 0;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_ETCD_CALL_H_
