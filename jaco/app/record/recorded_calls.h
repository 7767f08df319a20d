// Passes etcd client calls and streaming responses through an `InputLog`.

#ifndef JACO_APP_RECORD_RECORDED_CALLS_H_
#define JACO_APP_RECORD_RECORDED_CALLS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "jaco/app/record/input_log.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/net/api/body_stream.h"

namespace jaco::record {

class RecordedCalls final : public server::CallSource {
 public:
  // The arguments must outlive this object. `clock` is the real clock, or null
  // in a replay.
  RecordedCalls(InputLog* input_log, server::CallSource* service,
                const env::Clock* clock);
  // Cancels the calls that a replay left open.
  ~RecordedCalls() override;

  std::shared_ptr<server::Call> Begin(const etcd::Method& method,
                                      server::CallMetadata metadata,
                                      server::Responder* responder) override;

 private:
  enum class Step : uint8_t { kBegin, kMessage, kHalfClose, kRoom, kCancel };
  class Outer;
  class Inner;

  void Hear(Unpacker& arguments);

  InputLog* const input_log_;
  server::CallSource* const service_;
  server::OpenCalls open_;
  server::CallCounts counts_;
  uint64_t numbers_ = 0;
  std::weak_ptr<Outer> beginning_;
  std::map<uint64_t, std::shared_ptr<Inner>> calls_;
};

class RecordedStreams {
 public:
  // `input_log` must outlive this object.
  explicit RecordedStreams(InputLog* input_log);

  // Returns the proxy for `stream` that the outside uses, or null in a replay.
  std::unique_ptr<net::BodyStream> Wrap(
      std::unique_ptr<net::BodyStream> stream);

 private:
  enum class Step : uint8_t { kNext, kHeartbeat, kEnd, kReceive, kFailure };
  class Outer;

  void Hear(Unpacker& arguments);

  InputLog* const input_log_;
  uint64_t numbers_ = 0;
  std::map<uint64_t, std::unique_ptr<net::BodyStream>> streams_;
  net::BodyStream::Ready ready_;      // for the step being submitted
  std::optional<std::string> piece_;  // the result of that step
  bool takes_more_ = true;            // the result of kReceive
};

}  // namespace jaco::record

#endif  // JACO_APP_RECORD_RECORDED_CALLS_H_
