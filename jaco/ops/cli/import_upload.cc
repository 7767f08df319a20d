#include "jaco/ops/cli/import_upload.h"

#include <cstdint>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/error.h"
#include "jaco/kv/cli/kv_client.h"

namespace jaco::cmd {
namespace {

absl::Status ImportDiscarded() {
  return MakeError(ErrorCode::kConflict,
                   "the import was discarded, because another import started "
                   "or this one was idle for too long");
}

}  // namespace

ImportUpload::ImportUpload(CliSession* session, uint64_t follower)
    : session_(session), client_(session) {
  step_.set_id(NewImportId());
  step_.set_follower(follower);
}

absl::Status ImportUpload::Stage(kv::ImportPiece piece) {
  *step_.mutable_piece() = std::move(piece);
  const auto response = client_.Apply(step_);
  if (!response.ok() || response->succeeded()) return response.status();
  return ImportDiscarded();
}

absl::StatusOr<kv::Revision> ImportUpload::Commit(
    const kv::ImportCommit& commit) {
  *step_.mutable_commit() = commit;
  sent_commit_ = true;
  const auto response = client_.Apply(step_);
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
      SessionKvClient(session_).Ask<etcdserverpb::TxnResponse>("/kv/import",
                                                               step_);
  return !sent_commit_ || (response.ok() && response->succeeded());
}

}  // namespace jaco::cmd
