#include "jaco/sim/cluster/world/peer/frame_ledger.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/endian.h"

namespace jaco::sim {

void FrameBacklog::Push(Fabric::Parcel parcel) {
  bytes += parcel.frame->size();
  frames.push_back(std::move(parcel));
}

Fabric::Parcel FrameBacklog::Pop() {
  Fabric::Parcel parcel = std::move(frames.front());
  frames.pop_front();
  bytes -= parcel.frame->size();
  return parcel;
}

absl::Status FrameBacklog::CheckSend(
    size_t size, uint64_t dropped,
    const net::PeerTransportOptions& limits) const {
  const bool fits = frames.size() < limits.queue_frames_max &&
                    bytes + size <= limits.queue_bytes_max;
  if (dropped == (fits ? 0U : 1U)) return absl::OkStatus();
  return absl::InternalError(
      absl::StrCat("a queue of ", frames.size(), " frames and ", bytes,
                   dropped > 0 ? " bytes dropped a frame that fits"
                               : " bytes grew beyond its limit"));
}

absl::Status FrameLedger::OnWrite(absl::Span<const absl::string_view> pieces,
                                  FrameBacklog& backlog) {
  size_t size = 0;
  for (const absl::string_view piece : pieces) size += piece.size();
  if (unwritten_ > 0) {
    if (size == unwritten_) return absl::OkStatus();
    return absl::DataLossError(absl::StrCat("a partial write left ", unwritten_,
                                            " bytes, but the next write has ",
                                            size));
  }
  unwritten_ = size;
  const std::string joined =
      pieces.size() == 1 ? "" : absl::StrJoin(pieces, "");
  absl::string_view batch =
      pieces.size() == 1 ? pieces[0] : absl::string_view(joined);
  if (!std::exchange(greeted_, true)) {
    if (size < kHelloBytes || !absl::StartsWith(batch, "JACOPEER\x01")) {
      return absl::DataLossError("the connection does not start with a hello");
    }
    batch.remove_prefix(kHelloBytes);
  }
  while (!batch.empty()) {
    if (backlog.frames.empty()) {
      return absl::DataLossError("a frame is written that is not queued");
    }
    const std::string& frame = *backlog.frames.front().frame;
    if (batch.size() < kLengthBytes ||
        LoadLittleEndian<uint32_t>(batch.data()) != frame.size() ||
        batch.substr(kLengthBytes, frame.size()) != frame) {
      return absl::DataLossError(
          absl::StrCat("the written bytes are not the oldest queued frame, of ",
                       frame.size(), " bytes"));
    }
    batch.remove_prefix(kLengthBytes + frame.size());
    in_flight_.push_back(backlog.Pop());
  }
  return absl::OkStatus();
}

bool FrameLedger::HasWholeFrame() const {
  return !in_flight_.empty() &&
         next_frame_at_ + kLengthBytes + in_flight_.front().frame->size() <=
             received_;
}

absl::Status FrameLedger::OnDelivered(absl::string_view frame,
                                      Fabric::Parcel* parcel) {
  if (!HasWholeFrame() || *in_flight_.front().frame != frame) {
    return absl::DataLossError(
        absl::StrCat("a delivered frame of ", frame.size(),
                     " bytes is not the next one of its connection"));
  }
  next_frame_at_ += kLengthBytes + frame.size();
  *parcel = std::move(in_flight_.front());
  in_flight_.pop_front();
  return absl::OkStatus();
}

absl::Status FrameLedger::OnRead() const {
  if (!HasWholeFrame()) return absl::OkStatus();
  return absl::DataLossError("a frame has arrived but was not delivered");
}

}  // namespace jaco::sim
