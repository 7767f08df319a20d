#include "jaco/jobs/cli/output/command_regions.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/jobs/cli/output/command_deployment.h"

namespace jaco::jobs::cli {
namespace {

cmd::Json LatestDeploymentIn(JobClient& client, const std::string& region,
                             const std::string& job_id) {
  const RegionScope scope(&client, region);
  return client.GetIfAllowed(PathOf("job", job_id, "/deployment"));
}

std::vector<std::string> RowOfRegion(JobClient& client,
                                     const std::string& region,
                                     const std::string& job_id) {
  const RegionScope scope(&client, region);
  const auto outcome = client.Call({"GET", PathOf("job", job_id)});
  if (outcome.error) {
    const bool is_absent = HasCode(outcome, ErrorCode::kNotFound);
    return {region, "", is_absent ? "missing" : "unknown",
            "",     "", outcome.error->message};
  }
  const cmd::Json job = cmd::Json::Parse(outcome.body).value_or(cmd::Json());
  cmd::Json deployment = LatestDeploymentIn(client, region, job_id);
  if (deployment["JobVersion"].Number() != job["Version"].Number())
    deployment = cmd::Json();
  return {region,
          absl::StrCat(job["Version"].Number()),
          job["Stop"].IsTrue() ? "stopped" : job["Status"].Text(),
          cmd::ShortId(deployment["ID"]),
          deployment["Status"].Text(),
          deployment["StatusDescription"].Text()};
}

// Each region takes a moment to learn that the last one has finished. Returns
// false if one is still blocked after that.
bool AwaitUnblocking(JobClient& client, const LoadedJob& job) {
  const auto is_blocked = [&](const std::string& region) {
    return LatestDeploymentIn(client, region, job.id)["Status"].Text() ==
           "blocked";
  };
  for (PollBackoff pace(client.world());
       std::ranges::any_of(job.regions, is_blocked); pace.Pause()) {
    if (pace.waited() > client.world().retry_for) return false;
  }
  return true;
}

}  // namespace

// A cluster that is not a region lists only "global", and runs any job itself.
void UseRegionOfFile(JobClient& client, const LoadedJob& job) {
  if (job.region.empty()) return;
  const auto outcome = client.session().Call({"GET", "/v1/regions"});
  if (outcome.unreachable || outcome.body == R"(["global"])" ||
      HasCode(outcome, ErrorCode::kNotFound))
    return;
  // Without a region of that name, "global" is only the default.
  if (job.region == "global" && !absl::StrContains(outcome.body, R"("global")"))
    return;
  client.session().SetRegion(job.region);
}

std::vector<std::string> RegionsOf(const cmd::Json& job) {
  std::vector<std::string> names;
  for (const cmd::Json& region : job["Multiregion"]["Regions"].Items())
    names.push_back(region["Name"].Text());
  return names;
}

std::string FormatRegions(JobClient& client, const std::string& job_id,
                          const std::vector<std::string>& regions) {
  if (regions.empty()) return "";
  cmd::Rows rows = {
      {"REGION", "VERSION", "JOB", "DEPLOYMENT", "STATUS", "DESCRIPTION"}};
  for (const std::string& region : regions)
    rows.push_back(RowOfRegion(client, region, job_id));
  return cmd::Columns(rows);
}

std::map<std::string, cmd::Json> AllocationsByRegion(JobClient& client,
                                                     const LoadedJob& job) {
  std::map<std::string, cmd::Json> all;
  for (const std::string& region : job.regions) {
    const RegionScope scope(&client, region);
    all[region] = client.GetIfAllowed(PathOf("job", job.id, "/allocations"));
  }
  return all;
}

int FollowRegions(JobClient& client, const LoadedJob& job,
                  const cmd::Json& answer,
                  std::map<std::string, cmd::Json> before, WaitScope concern) {
  int code = 0;
  bool needs_operator = false;
  for (const std::string& region : job.regions) {
    const std::string evaluation = answer["RegionEvalIDs"][region].Text();
    if (evaluation.empty()) continue;
    const RegionScope scope(&client, region);
    client.Say(cmd::Line("Region ", region, ":"));
    const int own =
        FollowEvaluation(client, job.id, evaluation, before[region], concern);
    if (code == 0) code = own;
    // The later regions may be waiting for this one.
    const cmd::Json latest = LatestDeploymentIn(client, region, job.id);
    needs_operator = (own != 0 && latest.IsNull()) ||
                     (IsActive(latest) && latest["IsMultiregion"].IsTrue() &&
                      latest["Status"].Text() != "blocked");
    if (needs_operator) break;
  }
  if (code == 0 && !needs_operator && !AwaitUnblocking(client, job)) code = 1;
  client.Say("\n" + FormatRegions(client, job.id, job.regions));
  return code;
}

}  // namespace jaco::jobs::cli
