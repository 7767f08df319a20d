// A stable reference to a Store that may be replaced.

#ifndef JACO_KV_STORE_FORWARDING_STORE_H_
#define JACO_KV_STORE_FORWARDING_STORE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/kv/store/store.h"
#include "jaco/raft/types.h"

namespace jaco::kv {

// Forwards every call to the store last passed to `Set`. That store must stay
// alive until the next call to `Set`.
class ForwardingStore : public Store {
 public:
  void Set(Store* rows) { rows_ = rows; }

  raft::LogIndex applied() const override { return rows_->applied(); }
  Revision revision() const override { return rows_->revision(); }
  Revision compacted() const override { return rows_->compacted(); }
  uint32_t partial_changes() const override { return rows_->partial_changes(); }
  absl::StatusOr<std::optional<Row>> Get(absl::string_view key) override {
    return rows_->Get(key);
  }
  absl::Status Expect(absl::Span<const absl::string_view> keys) override {
    return rows_->Expect(keys);
  }
  absl::Status Scan(const KeyRange& range, Revision at, Visit visit) override {
    return rows_->Scan(range, at, visit);
  }
  absl::Status ScanKeys(const KeyRange& range, Revision at,
                        Visit visit) override {
    return rows_->ScanKeys(range, at, visit);
  }
  absl::Status ScanReferences(const KeyRange& range, Revision at,
                              Visit visit) override {
    return rows_->ScanReferences(range, at, visit);
  }
  std::optional<int64_t> Count(const KeyRange& range,
                               Revision at) const override {
    return rows_->Count(range, at);
  }
  absl::Status ReplayFrom(Place from, VisitChange visit) override {
    return rows_->ReplayFrom(from, visit);
  }
  absl::Status ReplayReferences(Place from, VisitChange visit) override {
    return rows_->ReplayReferences(from, visit);
  }
  absl::Status Load(absl::string_view key, Row& row) override {
    return rows_->Load(key, row);
  }
  absl::Status ScanMetadata(absl::string_view prefix,
                            VisitMetadata visit) override {
    return rows_->ScanMetadata(prefix, visit);
  }
  absl::Status Write(Batch batch) override {
    return rows_->Write(std::move(batch));
  }
  absl::Status Compact(raft::LogIndex applied, Revision revision) override {
    return rows_->Compact(applied, revision);
  }
  absl::Status SkipTo(raft::LogIndex applied, Revision revision) override {
    return rows_->SkipTo(applied, revision);
  }

 private:
  Store* rows_ = nullptr;
};

}  // namespace jaco::kv

#endif  // JACO_KV_STORE_FORWARDING_STORE_H_
