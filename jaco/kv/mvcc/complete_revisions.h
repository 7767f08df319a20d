#ifndef JACO_KV_MVCC_COMPLETE_REVISIONS_H_
#define JACO_KV_MVCC_COMPLETE_REVISIONS_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/store/forwarding_store.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// Reads the keys of a store as they were before its partial revision began, or
// the latest keys if it has none. Do not write through this class.
class CompleteRevisions final : public ForwardingStore {
 public:
  // `rows` must outlive this object.
  explicit CompleteRevisions(Store& rows) { Set(&rows); }

  Revision revision() const override {
    return ForwardingStore::revision() - (partial_changes() > 0 ? 1 : 0);
  }
  absl::StatusOr<std::optional<Row>> Get(absl::string_view key) override {
    if (partial_changes() == 0) return ForwardingStore::Get(key);
    std::optional<Row> found;
    const absl::Status scanned =
        Scan({std::string(key), KeyAfter(key)}, revision(),
             [&](absl::string_view, const Row& row) {
               found = row;
               return false;
             });
    if (!scanned.ok()) return scanned;
    return found;
  }
};

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_COMPLETE_REVISIONS_H_
