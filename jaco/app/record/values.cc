#include "jaco/app/record/values.h"

#include <limits>

#include "absl/strings/cord.h"

namespace jaco::record {
namespace {

constexpr int64_t kNever = std::numeric_limits<int64_t>::max();

struct Payload {
  std::string type;
  std::string bytes;
};

}  // namespace

void Packer::Number(uint64_t number) {
  for (; number >= 0x80; number >>= 7)
    bytes_ += static_cast<char>(number | 0x80);
  bytes_ += static_cast<char>(number);
}

uint64_t Unpacker::Number() {
  uint64_t number = 0;
  for (int shift = 0; shift < 64 && !bytes_.empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(bytes_.front());
    bytes_.remove_prefix(1);
    number |= uint64_t{byte & 0x7fU} << shift;
    if (byte < 0x80) return number;
  }
  ok_ = false;
  return 0;
}

void Packer::Text(absl::string_view text) {
  Number(text.size());
  bytes_.append(text.data(), text.size());
}

absl::string_view Unpacker::Text() {
  const uint64_t size = Number();
  ok_ = ok_ && size <= bytes_.size();
  const absl::string_view text = bytes_.substr(0, ok_ ? size : 0);
  bytes_.remove_prefix(text.size());
  return text;
}

void Packer::Status(const absl::Status& status) {
  Put(status.code());
  if (status.ok()) return;
  std::vector<Payload> payloads;
  status.ForEachPayload(
      [&payloads](absl::string_view type, const absl::Cord& bytes) {
        payloads.push_back({std::string(type), std::string(bytes)});
      });
  Text(status.message());
  Put(payloads);
}

absl::Status Unpacker::Status() {
  const auto code = Take<absl::StatusCode>();
  if (code == absl::StatusCode::kOk) return absl::OkStatus();
  absl::Status status(code, Text());
  for (const Payload& payload : Take<std::vector<Payload>>()) {
    status.SetPayload(payload.type, absl::Cord(payload.bytes));
  }
  return status;
}

// Stores the seconds separately, because certificate expiry times can overflow
// a nanosecond count.
void Packer::Time(absl::Time time) {
  const int64_t seconds = absl::ToUnixSeconds(time);
  Put(seconds);
  Put(seconds == kNever
          ? 0
          : absl::ToInt64Nanoseconds(time - absl::FromUnixSeconds(seconds)));
}

absl::Time Unpacker::Time() {
  const auto seconds = Take<int64_t>();
  const absl::Duration rest = absl::Nanoseconds(Take<int64_t>());
  return seconds == kNever ? absl::InfiniteFuture()
                           : absl::FromUnixSeconds(seconds) + rest;
}

void Unpacker::Get(std::shared_ptr<const server::Keyring>& keyring) {
  if (!Take<bool>()) return;
  auto decoded = server::Keyring::Decode(Text());
  ok_ = ok_ && decoded.ok();
  if (ok_) keyring = std::make_shared<server::Keyring>(*decoded);
}

}  // namespace jaco::record
