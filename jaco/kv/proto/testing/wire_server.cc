// A minimal etcd server for testing third-party clients against the wire
// protocol. It has a map for Put and Range, watches that never fire, and health
// checks. Prints its port.

#include <cstdio>
#include <map>
#include <string>
#include <utility>

#include "jaco/kv/proto/health.h"
#include "jaco/kv/proto/methods.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/net/grpc/testing/grpc_socket_server.h"

namespace jaco::etcd {
namespace {

using net::GrpcEvent;
using net::GrpcSession;

class WireServer {
 public:
  void Serve(const GrpcEvent& event, GrpcSession* session);

 private:
  void ServeCall(const GrpcEvent& event, GrpcSession* session);
  etcdserverpb::PutResponse Put(const etcdserverpb::PutRequest& request);
  etcdserverpb::RangeResponse Range(const etcdserverpb::RangeRequest& request);

  // Runs `handler` on the request and responds with its result.
  template <typename Request, typename Handler>
  void Answer(const GrpcEvent& event, GrpcSession* session, Handler handler) {
    Request request;
    const absl::Status parsed = ParseRequest(event.message, &request);
    if (!parsed.ok()) return session->End(event.stream, parsed);
    session->Answer(event.stream, handler(request).SerializeAsString());
  }

  std::map<std::string, std::string> values_;
  int64_t revision_ = 1;
};

etcdserverpb::PutResponse WireServer::Put(
    const etcdserverpb::PutRequest& request) {
  values_[request.key()] = request.value();
  etcdserverpb::PutResponse response;
  response.mutable_header()->set_revision(++revision_);
  return response;
}

etcdserverpb::RangeResponse WireServer::Range(
    const etcdserverpb::RangeRequest& request) {
  etcdserverpb::RangeResponse response;
  response.mutable_header()->set_revision(revision_);
  const auto found = values_.find(request.key());
  if (found == values_.end()) return response;
  auto* kv = response.add_kvs();
  kv->set_key(found->first);
  kv->set_value(found->second);
  response.set_count(1);
  return response;
}

void WireServer::ServeCall(const GrpcEvent& event, GrpcSession* session) {
  const std::string& path = Methods()[event.method].grpc_path;
  if (path == "/etcdserverpb.KV/Put") {
    Answer<etcdserverpb::PutRequest>(
        event, session, [this](const auto& request) { return Put(request); });
  } else if (path == "/etcdserverpb.KV/Range") {
    Answer<etcdserverpb::RangeRequest>(
        event, session, [this](const auto& request) { return Range(request); });
  } else if (path == "/grpc.health.v1.Health/Check") {
    grpc::health::v1::HealthCheckRequest request;
    request.ParseFromString(event.message);
    const auto response = CheckHealth(request);
    if (!response.ok()) return session->End(event.stream, response.status());
    session->Answer(event.stream, response->SerializeAsString());
  } else if (path != "/etcdserverpb.Watch/Watch") {
    session->End(event.stream, absl::UnavailableError("not in this server"));
  }
}

void WireServer::Serve(const GrpcEvent& event, GrpcSession* session) {
  if (event.kind == GrpcEvent::Kind::kCall) return ServeCall(event, session);
  if (event.kind != GrpcEvent::Kind::kMessage) return;
  etcdserverpb::WatchResponse response;
  response.mutable_header()->set_revision(revision_);
  response.set_created(true);
  session->Send(event.stream, response.SerializeAsString());
}

absl::StatusOr<net::GrpcMethod> FindMethod(absl::string_view path) {
  const auto method = FindGrpcMethod(path);
  if (!method.ok()) return method.status();
  return net::GrpcMethod{
      .number = (*method)->number,
      .client_streams = (*method)->descriptor->client_streaming()};
}

}  // namespace
}  // namespace jaco::etcd

int main() {
  jaco::net::GrpcSessionOptions options;
  options.find_method = jaco::etcd::FindMethod;
  jaco::etcd::WireServer wire;
  jaco::net::GrpcSocketServer server(
      &options,
      [&](const auto& event, auto* session) { wire.Serve(event, session); });
  std::printf("%d\n", server.port());
  std::fflush(stdout);
  while (true) server.Turn(-1);
}
