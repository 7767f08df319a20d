#include "jaco/server/row_waiters.h"

#include <utility>

namespace jaco::server {

RowWaiters::RowWaiters(NodeHandle* node, absl::string_view table,
                       IndexOf index_of)
    : Waiters(node, std::move(index_of)), table_bytes_(table.size()) {
  node->WatchRows(
      std::string(table),
      [this](raft::LogIndex, absl::Span<const fsm::RowChange> rows) {
        OnChanges(rows);
      });
}

void RowWaiters::OnChanges(absl::Span<const fsm::RowChange> changes) {
  if (size() == 0) return;
  const bool has_prefixes = last().is_prefix;
  for (const fsm::RowChange& change : changes) {
    const std::string name = change.key().substr(table_bytes_);
    Wake({false, name});
    for (size_t bytes = 0; has_prefixes && bytes <= name.size(); ++bytes) {
      Wake({true, name.substr(0, bytes)});
    }
  }
}

}  // namespace jaco::server
