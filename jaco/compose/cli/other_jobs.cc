#include "jaco/compose/cli/other_jobs.h"

#include <set>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_words.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/jobs/cli/output/command_health.h"
#include "jaco/jobs/cli/output/command_parent.h"
#include "jaco/jobs/cli/output/command_problems.h"
#include "jaco/jobs/cli/output/command_tables.h"
#include "jaco/jobs/cli/status_commands.h"

namespace jaco::compose::cli {
namespace {

// Leaves out child jobs, because their parents report their problems.
std::vector<cmd::Json> JobsBesideStacks(const cmd::Json& stubs) {
  std::vector<cmd::Json> jobs = stubs.Items();
  std::set<std::string> ids;
  for (const cmd::Json& job : jobs) ids.insert(job["ID"].Text());
  std::erase_if(jobs, [&ids](const cmd::Json& job) {
    return jobs::cli::IsComposed(job) || ids.contains(job["ParentID"].Text());
  });
  return jobs;
}

std::string ProblemsInOtherNamespaces(const jobs::cli::HealthReport& report,
                                      const std::string& own) {
  std::vector<std::string> lines;
  for (const cmd::Json& job : report.jobs()) {
    const std::string name_space = job["namespace"].Text();
    const std::string health = job["health"].Text();
    if (name_space != (own.empty() ? "default" : own) &&
        (health == "failing" || health == "degraded")) {
      lines.push_back(cmd::Line(job["id"].Text(), " in namespace ", name_space,
                                " is ", health));
    }
  }
  return jobs::cli::Section("Problems in other namespaces",
                            cmd::FirstLines(lines));
}

// Returns a text that changes whenever the job's status does.
std::string FingerprintOfJob(jobs::cli::JobClient& client,
                             const std::string& id) {
  const auto report = jobs::cli::HealthReport::FetchJob(client, id);
  const cmd::Json job = client.GetIfAllowed(jobs::cli::PathOf("job", id));
  return absl::StrCat(
      job["ModifyIndex"].Number(), report.OfJob(job).Serialize(),
      client.GetIfAllowed(jobs::cli::PathOf("job", id, "/summary"))
          .Serialize());
}

}  // namespace

OtherJobs DescribeOtherJobs(jobs::cli::JobClient& client,
                            const cmd::Json& stubs) {
  jobs::cli::JobClient everywhere(&client.session());
  everywhere.UseNamespace("*");
  const auto report = jobs::cli::HealthReport::Fetch(everywhere);
  const std::string elsewhere =
      ProblemsInOtherNamespaces(report, client.name_space());
  OtherJobs result;
  result.are_healthy = elsewhere.empty();
  cmd::Rows rows = {{"JOB", "TYPE", "STATUS", "HEALTH"}};
  std::string problems;
  for (const cmd::Json& job : JobsBesideStacks(stubs)) {
    const std::string id = job["ID"].Text();
    const cmd::Json health = report.OfJob(job);
    const bool is_stopped = job["Stop"].IsTrue();
    rows.push_back({id, jobs::cli::KindOf(job),
                    is_stopped ? "stopped" : job["Status"].Text(),
                    jobs::cli::FormatJobHealth(health)});
    const std::string state = health["health"].Text();
    if (!is_stopped &&
        (state.empty() || state == "failing" || state == "degraded"))
      result.are_healthy = false;
    problems += jobs::cli::Section("Problems of " + cmd::ShowBytes(id),
                                   jobs::cli::FormatJobProblems(health, ""));
  }
  result.text = absl::StrCat(
      jobs::cli::Section("Jobs", rows.size() == 1 ? "" : cmd::Columns(rows)),
      problems, elsewhere);
  return result;
}

int ShowOtherJob(jobs::cli::JobClient& client, const std::string& id,
                 bool watch) {
  if (!watch) return jobs::cli::ShowJobStatus(client, id);
  cmd::EndWellWhenInterrupted();
  for (std::string shown;; absl::SleepFor(client.world().follow_every)) {
    const std::string fingerprint = FingerprintOfJob(client, id);
    if (fingerprint == shown) continue;
    if (!std::exchange(shown, fingerprint).empty() && client.wants_table())
      client.Say("---\n");
    if (const int code = jobs::cli::ShowJobStatus(client, id); code != 0)
      return code;
  }
}

}  // namespace jaco::compose::cli
