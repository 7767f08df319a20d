// Input: lines that a client of `jaco-sim --system` prints.

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/unicode.h"
#include "jaco/cmd/sim/system/history/client_history.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace sim = jaco::sim;
  const absl::string_view input(reinterpret_cast<const char*>(data), size);
  for (const std::string& checker : sim::HistoryCheckerNames()) {
    sim::Trace trace(nullptr);
    sim::Findings findings;
    sim::ClientHistory history(checker, {"client"}, trace, findings);
    jaco::Instant now;
    for (const absl::string_view text : absl::StrSplit(input, '\n')) {
      const auto line = sim::ParseClientLine(text);
      now = now + jaco::Milliseconds(1);
      if (line.ok() && !history.Add(1, *line, now).ok()) break;
    }
    history.CheckFinal();
    JACO_CHECK(jaco::IsUtf8(history.ToEdn()));
    JACO_CHECK(
        jaco::IsUtf8(findings.first().value_or(sim::Violation()).detail));
  }
  return 0;
}
