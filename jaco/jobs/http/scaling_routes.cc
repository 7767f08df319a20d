// Serves the `scaling` blocks of jobs as Nomad's scaling policies.

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "jaco/base/hash.h"
#include "jaco/base/uuid.h"
#include "jaco/jobs/http/route_lists.h"
#include "jaco/jobs/http/route_parts.h"
#include "jaco/jobs/http/values_json.h"

namespace jaco::net {
namespace {

constexpr char kScalingType[] = "horizontal";

// Returns an empty string if the group has no policy or its job is stopped.
std::string ScalingPolicyId(const jobs::JobVersion& version,
                            const jobs::Group& group) {
  if (version.stop() || !group.has_scaling()) return "";
  const Hash128 bits = Murmur3(group.name(), Murmur3(version.job().id()));
  return UuidOf(bits.high, bits.low);
}

std::string EncodeScalingPolicy(const jobs::JobVersion& version,
                                const jobs::Group& group) {
  const std::string& key = version.job().id();
  const jobs::ScalingPolicy& policy = group.scaling();
  boost::json::error_code absent;
  return boost::json::serialize(boost::json::object{
      {"ID", ScalingPolicyId(version, group)},
      {"Type", kScalingType},
      {"Enabled", !policy.disabled()},
      {"Min", policy.min()},
      {"Max", policy.max()},
      {"Policy", boost::json::parse(policy.policy_json(), absent)},
      {"Target", boost::json::object{{"Namespace", NamespaceText(key)},
                                     {"Job", JobIdText(key)},
                                     {"Group", group.name()}}},
      {"CreateIndex", version.job_create_index()},
      {"ModifyIndex", version.index()}});
}

void ListScalingPolicies(RouteCall call) {
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks)
  if (!absl::StartsWith(kScalingType, call.query.First("type").value_or(""))) {
    return AnswerConstant(std::move(call), {Topic::kJob}, "[]");
  }
  const std::string job = call.query.First("job").value_or("");
  OpenList open = [all = JobsIn({call, server::kReadJobs}), job](
                      const jobs::JobTables& tables, ListRange range) mutable {
    range.prefix = job;  // ?prefix applies to the IDs of the policies.
    return all(tables, std::move(range));
  };
  ShowRow show = [job, prefix = call.query.First("prefix").value_or("")](
                     const jobs::JobTables& tables,
                     const std::string& key) -> std::string {
    const jobs::JobVersion* const version = tables.FindCurrent(key);
    if (version == nullptr || (!job.empty() && jobs::JobIdOf(key) != job))
      return "";
    std::vector<std::string> rows;
    for (const jobs::Group& group : version->job().groups()) {
      const std::string id = ScalingPolicyId(*version, group);
      if (!id.empty() && id.starts_with(prefix))
        rows.push_back(EncodeScalingPolicy(*version, group));
    }
    return absl::StrJoin(rows, ",");
  };
  AnswerList(std::move(call), {Topic::kJob}, std::move(open), std::move(show));
}

void ShowScalingPolicy(RouteCall call) {
  Show show = [id = call.argument,
               readable = NamespaceFilter::All(call, server::kReadJobs)](
                  server::Jobs& jobs) -> Shown {
    for (const auto& [key, job] : jobs.tables().jobs()) {
      const jobs::JobVersion& version = *jobs.tables().FindCurrent(key);
      for (const jobs::Group& group : version.job().groups()) {
        if (ScalingPolicyId(version, group) == id && readable.HasJob(key)) {
          return HttpResponse{.body = EncodeScalingPolicy(version, group)};
        }
      }
    }
    return NotFound("policy not found");
  };
  AnswerRead(std::move(call), {Topic::kJob}, std::move(show));
}

constexpr Route kScalingRoutes[] = {
    ReadRoute("/v1/scaling/policies", ListScalingPolicies),
    ReadRoute("/v1/scaling/policy/{id}", ShowScalingPolicy),
};

}  // namespace

absl::Span<const Route> RoutesOfScaling() { return kScalingRoutes; }

}  // namespace jaco::net
