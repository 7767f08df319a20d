#include "jaco/jobs/cli/output/command_parent.h"

#include <algorithm>
#include <functional>

#include "absl/strings/str_cat.h"
#include "jaco/net/api/query.h"

namespace jaco::jobs::cli {
namespace {

// Returns true if the job has this block. An entry of the job list has true or
// false where a full job has a block or null.
bool IsSet(const cmd::Json& block) {
  return block.IsTrue() || !block.Members().empty();
}

bool IsParameterized(const cmd::Json& job) {
  return IsSet(job["ParameterizedJob"]) && !job["Dispatched"].IsTrue();
}

std::string ScheduleOf(const cmd::Json& periodic) {
  const std::string one = periodic["Spec"].Text();
  const std::string zone = periodic["TimeZone"].Text();
  return absl::StrCat(
      one.empty() ? cmd::Joined(periodic["Specs"], "; ") : one, " (",
      zone.empty() ? "UTC" : zone,
      periodic["ProhibitOverlap"].IsTrue() ? ", without overlap" : "",
      periodic["Enabled"].IsTrue() ? ")" : ", disabled)");
}

std::string DispatchOf(const cmd::Json& job) {
  const cmd::Json rules = job["ParameterizedJob"];
  std::string command = "jaco job dispatch " + job["ID"].Text();
  for (const cmd::Json& key : rules["MetaRequired"].Items()) {
    absl::StrAppend(&command, " --meta ", key.Text(), "=VALUE");
  }
  return command + (rules["Payload"].Text() == "required" ? " FILE" : "");
}

}  // namespace

bool IsParent(const cmd::Json& job) {
  return IsSet(job["Periodic"]) || IsParameterized(job);
}

std::string KindOf(const cmd::Json& job) {
  return absl::StrCat(job["Type"].Text(),
                      IsSet(job["Periodic"]) ? "/periodic" : "",
                      IsParameterized(job) ? "/parameterized" : "");
}

std::string Coming(const cmd::Json& time, absl::Time now) {
  if (cmd::TimeOf(time) == absl::InfinitePast()) return "";
  return absl::StrCat(cmd::Moment(time), " (in ",
                      cmd::Roughly(cmd::TimeOf(time) - now), ")");
}

std::string NextChildOf(const cmd::Json& job, absl::Time now) {
  if (IsParameterized(job))
    return cmd::Line("`", DispatchOf(job), "` runs it.");
  if (!job["Periodic"]["Enabled"].IsTrue()) {
    return cmd::Line(
        "It will not be launched: its periodic block is not enabled.");
  }
  const std::string next = Coming(job["NextLaunch"], now);
  return cmd::Line(next.empty() ? "Its schedule matches no future time"
                                : "The next launch is at " + next,
                   "; `jaco job periodic force ", job["ID"].Text(),
                   "` launches it now.");
}

cmd::Rows FamilyOf(const cmd::Json& job, absl::Time now) {
  cmd::Rows rows;
  const auto add = [&rows](const char* name, const std::string& value) {
    if (!value.empty()) rows.push_back({name, value});
  };
  add("Parent:", job["ParentID"].Text());
  if (IsSet(job["Periodic"])) add("Schedule:", ScheduleOf(job["Periodic"]));
  add("Next launch:", Coming(job["NextLaunch"], now));
  if (const std::string at = cmd::Moment(job["LastSkippedLaunch"]);
      !at.empty()) {
    add("Skipped launch:", at + ", because a child job was still running");
  }
  if (!IsParameterized(job)) return rows;
  const cmd::Json rules = job["ParameterizedJob"];
  add("Payload:", rules["Payload"].Text());
  add("Required meta:", cmd::Joined(rules["MetaRequired"]));
  add("Optional meta:", cmd::Joined(rules["MetaOptional"]));
  return rows;
}

std::optional<std::vector<cmd::Json>> ChildrenOf(JobClient& client,
                                                 const std::string& job_id) {
  const auto jobs =
      client.Get("/v1/jobs?prefix=" + net::PercentEncode(job_id + "/"));
  if (!jobs) return std::nullopt;
  std::vector<cmd::Json> children = jobs->Items();
  std::erase_if(children, [&](const cmd::Json& job) {
    return job["ParentID"].Text() != job_id;
  });
  std::ranges::stable_sort(children, std::greater(), [](const cmd::Json& job) {
    return job["CreateIndex"].Number();
  });
  return children;
}

}  // namespace jaco::jobs::cli
