#ifndef JACO_OPS_CLI_IMPORT_UPLOAD_H_
#define JACO_OPS_CLI_IMPORT_UPLOAD_H_

#include <cstdint>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/cli/cli_session.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"
#include "jaco/ops/cli/import_client.h"

namespace jaco::cmd {

// Sends the steps of one import to the cluster, and repeats a step after a
// transient error. Returns kCancelled after an interrupt.
class ImportUpload {
 public:
  // `session` must outlive this object. For `follower`, see kv::ImportStep.
  explicit ImportUpload(CliSession* session, uint64_t follower = 0);

  // Returns conflict if another import has replaced this one.
  absl::Status Stage(kv::ImportPiece piece);
  // Installs the pieces and returns the cluster's revision. Returns conflict if
  // the commit was refused. After any other error, the outcome is unknown.
  absl::StatusOr<kv::Revision> Commit(const kv::ImportCommit& commit);
  // Tries to discard the pieces. Returns true if it is certain that the import
  // was not installed and never will be.
  bool Abort();

 private:
  CliSession* const session_;
  ImportClient client_;
  kv::ImportStep step_;
  bool sent_commit_ = false;
};

}  // namespace jaco::cmd

#endif  // JACO_OPS_CLI_IMPORT_UPLOAD_H_
