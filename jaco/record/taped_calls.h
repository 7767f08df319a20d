// The calls of etcd's clients and the streams of answers, through a tape.

#ifndef JACO_RECORD_TAPED_CALLS_H_
#define JACO_RECORD_TAPED_CALLS_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "jaco/net/sansio/body_stream.h"
#include "jaco/record/tape.h"
#include "jaco/server/etcd/call.h"

namespace jaco::record {

class TapedCalls final : public server::CallSource {
 public:
  // All outlive this. `clock` is the real one, and null in a replay.
  TapedCalls(Tape* tape, server::CallSource* service, const env::Clock* clock);
  // The calls that a replay has left open are cancelled.
  ~TapedCalls() override;

  std::shared_ptr<server::Call> Begin(const etcd::Method& method,
                                      server::CallMetadata metadata,
                                      server::Responder* responder) override;

 private:
  enum class Step : uint8_t { kBegin, kMessage, kHalfClose, kRoom, kCancel };
  class Outer;
  class Inner;

  void Hear(Unpacker& arguments);

  Tape* const tape_;
  server::CallSource* const service_;
  server::OpenCalls open_;
  server::CallCounts counts_;
  uint64_t numbers_ = 0;
  std::weak_ptr<Outer> beginning_;
  std::map<uint64_t, std::shared_ptr<Inner>> calls_;
};

class TapedStreams {
 public:
  // `tape` outlives this.
  explicit TapedStreams(Tape* tape);

  // The result stands for `stream` outside, and is null in a replay.
  std::unique_ptr<net::BodyStream> Wrap(
      std::unique_ptr<net::BodyStream> stream);

 private:
  enum class Step : uint8_t { kNext, kHeartbeat, kEnd };
  class Outer;

  void Hear(Unpacker& arguments);

  Tape* const tape_;
  uint64_t numbers_ = 0;
  std::map<uint64_t, std::unique_ptr<net::BodyStream>> streams_;
  net::BodyStream::Ready ready_;      // of the step that is being entered
  std::optional<std::string> piece_;  // its result
};

}  // namespace jaco::record

#endif  // JACO_RECORD_TAPED_CALLS_H_
