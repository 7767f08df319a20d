// The server side of one HTTP/1.1 connection, as a state machine without
// sockets, clocks or callbacks. The API server and etcd's JSON gateway use it.

#ifndef JACO_NET_HTTP1_HTTP_CONNECTION_H_
#define JACO_NET_HTTP1_HTTP_CONNECTION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace jaco::net {

struct HttpField {
  absl::string_view name;
  absl::string_view value;
};

// Why a request is malformed or too large.
struct HttpRequestError {
  int http_status = 0;  // 400, 413, 431 or 501
  absl::Status status;
};

// Bytes to send: first `front`, then `body`. The last response body is kept
// separate so that it is not copied.
struct HttpOutput {
  size_t size() const { return front.size() + body.size(); }

  std::string front;
  std::string body;
};

// Serves one request at a time; pipelined requests wait in the input buffer.
// The caller moves the bytes, enforces timeouts, and does this for each
// request:
//
//   1. Supply input until Poll returns kHeader.
//   2. Call AcceptBody, and supply input until Poll returns kRequest.
//   3. Call Respond, or BeginStream, SendChunk and EndStream.
//   4. Call NextRequest.
//
// The caller may skip to step 3 at any time, and must do so after kError. The
// connection then closes after the response, because the start of the next
// request is unknown.
class HttpConnection {
 public:
  struct Limits {
    size_t header_bytes_max = 0;  // At most 28 KiB.
    // A larger Content-Length is an error even before AcceptBody.
    uint64_t body_bytes_max = 0;
  };

  enum class Event {
    kNeedInput,  // The request is incomplete, and the input buffer has space.
    kHeader,     // The header is complete and valid.
    kRequest,    // The body is complete too.
    kError,      // See error().
    kPaused,  // The connection waits for the caller's next step or is closed.
  };

  explicit HttpConnection(Limits limits);
  ~HttpConnection();
  HttpConnection(const HttpConnection&) = delete;
  HttpConnection& operator=(const HttpConnection&) = delete;

  // ---- Input.

  // Returns space to read into, which is empty if the buffer is full. Only
  // the other input functions and NextRequest invalidate the space.
  absl::Span<char> InputSpace();
  // Adds the first `size` bytes of that space to the input.
  void CommitInput(size_t size);
  // Copies a prefix of `bytes` to the input, and returns the prefix's length.
  size_t Feed(absl::string_view bytes);
  // Parses the input up to the next event.
  Event Poll();
  bool has_unparsed_input() const;

  // ---- The current request. Views are valid until NextRequest.

  absl::string_view method() const;
  // Returns the path and query, also if the client sent an absolute URL.
  absl::string_view target() const;
  // Returns the first value of a header field, or an empty string.
  absl::string_view field(absl::string_view name) const;
  bool has_field(absl::string_view name) const;
  // Returns the body, which is incomplete before kRequest.
  absl::string_view body() const;
  // Requires that Poll has returned kError.
  const HttpRequestError& error() const;

  // Returns true if the body is known to need no more input.
  bool IsBodyBuffered() const;
  // Lets Poll parse a body of up to `bytes_max` bytes. Requires kHeader.
  void AcceptBody(uint64_t bytes_max);
  // Sends "100 Continue" if the client has asked for it and the announced body
  // is within the limit. Returns true if so. Requires AcceptBody.
  bool SendContinue();

  // ---- The response. The connection adds the Connection, Content-Length and
  // Transfer-Encoding fields, and omits the body for HEAD.

  void Respond(int status, absl::Span<const HttpField> fields,
               std::string body);
  // Starts a body of unknown length. HTTP/1.0 has no chunks, so there the
  // connection closes to end the body.
  void BeginStream(int status, absl::Span<const HttpField> fields);
  // Sends `bytes` as one chunk. Does nothing if they are empty.
  void SendChunk(absl::string_view bytes);
  void EndStream();
  bool streaming() const { return state_ == State::kStreaming; }

  size_t output_bytes() const { return output_.size(); }
  HttpOutput TakeOutput();

  // ---- Keep-alive.

  // Releases the request after its response. Either waits for another request
  // or becomes closed().
  void NextRequest();
  // Makes the current request the last one, even if it has not arrived yet.
  void CloseAfterResponse() { keep_alive_ = false; }
  // Like CloseAfterResponse, but closes at once if no header is complete and no
  // input waits to be parsed.
  void CloseWhenIdle();
  // Returns true if the caller should send the remaining output and disconnect.
  bool closed() const { return state_ == State::kClosed; }

 private:
  enum class State {
    kReadingHeader,
    kHeaderRead,
    kReadingBody,
    kRequestRead,
    kFailed,
    kStreaming,
    kResponded,
    kClosed,
  };
  // Keeps Beast out of this header.
  class Parser;

  Event ReadHeader();
  Event ReadBody();
  Event Fail(HttpRequestError error);
  // Appends a header up to, but not including, the field that frames the body.
  void AppendHeader(int status, absl::Span<const HttpField> fields);
  // Returns the string to which further output must be appended.
  std::string* OutputTail();

  const std::unique_ptr<Parser> parser_;
  HttpOutput output_;
  HttpRequestError error_;
  State state_ = State::kReadingHeader;
  bool keep_alive_ = true;  // Once false, it stays false.
  // Both are false until the header of the current request is complete.
  bool is_head_ = false;
  bool is_http10_ = false;
};

}  // namespace jaco::net

#endif  // JACO_NET_HTTP1_HTTP_CONNECTION_H_
