#include "jaco/ops/cli/grpc_channel.h"

#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "google/protobuf/message.h"

namespace jaco::cmd {

void GrpcChannel::Begin(absl::string_view method,
                        const google::protobuf::Message& request,
                        const std::string& token) {
  net::GrpcMetadata fields = {{":method", "POST"},
                              {":scheme", scheme_},
                              {":path", absl::StrCat("/etcdserverpb.", method)},
                              {":authority", socket_.name()},
                              {"te", "trailers"},
                              {"content-type", "application/grpc"}};
  if (!token.empty()) fields.emplace_back("token", token);
  events_.clear();
  stream_ = session_.BeginWith(fields);
  session_.Send(stream_, request.SerializeAsString());
}

absl::Status GrpcChannel::Receive(absl::Duration timeout) {
  std::string out;
  session_.Drain(SIZE_MAX, &out);
  if (session_.done()) {
    return absl::UnavailableError("the server has ended the HTTP/2 connection");
  }
  const absl::StatusOr<std::string> in = socket_.Exchange(out, timeout);
  const absl::Status status = in.ok() ? session_.Feed(*in) : in.status();
  if (!status.ok()) return absl::UnavailableError(status.message());
  for (net::GrpcClientEvent& event : session_.TakeEvents()) {
    if (event.stream == stream_) events_.push_back(std::move(event));
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> GrpcChannel::Next(google::protobuf::Message* response,
                                       absl::Duration timeout) {
  while (events_.empty()) {
    if (absl::Status s = Receive(timeout); !s.ok()) return s;
  }
  const net::GrpcClientEvent event = std::move(events_.front());
  events_.pop_front();
  if (!event.status.ok()) return event.status;
  if (event.kind == net::GrpcClientEvent::Kind::kEnd) return false;
  if (response->ParseFromString(event.message)) return true;
  return absl::UnavailableError("the server's response cannot be parsed");
}

}  // namespace jaco::cmd
