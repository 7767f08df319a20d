#include "jaco/ops/cli/grpc_channel.h"

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "google/protobuf/message.h"

namespace jaco::cmd {

int32_t GrpcChannel::OpenStream(absl::string_view method,
                                const std::string& token) {
  net::GrpcMetadata fields = {{":method", "POST"},
                              {":scheme", scheme_},
                              {":path", absl::StrCat("/etcdserverpb.", method)},
                              {":authority", socket_.name()},
                              {"te", "trailers"},
                              {"content-type", "application/grpc"}};
  if (!token.empty()) fields.emplace_back("token", token);
  return session_.BeginWith(fields);
}

void GrpcChannel::Begin(absl::string_view method,
                        const google::protobuf::Message& request,
                        const std::string& token) {
  events_.clear();
  stream_ = OpenStream(method, token);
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
  return absl::OkStatus();
}

absl::StatusOr<bool> GrpcChannel::Next(google::protobuf::Message* response,
                                       absl::Duration timeout) {
  while (events_.empty()) {
    if (absl::Status s = Receive(timeout); !s.ok()) return s;
    for (net::GrpcClientEvent& event : session_.TakeEvents()) {
      if (event.stream == stream_) events_.push_back(std::move(event));
    }
  }
  const net::GrpcClientEvent event = std::move(events_.front());
  events_.pop_front();
  if (!event.status.ok()) return event.status;
  if (event.kind == net::GrpcClientEvent::Kind::kEnd) return false;
  if (response->ParseFromString(event.message)) return true;
  return absl::UnavailableError("the server's response cannot be parsed");
}

absl::StatusOr<std::vector<std::string>> GrpcChannel::CallAll(
    absl::string_view method, const std::vector<std::string>& requests,
    const std::string& token, absl::Duration timeout) {
  std::map<int32_t, size_t> open;  // The position of each stream's request.
  for (size_t i = 0; i < requests.size(); ++i) {
    const int32_t stream = OpenStream(method, token);
    session_.Send(stream, requests[i]);
    session_.HalfClose(stream);
    open[stream] = i;
  }
  std::vector<std::string> responses(requests.size());
  size_t received = 0;
  while (!open.empty()) {
    if (absl::Status s = Receive(timeout); !s.ok()) return s;
    for (net::GrpcClientEvent& event : session_.TakeEvents()) {
      const auto call = open.find(event.stream);
      if (call == open.end()) continue;
      if (!event.status.ok()) return event.status;
      if (event.kind == net::GrpcClientEvent::Kind::kEnd) {
        open.erase(call);
      } else {
        responses[call->second] = std::move(event.message);
        ++received;
      }
    }
  }
  if (received == requests.size()) return responses;
  return absl::UnavailableError("a call had no response");
}

}  // namespace jaco::cmd
