// A strict parser of HTTP/1.1 responses that shares no code with the server.

#ifndef JACO_SIM_CLUSTER_WORLD_HTTP_RESPONSE_READER_H_
#define JACO_SIM_CLUSTER_WORLD_HTTP_RESPONSE_READER_H_

#include <cstddef>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/sim/cluster/world/http/api_client.h"

namespace jaco::sim {

// Reads one final response and any "100 Continue" before it.
class ResponseReader {
 public:
  // `head` is true if the request's method was HEAD.
  explicit ResponseReader(bool head = false) : head_(head) {}

  // Removes what it can parse from the front of `input`. `at_end` is true if
  // the server has finished sending. Returns an error for a malformed response.
  absl::Status Consume(std::string& input, bool at_end);

  bool complete() const { return state_ == State::kComplete; }
  bool continued() const { return continued_; }
  // Returns true if the header has arrived and gives no length.
  bool streamed() const { return streamed_; }
  // Returns true if the server has announced that it closes the connection.
  bool closes() const { return field("connection") == "close"; }
  // Returns a header field by its name in lower case, or an empty string.
  absl::string_view field(const std::string& name) const;
  // Returns what has arrived so far. The status is 0 before the final header.
  const ApiResponse& response() const { return response_; }

 private:
  enum class State {
    kHeader,
    kBody,
    kUntilEnd,
    kChunkSize,
    kChunk,
    kChunkEnd,
    kLastLine,
    kComplete
  };

  absl::Status ParseHeader(absl::string_view header);
  absl::Status ChooseFraming();
  absl::Status ParseChunkLine(absl::string_view line);

  bool head_;
  State state_ = State::kHeader;
  ApiResponse response_;
  size_t remaining_ = 0;  // Of the body or the chunk.
  bool continued_ = false;
  bool streamed_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_HTTP_RESPONSE_READER_H_
