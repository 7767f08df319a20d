#include "jaco/net/http1/http_connection.h"

#include <algorithm>
#include <boost/beast/core/flat_buffer.hpp>
#include <boost/beast/http/error.hpp>
#include <boost/beast/http/field.hpp>
#include <boost/beast/http/parser.hpp>
#include <boost/beast/http/status.hpp>
#include <boost/beast/http/string_body.hpp>
#include <boost/system/error_code.hpp>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/net/http1/beast_limits.h"

namespace jaco::net {
namespace {

namespace http = boost::beast::http;
using boost::system::error_code;
using BeastRequest = http::request<http::string_body>;

constexpr unsigned kVersion11 = 11;
// The maximum number of bytes in one read.
constexpr size_t kInputSpaceBytes = 4096;
// A larger input buffer is freed between requests, because most connections are
// idle.
constexpr size_t kIdleBufferBytesMax = 16 << 10;

absl::string_view FromBeast(boost::beast::string_view text) {
  return {text.data(), text.size()};
}

boost::beast::string_view ToBeast(absl::string_view text) {
  return {text.data(), text.size()};
}

HttpRequestError MalformedRequest(absl::string_view message) {
  return {400, MakeError(ErrorCode::kParseFailed, message)};
}

// Checks the rules of RFC 9112 that Beast does not enforce.
std::optional<HttpRequestError> ValidateHeader(const BeastRequest& request) {
  const size_t hosts = request.count(http::field::host);
  if (hosts > 1 || (hosts == 0 && request.version() >= kVersion11)) {
    return MalformedRequest("a request must have exactly one Host header");
  }
  const size_t codings = request.count(http::field::transfer_encoding);
  if (codings == 0) return std::nullopt;
  if (request.version() < kVersion11) {
    return MalformedRequest("HTTP/1.0 does not support Transfer-Encoding");
  }
  const absl::string_view coding = absl::StripAsciiWhitespace(
      FromBeast(request[http::field::transfer_encoding]));
  if (codings == 1 && absl::EqualsIgnoreCase(coding, "chunked")) {
    return std::nullopt;
  }
  return HttpRequestError{
      501, MakeError(ErrorCode::kValidationFailed,
                     "the only supported Transfer-Encoding is chunked")};
}

}  // namespace

// Beast's parser, the input buffer in front of it, and the limits of both.
class HttpConnection::Parser {
 public:
  explicit Parser(Limits limits)
      : limits_(limits), buffer_(limits.header_bytes_max + kInputSpaceBytes) {
    JACO_CHECK(buffer_.max_size() <= kUnparsedBytesMax);
    Reset();
  }

  boost::beast::flat_buffer& buffer() { return buffer_; }
  const BeastRequest& request() const { return beast_->get(); }
  const http::fields& fields() const {
    if (fields_before_trailer_.has_value()) return *fields_before_trailer_;
    return request();
  }

  // Prepares for the next request, which may be in the buffer already.
  void Reset() {
    if (buffer_.size() == 0 && buffer_.capacity() > kIdleBufferBytesMax) {
      buffer_.shrink_to_fit();
    }
    beast_.emplace();
    fields_before_trailer_.reset();
    beast_->header_limit(static_cast<uint32_t>(limits_.header_bytes_max));
    LimitBody(limits_.body_bytes_max);
    header_bytes_ = 0;
    SkipEmptyLines();
  }

  void LimitBody(uint64_t bytes_max) {
    body_bytes_max_ = bytes_max;
    beast_->body_limit(bytes_max);
  }

  bool IsBodyBuffered() const {
    return beast_->is_done() ||
           beast_->content_length().value_or(~uint64_t{0}) <= buffer_.size();
  }

  bool IsContentLengthTooLarge() const {
    return beast_->content_length().value_or(0) > body_bytes_max_;
  }

  error_code ParseHeader() {
    error_code error;
    if (SkipEmptyLines()) {
      header_bytes_ += Parse(error);
    } else {
      error = http::error::need_more;
    }
    if (!error && beast_->chunked()) fields_before_trailer_.emplace(request());
    // Beast limits only the bytes that it has not consumed, so it would accept
    // any number of fields that arrive one by one. Until the header is
    // complete, all buffered bytes belong to it.
    const size_t buffered =
        error == http::error::need_more ? buffer_.size() : 0;
    if (header_bytes_ + buffered > limits_.header_bytes_max) {
      return http::error::header_limit;
    }
    return error;
  }

  error_code ParseBody() {
    if (IsContentLengthTooLarge()) return http::error::body_limit;
    beast_->eager(true);
    while (!beast_->is_done()) {
      if (buffer_.size() < BodyBytesToParseMin()) return http::error::need_more;
      error_code error;
      Parse(error);
      // A chunk's size line or the trailer does not fit into the buffer.
      if (error == http::error::need_more &&
          buffer_.size() == buffer_.max_size()) {
        return http::error::buffer_overflow;
      }
      if (error) return error;
    }
    return {};
  }

  HttpRequestError Explain(error_code error) const {
    if (error == http::error::body_limit) {
      return {413, MakeError(ErrorCode::kTooLarge,
                             absl::StrCat("the body is larger than ",
                                          body_bytes_max_, " bytes"))};
    }
    if (error == http::error::header_limit ||
        error == http::error::buffer_overflow) {
      return {431, MakeError(ErrorCode::kTooLarge,
                             absl::StrCat("the header is larger than ",
                                          limits_.header_bytes_max, " bytes"))};
    }
    return MalformedRequest(
        absl::StrCat("not an HTTP request: ", error.message()));
  }

 private:
  // Skips the empty lines that some clients send after a body (RFC 9112 section
  // 2.2). Returns false if more of them may follow.
  bool SkipEmptyLines() {
    while (!beast_->got_some()) {
      const absl::string_view begin(
          static_cast<const char*>(buffer_.data().data()),
          std::min<size_t>(buffer_.size(), 2));
      if (begin != "\r\n") return !begin.empty() && begin != "\r";
      buffer_.consume(begin.size());
      header_bytes_ += begin.size();
    }
    return true;
  }

  // Returns how much input Beast needs. Input without a zero cannot be the last
  // chunk, so it is parsed at once and a bad chunk size is reported promptly.
  size_t BodyBytesToParseMin() const {
    const absl::string_view begin(
        static_cast<const char*>(buffer_.data().data()),
        std::min(buffer_.size(), kLastChunkBytes));
    return beast_->chunked() && absl::StrContains(begin, '0') ? kLastChunkBytes
                                                              : 1;
  }

  size_t Parse(error_code& error) {
    const size_t size = beast_->put(buffer_.data(), error);
    buffer_.consume(size);
    return size;
  }

  const Limits limits_;
  boost::beast::flat_buffer buffer_;
  // Always set. Beast's parser can be reset only by constructing it again.
  std::optional<http::request_parser<http::string_body>> beast_;
  // Set for a chunked request. Beast adds trailer fields to the header, where
  // they could replace the checked credentials (RFC 9112 section 7.1.2).
  std::optional<http::fields> fields_before_trailer_;
  size_t header_bytes_ = 0;  // Consumed for the current request.
  uint64_t body_bytes_max_ = 0;
};

HttpConnection::HttpConnection(Limits limits)
    : parser_(std::make_unique<Parser>(limits)) {}

HttpConnection::~HttpConnection() = default;

// ---- Input.

absl::Span<char> HttpConnection::InputSpace() {
  boost::beast::flat_buffer& buffer = parser_->buffer();
  const auto space = buffer.prepare(
      std::min(kInputSpaceBytes, buffer.max_size() - buffer.size()));
  return {static_cast<char*>(space.data()), space.size()};
}

void HttpConnection::CommitInput(size_t size) {
  parser_->buffer().commit(size);
}

size_t HttpConnection::Feed(absl::string_view bytes) {
  const absl::Span<char> space = InputSpace();
  const size_t size = bytes.copy(space.data(), space.size());
  CommitInput(size);
  return size;
}

bool HttpConnection::has_unparsed_input() const {
  return parser_->buffer().size() > 0;
}

HttpConnection::Event HttpConnection::Poll() {
  if (state_ == State::kReadingHeader) return ReadHeader();
  if (state_ == State::kReadingBody) return ReadBody();
  return Event::kPaused;
}

HttpConnection::Event HttpConnection::ReadHeader() {
  const error_code error = parser_->ParseHeader();
  if (error == http::error::need_more) return Event::kNeedInput;
  if (error) return Fail(parser_->Explain(error));
  const BeastRequest& request = parser_->request();
  is_head_ = request.method() == http::verb::head;
  is_http10_ = request.version() < kVersion11;
  if (auto invalid = ValidateHeader(request)) return Fail(*std::move(invalid));
  state_ = State::kHeaderRead;
  return Event::kHeader;
}

HttpConnection::Event HttpConnection::ReadBody() {
  const error_code error = parser_->ParseBody();
  if (error == http::error::need_more) return Event::kNeedInput;
  if (error) return Fail(parser_->Explain(error));
  if (!parser_->request().keep_alive()) CloseAfterResponse();
  state_ = State::kRequestRead;
  return Event::kRequest;
}

HttpConnection::Event HttpConnection::Fail(HttpRequestError error) {
  error_ = std::move(error);
  state_ = State::kFailed;
  return Event::kError;
}

// ---- The current request.

absl::string_view HttpConnection::method() const {
  return FromBeast(parser_->request().method_string());
}

// See RFC 9112 section 3.2.2.
absl::string_view HttpConnection::target() const {
  const absl::string_view sent = FromBeast(parser_->request().target());
  for (const absl::string_view scheme : {"http://", "https://"}) {
    if (!absl::StartsWithIgnoreCase(sent, scheme)) continue;
    const size_t path = sent.find_first_of("/?", scheme.size());
    return path == absl::string_view::npos ? "/" : sent.substr(path);
  }
  return sent;
}

absl::string_view HttpConnection::field(absl::string_view name) const {
  return FromBeast(parser_->fields()[ToBeast(name)]);
}

bool HttpConnection::has_field(absl::string_view name) const {
  return parser_->fields().count(ToBeast(name)) > 0;
}

absl::string_view HttpConnection::body() const {
  return parser_->request().body();
}

const HttpRequestError& HttpConnection::error() const {
  JACO_CHECK(!error_.status.ok());
  return error_;
}

bool HttpConnection::IsBodyBuffered() const {
  JACO_CHECK(state_ == State::kHeaderRead || state_ == State::kReadingBody);
  return parser_->IsBodyBuffered();
}

void HttpConnection::AcceptBody(uint64_t bytes_max) {
  JACO_CHECK(state_ == State::kHeaderRead);
  parser_->LimitBody(bytes_max);
  state_ = State::kReadingBody;
}

bool HttpConnection::SendContinue() {
  JACO_CHECK(state_ == State::kReadingBody);
  // An HTTP/1.0 client would mistake "100 Continue" for the final response (RFC
  // 9110 section 10.1.1).
  if (is_http10_ || parser_->IsContentLengthTooLarge() ||
      !absl::EqualsIgnoreCase(field("Expect"), "100-continue")) {
    return false;
  }
  OutputTail()->append("HTTP/1.1 100 Continue\r\n\r\n");
  return true;
}

// ---- The response.

void HttpConnection::Respond(int status, absl::Span<const HttpField> fields,
                             std::string body) {
  AppendHeader(status, fields);
  // HEAD gets the length of the omitted body (RFC 9110 section 9.3.2).
  absl::StrAppend(OutputTail(), "Content-Length: ", body.size(), "\r\n\r\n");
  if (!is_head_) output_.body = std::move(body);
  state_ = State::kResponded;
}

void HttpConnection::BeginStream(int status,
                                 absl::Span<const HttpField> fields) {
  if (is_http10_) CloseAfterResponse();
  AppendHeader(status, fields);
  OutputTail()->append(is_http10_ ? "\r\n"
                                  : "Transfer-Encoding: chunked\r\n\r\n");
  state_ = State::kStreaming;
}

void HttpConnection::SendChunk(absl::string_view bytes) {
  JACO_CHECK(streaming());
  // An empty chunk would end the body.
  if (is_head_ || bytes.empty()) return;
  if (is_http10_) {
    absl::StrAppend(OutputTail(), bytes);
  } else {
    absl::StrAppend(OutputTail(), absl::Hex(bytes.size()), "\r\n", bytes,
                    "\r\n");
  }
}

void HttpConnection::EndStream() {
  JACO_CHECK(streaming());
  if (!is_head_ && !is_http10_) OutputTail()->append("0\r\n\r\n");
  state_ = State::kResponded;
}

void HttpConnection::AppendHeader(int status,
                                  absl::Span<const HttpField> fields) {
  constexpr size_t kTypicalHeaderBytes = 320;
  JACO_CHECK(!streaming() && state_ != State::kResponded && !closed());
  if (state_ != State::kRequestRead) CloseAfterResponse();
  std::string* const out = OutputTail();
  if (out->empty()) out->reserve(kTypicalHeaderBytes);
  const auto reason = http::obsolete_reason(static_cast<http::status>(status));
  absl::StrAppend(out, "HTTP/1.1 ", status, " ", FromBeast(reason), "\r\n");
  for (const auto& [name, value] : fields) {
    absl::StrAppend(out, name, ": ", value, "\r\n");
  }
  if (!keep_alive_) {
    out->append("Connection: close\r\n");
  } else if (is_http10_) {
    // Without this field, an HTTP/1.0 client waits for the connection to close.
    out->append("Connection: keep-alive\r\n");
  }
}

std::string* HttpConnection::OutputTail() {
  if (!output_.body.empty()) output_.front += std::exchange(output_.body, {});
  return &output_.front;
}

HttpOutput HttpConnection::TakeOutput() { return std::exchange(output_, {}); }

// ---- Keep-alive.

void HttpConnection::NextRequest() {
  JACO_CHECK(state_ == State::kResponded);
  if (!keep_alive_) parser_->buffer().clear();
  parser_->Reset();
  is_head_ = false;
  is_http10_ = false;
  state_ = keep_alive_ ? State::kReadingHeader : State::kClosed;
}

void HttpConnection::CloseWhenIdle() {
  CloseAfterResponse();
  if (state_ == State::kReadingHeader && !has_unparsed_input()) {
    state_ = State::kClosed;
  }
}

}  // namespace jaco::net
