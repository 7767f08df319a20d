#include "jaco/fsm/audit_table.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"

namespace jaco::fsm {

void AuditTable::Append(AuditEvent event) {
  // Each log entry has one event, which collects the details of all its
  // changes.
  if (!events_.empty() && events_.back().index() == event.index()) {
    events_.back().mutable_details()->MergeFrom(event.details());
    tables_->rows().Put(RowKey(event), events_.back().SerializeAsString());
    return;
  }
  JACO_CHECK(events_.empty() || events_.back().index() < event.index());
  if (events_.size() >= events_max_) {
    tables_->rows().Remove(RowKey(events_.front()));
    events_.pop_front();
  }
  tables_->rows().Put(RowKey(event), event.SerializeAsString());
  events_.push_back(std::move(event));
}

absl::Status AuditTable::Load(const SharedRow& row) {
  AuditEvent event;
  if (absl::Status status = ParseRow(*row, &event); !status.ok()) return status;
  if (events_.size() == kEventsMax) {
    return BadRow(row->first,
                  absl::StrCat("more than ", kEventsMax, " audit events"));
  }
  events_.push_back(std::move(event));
  return absl::OkStatus();
}

void AuditTable::TakeFrom(AnyTable& other) {
  events_ = std::move(static_cast<AuditTable&>(other).events_);
}

}  // namespace jaco::fsm
