// Formats a trace as text in fixed columns. README.md explains the columns.

#ifndef JACO_SIM_TEXT_TRACE_H_
#define JACO_SIM_TEXT_TRACE_H_

#include <cstdio>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/observer.h"

namespace jaco::sim {

// Returns a text such as "leader term=3 last=17 durable=17 commit=16 applied=16
// members=1 2 3".
std::string Describe(const Standing& standing);

// Returns one formatted trace line. kTraceHeader names its columns.
std::string Describe(const TraceLine& line);
inline constexpr char kTraceHeader[] =
    "#   event     seconds kind      node peer  amount  what";

// Returns true if `words` occurs in `text` with no letter or digit next to it.
bool ContainsWords(absl::string_view text, absl::string_view words);

// Selects the trace lines to print.
struct TraceFilter {
  // The nodes whose lines are printed; empty means all nodes. A line about a
  // frame matches if its sender or its receiver is listed.
  std::set<NodeNumber> nodes;
  std::set<EventKind> kinds;  // Empty means all kinds.
  Instant from;
  Instant until = Instant::Never();
  // If not empty, a line matches only if the name of its track contains one of
  // these as whole words.
  std::vector<std::string> tracks;

  bool Wants(const TraceLine& line) const;
};

class TextTrace final : public Observer {
 public:
  // Writes the header to `out` immediately. `out` must outlive this object.
  TextTrace(std::FILE* out, TraceFilter filter);

  void OnLine(const TraceLine& line) override;

 private:
  std::FILE* const out_;
  const TraceFilter filter_;
};

}  // namespace jaco::sim

#endif  // JACO_SIM_TEXT_TRACE_H_
