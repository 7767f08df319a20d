#include "jaco/compose/cli/stack_source.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "jaco/cli/command_answer.h"
#include "jaco/cli/command_text.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/volume_copies.h"

namespace jaco::compose::cli {
namespace {

// Leaves space for the job in the same request.
constexpr size_t kStackSourceBytesMax = jobs::kSubmissionBytesMax / 2;

bool ServersHideSource(jobs::cli::JobClient& client, const jobs::Job& job) {
  const int64_t level =
      client.GetIfAllowed("/v1/cluster/status")["feature_level"].Number();
  // If the token may not read the level, older servers refuse a durable group.
  return level == 0 ? std::ranges::any_of(job.groups(), &jobs::Group::durable)
                    : level >= jobs::kDataSafetyLevel;
}

}  // namespace

std::string SubmissionOfStack(jobs::cli::JobClient& client,
                              const ComposedJob& composed) {
  if (!ServersHideSource(client, composed.job)) return "null";
  auto files = composed.sources;
  std::stable_partition(files.begin(), files.end(), [](const auto& file) {
    return !file.first.ends_with(kUsualOverlay);
  });
  std::string source;
  for (const auto& [path, text] : files) {
    const std::string name = path.substr(path.rfind('/') + 1);
    if (composed.sources.size() > 1)
      absl::StrAppend(&source, "--- # ", cmd::ShowBytes(name), "\n");
    absl::StrAppend(&source, text, text.ends_with('\n') ? "" : "\n");
  }
  std::string json = absl::StrCat(R"({"Format":"compose-project","Source":)",
                                  cmd::JsonString(source), "}");
  if (json.size() > kStackSourceBytesMax) return "null";
  return json;
}

}  // namespace jaco::compose::cli
