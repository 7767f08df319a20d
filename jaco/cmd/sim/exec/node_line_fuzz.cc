// Input: lines that a node of `jaco-sim --exec` prints.

#include <cstddef>
#include <cstdint>
#include <variant>

#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/unicode.h"
#include "jaco/cmd/sim/exec/node_line.h"
#include "jaco/cmd/sim/exec/reported_raft.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace sim = jaco::sim;
  sim::Findings findings;
  sim::RaftChecker checker(findings);
  sim::ReportedRaft raft;
  const absl::string_view input(reinterpret_cast<const char*>(data), size);
  for (const absl::string_view text : absl::StrSplit(input, '\n')) {
    JACO_CHECK(jaco::IsUtf8(sim::DescribeNodeLine(text)));
    const auto line = sim::ParseNodeLine(text);
    if (!line.ok()) {
      JACO_CHECK(jaco::IsUtf8(line.status().message()));
    } else if (const auto* state =
                   std::get_if<sim::RaftStateLine>(&line->body)) {
      raft.Update(1, *state, checker).IgnoreError();
    }
  }
  return 0;
}
