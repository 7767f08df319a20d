#include "jaco/net/grpc/grpc_status.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"

namespace jaco::net {
namespace {

constexpr int kCodeMax = static_cast<int>(absl::StatusCode::kUnauthenticated);

bool NeedsEscape(char c) { return c < 0x20 || c > 0x7e || c == '%'; }

bool IsEscape(absl::string_view text) {
  return text.size() >= 3 && text[0] == '%' && absl::ascii_isxdigit(text[1]) &&
         absl::ascii_isxdigit(text[2]);
}

}  // namespace

std::string EncodeGrpcText(absl::string_view text) {
  if (text.size() <= kGrpcTextBytesMax &&
      std::none_of(text.begin(), text.end(), NeedsEscape)) {
    return std::string(text);
  }
  constexpr absl::string_view kDigits = "0123456789ABCDEF";
  std::string out;
  for (const char c : text) {
    if (out.size() + 3 > kGrpcTextBytesMax) break;
    if (NeedsEscape(c)) {
      const auto byte = static_cast<unsigned char>(c);
      out += {'%', kDigits[byte >> 4], kDigits[byte & 15]};
    } else {
      out += c;
    }
  }
  return out;
}

std::string DecodeGrpcText(absl::string_view text) {
  std::string out;
  while (!text.empty()) {
    if (IsEscape(text)) {
      out += absl::HexStringToBytes(text.substr(1, 2));
      text.remove_prefix(3);
    } else {
      out += text.front();
      text.remove_prefix(1);
    }
  }
  return out;
}

absl::Status MakeGrpcStatus(absl::string_view code, absl::string_view text) {
  int number = 0;
  if (!absl::SimpleAtoi(code, &number) || number < 0 || number > kCodeMax) {
    return absl::UnknownError(
        absl::StrCat("grpc-status is \"", absl::CHexEscape(code), "\""));
  }
  return {static_cast<absl::StatusCode>(number), DecodeGrpcText(text)};
}

}  // namespace jaco::net
