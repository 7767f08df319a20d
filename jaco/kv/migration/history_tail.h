#ifndef JACO_KV_MIGRATION_HISTORY_TAIL_H_
#define JACO_KV_MIGRATION_HISTORY_TAIL_H_

#include <cstddef>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/kv/etcd_snapshot/history.h"
#include "jaco/kv/migration/follow_clients.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// The events that a store lacks to reach the revision of its source.
class HistoryTail final : public History {
 public:
  HistoryTail(HistorySummary summary, std::vector<mvccpb::Event> events)
      : summary_(std::move(summary)), events_(std::move(events)) {}

  // Returns the events of `source` after `revision`, at which `target` is. If
  // the source has compacted some of them, deletions of the keys that have
  // disappeared come first. `source` must outlive the result.
  static absl::StatusOr<HistoryTail> After(Revision revision, History* source,
                                           StoreReader& target);

  const HistorySummary& summary() const override { return summary_; }
  absl::StatusOr<bool> Next(mvccpb::Event* event) override;
  void Rewind() override;

 private:
  absl::Status AddLostDeletions(StoreReader& target);

  HistorySummary summary_;
  std::vector<mvccpb::Event> events_;
  size_t next_ = 0;
  History* source_ = nullptr;  // If set, its events follow `events_`.
  Revision after_ = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MIGRATION_HISTORY_TAIL_H_
