#include "jaco/sim/cluster/world/http/response_reader.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace jaco::sim {
namespace {

absl::Status MalformedResponse(absl::string_view what, absl::string_view text) {
  return absl::DataLossError(
      absl::StrCat(what, ": \"", absl::CHexEscape(text.substr(0, 60)), "\""));
}

}  // namespace

absl::Status ResponseReader::Consume(std::string& input, bool at_end) {
  absl::Status status;
  while (status.ok() && !complete()) {
    if (state_ == State::kUntilEnd) {
      response_.body += std::exchange(input, {});
      if (at_end) state_ = State::kComplete;
      break;
    }
    if (state_ == State::kBody || state_ == State::kChunk) {
      const size_t size = std::min(remaining_, input.size());
      response_.body.append(input, 0, size);
      input.erase(0, size);
      remaining_ -= size;
      if (remaining_ > 0) break;
      state_ = state_ == State::kBody ? State::kComplete : State::kChunkEnd;
      continue;
    }
    const std::string delimiter =
        state_ == State::kHeader ? "\r\n\r\n" : "\r\n";
    const size_t end = input.find(delimiter);
    if (end == std::string::npos) break;
    const absl::string_view text(input.data(), end);
    status =
        state_ == State::kHeader ? ParseHeader(text) : ParseChunkLine(text);
    input.erase(0, end + delimiter.size());
  }
  return status;
}

absl::string_view ResponseReader::field(const std::string& name) const {
  const auto found = response_.headers.find(name);
  if (found == response_.headers.end()) return "";
  return found->second;
}

absl::Status ResponseReader::ParseHeader(absl::string_view header) {
  if (header == "HTTP/1.1 100 Continue" && !std::exchange(continued_, true)) {
    return absl::OkStatus();
  }
  const std::vector<absl::string_view> lines = absl::StrSplit(header, "\r\n");
  absl::string_view first = lines[0];
  if (!absl::ConsumePrefix(&first, "HTTP/1.1 ") || first.find(' ') != 3 ||
      !absl::SimpleAtoi(first.substr(0, 3), &response_.status) ||
      response_.status < 200) {
    return MalformedResponse("bad status line", lines[0]);
  }
  for (size_t i = 1; i < lines.size(); ++i) {
    const absl::string_view line = lines[i];
    const size_t colon = line.find(':');
    if (colon == 0 || colon == absl::string_view::npos ||
        line.find(' ') < colon ||
        line.find_first_of("\r\n") != absl::string_view::npos) {
      return MalformedResponse("bad header field", line);
    }
    const auto [field, added] = response_.headers.emplace(
        absl::AsciiStrToLower(line.substr(0, colon)),
        absl::StripAsciiWhitespace(line.substr(colon + 1)));
    if (!added && field->first != "www-authenticate") {
      return MalformedResponse("repeated header field", line);
    }
  }
  return ChooseFraming();
}

absl::Status ResponseReader::ChooseFraming() {
  const absl::string_view length = field("content-length");
  const absl::string_view coding = field("transfer-encoding");
  streamed_ = length.empty();
  if (streamed_ && coding == "chunked") {
    state_ = State::kChunkSize;
  } else if (streamed_ && coding.empty() && closes()) {
    state_ = State::kUntilEnd;
  } else if (coding.empty() && absl::SimpleAtoi(length, &remaining_)) {
    state_ = State::kBody;
  } else {
    return MalformedResponse("bad Content-Length or Transfer-Encoding",
                             absl::StrCat(length, " ", coding));
  }
  if (head_) state_ = State::kComplete;
  return absl::OkStatus();
}

absl::Status ResponseReader::ParseChunkLine(absl::string_view line) {
  if (state_ != State::kChunkSize) {
    if (!line.empty()) return MalformedResponse("bytes after a chunk", line);
    state_ = state_ == State::kChunkEnd ? State::kChunkSize : State::kComplete;
    return absl::OkStatus();
  }
  if (!absl::SimpleHexAtoi(line, &remaining_)) {
    return MalformedResponse("bad chunk size", line);
  }
  state_ = remaining_ == 0 ? State::kLastLine : State::kChunk;
  return absl::OkStatus();
}

}  // namespace jaco::sim
