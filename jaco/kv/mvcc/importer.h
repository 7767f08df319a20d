// The part of the state machine that stages and installs imports.
// docs/internals/decisions/0036-import.md explains the design.

#ifndef JACO_KV_MVCC_IMPORTER_H_
#define JACO_KV_MVCC_IMPORTER_H_

#include <cstdint>
#include <optional>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/kv/mvcc/lease_table.h"
#include "jaco/kv/proto/command.pb.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Returns validation_failed if `step` is malformed. Like the checks in check.h,
// this must never change its result for a command.
absl::Status CheckImportStep(const ImportStep& step);

// Returns true for the commands that clients cause, including lease expiry.
bool IsClientWrite(const Command& command);

// One write to the store, which the state machine makes for the importer.
struct ImportWrite {
  enum class Outcome : uint8_t {
    kRefused,
    kAccepted,
    kInstalling,  // The command needs another call.
    kInstalled,   // The store must now move to the commit's revisions.
  };
  Outcome outcome = Outcome::kRefused;
  Revision revision = 0;          // The revision of `changes`.
  Revision compact_revision = 0;  // Set for kInstalled.
  std::vector<Change> changes;
  std::vector<MetadataEdit> notes;
};

// Propagates errors from the store, after which the importer is unusable.
class Importer {
 public:
  // Both arguments must outlive the importer.
  Importer(Store* store, LeaseTable* leases)
      : store_(*store), leases_(*leases) {}

  // Reads the importer's state from the store.
  absl::Status Load();

  // Returns the next write for `step`, and updates the lease table for it. The
  // caller must make the write before it calls this again.
  absl::StatusOr<ImportWrite> Apply(const ImportStep& step);

  // Returns true while the store has only part of a committed import.
  bool installing() const { return state_.installing(); }
  // Returns true while the store is a read-only copy of another cluster.
  bool following() const { return state_.follower() != 0; }
  const ImportState& state() const { return state_; }
  // Returns true if the latest commit included the lease, which must therefore
  // get its full TTL again.
  bool HasRenewed(LeaseId id) const { return renewed_.contains(id); }

 private:
  using Outcome = ImportWrite::Outcome;

  Outcome Follow(uint64_t follower, uint64_t source, ImportWrite& write);
  Outcome Stage(uint64_t id, const ImportPiece& piece, ImportWrite& write);
  void DiscardPieces(ImportWrite& write);
  absl::StatusOr<Outcome> Commit(uint64_t id, const ImportCommit& commit,
                                 ImportWrite& write);
  void FinishCommit(const ImportCommit& commit, ImportWrite& write);
  // Returns the events of the next revision, or none after the last revision.
  absl::StatusOr<std::vector<mvccpb::Event>> TakeRevision(bool renumber,
                                                          ImportWrite& write);
  // Returns the next staged event, or null after the last one.
  absl::StatusOr<mvccpb::Event*> PeekEvent(ImportWrite& write);
  absl::Status LoadPiece(ImportWrite& write);
  absl::Status AppendContinuations();
  void ImportLease(LeaseId id, int64_t ttl_seconds, ImportWrite& write);
  absl::Status AddChange(mvccpb::Event event, const ImportCommit& commit,
                         ImportWrite& write);
  void MoveToLease(const Change& change, ImportWrite& write);

  Store& store_;
  LeaseTable& leases_;
  ImportState state_;
  std::set<LeaseId> renewed_;
  std::optional<ImportPiece> piece_;  // The piece that is being installed.
};

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_IMPORTER_H_
