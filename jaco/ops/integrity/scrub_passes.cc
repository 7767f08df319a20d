#include "jaco/ops/integrity/scrub_passes.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/env/disk.h"
#include "jaco/env/file_system.h"
#include "jaco/raft/types.h"
#include "jaco/server/api.h"
#include "jaco/server/node/data_dir.h"
#include "jaco/storage/damage.h"
#include "jaco/storage/file_scrub.h"
#include "jaco/storage/snapshot_store.h"
#include "jaco/storage/state_store.h"

namespace jaco::server {
namespace {

using Paths = std::vector<std::string>;

// A scrub pass that aborts if the server is no longer a member of the cluster
// that it was in when the pass began.
class MemberPass : public ScrubPass {
 public:
  void Step(Done done) final {
    if (!IsCurrent()) return done(Interrupted());
    Continue([this, done = std::move(done)](
                 absl::StatusOr<Progress> progress) mutable {
      if (!IsCurrent()) return done(Interrupted());
      done(std::move(progress));
    });
  }

 protected:
  explicit MemberPass(Node* node) : node_(node), replica_(node->replica()) {}

  virtual void Continue(Done done) = 0;
  // Returns false if the files may have been replaced since the pass began.
  virtual bool IsCurrent() const {
    return node_->lifecycle() == Lifecycle::kMember &&
           node_->replica() == replica_;
  }

  // Runs `job` as one step. Passes `progress` to `done` if the job succeeds,
  // and the error otherwise.
  void Run(env::Lane lane, env::Disk::Job job, Progress progress, Done done) {
    node_->env().disk->Submit(
        lane, std::move(job),
        [progress, done = std::move(done)](const absl::Status& status) mutable {
          status.ok() ? done(progress) : done(status);
        });
  }
  // Lists the files of `store` into `paths_` as one step. `lane` must be the
  // disk lane that writes these files, so that no listed file is half written.
  void List(DataStore store, absl::string_view suffix, env::Lane lane,
            Done done) {
    paths_ = std::make_shared<Paths>();
    Run(
        lane,
        [paths = paths_, directory = PathOf(store),
         suffix](env::FileSystem& fs) {
          auto listed = storage::ListPaths(fs, directory, suffix);
          if (listed.ok()) *paths = *listed;
          return listed.status();
        },
        {}, std::move(done));
  }
  std::string PathOf(DataStore store) const {
    return absl::StrCat(node_->options().data_dir, "/", DirectoryOf(store));
  }
  static absl::Status Interrupted() {
    return absl::AbortedError("the scrub was interrupted");
  }

  Node* const node_;
  std::shared_ptr<Paths> paths_;  // null until the files are listed
  // The index of the next file to verify.
  size_t next_ = 0;

 private:
  const Replica* const replica_;
};

class KeysPass final : public MemberPass {
 public:
  KeysPass(Node* node, ReplicatedKv* keys, bool is_urgent)
      : MemberPass(node),
        keys_(keys),
        is_urgent_(is_urgent),
        generation_(keys->generation()) {}

 private:
  using Tables = std::vector<storage::TableFile>;

  // One step verifies table files until it has read this many bytes.
  static constexpr uint64_t kGroupBytes = uint64_t{32} << 20;

  bool IsCurrent() const override {
    return MemberPass::IsCurrent() && keys_->generation() == generation_;
  }

  // The files come before the rows, because RocksDB can abort if it iterates
  // over a misplaced block.
  void Continue(Done done) override {
    if (node_->state().keys_since().value() == 0) {
      return done(Progress{.finished = true});
    }
    if (!keys_->HasRows()) return done(Interrupted());
    // The export keeps deleted data on the disk, so a full store comes first.
    if (!is_urgent_ && (keys_->space().IsFull() ||
                        keys_->space_need() == SpaceReclaimer::Need::kUrgent))
      return done(Interrupted());
    if (!tables_.has_value()) return ListTables(std::move(done));
    if (next_ < tables_->size()) return VerifyGroup(std::move(done));
    if (!missing_->empty()) return ConfirmMissing(std::move(done));
    if (rows_ != nullptr) return ReadRows(std::move(done));
    keys_->Archive("scrub", [this, done = std::move(done)](auto rows) mutable {
      if (!rows.ok()) return done(rows.status());
      rows_ = *std::move(rows);
      done(Progress());
    });
  }

  void ListTables(Done done) {
    keys_->ListTableFiles(
        [this, done = std::move(done)](absl::StatusOr<Tables> tables) mutable {
          if (!tables.ok()) return done(tables.status());
          tables_ = *std::move(tables);
          done(Progress());
        });
  }

  // Verifies the next group of table files. This covers what the export does
  // not read from disk: filters, overwritten rows and cached blocks.
  void VerifyGroup(Done done) {
    Tables group;
    uint64_t bytes = 0;
    while (next_ < tables_->size() && bytes < kGroupBytes)
      bytes += group.emplace_back((*tables_)[next_++]).bytes;
    Run(
        env::Lane::kSnapshot,
        [group = std::move(group), missing = missing_](env::FileSystem& fs) {
          for (const storage::TableFile& table : group) {
            absl::Status status = storage::ScrubTableFile(fs, table);
            if (!status.ok()) return status;
            const absl::StatusOr<bool> exists = fs.Exists(table.path);
            if (!exists.ok()) return exists.status();
            if (!*exists) missing->push_back(table.path);
          }
          return absl::OkStatus();
        },
        {.bytes = bytes}, std::move(done));
  }

  // Reports a missing table file as corruption only if the store still lists
  // it. A compaction also deletes table files, but removes them from the list
  // first.
  void ConfirmMissing(Done done) {
    keys_->ListTableFiles(
        [missing = std::exchange(*missing_, {}),
         done = std::move(done)](const absl::StatusOr<Tables>& live) mutable {
          if (!live.ok()) return done(live.status());
          const auto lost = std::ranges::find_first_of(
              missing, *live, {}, {}, &storage::TableFile::path);
          if (lost == missing.end()) return done(Progress());
          done(storage::DamageError(absl::StrCat(*lost, " is missing")));
        });
  }

  // Reads the next chunk of the export and discards it. The export verifies the
  // rows when its last chunk is read. There is no pause while space waits to be
  // freed. Starting over instead could keep a busy store from being scrubbed.
  void ReadRows(Done done) {
    rows_->Next([this, done = std::move(done)](
                    const absl::StatusOr<std::string>& piece) mutable {
      if (!piece.ok()) return done(piece.status());
      if (piece->empty()) return done(Progress{.finished = true});
      const bool pauses = keys_->space_need() == SpaceReclaimer::Need::kNone;
      done(Progress{.bytes = pauses ? piece->size() : 0});
    });
  }

  ReplicatedKv* const keys_;
  const bool is_urgent_;
  const uint64_t generation_;
  std::optional<Tables> tables_;
  const std::shared_ptr<Paths> missing_ = std::make_shared<Paths>();
  std::shared_ptr<ByteSource> rows_;
};

class StatePass final : public MemberPass {
 public:
  explicit StatePass(Node* node) : MemberPass(node) {}

 private:
  void Continue(Done done) override {
    constexpr uint64_t kTableBytes = uint64_t{4} << 20;
    if (paths_ == nullptr) {
      return List(DataStore::kState, ".sst", env::Lane::kApply,
                  std::move(done));
    }
    if (next_ == paths_->size()) return CheckManifest(std::move(done));
    Run(
        env::Lane::kApply,
        [path = (*paths_)[next_++]](env::FileSystem& fs) {
          return storage::ScrubTableFile(fs, path);
        },
        {.bytes = kTableBytes}, std::move(done));
  }

  void CheckManifest(Done done) {
    Run(
        env::Lane::kApply,
        [directory = PathOf(DataStore::kState)](env::FileSystem& fs) {
          return storage::CheckRocksDbStateFiles(fs, directory);
        },
        {.finished = true}, std::move(done));
  }
};

class SnapshotPass final : public MemberPass {
 public:
  explicit SnapshotPass(Node* node) : MemberPass(node) {}

 private:
  void Continue(Done done) override {
    Run(
        env::Lane::kSnapshot,
        [store = SnapshotsIn(node_->options().data_dir),
         log_start = node_->raft()->log().start().index,
         applied = node_->state().applied()](env::FileSystem& fs) {
          const auto snapshots = store.List(fs);
          if (!snapshots.ok()) return snapshots.status();
          const raft::LogIndex newest =
              snapshots->empty() ? raft::LogIndex() : snapshots->front().index;
          if (newest < log_start) {
            return storage::DamageError(
                absl::StrCat("the snapshot that covers the log up to index ",
                             log_start.value(), " is missing"));
          }
          for (const raft::EntryId& last : *snapshots) {
            // Skip snapshots beyond `applied`, which have been received but not
            // installed yet.
            if (last.index <= applied) return store.ReadFile(fs, last).status();
          }
          return absl::OkStatus();
        },
        {.finished = true}, std::move(done));
  }
};

// Verifies the Raft log. Segments are read on the disk lane for snapshots, so
// that the reads do not delay appends.
class LogPass final : public MemberPass {
 public:
  explicit LogPass(Node* node) : MemberPass(node) {}

 private:
  void Continue(Done done) override {
    if (paths_ == nullptr) {
      return List(DataStore::kLog, ".log", env::Lane::kLog, std::move(done));
    }
    if (paths_->empty() || !*looks_intact_) return Confirm(std::move(done));
    if (next_ == paths_->size()) return done(Progress{.finished = true});
    const std::string& path = (*paths_)[next_++];
    Run(
        env::Lane::kSnapshot,
        [path, is_last = next_ == paths_->size(),
         looks_intact = looks_intact_](env::FileSystem& fs) {
          const auto intact = storage::SegmentLooksIntact(fs, path, is_last);
          *looks_intact = intact.value_or(true);
          return intact.status();
        },
        {.bytes = node_->options().log_segment_bytes}, std::move(done));
  }

  void Confirm(Done done) {
    Run(
        env::Lane::kLog,
        [directory = PathOf(DataStore::kLog)](env::FileSystem& fs) {
          return storage::ScrubLog(fs, directory);
        },
        {.finished = true}, std::move(done));
  }

  const std::shared_ptr<bool> looks_intact_ = std::make_shared<bool>(true);
};

}  // namespace

absl::string_view DirectoryOf(DataStore store) {
  constexpr const char* kNames[] = {"keys", "state", "snapshots", "raft"};
  return kNames[static_cast<size_t>(store)];
}

std::unique_ptr<ScrubPass> NewScrubPass(DataStore store, Node* node,
                                        ReplicatedKv* keys, bool is_urgent) {
  switch (store) {
    case DataStore::kKeys:
      return std::make_unique<KeysPass>(node, keys, is_urgent);
    case DataStore::kState:
      return std::make_unique<StatePass>(node);
    case DataStore::kSnapshots:
      return std::make_unique<SnapshotPass>(node);
    case DataStore::kLog:
      break;
  }
  return std::make_unique<LogPass>(node);
}

}  // namespace jaco::server
