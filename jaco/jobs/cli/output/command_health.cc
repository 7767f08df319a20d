#include "jaco/jobs/cli/output/command_health.h"

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs::cli {

HealthReport::HealthReport(const cmd::Json& response)
    : jobs_(response["jobs"].Items()) {
  for (const cmd::Json& job : jobs_) {
    by_name_[{job["namespace"].Text(), job["id"].Text()}] = job;
    for (const cmd::Json& replica : job["replicas"].Items())
      replicas_[replica["allocation"].Text()] = replica;
  }
}

HealthReport HealthReport::Fetch(JobClient& client, const std::string& query) {
  return HealthReport(client.GetIfAllowed("/v1/jobs/health" + query));
}

HealthReport HealthReport::FetchJob(JobClient& client, const std::string& id) {
  return Fetch(client, "?job=" + net::PercentEncode(id));
}

cmd::Json HealthReport::OfJob(const cmd::Json& job) const {
  const auto it = by_name_.find({job["Namespace"].Text(), job["ID"].Text()});
  return it == by_name_.end() ? cmd::Json() : it->second;
}

cmd::Json HealthReport::OfAllocation(const cmd::Json& allocation) const {
  const auto it = replicas_.find(allocation["ID"].Text());
  return it == replicas_.end() ? cmd::Json() : it->second;
}

std::string FormatJobHealth(const cmd::Json& entry) {
  if (entry["desired"].Number() == 0) return entry["health"].Text();
  return absl::StrCat(entry["health"].Text(), " (", entry["healthy"].Number(),
                      "/", entry["desired"].Number(), ")");
}

std::string FormatJobProblems(const cmd::Json& entry,
                              const std::string& details) {
  std::string headlines;
  std::string replicas = details;
  for (const cmd::Json& problem : entry["problems"].Items()) {
    headlines += cmd::Line(absl::AsciiStrToUpper(problem["severity"].Text()),
                           ": ", problem["what"].Text());
    for (const cmd::Json& replica : problem["replicas"].Items()) {
      const std::string label =
          absl::StrCat(" (", cmd::ShortId(replica["allocation"]), ") on ");
      if (absl::StrContains(replicas, label)) continue;
      replicas +=
          cmd::Line(replica["name"].Text(), label, replica["node"].Text(), ": ",
                    replica["why"].Text());
    }
  }
  return headlines + replicas;
}

int TellJobIsUp(JobClient& client, const std::string& id,
                const JobTerms& terms) {
  const HealthReport report = HealthReport::FetchJob(client, id);
  for (const cmd::Json& job : report.jobs()) {
    bool has_data_problem = false;
    bool has_network_problem = false;
    for (const cmd::Json& problem : job["problems"].Items()) {
      const std::string code = problem["code"].Text();
      has_data_problem |= code.starts_with("volume_") || code == "node_wait";
      has_network_problem |= code == "job_network" || code == "site_down";
    }
    if (!has_data_problem && !has_network_problem) continue;
    const std::string health = job["health"].Text();
    client.Say(cmd::Line(terms.NameJob(id), " is ", health, ".") +
               FormatJobProblems(job, ""));
    // The probes of the network may not have seen this update yet.
    return has_data_problem && health == "failing" ? 1 : 0;
  }
  return client.Say(cmd::Line(terms.NameJob(id), " is healthy."));
}

}  // namespace jaco::jobs::cli
