#include "jaco/jobs/health/health.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs {

absl::string_view HealthName(Health health) {
  constexpr absl::string_view kNames[] = {"healthy", "starting", "degraded",
                                          "failing", "complete", "stopped"};
  return kNames[static_cast<size_t>(health)];
}

absl::string_view SeverityName(Problem::Severity severity) {
  if (severity == Problem::Severity::kBroken) return "broken";
  return severity == Problem::Severity::kWarning ? "warning" : "note";
}

std::string JobLink(absl::string_view job_key) {
  return absl::StrCat("/ui/jobs/", net::PercentEncode(JobIdOf(job_key)), "@",
                      NamespaceOf(job_key));
}

std::string AllocationLink(absl::string_view id) {
  return absl::StrCat("/ui/allocations/", id);
}

std::string NodeLink(absl::string_view id) {
  return absl::StrCat("/ui/clients/", net::PercentEncode(id));
}

std::string WordForShell(absl::string_view text) {
  const bool is_plain = absl::c_all_of(text, [](char c) {
    return absl::ascii_isalnum(c) || absl::StrContains("._-/@:", c);
  });
  return is_plain ? std::string(text) : "NAME";
}

}  // namespace jaco::jobs
