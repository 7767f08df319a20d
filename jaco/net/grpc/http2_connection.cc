#include "jaco/net/grpc/http2_connection.h"

#include <nghttp2/nghttp2.h>

#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"

namespace jaco::net {
namespace {

struct DeleteOption {
  void operator()(nghttp2_option* option) const { nghttp2_option_del(option); }
};

std::unique_ptr<nghttp2_option, DeleteOption> Options() {
  nghttp2_option* option = nullptr;
  JACO_CHECK(nghttp2_option_new(&option) == 0);
  // Some clients send an invalid :authority, "#initially=[...]", for which
  // nghttp2 would reset the stream. GrpcRequestHeaders validates the headers
  // instead.
  nghttp2_option_set_no_http_messaging(option, 1);
  // By default nghttp2 keeps closed streams for prioritization, up to the
  // stream limit, so memory would grow with every call.
  nghttp2_option_set_no_closed_streams(option, 1);
  nghttp2_option_set_no_auto_window_update(option, 1);
  nghttp2_option_set_max_outbound_ack(option, kHttp2AcksMax);
  // Disable the reset rate limit. Every cancelled call is a reset, and clients
  // may cancel many at once. The limit would also read a clock.
  constexpr uint64_t kNever = uint64_t{1} << 62;
  nghttp2_option_set_stream_reset_rate_limit(option, kNever, kNever);
  return std::unique_ptr<nghttp2_option, DeleteOption>(option);
}

void SubmitSettings(nghttp2_session* session, uint32_t streams_max) {
  // Do not send SETTINGS_NO_RFC7540_PRIORITIES, because nghttp2 would then
  // serve streams sequentially instead of interleaving them.
  const nghttp2_settings_entry settings[] = {
      {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, streams_max},
      {NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, kHttp2StreamWindowBytes},
      {NGHTTP2_SETTINGS_MAX_HEADER_LIST_SIZE, kHttp2HeaderBytesMax},
  };
  JACO_CHECK(nghttp2_submit_settings(session, NGHTTP2_FLAG_NONE, settings,
                                     std::size(settings)) == 0);
  // The connection window cannot be set with SETTINGS.
  JACO_CHECK(nghttp2_session_set_local_window_size(
                 session, NGHTTP2_FLAG_NONE, 0, kHttp2ConnectionWindowBytes) ==
             0);
}

}  // namespace

void Http2Connection::DeleteCallbacks::operator()(
    nghttp2_session_callbacks* callbacks) const {
  nghttp2_session_callbacks_del(callbacks);
}

Http2Connection::Callbacks Http2Connection::NewCallbacks() {
  nghttp2_session_callbacks* callbacks = nullptr;
  JACO_CHECK(nghttp2_session_callbacks_new(&callbacks) == 0);
  return Callbacks(callbacks);
}

Http2Connection::Http2Connection(Side side, const Callbacks& callbacks,
                                 void* owner, uint32_t streams_max) {
  const auto options = Options();
  const auto create = side == Side::kServer ? nghttp2_session_server_new2
                                            : nghttp2_session_client_new2;
  JACO_CHECK(create(&session_, callbacks.get(), owner, options.get()) == 0);
  SubmitSettings(session_, streams_max);
  if (side == Side::kServer) filter_.emplace();
}

Http2Connection::~Http2Connection() { nghttp2_session_del(session_); }

absl::Status Http2Connection::Feed(absl::string_view bytes) {
  if (failed_)
    return absl::FailedPreconditionError(
        "the HTTP/2 connection has already failed");
  ssize_t result = 0;
  while (result >= 0 && !bytes.empty()) {
    const absl::string_view part =
        filter_.has_value() ? filter_->Next(bytes) : std::exchange(bytes, {});
    if (part.empty()) continue;
    result = nghttp2_session_mem_recv(
        session_, reinterpret_cast<const uint8_t*>(part.data()), part.size());
  }
  if (result >= 0) return absl::OkStatus();
  failed_ = true;
  return absl::InvalidArgumentError(
      absl::StrCat("HTTP/2: ", nghttp2_strerror(static_cast<int>(result))));
}

void Http2Connection::Drain(size_t limit, std::string* out) {
  while (!failed_ && out->size() < limit) {
    const uint8_t* frame = nullptr;
    const ssize_t size = nghttp2_session_mem_send(session_, &frame);
    if (size == 0) return;
    if (size < 0) {
      failed_ = true;
      return;
    }
    out->append(reinterpret_cast<const char*>(frame),
                static_cast<size_t>(size));
  }
}

bool Http2Connection::wants_to_send() const {
  return !failed_ && nghttp2_session_want_write(session_) != 0;
}

bool Http2Connection::done() const {
  return failed_ || (nghttp2_session_want_read(session_) == 0 &&
                     nghttp2_session_want_write(session_) == 0);
}

void Http2Connection::Shutdown() {
  if (failed_) return;
  const int32_t last = nghttp2_session_get_last_proc_stream_id(session_);
  JACO_CHECK(nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE, last,
                                   NGHTTP2_NO_ERROR, nullptr, 0) == 0);
}

}  // namespace jaco::net
