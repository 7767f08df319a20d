#include "jaco/net/grpc/grpc_client_session.h"

#include <nghttp2/nghttp2.h>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/net/grpc/grpc_message.h"
#include "jaco/net/grpc/grpc_status.h"
#include "jaco/net/grpc/grpc_timeout.h"
#include "jaco/net/grpc/http2_fields.h"

namespace jaco::net {
namespace {

// etcd does not limit responses, and its own client accepts this size.
constexpr size_t kAnswerBytesMax = INT32_MAX;
// For the headers and the trailers together.
constexpr size_t kResponseFieldBytesMax = 2 * kHttp2HeaderBytesMax;

absl::string_view ValueOf(const GrpcMetadata& fields, absl::string_view name) {
  for (const auto& field : fields) {
    if (field.first == name) return field.second;
  }
  return "";
}

}  // namespace

struct GrpcClientSession::Stream {
  int32_t id = 0;
  GrpcMessageReader reader{kAnswerBytesMax};
  GrpcMetadata fields;
  size_t field_bytes = 0;  // As SETTINGS_MAX_HEADER_LIST_SIZE counts them.
  GrpcOutbox outbox;
  bool half_closed = false;
  bool paused = false;
  absl::Status invalid;  // Set if the response is not gRPC.
};

struct GrpcClientSession::Callbacks {
  static GrpcClientSession* Self(void* owner) {
    return static_cast<GrpcClientSession*>(owner);
  }

  static int OnHeader(nghttp2_session* /*session*/, const nghttp2_frame* frame,
                      const uint8_t* name, size_t name_size,
                      const uint8_t* value, size_t value_size,
                      uint8_t /*flags*/, void* owner) {
    Stream* stream = Self(owner)->Find(frame->hd.stream_id);
    if (stream == nullptr) return 0;
    stream->field_bytes += name_size + value_size + kFieldBytes;
    if (stream->field_bytes > kResponseFieldBytesMax) {
      stream->invalid = absl::ResourceExhaustedError(
          "the headers of the response are too large");
      return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    }
    stream->fields.emplace_back(BytesText(name, name_size),
                                BytesText(value, value_size));
    return 0;
  }

  static int OnDataChunk(nghttp2_session* session, uint8_t /*flags*/,
                         int32_t id, const uint8_t* data, size_t size,
                         void* owner) {
    nghttp2_session_consume_connection(session, size);
    if (Self(owner)->reads_) nghttp2_session_consume_stream(session, id, size);
    Stream* stream = Self(owner)->Find(id);
    if (stream != nullptr) {
      Self(owner)->OnData(stream, BytesText(data, size));
    }
    return 0;
  }

  static int OnStreamClose(nghttp2_session* /*session*/, int32_t id,
                           uint32_t error, void* owner) {
    Stream* stream = Self(owner)->Find(id);
    if (stream != nullptr) Self(owner)->OnClose(stream, error);
    return 0;
  }

  static ssize_t ReadData(nghttp2_session* /*session*/, int32_t id,
                          uint8_t* out, size_t size, uint32_t* flags,
                          nghttp2_data_source* /*source*/, void* owner) {
    Stream* stream = Self(owner)->Find(id);
    if (stream == nullptr) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
    const size_t read = stream->outbox.Read(reinterpret_cast<char*>(out), size);
    if (stream->outbox.empty() && stream->half_closed) {
      *flags |= NGHTTP2_DATA_FLAG_EOF;
    } else if (read == 0) {
      stream->paused = true;
      return NGHTTP2_ERR_DEFERRED;
    }
    return static_cast<ssize_t>(read);
  }

  static Http2Connection::Callbacks Make() {
    auto callbacks = Http2Connection::NewCallbacks();
    nghttp2_session_callbacks* all = callbacks.get();
    nghttp2_session_callbacks_set_on_header_callback(all, OnHeader);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(all, OnDataChunk);
    nghttp2_session_callbacks_set_on_stream_close_callback(all, OnStreamClose);
    return callbacks;
  }
};

// `streams_max` is 0 because a server opens no streams.
GrpcClientSession::GrpcClientSession()
    : http2_(Http2Connection::Side::kClient, Callbacks::Make(), this,
             /*streams_max=*/0) {}

GrpcClientSession::~GrpcClientSession() = default;

GrpcClientSession::Stream* GrpcClientSession::Find(int32_t stream) {
  const auto found = streams_.find(stream);
  return found == streams_.end() ? nullptr : &found->second;
}

void GrpcClientSession::OnData(Stream* stream, absl::string_view piece) {
  while (stream->invalid.ok()) {
    auto message = stream->reader.Next(&piece);
    stream->invalid = message.status();
    if (!message.ok()) return Cancel(stream->id);
    if (!message->has_value()) return;
    events_.push_back({.kind = GrpcClientEvent::Kind::kMessage,
                       .stream = stream->id,
                       .message = *std::move(*message)});
  }
}

void GrpcClientSession::OnClose(Stream* stream, uint32_t error) {
  GrpcClientEvent end;
  end.kind = GrpcClientEvent::Kind::kEnd;
  end.stream = stream->id;
  const absl::string_view code = ValueOf(stream->fields, "grpc-status");
  if (error != NGHTTP2_NO_ERROR) end.reset = error;
  if (code.empty() && stream->field_bytes <= kResponseFieldBytesMax) {
    end.status = absl::UnknownError(
        absl::StrCat("HTTP status \"", ValueOf(stream->fields, ":status"),
                     "\", error ", error, ", no grpc-status"));
  } else if (!stream->invalid.ok()) {
    end.status = stream->invalid;
  } else {
    end.status = MakeGrpcStatus(code, ValueOf(stream->fields, "grpc-message"));
  }
  end.fields = std::move(stream->fields);
  events_.push_back(std::move(end));
  streams_.erase(stream->id);
}

int32_t GrpcClientSession::BeginWith(const GrpcMetadata& fields) {
  std::vector<nghttp2_nv> all;
  all.reserve(fields.size());
  for (const auto& field : fields) {
    all.push_back(Field(field.first, field.second));
  }
  const nghttp2_data_provider provider = {.read_callback = Callbacks::ReadData};
  const int32_t id = nghttp2_submit_request(
      http2_.session(), nullptr, all.data(), all.size(), &provider, nullptr);
  JACO_CHECK_MSG(id > 0, nghttp2_strerror(id));
  streams_[id].id = id;
  return id;
}

int32_t GrpcClientSession::Begin(absl::string_view path,
                                 const GrpcMetadata& metadata,
                                 std::optional<Duration> timeout) {
  GrpcMetadata fields = {
      {":method", "POST"}, {":scheme", "http"},
      {":path", ""},       {":authority", "localhost"},
      {"te", "trailers"},  {"content-type", "application/grpc"},
  };
  fields[2].second = std::string(path);
  if (timeout.has_value()) {
    fields.emplace_back("grpc-timeout", FormatGrpcTimeout(*timeout));
  }
  fields.insert(fields.end(), metadata.begin(), metadata.end());
  return BeginWith(fields);
}

int32_t GrpcClientSession::Call(absl::string_view path, std::string request) {
  const int32_t stream = Begin(path);
  Send(stream, std::move(request));
  HalfClose(stream);
  return stream;
}

void GrpcClientSession::Resume(Stream* stream) {
  if (std::exchange(stream->paused, false)) {
    nghttp2_session_resume_data(http2_.session(), stream->id);
  }
}

void GrpcClientSession::Send(int32_t id, std::string message) {
  Stream* stream = Find(id);
  if (stream == nullptr || stream->half_closed) return;
  stream->outbox.Push(std::move(message));
  Resume(stream);
}

void GrpcClientSession::HalfClose(int32_t id) {
  Stream* stream = Find(id);
  if (stream == nullptr) return;
  stream->half_closed = true;
  Resume(stream);
}

void GrpcClientSession::Cancel(int32_t stream) {
  nghttp2_submit_rst_stream(http2_.session(), NGHTTP2_FLAG_NONE, stream,
                            NGHTTP2_CANCEL);
}

}  // namespace jaco::net
