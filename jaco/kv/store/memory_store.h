// A Store that lives only in memory. Servers without a disk use it, and tests
// use it as the reference model for other implementations.

#ifndef JACO_KV_STORE_MEMORY_STORE_H_
#define JACO_KV_STORE_MEMORY_STORE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/kv/store/live_key_index.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"

namespace jaco::kv {

// Nothing is persisted, and no method returns an error.
class MemoryStore final : public Store {
 public:
  raft::LogIndex applied() const override { return applied_; }
  Revision revision() const override { return revision_; }
  Revision compacted() const override { return compacted_; }
  uint32_t partial_changes() const override { return partial_changes_; }

  absl::StatusOr<std::optional<Row>> Get(absl::string_view key) override;
  absl::Status Expect(absl::Span<const absl::string_view> keys) override;
  absl::Status Scan(const KeyRange& range, Revision at, Visit visit) override;
  std::optional<int64_t> Count(const KeyRange& range,
                               Revision at) const override {
    return live_keys_.Count(range, at);
  }
  absl::Status ReplayFrom(Place from, VisitChange visit) override;
  absl::Status ScanMetadata(absl::string_view prefix,
                            VisitMetadata visit) override;
  absl::Status Write(Batch batch) override;
  absl::Status Compact(raft::LogIndex applied, Revision revision) override;
  absl::Status SkipTo(raft::LogIndex applied, Revision revision) override;

  // Returns the approximate size of all versions of all keys.
  uint64_t bytes() const { return bytes_; }

 private:
  // The row of one key after each change. nullopt marks a deletion.
  using Versions = std::map<Place, std::optional<Row>>;

  std::map<std::string, Versions, std::less<>> keys_;
  // Scan does not use this index, so that tests can check one against the
  // other.
  LiveKeyIndex live_keys_;
  std::map<Place, std::string> changed_keys_;
  std::map<std::string, std::string, std::less<>> metadata_;
  raft::LogIndex applied_;
  Revision revision_ = kFirstRevision;
  Revision compacted_ = 0;
  uint32_t partial_changes_ = 0;
  uint64_t bytes_ = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_STORE_MEMORY_STORE_H_
