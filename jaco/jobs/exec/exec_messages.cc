#include "jaco/jobs/exec/exec_messages.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::jobs {
namespace {

absl::Status DecodeStdin(const boost::json::object& input,
                         std::vector<ExecFrame>* frames) {
  std::string text, data;
  bool close = false;
  absl::Status status = net::ReadString(input, "data", &text);
  status.Update(net::ReadBool(input, "close", &close));
  if (text.size() > kExecFrameBytesMax || !absl::Base64Unescape(text, &data)) {
    return net::FieldError("data", "stdin must be at most 256 KiB of base64");
  }
  if (!data.empty()) frames->push_back({ExecFrame::kStdin, std::move(data)});
  if (close) frames->push_back({ExecFrame::kCloseStdin});
  return status;
}

absl::Status DecodeResize(const boost::json::object& size,
                          std::vector<ExecFrame>* frames) {
  uint64_t rows = 0, columns = 0;
  absl::Status status = net::ReadNumber(size, "height", &rows);
  status.Update(net::ReadNumber(size, "width", &columns));
  if (std::max(rows, columns) > UINT16_MAX) {
    return net::FieldError("tty_size",
                           "a terminal has at most 65535 rows and columns");
  }
  frames->push_back({ExecFrame::kResize, absl::StrCat(rows, " ", columns)});
  return status;
}

}  // namespace

absl::StatusOr<std::vector<ExecFrame>> DecodeExecInput(
    absl::string_view message) {
  const auto object = net::ParseObject(message);
  if (!object.ok()) return object.status();
  std::vector<ExecFrame> frames;
  for (const auto& [key, decode] : {std::pair("tty_size", &DecodeResize),
                                    std::pair("stdin", &DecodeStdin)}) {
    const boost::json::value* const value = object->if_contains(key);
    if (value == nullptr || value->is_null()) continue;
    const absl::Status status =
        value->is_object()
            ? decode(value->get_object(), &frames)
            : net::FieldError(key, absl::StrCat(key, " must be an object"));
    if (!status.ok()) return status;
  }
  return frames;
}

std::string EncodeExecOutput(const ExecFrame& frame) {
  if (frame.kind == ExecFrame::kStdout || frame.kind == ExecFrame::kStderr) {
    return absl::StrCat(
        "{\"", frame.kind == ExecFrame::kStdout ? "stdout" : "stderr",
        R"(":{"data":")", absl::Base64Escape(frame.data), "\"}}");
  }
  int code = 0;
  if (frame.kind != ExecFrame::kExit || !absl::SimpleAtoi(frame.data, &code))
    return "";
  return absl::StrCat(R"({"exited":true,"result":{"exit_code":)", code, "}}");
}

absl::StatusOr<std::vector<std::string>> DecodeExecCommand(
    absl::string_view text) {
  boost::json::error_code error;
  boost::json::object object;
  object["command"] = boost::json::parse(net::Json(text), error);
  std::vector<std::string> words;
  const auto has_null = [](const std::string& word) {
    return absl::StrContains(word, '\0');
  };
  if (!net::ReadStrings(object, "command", &words).ok() || words.empty() ||
      words.front().empty() || std::ranges::any_of(words, has_null)) {
    return net::FieldError(
        "command",
        R"(command must be a JSON array of strings, such as ["/bin/sh"])");
  }
  return words;
}

}  // namespace jaco::jobs
