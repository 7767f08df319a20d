#include "jaco/sim/cluster/world/etcd/http2_client.h"

#include <nghttp2/nghttp2.h>

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/sim/cluster/world/etcd/random_messages.h"

namespace jaco::sim::etcd_wire {

Http2Options Http2Options::Draw(Prng& prng) {
  Http2Options options;
  options.stream_window = Pick(prng, {3, 64, 300, 65'535});
  options.connection_window = Pick(prng, {200, 65'535, 1 << 20});
  options.is_irregular = prng.Chance(1, 2);
  return options;
}

struct Http2Client::Callbacks {
  static Http2Client& Self(void* client) {
    return *static_cast<Http2Client*>(client);
  }
  static OpenStream* Find(void* client, int32_t id) {
    const auto found = Self(client).streams_.find(id);
    return found == Self(client).streams_.end() ? nullptr : &found->second;
  }
  static std::string Text(const uint8_t* bytes, size_t size) {
    return {reinterpret_cast<const char*>(bytes), size};
  }

  static int OnField(nghttp2_session* /*session*/, const nghttp2_frame* frame,
                     const uint8_t* name, size_t name_size,
                     const uint8_t* value, size_t value_size, uint8_t /*flags*/,
                     void* client) {
    const OpenStream* stream = Find(client, frame->hd.stream_id);
    if (stream == nullptr) return 0;
    Exchange& exchange = *stream->exchange;
    if (name[0] != ':') {
      exchange.response_fields[Text(name, name_size)] = Text(value, value_size);
    } else if (!absl::SimpleAtoi(Text(value, value_size), &exchange.status)) {
      return NGHTTP2_ERR_CALLBACK_FAILURE;
    }
    return 0;
  }

  static int OnData(nghttp2_session* /*session*/, uint8_t /*flags*/, int32_t id,
                    const uint8_t* bytes, size_t size, void* client) {
    if (const OpenStream* stream = Find(client, id)) {
      stream->exchange->body.append(reinterpret_cast<const char*>(bytes), size);
      ++stream->exchange->progress;
    }
    return 0;
  }

  static int OnFrame(nghttp2_session* /*session*/, const nghttp2_frame* frame,
                     void* client) {
    const nghttp2_frame_hd& header = frame->hd;
    if (header.type == NGHTTP2_GOAWAY) {
      Self(client).go_aways_.push_back(frame->goaway.error_code);
    } else if (header.type == NGHTTP2_PING) {
      if ((header.flags & NGHTTP2_FLAG_ACK) != 0) {
        --Self(client).unanswered_pings_;
      }
    } else if (OpenStream* stream = Find(client, header.stream_id)) {
      stream->has_response_ended |=
          (header.flags & NGHTTP2_FLAG_END_STREAM) != 0;
    }
    return 0;
  }

  static int OnClose(nghttp2_session* /*session*/, int32_t id, uint32_t code,
                     void* client) {
    if (const OpenStream* stream = Find(client, id)) {
      stream->exchange->reset_code = code;
      stream->exchange->state =
          stream->has_response_ended && code == NGHTTP2_NO_ERROR
              ? Exchange::State::kComplete
              : Exchange::State::kReset;
      Self(client).streams_.erase(id);
    }
    return 0;
  }

  static int OnNotSent(nghttp2_session* session, const nghttp2_frame* frame,
                       int /*error*/, void* client) {
    if (frame->hd.type != NGHTTP2_HEADERS) return 0;
    return OnClose(session, frame->hd.stream_id, NGHTTP2_REFUSED_STREAM,
                   client);
  }

  static ssize_t ReadRequest(nghttp2_session* /*session*/, int32_t id,
                             uint8_t* out, size_t size, uint32_t* flags,
                             nghttp2_data_source* /*source*/, void* client) {
    Http2Client& self = Self(client);
    OpenStream& stream = self.streams_.at(id);
    Exchange& exchange = *stream.exchange;
    const bool is_short = self.options_.is_irregular && self.prng_.Chance(1, 3);
    if (is_short) size = std::min<size_t>(size, self.prng_.Between(1, 8));
    size = exchange.request.copy(reinterpret_cast<char*>(out), size,
                                 exchange.request_bytes_sent);
    exchange.request_bytes_sent += size;
    if (size == 0 && !exchange.is_request_complete) {
      stream.is_deferred = true;
      return NGHTTP2_ERR_DEFERRED;
    }
    // After a short frame, END_STREAM comes in an empty frame of its own.
    if (size == 0 || (!is_short && exchange.is_request_complete &&
                      exchange.request_bytes_sent == exchange.request.size())) {
      *flags |= NGHTTP2_DATA_FLAG_EOF;
    }
    return static_cast<ssize_t>(size);
  }
};

Http2Client::Http2Client(EventQueue& queue, Findings& findings,
                         std::unique_ptr<SimStream> stream,
                         Http2Options options, Prng prng)
    : WireClient(queue, findings, std::move(stream)),
      options_(options),
      prng_(prng) {
  nghttp2_session_callbacks* all = nullptr;
  JACO_CHECK(nghttp2_session_callbacks_new(&all) == 0);
  nghttp2_session_callbacks_set_on_header_callback(all, Callbacks::OnField);
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(all,
                                                            Callbacks::OnData);
  nghttp2_session_callbacks_set_on_frame_recv_callback(all, Callbacks::OnFrame);
  nghttp2_session_callbacks_set_on_stream_close_callback(all,
                                                         Callbacks::OnClose);
  nghttp2_session_callbacks_set_on_frame_not_send_callback(
      all, Callbacks::OnNotSent);
  nghttp2_option* option = nullptr;
  JACO_CHECK(nghttp2_option_new(&option) == 0);
  nghttp2_option_set_no_auto_window_update(option, 1);
  nghttp2_option_set_max_send_header_block_length(option, 1 << 20);
  // gRPC does not escape the spaces at the ends of a status message.
  nghttp2_option_set_no_rfc9113_leading_and_trailing_ws_validation(option, 1);
  JACO_CHECK(nghttp2_session_client_new2(&session_, all, this, option) == 0);
  nghttp2_option_del(option);
  nghttp2_session_callbacks_del(all);
  const nghttp2_settings_entry window = {
      NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE,
      static_cast<uint32_t>(options.stream_window)};
  nghttp2_submit_settings(session_, NGHTTP2_FLAG_NONE, &window, 1);
}

Http2Client::~Http2Client() { nghttp2_session_del(session_); }

void Http2Client::Ping() {
  ++unanswered_pings_;
  nghttp2_submit_ping(session_, NGHTTP2_FLAG_NONE, nullptr);
  Update();
}

void Http2Client::GoAway() {
  nghttp2_submit_goaway(session_, NGHTTP2_FLAG_NONE, 0, NGHTTP2_NO_ERROR,
                        nullptr, 0);
  Update();
}

void Http2Client::Add(std::shared_ptr<Exchange> exchange) {
  std::vector<nghttp2_nv> fields;
  fields.reserve(exchange->fields.size() + 4);
  const auto add = [&fields](absl::string_view name, absl::string_view value) {
    // nghttp2 copies both, and converts its copy of the name to lower case.
    const auto bytes = [](absl::string_view text) {
      return reinterpret_cast<uint8_t*>(const_cast<char*>(text.data()));
    };
    fields.push_back({bytes(name), bytes(value), name.size(), value.size(),
                      NGHTTP2_NV_FLAG_NONE});
  };
  add(":method", exchange->method);
  add(":scheme", "http");
  add(":path", exchange->target);
  add(":authority", exchange->host);
  for (const auto& [name, value] : exchange->fields) add(name, value);
  const nghttp2_data_provider body = {.read_callback = Callbacks::ReadRequest};
  const bool has_body =
      !exchange->request.empty() || !exchange->is_request_complete;
  const int32_t id =
      nghttp2_submit_request(session_, nullptr, fields.data(), fields.size(),
                             has_body ? &body : nullptr, nullptr);
  JACO_CHECK(id > 0);
  streams_[id].exchange = std::move(exchange);
  if (options_.is_irregular && prng_.Chance(1, 8)) Ping();
}

void Http2Client::Replenish(int32_t id, int32_t window) {
  const int32_t left =
      id == 0 ? nghttp2_session_get_local_window_size(session_)
              : nghttp2_session_get_stream_local_window_size(session_, id);
  if (left > window / 2) return;
  nghttp2_submit_window_update(session_, NGHTTP2_FLAG_NONE, id, window - left);
}

void Http2Client::Produce(std::string* out) {
  int32_t connection_window = options_.connection_window;
  for (auto& [id, stream] : streams_) {
    const Exchange& exchange = *stream.exchange;
    if (exchange.is_cancelled) {
      if (std::exchange(stream.is_reset, true)) continue;
      nghttp2_submit_rst_stream(session_, NGHTTP2_FLAG_NONE, id,
                                NGHTTP2_CANCEL);
      continue;
    }
    const bool has_more = exchange.is_request_complete ||
                          exchange.request_bytes_sent < exchange.request.size();
    if (has_more && std::exchange(stream.is_deferred, false)) {
      nghttp2_session_resume_data(session_, id);
    }
    if (!exchange.reads || exchange.status == 0) continue;
    const auto window = static_cast<int32_t>(exchange.body.size() + 64);
    Replenish(id, std::max(options_.stream_window, window));
    connection_window = std::max(connection_window, window);
  }
  Replenish(0, connection_window);
  const uint8_t* frame = nullptr;
  while (const ssize_t size = nghttp2_session_mem_send(session_, &frame)) {
    JACO_CHECK(size > 0);
    out->append(reinterpret_cast<const char*>(frame),
                static_cast<size_t>(size));
  }
}

void Http2Client::Consume(absl::string_view bytes) {
  const ssize_t result = nghttp2_session_mem_recv(
      session_, reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
  if (result >= 0) return;
  Fail(absl::StrCat("the server sent invalid HTTP/2: ",
                    nghttp2_strerror(static_cast<int>(result))));
}

}  // namespace jaco::sim::etcd_wire
