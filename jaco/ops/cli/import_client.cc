#include "jaco/ops/cli/import_client.h"

#include <cstdint>
#include <random>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "google/protobuf/message.h"
#include "jaco/base/error.h"
#include "jaco/cli/call_status.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/kv/migration/etcd_users.h"

namespace jaco::cmd {

uint64_t NewImportId() {
  std::random_device random;
  return std::uniform_int_distribution<uint64_t>(1, INT64_MAX)(random);
}

template <typename Response>
absl::StatusOr<Response> ImportClient::Ask(
    absl::string_view path, const google::protobuf::Message& request,
    absl::Duration retry_for) {
  const absl::Time deadline = absl::Now() + retry_for;
  while (Interruption() == 0) {
    auto response = SessionKvClient(session_).Ask<Response>(path, request);
    const absl::Status& status = response.status();
    has_responded_ |= status.ok();
    // kUnknown means that the connection broke before the response.
    const bool is_transient =
        !status.ok() && ((has_responded_ && absl::IsUnknown(status)) ||
                         MayPass(status, has_responded_));
    if (!is_transient) return response;
    if (absl::Now() >= deadline) {
      return MakeError(ErrorCode::kPeerUnreachable, status.message());
    }
    absl::SleepFor(session_->world().retry_every);
  }
  return absl::CancelledError("interrupted");
}

absl::StatusOr<etcdserverpb::RangeResponse> ImportClient::Range(
    const etcdserverpb::RangeRequest& request) {
  return Ask<etcdserverpb::RangeResponse>("/kv/range", request);
}

absl::StatusOr<etcdserverpb::LeaseLeasesResponse> ImportClient::Leases() {
  return Ask<etcdserverpb::LeaseLeasesResponse>(
      "/lease/leases", etcdserverpb::LeaseLeasesRequest());
}

absl::StatusOr<kv::ImportStatus> ImportClient::ReadStatus() {
  return Ask<kv::ImportStatus>("/kv/import/status", kv::ImportStep());
}

// Requests time out while the servers install a large import.
absl::StatusOr<etcdserverpb::TxnResponse> ImportClient::Apply(
    const kv::ImportStep& step) {
  return Ask<etcdserverpb::TxnResponse>(
      "/kv/import", step, absl::Minutes(step.has_commit() ? 60 : 1));
}

absl::Status ImportClient::ReplaceUsers(const kv::EtcdAuth& auth) {
  fsm::KeyAccessChange change;
  *change.mutable_replace_all() = kv::KeyAccessOf(auth);
  for (const fsm::KeyUser& row : change.replace_all().users()) {
    const std::string& name = row.user().name();
    if (row.user().stored_key() != auth.users.at(name).password()) {
      session_->Tell(absl::StrCat(
          "Warning: the source has no usable password hash for user ",
          absl::CHexEscape(name), ". Set the password again.\n"));
    }
  }
  return Ask<etcdserverpb::TxnResponse>("/kv/import/users", change).status();
}

}  // namespace jaco::cmd
