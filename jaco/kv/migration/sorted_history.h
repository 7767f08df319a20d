#ifndef JACO_KV_MIGRATION_SORTED_HISTORY_H_
#define JACO_KV_MIGRATION_SORTED_HISTORY_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/etcd_snapshot/history.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Creates a file at `path` and removes its name, so that it disappears when it
// is closed.
absl::StatusOr<std::unique_ptr<env::File>> OpenTemporaryFile(
    env::FileSystem& fs, const std::string& path);

// Builds a History from rows that arrive in any order. Needs 24 bytes of memory
// per row; the rows themselves go to a temporary file unless they are few.
// Propagates file errors.
class SortedHistory final : public History {
 public:
  // `fs` must outlive this object. `temporary_path` must not exist.
  SortedHistory(env::FileSystem* fs, std::string temporary_path,
                size_t buffer_bytes = size_t{16} << 20)
      : fs_(fs),
        path_(std::move(temporary_path)),
        buffer_bytes_(buffer_bytes) {}

  // Adds one version of a key.
  absl::Status AddPut(mvccpb::KeyValue kv);
  // Records that `revision` changed `key`. The change is a deletion unless
  // there is a put for it. These calls determine the order within a revision.
  absl::Status AddChange(Revision revision, absl::string_view key);
  // Ends the input. The history is readable only after this call.
  void Finish(HistorySummary summary);

  // Returns the size of the temporary file.
  uint64_t file_bytes() const { return file_bytes_; }

  const HistorySummary& summary() const override { return summary_; }
  absl::StatusOr<bool> Next(mvccpb::Event* event) override;
  void Rewind() override;

 private:
  struct Entry {
    Revision revision;
    uint64_t offset;
    uint32_t size : 31;
    uint32_t is_put : 1;
    uint32_t checksum;
  };

  absl::Status Add(const mvccpb::Event& event);
  absl::StatusOr<mvccpb::Event> Read(const Entry& entry);
  absl::Status ReadRevision();

  env::FileSystem* const fs_;
  const std::string path_;
  const size_t buffer_bytes_;
  std::unique_ptr<env::File> file_;
  uint64_t file_bytes_ = 0;
  std::string buffer_;  // The events that follow those in the file.
  std::deque<Entry> entries_;
  HistorySummary summary_;
  size_t next_entry_ = 0;
  std::deque<mvccpb::Event> unread_;  // The rest of the current revision.
};

}  // namespace jaco::kv

#endif  // JACO_KV_MIGRATION_SORTED_HISTORY_H_
