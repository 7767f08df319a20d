#include "jaco/sim/cluster/world/etcd/grpc_codec.h"

#include <zlib.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"

namespace jaco::sim::etcd_wire {

std::string Framed(absl::string_view message, char flag) {
  std::string framed(1, flag);
  for (const int shift : {24, 16, 8, 0}) {
    framed += static_cast<char>(message.size() >> shift);
  }
  absl::StrAppend(&framed, message);
  return framed;
}

std::optional<std::string> TakeFramed(std::string& body) {
  constexpr size_t kPrefixBytes = 5;
  if (body.size() < kPrefixBytes || body[0] != 0) return std::nullopt;
  size_t size = 0;
  for (size_t i = 1; i < kPrefixBytes; ++i) {
    size = size * 256 + static_cast<uint8_t>(body[i]);
  }
  if (body.size() < kPrefixBytes + size) return std::nullopt;
  std::string message = body.substr(kPrefixBytes, size);
  body.erase(0, kPrefixBytes + size);
  return message;
}

std::string Gzip(absl::string_view bytes, int level) {
  // The smallest window and tables are the fastest to set up.
  constexpr int kSmallGzipWindow = 16 + 9;
  z_stream stream = {};
  JACO_CHECK(deflateInit2(&stream, level, Z_DEFLATED, kSmallGzipWindow, 1,
                          Z_DEFAULT_STRATEGY) == Z_OK);
  std::string out(bytes.size() * 9 / 8 + 128, '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(bytes.data()));
  stream.avail_in = static_cast<uInt>(bytes.size());
  stream.next_out = reinterpret_cast<Bytef*>(out.data());
  stream.avail_out = static_cast<uInt>(out.size());
  JACO_CHECK(deflate(&stream, Z_FINISH) == Z_STREAM_END);
  out.resize(stream.total_out);
  deflateEnd(&stream);
  return out;
}

std::string TimeoutField(Duration& timeout, Prng& prng) {
  constexpr int64_t kCountMax = 99'999'999;
  constexpr std::pair<const char*, Duration> kUnits[] = {
      {"n", Nanoseconds(1)}, {"u", Microseconds(1)}, {"m", Milliseconds(1)},
      {"S", Seconds(1)},     {"M", Seconds(60)},     {"H", Seconds(3600)}};
  // A longer timeout than the server can represent becomes the longest.
  if (timeout > Seconds(3600) * 1'000'000) {
    timeout = Nanoseconds(INT64_MAX);
    return absl::StrCat(kCountMax, "H");
  }
  timeout = std::max(timeout, Duration());
  std::string field;
  for (const auto& [name, unit] : kUnits) {
    const int64_t count =
        ((timeout + unit).nanoseconds() - 1) / unit.nanoseconds();
    if (count > kCountMax) continue;
    if (!field.empty() && (unit * count != timeout || prng.Chance(1, 4))) break;
    timeout = unit * count;
    field = absl::StrCat(count, name);
  }
  return field;
}

Exchange GrpcRequest(std::string path, std::string body) {
  return {.target = std::move(path),
          .fields = {{"content-type", "application/grpc"}, {"te", "trailers"}},
          .request = std::move(body)};
}

std::optional<absl::Status> GrpcStatusOf(const Exchange& exchange) {
  // gRPC's C core rejects larger trailers.
  constexpr size_t kTrailerBytesMax = 8000;
  const std::string encoded = exchange.Field("grpc-message");
  int code = 0;
  if (exchange.state != Exchange::State::kComplete || exchange.status != 200 ||
      exchange.Field("content-type") != "application/grpc" ||
      !absl::SimpleAtoi(exchange.Field("grpc-status"), &code) ||
      encoded.size() > kTrailerBytesMax) {
    return std::nullopt;
  }
  std::string text;
  for (size_t i = 0; i < encoded.size(); ++i) {
    if (!absl::ascii_isprint(encoded[i])) return std::nullopt;
    if (encoded[i] != '%') {
      text += encoded[i];
      continue;
    }
    text += absl::HexStringToBytes(encoded.substr(i + 1, 2));
    i += 2;
  }
  return absl::Status(static_cast<absl::StatusCode>(code), text);
}

}  // namespace jaco::sim::etcd_wire
