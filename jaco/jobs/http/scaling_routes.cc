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

namespace jaco::jobs::http {
namespace {

constexpr char kScalingType[] = "horizontal";

// Returns an empty string if the group has no policy or its job is stopped.
std::string ScalingPolicyId(const JobVersion& version, const Group& group) {
  if (version.stop() || !group.has_scaling()) return "";
  const Hash128 bits = Murmur3(group.name(), Murmur3(version.job().id()));
  return UuidOf(bits.high, bits.low);
}

std::string EncodeScalingPolicy(const JobVersion& version, const Group& group) {
  const std::string& key = version.job().id();
  const ScalingPolicy& policy = group.scaling();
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

void ListScalingPolicies(net::RouteCall call) {
  // NOLINTNEXTLINE(clang-analyzer-cplusplus.NewDeleteLeaks)
  if (!absl::StartsWith(kScalingType, call.query.First("type").value_or(""))) {
    return AnswerConstant(std::move(call), {Topic::kJob}, "[]");
  }
  const std::string job = call.query.First("job").value_or("");
  OpenList open = [all = JobsIn({call, server::kReadJobs}), job](
                      const JobTables& tables, net::ListRange range) mutable {
    range.prefix = job;  // ?prefix applies to the IDs of the policies.
    return all(tables, std::move(range));
  };
  ShowRow show = [job, prefix = call.query.First("prefix").value_or("")](
                     const JobTables& tables,
                     const std::string& key) -> std::string {
    const JobVersion* const version = tables.FindCurrent(key);
    if (version == nullptr || (!job.empty() && JobIdOf(key) != job)) return "";
    std::vector<std::string> rows;
    for (const Group& group : version->job().groups()) {
      const std::string id = ScalingPolicyId(*version, group);
      if (!id.empty() && id.starts_with(prefix))
        rows.push_back(EncodeScalingPolicy(*version, group));
    }
    return absl::StrJoin(rows, ",");
  };
  AnswerList(std::move(call), {Topic::kJob}, std::move(open), std::move(show));
}

void ShowScalingPolicy(net::RouteCall call) {
  Show show = [id = call.argument,
               readable = NamespaceFilter::All(call, server::kReadJobs)](
                  Jobs& jobs) -> net::Shown {
    for (const auto& [key, job] : jobs.tables().jobs()) {
      const JobVersion& version = *jobs.tables().FindCurrent(key);
      for (const Group& group : version.job().groups()) {
        if (ScalingPolicyId(version, group) == id && readable.HasJob(key)) {
          return net::HttpResponse{.body = EncodeScalingPolicy(version, group)};
        }
      }
    }
    return net::NotFound("policy not found");
  };
  AnswerRead(std::move(call), {Topic::kJob}, std::move(show));
}

constexpr net::Route kScalingRoutes[] = {
    net::ReadRoute("/v1/scaling/policies", ListScalingPolicies),
    net::ReadRoute("/v1/scaling/policy/{id}", ShowScalingPolicy),
};

}  // namespace

absl::Span<const net::Route> RoutesOfScaling() { return kScalingRoutes; }

}  // namespace jaco::jobs::http
