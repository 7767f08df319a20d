// The audit log, which keeps the most recent events, oldest first.

#ifndef JACO_FSM_AUDIT_TABLE_H_
#define JACO_FSM_AUDIT_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <deque>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/row_set.h"
#include "jaco/fsm/table.h"
#include "jaco/fsm/tables.h"

namespace jaco::fsm {

template <>
struct RowTraits<AuditEvent> {
  using Key = uint64_t;
  static constexpr absl::string_view kPrefix = "a/";
  static Key KeyOf(const AuditEvent& event) { return event.index(); }
};

class AuditTable final : public AnyTable {
 public:
  static constexpr size_t kEventsMax = 10'000;

  explicit AuditTable(Tables* tables)
      : AnyTable(RowTraits<AuditEvent>::kPrefix, OnRestore::kStays),
        tables_(tables) {
    tables->Add(this);
  }

  // Returns all events, after parsing those that are new since the last call.
  const std::deque<AuditEvent>& events() const;

  // Sets how many events the table keeps, at most kEventsMax.
  void LimitTo(size_t events) { events_max_ = events; }

  // Appends `event`, whose index must not be below that of any earlier event.
  // If the index equals that of the newest event, the details are merged into
  // that event. Drops the oldest event when the table is full.
  void Append(const AuditEvent& event);

  // Returns an empty event that the caller may fill and append. Every call
  // reuses the memory of the previous one.
  AuditEvent& BlankEvent();

  absl::Status Load(const SharedRow& row) override;
  void TakeFrom(AnyTable& other) override;

 private:
  void MergeIntoNewest(const AuditEvent& event);

  Tables* const tables_;
  size_t events_max_ = kEventsMax;
  std::deque<SharedRow> rows_;
  uint64_t newest_index_ = 0;  // of the last of `rows_`
  // A prefix of `rows_`, parsed. Most events are dropped without being read.
  mutable std::deque<AuditEvent> parsed_;
  AuditEvent scratch_;
};

}  // namespace jaco::fsm

#endif  // JACO_FSM_AUDIT_TABLE_H_
