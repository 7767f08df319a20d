#include "jaco/jobs/cli/output/command_file.h"

#include <unistd.h>

#include <boost/json/serialize.hpp>
#include <map>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/base/unicode.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/input_file.h"
#include "jaco/jobs/cli/job_input_files.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/multiregion.h"
#include "jaco/jobs/model/validate.h"

namespace jaco::jobs::cli {
namespace {

// The maximum number of bytes read from a job file. ReadJobFile enforces a
// smaller limit, which its error message reports.
constexpr size_t kJobFileBytesMax = 8 << 20;
// The limit for the JSON-encoded source. It leaves space for the job in the
// same request.
constexpr size_t kSentSourceBytesMax = kSubmissionBytesMax / 2;
constexpr absl::string_view kVariablePrefix = "NOMAD_VAR_";

std::map<std::string, std::string> EnvironmentVariables(
    const cmd::CliWorld& world) {
  std::map<std::string, std::string> variables;
  for (char** entry = environ; *entry != nullptr; ++entry) {
    const absl::string_view text = *entry;
    if (!absl::StartsWith(text, kVariablePrefix)) continue;
    const std::string name(text.substr(0, text.find('=')));
    variables[name.substr(kVariablePrefix.size())] =
        world.environment(name.c_str()).value_or("");
  }
  return variables;
}

absl::StatusOr<JobVariables> VariablesOf(const JobFileOptions& options,
                                         const cmd::CliWorld& world) {
  JobVariables variables;
  variables.from_environment = EnvironmentVariables(world);
  for (const std::string& path : options.variable_files) {
    auto bytes = cmd::ReadInput(path, kJobFileBytesMax, world.in);
    if (!bytes.ok()) return bytes.status();
    variables.files.push_back({path, *std::move(bytes)});
  }
  for (const std::string& flag : options.variables) {
    const size_t equals = flag.find('=');
    const auto text = DecodeText(flag);
    if (equals == 0 || equals == flag.npos || !text.ok()) {
      return MakeError(
          ErrorCode::kValidationFailed,
          absl::StrCat("--var \"", flag, "\" is not NAME=VALUE in UTF-8"));
    }
    variables.flags[flag.substr(0, equals)] = flag.substr(equals + 1);
  }
  return variables;
}

std::string SubmissionOf(const std::string& bytes, const std::string& format,
                         const JobVariables& variables) {
  std::string files;
  for (const auto& file : variables.files) {
    absl::StrAppend(&files, DecodeText(file.bytes).value_or(""), "\n");
  }
  std::vector<std::string> flags;
  flags.reserve(variables.flags.size());
  for (const auto& [name, value] : variables.flags) {
    flags.push_back(
        absl::StrCat(cmd::JsonString(name), ":", cmd::JsonString(value)));
  }
  std::string json = absl::StrCat(
      R"({"Source":)", cmd::JsonString(DecodeText(bytes).value_or("")),
      R"(,"Format":)", cmd::JsonString(format), R"(,"Variables":)",
      cmd::JsonString(files), R"(,"VariableFlags":{)",
      absl::StrJoin(flags, ","), "}}");
  if (json.size() > kSentSourceBytesMax) return "null";
  return json;
}

absl::StatusOr<LoadedJob> ReadAndCheck(JobClient& client,
                                       const JobFileOptions& options) {
  cmd::CliSession& session = client.session();
  const auto bytes =
      cmd::ReadInput(options.path, kJobFileBytesMax, session.world().in);
  if (!bytes.ok()) return bytes.status();
  auto variables = VariablesOf(options, session.world());
  if (!variables.ok()) return variables.status();
  const JobInputFiles files(session.world().environment("HOME").value_or(""));
  variables->local_files = &files;
  variables->region = "${NOMAD_REGION}";  // Only the server knows the value.
  const std::string name = options.path == "-" ? "<stdin>" : options.path;
  auto read = ReadJobFile(name, *bytes, *variables);
  if (!read.ok()) return read.status();
  for (const std::string& warning : read->warnings) {
    session.Tell(cmd::Line("Warning: ", warning));
  }
  const std::string id(JobIdOf(read->job.id()));
  if (read->names_namespace || client.spans_namespaces()) {
    client.UseNamespace(std::string(NamespaceOf(read->job.id())));
  }
  read->job.set_id(JobKey(client.name_space(), id));
  const std::vector<std::string> problems = ValidationErrorsOf(read->job);
  if (!problems.empty()) {
    const char* const gap = problems.size() == 1 ? " " : "\n  ";
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat(name, ":", gap, absl::StrJoin(problems, gap)));
  }
  LoadedJob loaded{id, boost::json::serialize(JobToJson(read->job)),
                   SubmissionOf(*bytes, read->format, *variables),
                   read->job.region()};
  if (read->names_global_region) loaded.region = "global";
  if (!IsForAllRegions(read->job)) return loaded;
  for (const auto& region : read->job.multiregion().regions())
    loaded.regions.push_back(region.name());
  return loaded;
}

}  // namespace

std::optional<LoadedJob> LoadJob(JobClient& client,
                                 const JobFileOptions& options) {
  auto job = ReadAndCheck(client, options);
  if (job.ok()) return *std::move(job);
  client.Fail(CodeOf(job.status()), job.status().message());
  return std::nullopt;
}

}  // namespace jaco::jobs::cli
