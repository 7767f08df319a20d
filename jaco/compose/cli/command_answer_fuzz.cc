// The input is a server response about jobs, or a stream of log frames.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/compose/cli/endpoints.h"
#include "jaco/jobs/cli/output/command_deployment.h"
#include "jaco/jobs/cli/output/command_frames.h"
#include "jaco/jobs/cli/output/command_parent.h"
#include "jaco/jobs/cli/output/command_plan.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/cli/output/command_tables.h"

namespace jaco::compose::cli {
namespace {

void CheckFrames(absl::string_view bytes) {
  jobs::cli::LogFrames whole, halves;
  const auto all = whole.Take(bytes);
  if (!all) return;
  const auto first = halves.Take(bytes.substr(0, bytes.size() / 2));
  const auto second = halves.Take(bytes.substr(bytes.size() / 2));
  JACO_CHECK(first && second && first->size() + second->size() == all->size());
}

void CheckWords(const cmd::Json& json) {
  const jobs::cli::JobStatusView view{json["Job"], json["Allocations"],
                                      json["Evaluations"], json["Nodes"],
                                      json["Deployment"]};
  const ComposeEndpoints endpoints{
      json["Routes"].Items(), json["Ports"].Items(),
      json["Certificates"].Items(), json["Problems"].Items()};
  const std::string text =
      FormatEndpoints({endpoints}) +
      jobs::cli::DescribeProblemsOf(view, absl::UnixEpoch()) +
      jobs::cli::FormatDiff(json["Diff"]) +
      jobs::cli::FormatDryRunResult(json) +
      jobs::cli::FormatProgress(view.deployment) +
      jobs::cli::FormatChecks(json["Checks"]) +
      jobs::cli::NextChildOf(view.job, absl::UnixEpoch()) +
      cmd::Columns(jobs::cli::FamilyOf(view.job, absl::UnixEpoch())) +
      jobs::cli::FormatJobProblems(json["Health"], "") +
      jobs::cli::FormatAllocations(view.allocations, absl::UnixEpoch(),
                                   jobs::cli::HealthReport(json));
  JACO_CHECK(std::none_of(text.begin(), text.end(), [](unsigned char c) {
    return (c < ' ' && c != '\n') || c == 0x7f;
  }));
}

}  // namespace
}  // namespace jaco::compose::cli

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const absl::string_view bytes(reinterpret_cast<const char*>(data), size);
  jaco::compose::cli::CheckFrames(bytes);
  if (const auto json = jaco::cmd::Json::Parse(bytes)) {
    jaco::compose::cli::CheckWords(*json);
  }
  return 0;
}
