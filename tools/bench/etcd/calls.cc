#include "tools/bench/etcd/calls.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"

namespace jaco::bench {
namespace {

// HTTP/2 constants from RFC 9113.
enum FrameType : uint8_t {
  kData = 0,
  kHeaders = 1,
  kReset = 3,
  kSettings = 4,
  kPing = 6,
  kGoAway = 7,
  kWindowUpdate = 8,
};
constexpr uint8_t kEndStream = 1;
constexpr uint8_t kAck = 1;
constexpr uint8_t kEndHeaders = 4;
constexpr uint32_t kInitialWindowSize = 4;
constexpr int64_t kFrameBytesMax = 16'384;
constexpr size_t kFrameHead = 9;
constexpr uint32_t kRoomGiven = 1u << 30;  // connection receive window

std::string BigEndian(uint32_t value) {
  std::string bytes;
  for (int shift = 24; shift >= 0; shift -= 8) {
    bytes += static_cast<char>(value >> shift);
  }
  return bytes;
}

uint32_t ReadBigEndian(absl::string_view bytes, size_t size) {
  uint32_t value = 0;
  for (const char c : bytes.substr(0, size)) {
    value = value << 8 | static_cast<uint8_t>(c);
  }
  return value;
}

// Returns `text` as an HPACK string literal (RFC 7541) without Huffman coding.
// `text` must be shorter than 127 bytes.
std::string Literal(absl::string_view text) {
  return absl::StrCat(std::string(1, static_cast<char>(text.size())), text);
}

}  // namespace

Calls::Calls(uint16_t port, bool tls)
    : link_(port, tls),
      authority_(absl::StrCat("127.0.0.1:", port)),
      out_("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n") {
  // Set SETTINGS_INITIAL_WINDOW_SIZE large enough for any response.
  AppendFrame(kSettings, 0, 0,
              absl::StrCat(std::string("\0\x04", 2), BigEndian(kRoomGiven)));
  AppendFrame(kWindowUpdate, 0, 0, BigEndian(kRoomGiven));
}

void Calls::AppendFrame(uint8_t type, uint8_t flags, uint32_t stream,
                        absl::string_view payload) {
  out_ += BigEndian(static_cast<uint32_t>(payload.size())).substr(1);
  out_ += static_cast<char>(type);
  out_ += static_cast<char>(flags);
  out_ += BigEndian(stream);
  absl::StrAppend(&out_, payload);
}

// Appends HPACK-encoded headers (RFC 7541). The first call adds the constant
// headers to the server's dynamic table, and later calls refer to them by
// index.
void Calls::AppendHeaders(absl::string_view path, uint32_t stream) {
  std::string block = "\x83\x86\x04";  // POST, http, and the path
  block += Literal(path);
  if (std::exchange(has_headers_, true)) {
    block += "\xc0\xbf\xbe";
  } else {
    absl::StrAppend(&block, "\x41", Literal(authority_), "\x40", Literal("te"),
                    Literal("trailers"), "\x5f", Literal("application/grpc"));
  }
  AppendFrame(kHeaders, kEndHeaders, stream, block);
}

size_t Calls::AppendData(uint32_t stream, absl::string_view bytes) {
  const auto call = calls_.find(stream);
  if (call == calls_.end()) return bytes.size();
  size_t sent = 0;
  while (true) {
    const auto left = static_cast<int64_t>(bytes.size() - sent);
    const int64_t size =
        std::min({left, kFrameBytesMax, room_, call_room_ + call->second.room});
    if (size <= 0) return sent;
    AppendFrame(kData, size == left ? kEndStream : 0, stream,
                bytes.substr(sent, size));
    room_ -= size;
    call->second.room -= size;
    sent += size;
  }
}

void Calls::Begin(absl::string_view path, absl::string_view message,
                  uint64_t tag) {
  const uint32_t stream = std::exchange(next_stream_, next_stream_ + 2);
  calls_[stream].tag = tag;
  AppendHeaders(path, stream);
  std::string bytes =
      absl::StrCat(std::string(1, '\0'),
                   BigEndian(static_cast<uint32_t>(message.size())), message);
  const size_t sent = unsent_.empty() ? AppendData(stream, bytes) : 0;
  if (sent < bytes.size()) unsent_.push_back({stream, std::move(bytes), sent});
}

void Calls::Send() {
  for (auto it = unsent_.begin(); it != unsent_.end() && room_ > 0;) {
    it->sent +=
        AppendData(it->stream, absl::string_view(it->bytes).substr(it->sent));
    it = it->sent == it->bytes.size() ? unsent_.erase(it) : std::next(it);
  }
  while (sent_ < out_.size()) {
    const size_t size = link_.Write(absl::string_view(out_).substr(sent_));
    is_full_ = size == 0;
    if (is_full_) return;
    sent_ += size;
  }
  out_.clear();
  sent_ = 0;
}

void Calls::Receive(std::vector<End>* ends) {
  absl::StrAppend(&in_, link_.Read());
  absl::string_view left = in_;
  while (left.size() >= kFrameHead) {
    const size_t length = ReadBigEndian(left, 3);
    if (left.size() < kFrameHead + length) break;
    Handle({.type = static_cast<uint8_t>(left[3]),
            .flags = static_cast<uint8_t>(left[4]),
            .stream = ReadBigEndian(left.substr(5), 4) & 0x7fffffff,
            .payload = left.substr(kFrameHead, length)},
           ends);
    left.remove_prefix(kFrameHead + length);
  }
  in_.erase(0, in_.size() - left.size());
}

void Calls::Handle(const Frame& frame, std::vector<End>* ends) {
  switch (frame.type) {
    case kData:
      return OnData(frame, ends);
    case kHeaders:
      if ((frame.flags & kEndStream) != 0) EndCall(frame.stream, ends);
      return;
    case kReset:
      if (calls_.contains(frame.stream)) calls_[frame.stream].answered = false;
      return EndCall(frame.stream, ends);
    case kSettings:
      if ((frame.flags & kAck) == 0) OnSettings(frame.payload);
      return;
    case kPing:
      if ((frame.flags & kAck) == 0) {
        AppendFrame(kPing, kAck, 0, frame.payload);
      }
      return;
    case kGoAway:
      return link_.End();
    case kWindowUpdate:
      if (calls_.contains(frame.stream)) {
        calls_[frame.stream].room += ReadBigEndian(frame.payload, 4);
      }
      if (frame.stream == 0) room_ += ReadBigEndian(frame.payload, 4);
      return;
    default:
      return;
  }
}

void Calls::OnSettings(absl::string_view settings) {
  constexpr size_t kSettingBytes = 6;
  for (; settings.size() >= kSettingBytes;
       settings.remove_prefix(kSettingBytes)) {
    if (ReadBigEndian(settings, 2) != kInitialWindowSize) continue;
    call_room_ = ReadBigEndian(settings.substr(2), 4);
  }
  AppendFrame(kSettings, kAck, 0, "");
}

void Calls::OnData(const Frame& frame, std::vector<End>* ends) {
  const auto call = calls_.find(frame.stream);
  if (call != calls_.end()) call->second.answered |= !frame.payload.empty();
  received_ += frame.payload.size();
  if (received_ > kRoomGiven / 2) {
    AppendFrame(kWindowUpdate, 0, 0,
                BigEndian(static_cast<uint32_t>(std::exchange(received_, 0))));
  }
  if ((frame.flags & kEndStream) != 0) EndCall(frame.stream, ends);
}

void Calls::EndCall(uint32_t stream, std::vector<End>* ends) {
  const auto call = calls_.extract(stream);
  if (call) ends->push_back({call.mapped().tag, call.mapped().answered});
}

}  // namespace jaco::bench
