#include "jaco/sim/cluster/world/etcd/http1_client.h"

#include <cstdint>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/base/check.h"

namespace jaco::sim::etcd_wire {

void Http1Client::Produce(std::string* out) {
  for (const auto& exchange : pending_) {
    if (exchange->is_cancelled) return Disconnect();
  }
  while (!awaits_continue_) {
    *out += std::exchange(held_body_, "");
    if (sent_ == pending_.size()) return;
    AppendRequest(*pending_[sent_++], out);
  }
}

void Http1Client::AppendRequest(const Exchange& exchange, std::string* out) {
  JACO_CHECK(exchange.is_request_complete);
  absl::StrAppend(out, exchange.method, " ", exchange.target,
                  " HTTP/1.1\r\nHost: ", exchange.host, "\r\n");
  for (const auto& [name, value] : exchange.fields) {
    absl::StrAppend(out, name, ": ", value, "\r\n");
  }
  absl::string_view body = exchange.request;
  awaits_continue_ = !body.empty() && prng_.Chance(1, 8);
  if (awaits_continue_) *out += "Expect: 100-continue\r\n";
  if (prng_.Chance(3, 4)) {
    absl::StrAppend(out, "Content-Length: ", body.size(), "\r\n\r\n");
    held_body_ = exchange.request;
    return;
  }
  *out += "Transfer-Encoding: chunked\r\n\r\n";
  while (!body.empty()) {
    const size_t size = prng_.Between(1, body.size());
    absl::StrAppend(&held_body_, absl::Hex(size), "\r\n", body.substr(0, size),
                    "\r\n");
    body.remove_prefix(size);
  }
  held_body_ += "0\r\n\r\n";
}

void Http1Client::Consume(absl::string_view bytes) {
  absl::StrAppend(&input_, bytes);
  while (sent_ > 0) {
    Exchange& exchange = *pending_.front();
    ++exchange.progress;
    if (!(exchange.status == 0 ? ParseHeader(exchange) : ParseBody(exchange))) {
      return;
    }
  }
  if (!input_.empty()) Reject("a response without a request");
}

bool Http1Client::ParseHeader(Exchange& exchange) {
  const size_t end = input_.find("\r\n\r\n");
  if (end == std::string::npos) return false;
  const std::vector<absl::string_view> lines =
      absl::StrSplit(absl::string_view(input_).substr(0, end), "\r\n");
  absl::string_view first = lines[0];
  if (!absl::ConsumePrefix(&first, "HTTP/1.1 ") ||
      !absl::SimpleAtoi(first.substr(0, 3), &exchange.status)) {
    return Reject("an invalid status line");
  }
  for (size_t i = 1; i < lines.size(); ++i) {
    const std::pair<std::string, std::string> field =
        absl::StrSplit(lines[i], absl::MaxSplits(": ", 1));
    exchange.response_fields[absl::AsciiStrToLower(field.first)] = field.second;
  }
  if (exchange.status == 100) {
    if (!awaits_continue_ || sent_ != 1) return Reject("an unwanted 100");
    awaits_continue_ = false;
    exchange.status = 0;
  }
  input_.erase(0, end + 4);
  return true;
}

bool Http1Client::ParseBody(Exchange& exchange) {
  if (exchange.method != "HEAD") {
    if (exchange.Field("transfer-encoding") == "chunked") {
      return ParseChunk(exchange);
    }
    size_t size = 0;
    if (!absl::SimpleAtoi(exchange.Field("content-length"), &size)) {
      return Reject("a body without a length");
    }
    if (input_.size() < size) return false;
    exchange.body = input_.substr(0, size);
    input_.erase(0, size);
  }
  Complete();
  return true;
}

bool Http1Client::ParseChunk(Exchange& exchange) {
  absl::string_view rest = input_;
  const size_t line = rest.find("\r\n");
  if (line == absl::string_view::npos) return false;
  uint32_t size = 0;
  if (!absl::SimpleHexAtoi(rest.substr(0, line), &size)) {
    return Reject("an invalid chunk size");
  }
  rest.remove_prefix(line + 2);
  if (rest.size() < size_t{size} + 2) return false;
  // The gateway's clients parse each chunk as one message.
  if (rest.substr(size, 2) != "\r\n" ||
      (size > 0 && rest.find('\n') != size - 1)) {
    return Reject("a chunk that is not one line");
  }
  absl::StrAppend(&exchange.body, rest.substr(0, size));
  input_.erase(0, line + size + 4);
  if (size == 0) Complete();
  return true;
}

bool Http1Client::Reject(absl::string_view what) {
  Fail(absl::StrCat("the server sent ", what, ": ",
                    absl::CHexEscape(input_.substr(0, 200))));
  return false;
}

void Http1Client::Complete() {
  pending_.front()->state = Exchange::State::kComplete;
  pending_.pop_front();
  --sent_;
}

}  // namespace jaco::sim::etcd_wire
