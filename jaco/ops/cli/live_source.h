#ifndef JACO_OPS_CLI_LIVE_SOURCE_H_
#define JACO_OPS_CLI_LIVE_SOURCE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/cli/cli_world.h"
#include "jaco/kv/migration/follow_clients.h"
#include "jaco/net/http/http_client.h"
#include "jaco/ops/cli/etcd_client.h"
#include "jaco/ops/cli/grpc_channel.h"

namespace jaco::cmd {

// Reads a running etcd or jaco through gRPC, because etcd's JSON gateway may be
// disabled and cannot authenticate by certificate. After an error, the next
// call goes to the next member and logs in again.
class LiveSource final : public kv::FollowSource {
 public:
  // `address.url` is a list of URLs, separated by commas. `world` must outlive
  // this object.
  LiveSource(EtcdAddress address, const CliWorld* world)
      : address_(std::move(address)), world_(*world) {}

  // Fails unless one of the members responds. Must be the first call.
  absl::Status Open();

  absl::StatusOr<etcdserverpb::RangeResponse> Range(
      const etcdserverpb::RangeRequest& request) override;
  absl::StatusOr<etcdserverpb::LeaseLeasesResponse> Leases() override;
  absl::StatusOr<Snapshot> Download() override;
  absl::Status Watch(kv::Revision from) override;
  absl::StatusOr<etcdserverpb::WatchResponse> NextEvents() override;
  absl::StatusOr<std::vector<int64_t>> GrantedTtls(
      const std::vector<int64_t>& leases) override;
  absl::StatusOr<std::string> UsersVersion() override;
  absl::Status Freeze() override;
  absl::StatusOr<bool> IsFrozen() override;

  // Makes a linearizable read and returns its header.
  absl::StatusOr<etcdserverpb::ResponseHeader> ReadHeader();

 private:
  absl::Status LogIn();
  // Makes a call, and returns its error unchanged.
  absl::Status Call(absl::string_view method,
                    const google::protobuf::Message& request,
                    google::protobuf::Message* response);
  template <typename Response>
  absl::StatusOr<Response> Ask(absl::string_view method,
                               const google::protobuf::Message& request);
  // Moves to the next member, and returns the error for the caller.
  absl::Status FailOver(const absl::Status& error);

  const EtcdAddress address_;
  const CliWorld& world_;
  std::vector<net::HttpRemote> members_;
  size_t member_ = 0;
  uint64_t cluster_id_ = 0;
  std::string token_;
  std::optional<GrpcChannel> calls_;
  // The watch has its own connection, so unread events stay on the server.
  std::optional<GrpcChannel> watch_;
};

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_LIVE_SOURCE_H_
