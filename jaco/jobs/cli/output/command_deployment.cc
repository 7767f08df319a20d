#include "jaco/jobs/cli/output/command_deployment.h"

#include <algorithm>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"

namespace jaco::jobs::cli {
namespace {

bool AwaitsPromotion(const cmd::Json& group) {
  return group["DesiredCanaries"].Number() > 0 && !group["Promoted"].IsTrue();
}

// Returns the number of healthy allocations that the group needs for its next
// step.
int64_t GoalOf(const cmd::Json& group) {
  return group[AwaitsPromotion(group) ? "DesiredCanaries" : "DesiredTotal"]
      .Number();
}

bool NeedsProgress(const cmd::Json& group) {
  return group["HealthyAllocs"].Number() < GoalOf(group);
}

std::string CanariesOf(const cmd::Json& group) {
  const int64_t wanted = group["DesiredCanaries"].Number();
  if (wanted == 0) return "";
  return absl::StrCat(wanted, group["Promoted"].IsTrue() ? ", promoted" : "");
}

std::string StatusOfCheck(const cmd::Json& check) {
  const std::string status = check["Status"].Text();
  if (status == "success") return "passing";
  return status == "failure" ? "failing" : status;
}

std::string OutputOf(const cmd::Json& check) {
  return std::string(absl::StripAsciiWhitespace(check["Output"].Text()));
}

}  // namespace

bool IsActive(const cmd::Json& deployment) {
  const std::string status = deployment["Status"].Text();
  return status == "running" || status == "paused" || status == "pending" ||
         status == "blocked";
}

bool AwaitsOperator(const cmd::Json& deployment) {
  bool by_hand = false;
  for (const auto& [name, group] : deployment["TaskGroups"].Members()) {
    if (NeedsProgress(group)) return false;
    by_hand |= AwaitsPromotion(group) && !group["AutoPromote"].IsTrue();
  }
  return by_hand && deployment["Status"].Text() == "running";
}

absl::Time DeadlineOfProgress(const cmd::Json& deployment) {
  absl::Time first = absl::InfiniteFuture();
  if (deployment["Status"].Text() != "running") return first;
  for (const auto& [name, group] : deployment["TaskGroups"].Members()) {
    const absl::Time due = cmd::TimeOf(group["RequireProgressBy"]);
    if (NeedsProgress(group) && due != absl::InfinitePast()) {
      first = std::min(first, due);
    }
  }
  return first;
}

std::string TitleOf(const cmd::Json& deployment, const JobTerms& terms) {
  return absl::StrCat("Deployment ", cmd::ShortId(deployment["ID"]), " of ",
                      terms.NameVersion(deployment["JobVersion"].Number()));
}

std::string ProgressOf(const std::string& name, const cmd::Json& group,
                       const JobTerms& terms) {
  const int64_t unhealthy = group["UnhealthyAllocs"].Number();
  return cmd::Line(
      terms.NameGroup(name), ": ", group["HealthyAllocs"].Number(), " of ",
      GoalOf(group), AwaitsPromotion(group) ? " canaries" : "", " healthy",
      unhealthy == 0 ? "" : absl::StrCat(", ", unhealthy, " unhealthy"));
}

std::string DescribeDeploymentStatus(const cmd::Json& deployment,
                                     const JobTerms& terms) {
  const std::string title = TitleOf(deployment, terms),
                    id = cmd::ShortId(deployment["ID"]);
  const std::string status = deployment["Status"].Text();
  const std::string why = terms.DescribeStatus(deployment);
  if (AwaitsOperator(deployment)) {
    return cmd::Line(title,
                     " has healthy canaries and is waiting for promotion.") +
           cmd::Line("Next: `jaco job promote ", deployment["JobID"].Text(),
                     "` updates the rest; `jaco deployment fail ", id,
                     "` aborts it");
  }
  if (status == "paused") {
    return cmd::Line(title, " is paused; `jaco deployment resume ", id,
                     "` resumes it.");
  }
  if (status == "failed") return cmd::Line(title, " has failed: ", why);
  if (status == "cancelled") return cmd::Line(title, " has ended: ", why);
  // What a multiregion deployment waits for follows the usual description.
  const size_t dash = deployment["IsMultiregion"].IsTrue() ? why.find(" - ")
                                                           : std::string::npos;
  const std::string note = dash == why.npos ? "" : ": " + why.substr(dash + 3);
  if (status == "blocked") {
    return cmd::Line(title, " is complete, and blocked until all regions are",
                     note, ".");
  }
  return cmd::Line(title, " is ", status, note, ".");
}

std::string FormatProgress(const cmd::Json& deployment,
                           const std::map<std::string, int64_t>& failing) {
  cmd::Rows rows = {{"GROUP", "DESIRED", "CANARIES", "PLACED", "HEALTHY",
                     "UNHEALTHY", "AUTO REVERT", "PROGRESS DEADLINE"}};
  const bool runs = deployment["Status"].Text() == "running";
  for (const auto& [name, group] : deployment["TaskGroups"].Members()) {
    const int64_t fails = failing.contains(name) ? failing.at(name) : 0;
    int64_t healthy = group["HealthyAllocs"].Number();
    if (fails > 0) {
      healthy = std::min(
          healthy, std::max(group["DesiredTotal"].Number(), fails) - fails);
    }
    rows.push_back(
        {name, absl::StrCat(group["DesiredTotal"].Number()), CanariesOf(group),
         absl::StrCat(group["PlacedAllocs"].Number()), absl::StrCat(healthy),
         absl::StrCat(group["UnhealthyAllocs"].Number() + fails),
         group["AutoRevert"].IsTrue() ? "yes" : "no",
         runs && NeedsProgress(group) ? cmd::Moment(group["RequireProgressBy"])
                                      : ""});
  }
  return cmd::Columns(rows);
}

std::vector<cmd::Json> EachCheck(const cmd::Json& checks) {
  std::vector<cmd::Json> each = checks.Items();
  for (const auto& [id, check] : checks.Members()) each.push_back(check);
  return each;
}

std::string WhyChecksFail(const cmd::Json& checks) {
  for (const cmd::Json& check : EachCheck(checks)) {
    if (StatusOfCheck(check) != "failing") continue;
    const std::string output = OutputOf(check);
    return absl::StrCat("check \"", check["Check"].Text(), "\" fails: ",
                        output.substr(0, output.find_first_of("\r\n")));
  }
  return "";
}

std::string FormatChecks(const cmd::Json& checks) {
  cmd::Rows rows = {{"SERVICE", "CHECK", "STATUS", "OUTPUT"}};
  for (const cmd::Json& check : EachCheck(checks)) {
    rows.push_back({check["Service"].Text(), check["Check"].Text(),
                    StatusOfCheck(check), OutputOf(check)});
  }
  return rows.size() == 1 ? "" : cmd::Columns(rows);
}

}  // namespace jaco::jobs::cli
