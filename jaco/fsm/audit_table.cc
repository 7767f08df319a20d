#include "jaco/fsm/audit_table.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"

namespace jaco::fsm {

const std::deque<AuditEvent>& AuditTable::events() const {
  for (size_t i = parsed_.size(); i < rows_.size(); ++i) {
    JACO_CHECK(parsed_.emplace_back().ParseFromString(rows_[i]->second));
  }
  return parsed_;
}

AuditEvent& AuditTable::BlankEvent() {
  scratch_.Clear();
  return scratch_;
}

void AuditTable::Append(const AuditEvent& event) {
  // Each log entry has one event, which collects the details of all its
  // changes.
  if (!rows_.empty() && newest_index_ == event.index()) {
    return MergeIntoNewest(event);
  }
  JACO_CHECK(rows_.empty() || newest_index_ < event.index());
  RowSet& all = tables_->rows();
  if (rows_.size() >= events_max_) {
    all.Remove(rows_.front()->first);
    rows_.pop_front();
    if (!parsed_.empty()) parsed_.pop_front();
  }
  all.Put(RowKey(event), event.SerializeAsString());
  rows_.push_back(all.changes().back().after);
  newest_index_ = event.index();
}

// The details are the last field of an event, so more can be appended to its
// encoding.
void AuditTable::MergeIntoNewest(const AuditEvent& event) {
  AuditEvent more;
  *more.mutable_details() = event.details();
  RowSet& all = tables_->rows();
  all.Put(rows_.back()->first, rows_.back()->second + more.SerializeAsString());
  rows_.back() = all.changes().back().after;
  if (parsed_.size() == rows_.size()) parsed_.pop_back();
}

absl::Status AuditTable::Load(const SharedRow& row) {
  if (absl::Status status = ParseRow(*row, &scratch_); !status.ok()) {
    return status;
  }
  if (rows_.size() == kEventsMax) {
    return BadRow(row->first,
                  absl::StrCat("more than ", kEventsMax, " audit events"));
  }
  rows_.push_back(row);
  newest_index_ = scratch_.index();
  return absl::OkStatus();
}

void AuditTable::TakeFrom(AnyTable& other) {
  auto& audit = static_cast<AuditTable&>(other);
  rows_ = std::move(audit.rows_);
  newest_index_ = audit.newest_index_;
  parsed_.clear();
}

}  // namespace jaco::fsm
