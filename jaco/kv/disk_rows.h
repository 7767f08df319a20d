// Rows in RocksDB, with memory in front: a write touches memory only, and the
// rows that changed go to the disk together, each once.
//
// A restart finds the state at durable(); the Raft log has what came later.
// Two threads take part. The lane calls everything here, and hands the jobs of
// BeginFlush to another:
//
//   if (rows.WantsFlush()) {
//     Submit(rows.BeginFlush(), [&](absl::Status status) {  // on the lane
//       Check(rows.EndFlush(status));  // the log may be cut up to durable()
//     });
//   }
//   while (rows.HasRoom() && !entries.empty()) Apply(TakeFirst(entries), rows);

#ifndef JACO_KV_DISK_ROWS_H_
#define JACO_KV_DISK_ROWS_H_

#include <array>
#include <cstddef>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/disk_rows_db.h"
#include "jaco/kv/disk_rows_export.h"
#include "jaco/kv/disk_rows_format.h"
#include "jaco/kv/disk_rows_layer.h"
#include "jaco/kv/disk_rows_scan.h"
#include "jaco/kv/row_cache.h"
#include "jaco/kv/rows.h"
#include "jaco/raft/types.h"

namespace jaco::kv {

struct DiskRowsOptions {
  // Changes of so many bytes are worth a flush.
  size_t flush_bytes = size_t{64} << 20;
  // Changes that wait for a flush, before writers have to wait. Three times as
  // much may be in memory: that, what is being written, and what was last.
  size_t waiting_bytes_max = size_t{192} << 20;
  RowsDbOptions db;
};

class DiskRows final : public Rows {
 public:
  // Runs once, on a thread of its own, and shares what it needs. To be
  // destroyed before `fs`.
  using FlushJob = absl::AnyInvocable<absl::Status()>;

  // Creates `directory` when it is missing; its parent exists. `fs` outlives
  // the result, and is thread-safe when jobs run on other threads. Errors:
  // kFailedPrecondition when another has it open or its format is of another
  // version, kDataLoss, and those of `fs`.
  static absl::StatusOr<std::unique_ptr<DiskRows>> Open(
      env::FileSystem& fs, const std::string& directory,
      const DiskRowsOptions& options);
  ~DiskRows() override;

  raft::LogIndex applied() const override { return header_.applied; }
  Revision revision() const override { return header_.revision; }
  Revision compacted() const override { return header_.compacted; }

  absl::StatusOr<std::optional<Row>> Get(absl::string_view key) override;
  absl::Status Expect(absl::Span<const absl::string_view> keys) override;
  absl::Status Scan(const KeyRange& range, Revision at, Visit visit) override;
  absl::Status Replay(Revision from, VisitChange visit) override;
  absl::Status ScanNotes(absl::string_view prefix, VisitNote visit) override;
  // Only while HasRoom(), unless nothing changes but what is applied.
  absl::Status Write(Batch batch) override;
  absl::Status Compact(raft::LogIndex applied, Revision revision) override;
  absl::Status SkipTo(raft::LogIndex applied, Revision revision) override;

  // False when the disk is slower than the writes. What is committed has to
  // wait until a flush ends; reads go on.
  bool HasRoom() const;

  // Enough has changed, and no flush is under way.
  bool WantsFlush() const;
  // Makes everything so far durable, once the job has run. Not while another
  // flush is under way.
  FlushJob BeginFlush();
  // Takes what the job returned, and gives it back. After an error nothing is
  // lost that was durable; the rows are to be opened anew.
  absl::Status EndFlush(absl::Status status);
  bool flushing() const { return frozen_ != nullptr; }

  // The whole state at durable(), as it stays. Not while a flush is under way:
  // flush before for a newer one. The rows may be destroyed before the export.
  std::shared_ptr<RowsExport> BeginExport();

  // See KeptRows.
  bool HasAtHand(absl::Span<const absl::string_view> keys, size_t bytes_max);
  uint64_t bytes() const;
  void TidyUp() { tidy_ = true; }

  // The applied index that a restart is sure to find.
  raft::LogIndex durable() const { return stored_.applied; }

 private:
  DiskRows(const DiskRowsOptions& options, std::shared_ptr<RowsDb> db,
           const Header& header, std::map<std::string, std::string> notes);

  // The newest comes first; some may be nullptr.
  std::array<const RowsLayer*, 3> Layers() const {
    return {active_.get(), frozen_.get(), flushed_.get()};
  }
  // nullptr: not in memory.
  const std::optional<Row>* FindInMemory(const HashedKey& key) const;
  // Forgets what was expected before, and gives the keys that are not in
  // memory.
  std::vector<absl::string_view> FindMissing(std::vector<HashedKey> left);
  std::vector<HashedKey> Prefetch(
      absl::Span<const absl::string_view> keys) const;
  void Keep(absl::string_view key, std::optional<Row> row);
  RowsView View() const;
  // Takes those that nobody has any more.
  std::vector<std::shared_ptr<RowsExport>> TakeEndedExports();
  // History before this revision is of use to nobody.
  Revision OldestOfUse() const;

  const DiskRowsOptions options_;
  const std::shared_ptr<RowsDb> db_;
  Header header_;
  Header stored_;  // the state that the database has, whole
  std::map<std::string, std::string> notes_;

  std::unique_ptr<RowsLayer> active_ = std::make_unique<RowsLayer>();
  std::shared_ptr<RowsLayer> frozen_;  // nullptr: no flush is under way
  Header frozen_header_;
  // The last layer that was written. Its rows are in the database, too; here
  // they are found faster, and written rows are often written again.
  std::shared_ptr<RowsLayer> flushed_;
  // Each is destroyed by a flush job: RocksDB may have work to do then.
  std::vector<std::shared_ptr<RowsExport>> exports_;
  // No write trims the cache: that would take away what HasAtHand has found.
  RowCache cache_{options_.db.cache_bytes / 8};
  // Rows that Expect has read, which no layer has.
  absl::flat_hash_map<std::string, std::optional<Row>> expected_;
  bool tidy_ = false;  // by the next flush
};

}  // namespace jaco::kv

#endif  // JACO_KV_DISK_ROWS_H_
