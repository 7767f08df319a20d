#include "jaco/net/http1/websocket/websocket_codec.h"

#include <openssl/sha.h>
#include <wslay/wslay.h>

#include <deque>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/unicode.h"

namespace jaco::net {

std::string WebSocketAccept(absl::string_view key) {
  const std::string text =
      absl::StrCat(key, "258EAFA5-E914-47DA-95CA-C5AB0DC85B11");
  std::string digest(SHA_DIGEST_LENGTH, '\0');
  SHA1(reinterpret_cast<const uint8_t*>(text.data()), text.size(),
       reinterpret_cast<uint8_t*>(digest.data()));
  return absl::Base64Escape(digest);
}

struct WebSocketCodec::State {
  static ssize_t Read(wslay_event_context_ptr context, uint8_t* bytes,
                      size_t size, int /*flags*/, void* state) {
    absl::string_view& input = static_cast<State*>(state)->input;
    if (input.empty()) {
      wslay_event_set_error(context, WSLAY_ERR_WOULDBLOCK);
      return -1;
    }
    size = input.copy(reinterpret_cast<char*>(bytes), size);
    input.remove_prefix(size);
    return static_cast<ssize_t>(size);
  }

  static ssize_t Write(wslay_event_context_ptr /*context*/,
                       const uint8_t* bytes, size_t size, int /*flags*/,
                       void* state) {
    static_cast<State*>(state)->output.append(
        reinterpret_cast<const char*>(bytes), size);
    return static_cast<ssize_t>(size);
  }

  static int Mask(wslay_event_context_ptr /*context*/, uint8_t* bytes,
                  size_t size, void* state) {
    static_cast<State*>(state)->masks(bytes, size);
    return 0;
  }

  // wslay allocates for each fragment, and limits only their total size.
  static void OnFrame(wslay_event_context_ptr context,
                      const wslay_event_on_frame_recv_start_arg* frame,
                      void* state) {
    constexpr int kFragmentsMax = 4096;
    if (wslay_is_ctrl_frame(frame->opcode)) return;
    int& fragments = static_cast<State*>(state)->fragments;
    fragments = frame->fin != 0 ? 0 : fragments + 1;
    if (fragments < kFragmentsMax) return;
    wslay_event_queue_close(context, WSLAY_CODE_MESSAGE_TOO_BIG, nullptr, 0);
    wslay_event_shutdown_read(context);
  }

  static void OnMessage(wslay_event_context_ptr /*context*/,
                        const wslay_event_on_msg_recv_arg* message,
                        void* state) {
    if (wslay_is_ctrl_frame(message->opcode)) return;
    static_cast<State*>(state)->messages.emplace_back(
        message->msg, message->msg + message->msg_length);
  }

  void Queue(uint8_t opcode, absl::string_view data) const {
    const wslay_event_msg message = {
        opcode, reinterpret_cast<const uint8_t*>(data.data()), data.size()};
    wslay_event_queue_msg(context, &message);
    wslay_event_send(context);
  }

  wslay_event_context_ptr context = nullptr;
  Random masks = nullptr;
  absl::string_view input;
  std::string output;
  std::deque<std::string> messages;
  int fragments = 0;  // Of the unfinished message.
};

WebSocketCodec::WebSocketCodec(Random masks)
    : state_(std::make_unique<State>()) {
  static constexpr wslay_event_callbacks kCallbacks = {
      .recv_callback = State::Read,
      .send_callback = State::Write,
      .genmask_callback = State::Mask,
      .on_frame_recv_start_callback = State::OnFrame,
      .on_msg_recv_callback = State::OnMessage};
  state_->masks = masks;
  const auto init = masks == nullptr ? wslay_event_context_server_init
                                     : wslay_event_context_client_init;
  const int error = init(&state_->context, &kCallbacks, state_.get());
  JACO_CHECK(error == 0);
  wslay_event_config_set_max_recv_msg_length(state_->context, kMessageBytesMax);
}

WebSocketCodec::~WebSocketCodec() { wslay_event_context_free(state_->context); }

void WebSocketCodec::Feed(absl::string_view bytes) {
  state_->input = bytes;
  // wslay may return in the middle of a frame's header although input is left.
  while (!state_->input.empty() && !input_ended()) {
    if (wslay_event_recv(state_->context) != 0)
      wslay_event_shutdown_read(state_->context);
  }
  state_->input = {};
  wslay_event_send(state_->context);
}

std::optional<std::string> WebSocketCodec::TakeMessage() {
  if (state_->messages.empty()) return std::nullopt;
  std::string message = std::move(state_->messages.front());
  state_->messages.pop_front();
  return message;
}

bool WebSocketCodec::input_ended() const {
  return wslay_event_want_read(state_->context) == 0;
}

void WebSocketCodec::Send(absl::string_view text) {
  state_->Queue(WSLAY_TEXT_FRAME, text);
}

void WebSocketCodec::Ping() { state_->Queue(WSLAY_PING, ""); }

void WebSocketCodec::Close(absl::string_view failure) {
  constexpr size_t kReasonBytesMax = 123;
  absl::string_view reason = failure.substr(0, kReasonBytesMax);
  while (!IsUtf8(reason)) reason.remove_suffix(1);
  wslay_event_queue_close(state_->context,
                          failure.empty() ? WSLAY_CODE_NORMAL_CLOSURE
                                          : WSLAY_CODE_INTERNAL_SERVER_ERROR,
                          reinterpret_cast<const uint8_t*>(reason.data()),
                          reason.size());
  wslay_event_send(state_->context);
}

size_t WebSocketCodec::output_bytes() const { return state_->output.size(); }

std::string WebSocketCodec::TakeOutput() {
  return std::exchange(state_->output, {});
}

}  // namespace jaco::net
