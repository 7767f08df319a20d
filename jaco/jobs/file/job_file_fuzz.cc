// The input is a job file, optionally followed by a "====" line and a variable
// file.

#include <cstddef>
#include <cstdint>

#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/unicode.h"
#include "jaco/jobs/file/job_file.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace jobs = jaco::jobs;
  absl::string_view bytes(reinterpret_cast<const char*>(data), size);
  jobs::JobVariables variables;
  if (const size_t end = bytes.find("\n====\n"); end != bytes.npos) {
    variables.files.push_back(
        {"variables", std::string(bytes.substr(end + 6))});
    bytes = bytes.substr(0, end);
  }
  const auto read = jobs::ReadJobFile("job", bytes, variables);
  if (!read.ok()) {
    // An error message must be a single line that is safe to print on a
    // terminal.
    for (absl::string_view rest = read.status().message(); !rest.empty();) {
      JACO_CHECK(jaco::TakeUtf8(&rest).value_or(0) >= ' ');
    }
    return 0;
  }
  const auto again = jobs::JobFromJson(jobs::JobToJson(read->job));
  JACO_CHECK(again.ok());
  JACO_CHECK(again->job.SerializeAsString() == read->job.SerializeAsString());
  JACO_CHECK(jobs::JobDiff(&read->job, &again->job).at("Type") == "None");
  return 0;
}
