#ifndef JACO_OPS_CLI_IMPORT_CLIENT_H_
#define JACO_OPS_CLI_IMPORT_CLIENT_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "google/protobuf/message.h"
#include "jaco/cli/cli_session.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/migration/follow_clients.h"

namespace jaco::cmd {

// Returns a random ID for an import or a follower.
uint64_t NewImportId();

// Calls the cluster that receives an import. Repeats a call for a while after a
// transient error, and then returns kUnavailable. Returns kCancelled after an
// interrupt.
class ImportClient final : public kv::FollowTarget {
 public:
  // `session` must outlive this object.
  explicit ImportClient(CliSession* session) : session_(session) {}

  absl::StatusOr<etcdserverpb::RangeResponse> Range(
      const etcdserverpb::RangeRequest& request) override;
  absl::StatusOr<etcdserverpb::LeaseLeasesResponse> Leases() override;
  absl::StatusOr<kv::ImportStatus> ReadStatus() override;
  absl::StatusOr<etcdserverpb::TxnResponse> Apply(
      const kv::ImportStep& step) override;
  absl::Status ReplaceUsers(const kv::EtcdAuth& auth) override;

 private:
  template <typename Response>
  absl::StatusOr<Response> Ask(absl::string_view path,
                               const google::protobuf::Message& request,
                               absl::Duration retry_for = absl::Minutes(1));

  CliSession* const session_;
  bool has_responded_ = false;
};

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_IMPORT_CLIENT_H_
