#include "jaco/kv/proto/error_cause.h"

#include <string>
#include <utility>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"

namespace jaco::etcd {
namespace {

// The payload is the error code and the message, such as "disk_full the disk
// that holds ...".
constexpr absl::string_view kCausePayloadUrl = "jaco/cause";

}  // namespace

absl::Status MakeError(Error error, const absl::Status& cause) {
  absl::Status status = MakeError(error);
  const std::string payload =
      absl::StrCat(ErrorCodeName(CodeOf(cause)), " ", cause.message());
  status.SetPayload(kCausePayloadUrl, absl::Cord(payload));
  return status;
}

absl::Status CauseOf(const absl::Status& status) {
  const auto payload = status.GetPayload(kCausePayloadUrl);
  if (!payload.has_value()) return absl::OkStatus();
  const std::string text(*payload);
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(text, absl::MaxSplits(' ', 1));
  const auto code = ErrorCodeFromName(parts.first);
  return jaco::MakeError(code.value_or(ErrorCode::kInternal), parts.second);
}

}  // namespace jaco::etcd
