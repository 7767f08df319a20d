// Blocking queries for the rows of one table.

#ifndef JACO_SERVER_ROW_WAITERS_H_
#define JACO_SERVER_ROW_WAITERS_H_

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/server/lifecycle/node.h"
#include "jaco/server/waiters.h"

namespace jaco::server {

// The row with this name, or all whose names begin with it. A name is a row's
// key without the prefix of its table.
struct RowTopic {
  bool is_prefix = false;
  std::string name;

  friend auto operator<=>(const RowTopic&, const RowTopic&) = default;
};

// These waiters are woken by the changes of the table.
class RowWaiters : public Waiters<RowTopic> {
 public:
  // `node` outlives this. `table` is the prefix of the rows' keys.
  RowWaiters(Node* node, absl::string_view table, IndexOf index_of);

 private:
  void OnChanges(absl::Span<const fsm::RowChange> changes);

  const size_t table_bytes_;
};

}  // namespace jaco::server

#endif  // JACO_SERVER_ROW_WAITERS_H_
