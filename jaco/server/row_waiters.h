// Blocking queries for the rows of one table.

#ifndef JACO_SERVER_ROW_WAITERS_H_
#define JACO_SERVER_ROW_WAITERS_H_

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/server/node_handle.h"
#include "jaco/server/waiters.h"

namespace jaco::server {

// Selects the row with this name or, with `is_prefix`, all rows whose names
// begin with it. A row's name is its key without the table prefix.
struct RowTopic {
  bool is_prefix = false;
  std::string name;

  friend auto operator<=>(const RowTopic&, const RowTopic&) = default;
};

// Waiters that are woken when rows of one table change.
class RowWaiters : public Waiters<RowTopic> {
 public:
  // `node` must outlive this object. `table` is the key prefix of the rows.
  RowWaiters(NodeHandle* node, absl::string_view table, IndexOf index_of);

 private:
  void OnChanges(absl::Span<const fsm::RowChange> changes);

  const size_t table_bytes_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_ROW_WAITERS_H_
