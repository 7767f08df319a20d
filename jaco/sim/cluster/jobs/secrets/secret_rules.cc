#include "jaco/sim/cluster/jobs/secrets/secret_rules.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/rare.h"
#include "jaco/jobs/model/job_key.h"

namespace jaco::sim {
namespace {

constexpr char kVariablesFile[] = "secrets/var";
constexpr char kVariablesTemplate[] =
    "{{ define `line` }}{{ .value }} {{ .Metadata.ModifyIndex }}\n{{ end }}"
    "{{ range nomadVarList }}{{ with nomadVar .Path }}{{ template `line` . }}"
    "{{ with .peek }}{{ template `line` nomadVar . }}{{ end }}"
    "{{ end }}{{ end }}";

}  // namespace

void AddSecrets(jobs::Task& task) {
  jobs::Template& one = *task.add_templates();
  one.set_destination(kVariablesFile);
  one.set_text(kVariablesTemplate);
  one.set_change_mode(jobs::CHANGE_MODE_NOOP);
}

std::vector<std::string> OwnSecrets(const jobs::Job& job,
                                    const std::string& group,
                                    const std::string& task) {
  const std::string all =
      absl::StrCat(jobs::NamespaceOf(job.id()), ":nomad/jobs");
  // The ID of a child begins with its parent's ID and a slash.
  const absl::string_view id = jobs::JobIdOf(job.id());
  const std::string of_job = absl::StrCat(all, "/", id.substr(0, id.find('/')));
  return {all, of_job, absl::StrCat(of_job, "/", group),
          absl::StrCat(of_job, "/", group, "/", task)};
}

void SecretRules::Fail(const agent::ProcessId& id, const std::string& what) {
  findings_.Report("task_secret",
                   absl::StrCat("task ", id.task, " of allocation ",
                                id.allocation, " has ", what));
}

void SecretRules::OnStart(const agent::ProcessId& id,
                          const agent::ProcessSpec& spec) {
  const jobs::Allocation* allocation = tables_.FindAllocation(id.allocation);
  for (const agent::TaskFile& file : spec.files) {
    if (file.path == kVariablesFile && allocation != nullptr) {
      running_[id] = {OwnSecrets(tables_.VersionOf(*allocation).job(),
                                 allocation->group(), id.task)};
    }
    OnWrite(id, file);
  }
}

void SecretRules::OnWrite(const agent::ProcessId& id,
                          const agent::TaskFile& file) {
  const auto reader = running_.find(id);
  if (file.path != kVariablesFile || reader == running_.end()) return;
  reader->second.text = file.bytes;
  CheckLines(id, reader->second);
}

void SecretRules::CheckLines(const agent::ProcessId& id, Reader& reader) {
  for (const absl::string_view line :
       absl::StrSplit(reader.text, '\n', absl::SkipEmpty())) {
    const std::vector<std::string> words = absl::StrSplit(line, ' ');
    if (!absl::c_linear_search(reader.own, words[0]))
      return Fail(id, absl::StrCat("another task's variable: ", line));
    JACO_RARE("tasks: a task gets a variable");
    uint64_t index = 0;
    if (!absl::SimpleAtoi(words.back(), &index) ||
        std::exchange(reader.indexes[words[0]], index) > index)
      return Fail(id, absl::StrCat("an older variable than before: ", line));
  }
}

std::string SecretRules::Mismatch(
    absl::FunctionRef<std::string(const std::string&)> line_of) const {
  for (const auto& [id, reader] : running_) {
    std::string expected;
    for (const std::string& name : reader.own) expected += line_of(name);
    if (reader.text == expected) continue;
    return absl::StrCat(id.allocation, " has the variables \"",
                        absl::CEscape(reader.text), "\" instead of \"",
                        absl::CEscape(expected), "\"");
  }
  return "";
}

}  // namespace jaco::sim
