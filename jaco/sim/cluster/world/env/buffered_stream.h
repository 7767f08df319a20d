// A client's end of a connection, with unbounded buffers in both directions.

#ifndef JACO_SIM_CLUSTER_WORLD_ENV_BUFFERED_STREAM_H_
#define JACO_SIM_CLUSTER_WORLD_ENV_BUFFERED_STREAM_H_

#include <array>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/sim/cluster/world/env/sim_stream.h"

namespace jaco::sim {

class BufferedStream {
 public:
  // `on_input` runs after input() or end() has changed, and may destroy this
  // object.
  explicit BufferedStream(
      std::unique_ptr<SimStream> stream,
      std::function<void()> on_input = [] {});
  BufferedStream(const BufferedStream&) = delete;
  BufferedStream& operator=(const BufferedStream&) = delete;

  void Send(absl::string_view bytes);
  // Returns true if no bytes wait to be written.
  bool flushed() const { return writing_.empty(); }
  // Starts no further reads until Resume.
  void Pause() { paused_ = true; }
  void Resume();

  // The caller removes what it has parsed.
  std::string& input() { return input_; }
  // Returns the error that has ended the input, or OK.
  const absl::Status& end() const { return end_; }
  SimStream& stream() { return *stream_; }

 private:
  void Read();
  void Write(size_t offset);

  const std::unique_ptr<SimStream> stream_;
  const std::function<void()> on_input_;
  std::array<char, 8192> space_ = {};
  std::string input_;
  std::string writing_;
  std::string queued_;
  absl::Status end_;
  bool reading_ = false;
  bool paused_ = false;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_CLUSTER_WORLD_ENV_BUFFERED_STREAM_H_
