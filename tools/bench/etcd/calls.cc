#include "tools/bench/etcd/calls.h"

#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "tools/bench/etcd/connect.h"

namespace jaco::bench {
namespace {

// RFC 9113 has these numbers.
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
constexpr size_t kFrameHead = 9;
constexpr uint32_t kRoomGiven = 1u << 30;  // for all answers together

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

// A text of less than 127 bytes, as it is, by RFC 7541.
std::string Literal(absl::string_view text) {
  return absl::StrCat(std::string(1, static_cast<char>(text.size())), text);
}

}  // namespace

Calls::Calls(uint16_t port)
    : socket_(Connect(port)),
      alive_(socket_ >= 0),
      authority_(absl::StrCat("127.0.0.1:", port)),
      out_("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"),
      calls_(kOpenMax) {
  // SETTINGS_INITIAL_WINDOW_SIZE: a call has room for any answer.
  AppendFrame(kSettings, 0, 0,
              absl::StrCat(std::string("\0\x04", 2), BigEndian(kRoomGiven)));
  AppendFrame(kWindowUpdate, 0, 0, BigEndian(kRoomGiven));
}

Calls::~Calls() {
  if (socket_ >= 0) close(socket_);
}

void Calls::AppendFrame(uint8_t type, uint8_t flags, uint32_t stream,
                        absl::string_view payload) {
  out_ += BigEndian(static_cast<uint32_t>(payload.size())).substr(1);
  out_ += static_cast<char>(type);
  out_ += static_cast<char>(flags);
  out_ += BigEndian(stream);
  absl::StrAppend(&out_, payload);
}

// By the tables of RFC 7541: the first call puts what never changes into the
// server's dynamic table, where the others name it by a number.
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

bool Calls::Begin(absl::string_view path, absl::string_view message,
                  uint64_t tag) {
  constexpr size_t kMessageHead = 5;
  const auto size = static_cast<int64_t>(kMessageHead + message.size());
  Call& call = CallOf(next_stream_);
  if (room_ < size || call.open) return false;
  room_ -= size;
  call = {.tag = tag, .open = true};
  ++open_;
  AppendHeaders(path, next_stream_);
  AppendFrame(
      kData, kEndStream, next_stream_,
      absl::StrCat(std::string(1, '\0'),
                   BigEndian(static_cast<uint32_t>(message.size())), message));
  next_stream_ += 2;
  return true;
}

void Calls::Send() {
  while (alive_ && has_more()) {
    const ssize_t size =
        send(socket_, out_.data() + sent_, out_.size() - sent_, MSG_NOSIGNAL);
    if (size > 0) {
      sent_ += static_cast<size_t>(size);
    } else if (errno == EAGAIN) {
      return;
    } else if (errno != EINTR) {
      alive_ = false;
    }
  }
  out_.clear();
  sent_ = 0;
}

void Calls::Receive(std::vector<End>* ends) {
  static char bytes[1 << 18];
  const ssize_t size = read(socket_, bytes, sizeof(bytes));
  if (size <= 0) {
    alive_ = size < 0 && (errno == EAGAIN || errno == EINTR);
    return;
  }
  in_.append(bytes, static_cast<size_t>(size));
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
      CallOf(frame.stream).answered = false;
      return EndCall(frame.stream, ends);
    case kSettings:
      if ((frame.flags & kAck) == 0) AppendFrame(kSettings, kAck, 0, "");
      return;
    case kPing:
      if ((frame.flags & kAck) == 0) {
        AppendFrame(kPing, kAck, 0, frame.payload);
      }
      return;
    case kGoAway:
      alive_ = false;
      return;
    case kWindowUpdate:
      // The room of one call does not matter: each has one small message.
      if (frame.stream == 0) room_ += ReadBigEndian(frame.payload, 4);
      return;
    default:
      return;
  }
}

void Calls::OnData(const Frame& frame, std::vector<End>* ends) {
  if (!frame.payload.empty()) CallOf(frame.stream).answered = true;
  received_ += frame.payload.size();
  if (received_ > kRoomGiven / 2) {
    AppendFrame(kWindowUpdate, 0, 0,
                BigEndian(static_cast<uint32_t>(std::exchange(received_, 0))));
  }
  if ((frame.flags & kEndStream) != 0) EndCall(frame.stream, ends);
}

void Calls::EndCall(uint32_t stream, std::vector<End>* ends) {
  Call& call = CallOf(stream);
  if (!std::exchange(call.open, false)) return;
  --open_;
  ends->push_back({call.tag, call.answered});
}

}  // namespace jaco::bench
