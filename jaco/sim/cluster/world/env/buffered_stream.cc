#include "jaco/sim/cluster/world/env/buffered_stream.h"

#include <utility>

#include "absl/status/statusor.h"
#include "absl/types/span.h"

namespace jaco::sim {

BufferedStream::BufferedStream(std::unique_ptr<SimStream> stream,
                               std::function<void()> on_input)
    : stream_(std::move(stream)), on_input_(std::move(on_input)) {
  Read();
}

void BufferedStream::Send(absl::string_view bytes) {
  queued_.append(bytes.data(), bytes.size());
  if (flushed()) Write(0);
}

void BufferedStream::Resume() {
  paused_ = false;
  Read();
}

void BufferedStream::Read() {
  if (paused_ || !end_.ok() || std::exchange(reading_, true)) return;
  stream_->Read(absl::MakeSpan(space_),
                [this, notify = on_input_](const absl::StatusOr<size_t>& size) {
                  reading_ = false;
                  end_ = size.status();
                  input_.append(space_.data(), size.value_or(0));
                  Read();
                  notify();
                });
}

void BufferedStream::Write(size_t offset) {
  if (offset == writing_.size()) {
    writing_ = std::exchange(queued_, {});
    offset = 0;
  }
  if (flushed()) return;
  // If the write fails, the read reports why.
  stream_->Write({absl::string_view(writing_).substr(offset)},
                 [this, offset](const absl::StatusOr<size_t>& size) {
                   Write(size.ok() ? offset + *size : writing_.size());
                 });
}

}  // namespace jaco::sim
