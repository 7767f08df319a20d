// The input is a compose file, then the overlay, then the contents of all other
// files, separated by "====" lines.

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"
#include "jaco/jobs/compose/compose.h"
#include "jaco/jobs/file/job_file.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace jobs = jaco::jobs;
  std::vector<std::string> parts = absl::StrSplit(
      absl::string_view(reinterpret_cast<const char*>(data), size),
      absl::MaxSplits("\n====\n", 2));
  const std::string overlay = parts.size() > 1 ? "jaco.yaml" : "";
  parts.resize(3);
  const auto read = jobs::ReadCompose(
      {.overlay = overlay,
       .read = [&](const std::string& path) -> absl::StatusOr<std::string> {
         if (absl::StrContains(path, ".override."))
           return jaco::MakeError(jaco::ErrorCode::kNotFound, "no such file");
         return parts[path == "compose.yml" ? 0 : path == overlay ? 1 : 2];
       }});
  if (!read.ok()) {
    JACO_CHECK(jaco::IsUtf8(read.status().message()));
    return 0;
  }
  // The job must survive the round trip through JSON to the servers.
  const auto again = jobs::JobFromJson(jobs::JobToJson(read->job));
  JACO_CHECK(again.ok());
  JACO_CHECK(again->job.SerializeAsString() == read->job.SerializeAsString());
  return 0;
}
