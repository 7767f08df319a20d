// Runs restic on the repository of a step.

#ifndef JACO_AGENT_COPIER_REPOSITORY_H_
#define JACO_AGENT_COPIER_REPOSITORY_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/agent/copier/confined_tool.h"
#include "jaco/agent/copier/copier.pb.h"
#include "jaco/agent/copier/snapshots.h"
#include "jaco/agent/copier/worker.h"
#include "jaco/jobs/model/volume.pb.h"

namespace jaco::agent::copier {

inline bool OnlyReads(jobs::CopyKind kind) {
  return kind == jobs::COPY_KIND_LIST || kind == jobs::COPY_KIND_RESTORE;
}

// Returns the directory of a repository that this node stores for the others.
std::string HostedRepository(const Worker& worker, const std::string& name);
absl::Status MakeHostedRepository(const Worker& worker,
                                  const std::string& name);

// Succeeds if the directory holds a repository. Fails with kNotFound only if
// one may be created there. Cleans a hosted repository up after a power
// failure.
absl::Status FindRepository(const Worker& worker, const std::string& path);

class Repository {
 public:
  explicit Repository(Worker& worker)
      : worker_(worker), row_(worker.step().repository()) {}

  // Must be called first. Only the first OPEN creates a missing repository.
  absl::Status Open();
  // Must be called last, with the step's outcome, and outside any pause. Cleans
  // up after a lost connection, and returns the outcome with its cause.
  absl::Status Close(const absl::Status& outcome);

  const std::string& passphrase() const { return secrets_.passphrase(); }

  // Runs restic with the tool's arguments. Removes stale locks that are in the
  // way. Fails with kAborted if a backup could not read some files.
  absl::Status Run(const Tool& tool);
  // Like Run, but also marks corrupt data in the worker's result.
  absl::Status Restore(const Tool& tool);

  absl::StatusOr<Backups> List();
  // Runs `restic backup` with the tool's arguments. Sets `id` to the new
  // draft's, which may exist even after kAborted.
  absl::Status WriteDraft(Tool tool, std::string& id);
  // Durably turns a draft into a backup, and adds it to the worker's result.
  // Fails with kDataLoss if the repository lacks any of the draft's data.
  absl::Status Commit(const std::string& draft_id, const std::string& tags);
  // Warns if the repository lacks a part of an earlier snapshot.
  void WarnOfDamageIn(const std::string& snapshot_id);
  // Makes the writes durable, which restic does not do over SFTP.
  absl::Status Sync() const;

 private:
  absl::Status Locate();
  absl::Status AskPeer(PeerRequest::Kind kind) const;
  absl::Status CheckFreeSpace() const;
  void AddAccess(Tool& tool) const;
  absl::StatusOr<ToolExit> RunOnce(Tool tool);
  absl::StatusOr<ToolExit> RunWhenFree(const Tool& tool, int attempts_max);
  absl::Status AwaitPruning();
  // Fails with kDataLoss if a pack is missing or has the wrong size.
  absl::Status CheckIndexedPacks();
  // Discards the draft and fails with kDataLoss if it cannot be restored.
  absl::Status CheckComplete(const std::string& draft_id);
  // Marks the damage in the worker's result, and returns its description.
  std::string ReportDamage(const absl::Status& cause);
  // Removes this step's drafts, and returns the backup's error.
  absl::Status Discard(const std::string& reason);
  absl::Status Explain(const absl::StatusOr<ToolExit>& exit) const;

  Worker& worker_;
  const jobs::BackupRepository& row_;
  jobs::BackupSecrets secrets_;
  bool is_on_peer_ = false;
  bool has_lost_connection_ = false;
  std::string directory_;  // Set if the repository is on this node.
  std::string ca_file_;
  std::vector<std::string> drafts_;
};

}  // namespace jaco::agent::copier

#endif  // JACO_AGENT_COPIER_REPOSITORY_H_
