#include "jaco/jobs/cli/output/command_terms.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_problems.h"

namespace jaco::jobs::cli {

JobTerms::JobTerms(const cmd::Json& job)
    : is_stack_(IsComposed(job)), is_on_every_node_(IsOnEveryHost(job)) {}

std::string JobTerms::NameJob(const std::string& id) const {
  return absl::StrCat(is_stack_ ? "Stack \"" : "Job \"", id, "\"");
}

std::string JobTerms::NameGroup(const std::string& name) const {
  return absl::StrCat(is_stack_ ? "Service \"" : "Group \"", name, "\"");
}

std::string JobTerms::NameVersion(int64_t version) const {
  return is_stack_ ? absl::StrCat("revision ", version + 1)
                   : absl::StrCat("version ", version);
}

std::string JobTerms::NameReplica(const cmd::Json& allocation) const {
  std::string label = AllocationLabel(allocation);
  if (!is_stack_) return label;
  return label.replace(
      0, allocation["Name"].Text().size(),
      absl::StrCat(allocation["JobID"].Text(), "-",
                   allocation["TaskGroup"].Text(), "-",
                   ReplicaSuffix(allocation, is_on_every_node_)));
}

std::string JobTerms::CountReplicas(int64_t count) const {
  return cmd::Counted(count, is_stack_ ? "replica" : "allocation");
}

std::string JobTerms::DescribeStatus(const cmd::Json& deployment) const {
  constexpr absl::string_view kWords = "job version ";
  std::string text = deployment["StatusDescription"].Text();
  const size_t begin = absl::string_view(text).find(kWords);
  if (!is_stack_ || begin == std::string::npos) return text;
  const size_t digits = begin + kWords.size();
  const size_t end = std::min(text.find(' ', digits), text.size());
  uint32_t version = 0;
  if (!absl::SimpleAtoi(text.substr(digits, end - digits), &version))
    return text;
  return text.replace(begin, end - begin, NameVersion(version));
}

std::string JobTerms::StatusCommand(const std::string& id) const {
  return absl::StrCat(is_stack_ ? "`jaco status " : "`jaco job status ", id,
                      "`");
}

std::string ReplicaSuffix(const cmd::Json& allocation, bool is_on_every_node) {
  if (is_on_every_node || allocation["EveryNode"].IsTrue())
    return allocation["NodeName"].Text();
  const std::string name = allocation["Name"].Text();
  const std::string slot = name.substr(name.rfind('[') + 1);
  return slot.substr(0, slot.find(']'));
}

}  // namespace jaco::jobs::cli
