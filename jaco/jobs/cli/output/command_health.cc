#include "jaco/jobs/cli/output/command_health.h"

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/net/api/query.h"

namespace jaco::cmd {

HealthReport::HealthReport(const Json& response)
    : jobs_(response["jobs"].Items()) {
  for (const Json& job : jobs_) {
    by_name_[{job["namespace"].Text(), job["id"].Text()}] = job;
    for (const Json& replica : job["replicas"].Items())
      replicas_[replica["allocation"].Text()] = replica;
  }
}

HealthReport HealthReport::Fetch(JobClient& client, const std::string& query) {
  return HealthReport(client.GetIfAllowed("/v1/jobs/health" + query));
}

HealthReport HealthReport::FetchJob(JobClient& client, const std::string& id) {
  return Fetch(client, "?job=" + net::PercentEncode(id));
}

Json HealthReport::OfJob(const Json& job) const {
  const auto it = by_name_.find({job["Namespace"].Text(), job["ID"].Text()});
  return it == by_name_.end() ? Json() : it->second;
}

Json HealthReport::OfAllocation(const Json& allocation) const {
  const auto it = replicas_.find(allocation["ID"].Text());
  return it == replicas_.end() ? Json() : it->second;
}

std::string FormatJobHealth(const Json& entry) {
  if (entry["desired"].Number() == 0) return entry["health"].Text();
  return absl::StrCat(entry["health"].Text(), " (", entry["healthy"].Number(),
                      "/", entry["desired"].Number(), ")");
}

std::string FormatJobProblems(const Json& entry, const std::string& details) {
  std::string headlines;
  std::string replicas = details;
  for (const Json& problem : entry["problems"].Items()) {
    headlines += Line(absl::AsciiStrToUpper(problem["severity"].Text()), ": ",
                      problem["what"].Text());
    for (const Json& replica : problem["replicas"].Items()) {
      const std::string label =
          absl::StrCat(" (", ShortId(replica["allocation"]), ") on ");
      if (absl::StrContains(replicas, label)) continue;
      replicas += Line(replica["name"].Text(), label, replica["node"].Text(),
                       ": ", replica["why"].Text());
    }
  }
  return headlines + replicas;
}

}  // namespace jaco::cmd
