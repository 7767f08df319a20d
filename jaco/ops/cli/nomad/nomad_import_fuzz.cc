// Each line of the input is the next response of Nomad or of this cluster: a
// status and a body. The first line is the address of Nomad.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "jaco/base/check.h"
#include "jaco/ops/cli/nomad/connection.h"
#include "jaco/ops/cli/nomad/plan.h"
#include "jaco/ops/cli/nomad/report.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace nomad = jaco::cmd::nomad;
  const std::vector<absl::string_view> lines = absl::StrSplit(
      absl::string_view(reinterpret_cast<const char*>(data), size), '\n');
  if (lines.empty()) return 0;
  nomad::ParseAddress(lines[0]).IgnoreError();
  size_t next = 1;
  const auto respond = [&](const auto&...) -> absl::StatusOr<nomad::Reply> {
    const absl::string_view line = next < lines.size() ? lines[next++] : "";
    int status = 0;
    if (!absl::SimpleAtoi(line.substr(0, 3), &status) || line.size() < 3) {
      return nomad::ReplyOf(404, "");
    }
    return nomad::ReplyOf(status, line.substr(3));
  };
  auto plan = nomad::MakePlan(respond, respond,
                              {.overwrite = size % 2 == 0, .start = true});
  if (!plan.ok()) return 0;
  JACO_CHECK(!nomad::FormatPlan(*plan).empty());
  JACO_CHECK(nomad::ApplyPlan(respond,
                              {.before_write = absl::OkStatus, .pause = [] {}},
                              *plan)
                 .ok());
  JACO_CHECK(!nomad::FormatResult(*plan, 0).empty());
  JACO_CHECK(!nomad::PlanToJson(*plan).empty());
  return 0;
}
