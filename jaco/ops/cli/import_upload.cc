#include "jaco/ops/cli/import_upload.h"

#include <cstdint>
#include <random>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "jaco/base/error.h"
#include "jaco/cli/call_status.h"
#include "jaco/cli/io/interruption.h"

namespace jaco::cmd {
namespace {

constexpr absl::Duration kRetryPieceFor = absl::Minutes(1);
// Requests time out while the servers install a large import.
constexpr absl::Duration kRetryCommitFor = absl::Minutes(10);

absl::Status ImportDiscarded() {
  return MakeError(ErrorCode::kConflict,
                   "the import was discarded, because another import started "
                   "or this one was idle for too long");
}

}  // namespace

ImportUpload::ImportUpload(CliSession* session)
    : session_(session), client_(session) {
  std::random_device random;
  step_.set_id(std::uniform_int_distribution<uint64_t>(1)(random));
}

absl::Status ImportUpload::Stage(kv::ImportPiece piece) {
  *step_.mutable_piece() = std::move(piece);
  const auto response = Send(kRetryPieceFor);
  if (!response.ok() || response->succeeded()) return response.status();
  return ImportDiscarded();
}

absl::StatusOr<kv::Revision> ImportUpload::Commit(
    const kv::ImportCommit& commit) {
  *step_.mutable_commit() = commit;
  sent_commit_ = true;
  const auto response = Send(kRetryCommitFor);
  if (!response.ok()) return response.status();
  const kv::Revision revision = response->header().revision();
  if (response->succeeded()) return revision;
  if (commit.expected_revision() == 0 ||
      commit.expected_revision() == revision) {
    return ImportDiscarded();
  }
  return MakeError(
      ErrorCode::kConflict,
      "a client wrote to this cluster during the import: repeat the command");
}

bool ImportUpload::Abort() {
  step_.set_abort(true);
  const auto response =
      client_.Ask<etcdserverpb::TxnResponse>("/kv/import", step_);
  return !sent_commit_ || (response.ok() && response->succeeded());
}

absl::StatusOr<etcdserverpb::TxnResponse> ImportUpload::Send(
    absl::Duration retry_for) {
  const absl::Time deadline = absl::Now() + retry_for;
  while (Interruption() == 0) {
    auto response = client_.Ask<etcdserverpb::TxnResponse>("/kv/import", step_);
    // kUnknown means that the connection broke before the response.
    const bool is_transient =
        !response.ok() && (absl::IsUnknown(response.status()) ||
                           MayPass(response.status(), /*has_answered=*/true));
    if (!is_transient || absl::Now() >= deadline) return response;
    absl::SleepFor(session_->world().retry_every);
  }
  return absl::CancelledError("interrupted");
}

}  // namespace jaco::cmd
