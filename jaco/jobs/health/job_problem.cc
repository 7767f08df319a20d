#include "jaco/jobs/health/job_problem.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"

namespace jaco::jobs {

bool IsStackJob(const Job& job) {
  return FindValue(job.meta(), kComposeMeta) != nullptr;
}

std::string WithRevisionNumber(const std::string& description) {
  const std::pair<std::string, std::string> around =
      absl::StrSplit(description, absl::MaxSplits("job version ", 1));
  const std::string digits = around.second.substr(0, around.second.find(' '));
  uint64_t version = 0;
  if (!absl::SimpleAtoi(digits, &version)) return description;
  return absl::StrCat(around.first, "revision ", version + 1,
                      around.second.substr(digits.size()));
}

Problem ProblemOfJob(const Job& job, Problem::Severity severity,
                     const std::string& code, const std::string& what) {
  const std::string& key = job.id();
  const bool is_stack = IsStackJob(job);
  const absl::string_view name_space = NamespaceOf(key);
  return {.severity = severity,
          .code = code,
          .what = absl::StrCat(is_stack ? "stack " : "job ", JobLabel(key),
                               ": ", what),
          .next = absl::StrCat(is_stack ? "`jaco status " : "`jaco job status ",
                               WordForShell(JobIdOf(key)),
                               name_space == kDefaultNamespace
                                   ? ""
                                   : absl::StrCat(" --namespace ", name_space),
                               "`"),
          .link = JobLink(key),
          .name_space = std::string(name_space),
          .job = std::string(JobIdOf(key))};
}

void Conclude(JobHealth& job) {
  if (job.problems.empty()) return;
  std::ranges::stable_sort(job.problems, {}, &Problem::severity);
  const Problem& worst = job.problems.front();
  job.health =
      worst.severity == Problem::Severity::kBroken || worst.code == "run_failed"
          ? Health::kFailing
          : Health::kDegraded;
}

}  // namespace jaco::jobs
