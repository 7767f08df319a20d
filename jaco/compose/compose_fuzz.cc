// The input is a series of files, separated by "====" lines: the compose file,
// the overlay, the contents of all environment files, the override file, and
// a.yml and b.yml for include and extends.

#include <boost/json/parse.hpp>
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
#include "jaco/compose/compose.h"
#include "jaco/jobs/file/job_file.h"

namespace {

namespace compose = jaco::compose;
namespace jobs = jaco::jobs;

size_t PartOf(const std::string& path) {
  if (path == "compose.yaml") return 0;
  if (path == "jaco.yaml") return 1;
  if (path == "compose.override.yml") return 3;
  if (absl::EndsWith(path, "a.yml")) return 4;
  return absl::EndsWith(path, "b.yml") ? 5 : 2;
}

compose::ComposeFiles FilesOf(const std::vector<std::string>& parts) {
  compose::ComposeFiles files;
  files.workstation.working_directory = "/shop";
  files.workstation.read =
      [parts](const std::string& path) -> absl::StatusOr<std::string> {
    const size_t part = PartOf(path);
    if (part < parts.size() &&
        (part != 2 || !absl::StrContains(path, "compose.")))
      return parts[part];
    return jaco::MakeError(jaco::ErrorCode::kNotFound, "no such file");
  };
  files.workstation.kind_of = [](const std::string& path) {
    return static_cast<compose::PathKind>(path.size() % 5);
  };
  return files;
}

void CheckTranslation(const compose::ComposeFiles& files, bool loads) {
  const auto read = compose::ReadCompose(files);
  JACO_CHECK(loads || !read.ok());
  if (!read.ok()) {
    JACO_CHECK(jaco::IsUtf8(read.status().message()));
    return;
  }
  // The job must survive the round trip through JSON to the servers.
  const auto again = jobs::JobFromJson(jobs::JobToJson(read->job));
  JACO_CHECK_MSG(again.ok(), again.status().message());
  JACO_CHECK_MSG(
      again->job.SerializeAsString() == read->job.SerializeAsString(),
      read->job.ShortDebugString(), " became ", again->job.ShortDebugString());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  compose::ComposeFiles files = FilesOf(absl::StrSplit(
      absl::string_view(reinterpret_cast<const char*>(data), size),
      "\n====\n"));
  const auto config = compose::ReadComposeConfig(files);
  if (config.ok()) {
    boost::json::error_code error;
    JACO_CHECK(boost::json::parse(config->json, error).is_object());
  }
  if (size % 4 == 0) files.form = compose::ComposeForm::kHost;
  CheckTranslation(files, config.ok());
  return 0;
}
