#include "jaco/jobs/file/job_file.h"

#include <cstddef>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/hcl/data_tree.h"
#include "jaco/hcl/hcl_tree.h"
#include "jaco/hcl/tree.h"
#include "jaco/jobs/file/assemble.h"
#include "jaco/jobs/file/settings.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::jobs {
namespace {

using file::Form;
using hcl::Source;
using hcl::TextOfFile;
using hcl::Value;

absl::Status TooLarge(absl::string_view name, absl::string_view what,
                      size_t bytes) {
  return MakeError(
      ErrorCode::kTooLarge,
      absl::StrCat(Source(name, "").Place(0), ": ", what, " ", bytes,
                   " bytes; the limit is ", kSubmissionBytesMax));
}

// Detects the format from the first line that is not a comment. The file name
// is only used if that line is ambiguous.
Form FormOf(absl::string_view name, absl::string_view text) {
  const bool named_yaml = absl::EndsWithIgnoreCase(name, ".yaml") ||
                          absl::EndsWithIgnoreCase(name, ".yml");
  for (absl::string_view line : absl::StrSplit(text, '\n')) {
    line = absl::StripAsciiWhitespace(line);
    if (line.empty() || line[0] == '#') continue;
    if (line[0] == '{' || line[0] == '[') {
      if (!named_yaml) return Form::kJson;
      Source trial(name, text);
      hcl::ReadJson(trial);
      return trial.ok() ? Form::kJson : Form::kYaml;
    }
    if (line[0] == '/') return Form::kHcl;
    if (line[0] == '-' || line[0] == '%') return Form::kYaml;
    const size_t sign = line.find_first_of(":={");
    if (sign == line.npos) break;
    const bool key = line[sign] == ':' &&
                     (sign + 1 == line.size() || line[sign + 1] == ' ') &&
                     !absl::StrContains(line.substr(0, sign), " \"");
    return key ? Form::kYaml : Form::kHcl;
  }
  return named_yaml ? Form::kYaml : Form::kHcl;
}

size_t SizeOf(const JobVariables& variables) {
  size_t bytes = 0;
  for (const JobVariables::File& given : variables.files) {
    bytes += given.bytes.size();
  }
  for (const auto* texts : {&variables.from_environment, &variables.flags}) {
    for (const auto& [name, text] : *texts) bytes += name.size() + text.size();
  }
  return bytes;
}

absl::StatusOr<Value> ReadHcl(Source& source, const JobVariables& variables) {
  hcl::HclInputs inputs{
      variables.from_environment, {}, variables.flags, variables.local_files};
  // The sources point into these strings, so the vector must not reallocate.
  std::vector<std::string> texts;
  texts.reserve(variables.files.size());
  for (const JobVariables::File& given : variables.files) {
    absl::StatusOr<std::string> text = TextOfFile(given.name, given.bytes);
    if (!text.ok()) return text.status();
    Source own(given.name, texts.emplace_back(*std::move(text)));
    const bool json =
        absl::StartsWith(absl::StripLeadingAsciiWhitespace(own.text()), "{");
    Value values = json ? hcl::ReadJson(own) : hcl::ReadHclVariables(own);
    if (!own.ok()) return own.status();
    inputs.files.push_back({std::move(own), std::move(values)});
  }
  return hcl::ReadHclJob(source, std::move(inputs));
}

// Returns the job inside {"Job": ...}, or `root` if there is no such wrapper.
Value Unwrapped(Source& source, Value root) {
  for (Value& job : root.items) {
    if (!absl::EqualsIgnoreCase(job.name, "job")) continue;
    for (const Value& other : root.items) {
      if (&other == &job || hcl::IsZero(other)) continue;
      source.Fail(other.line, "unknown key ", hcl::Quoted(other.name),
                  " outside the job");
    }
    return std::move(job);
  }
  return root;
}

absl::StatusOr<Value> ReadTree(Source& source, Form form,
                               const JobVariables& variables) {
  if (form == Form::kHcl) return ReadHcl(source, variables);
  if (!variables.files.empty() || !variables.flags.empty()) {
    source.Fail(
        0, "variables were given, but only HCL job files support variables");
  }
  return Unwrapped(source, form == Form::kJson ? hcl::ReadJson(source)
                                               : hcl::ReadYaml(source));
}

absl::StatusOr<ReadJob> JobOfTree(Source& source, const Value& tree, Form form,
                                  absl::string_view region) {
  if (!source.ok()) return source.status();
  ReadJob read;
  read.format = form == Form::kHcl    ? "hcl2"
                : form == Form::kJson ? "json"
                                      : "yaml";
  const file::Setting job = file::CheckJob(source, tree, form, read.warnings);
  read.names_namespace = !job.Text("namespace").empty();
  read.names_global_region = job.Text("region") == "global";
  if (source.ok())
    read.job = file::AssembleJob(source, job, form, region, read.warnings);
  if (!source.ok()) return source.status();
  return read;
}

}  // namespace

absl::StatusOr<ReadJob> ReadJobFile(absl::string_view name,
                                    absl::string_view bytes,
                                    const JobVariables& variables) {
  if (bytes.size() > kSubmissionBytesMax) {
    return TooLarge(name, "the file has", bytes.size());
  }
  if (const size_t size = SizeOf(variables); size > kSubmissionBytesMax) {
    return TooLarge(name, "the variables have", size);
  }
  const absl::StatusOr<std::string> text = TextOfFile(name, bytes);
  if (!text.ok()) return text.status();
  Source source(name, *text);
  const Form form = FormOf(name, *text);
  const absl::StatusOr<Value> tree = ReadTree(source, form, variables);
  if (!tree.ok()) return tree.status();
  return JobOfTree(source, *tree, form, variables.region);
}

absl::StatusOr<ReadJob> JobFromJson(const boost::json::value& value,
                                    absl::string_view region) {
  Source source("Job", "");
  return JobOfTree(source, hcl::TreeOfJson(source, value), Form::kJson, region);
}

}  // namespace jaco::jobs
