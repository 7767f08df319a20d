#include "jaco/ops/overview/overview_json.h"

#include <boost/json.hpp>
#include <map>
#include <optional>
#include <utility>

#include "jaco/cluster/cluster_api.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::net {
namespace {

namespace json = boost::json;

template <typename T>
json::value OrNull(const std::optional<T>& value) {
  return value ? json::value(*value) : nullptr;
}

json::value VitalsValue(const std::optional<server::ServerStats>& vitals) {
  if (!vitals) return nullptr;
  const bool has_end = vitals->certificate_end != absl::InfiniteFuture();
  return json::object{
      {"disk_bytes", vitals->disk_bytes},
      {"disk_free_bytes", vitals->disk_free_bytes},
      {"keys_bytes", vitals->keys_bytes},
      {"clock_ahead_ms", absl::ToInt64Milliseconds(vitals->clock_ahead)},
      {"round_trip_ms", absl::ToInt64Milliseconds(vitals->round_trip)},
      {"certificate_end",
       has_end ? json::value(TimeText(vitals->certificate_end)) : nullptr}};
}

const char* MemberHealthName(const server::MemberView& member) {
  if (member.health)
    return !member.health->alive    ? "down"
           : member.health->healthy ? "healthy"
                                    : "behind";
  return member.vitals ? "answers" : member.node.down_for ? "down" : "unknown";
}

json::object MemberValue(const server::MemberView& member) {
  json::object value = {{"name", member.node.hostname},
                        {"address", member.node.address},
                        {"status", member.node.status},
                        {"version", member.node.version},
                        {"leader", member.leader},
                        {"voter", member.voter},
                        {"health", MemberHealthName(member)},
                        {"lag", OrNull(member.lag)},
                        {"vitals", VitalsValue(member.vitals)}};
  if (!member.node.zone.empty()) value["zone"] = Text(member.node.zone);
  if (member.node.non_voter) value["non_voting_server"] = true;
  return value;
}

json::array ReplicasValue(const std::vector<jobs::ReplicaHealth>& replicas) {
  json::array list;
  for (const jobs::ReplicaHealth& one : replicas) {
    list.push_back(
        json::object{{"allocation", one.allocation_id},
                     {"name", one.name},
                     {"node", one.node},
                     {"health", Text(HealthName(one.health))},
                     {"task", one.task},
                     {"why", one.why},
                     {"link", jobs::AllocationLink(one.allocation_id)}});
  }
  return list;
}

json::array ProblemsValue(const std::vector<jobs::Problem>& problems) {
  json::array list;
  for (const jobs::Problem& one : problems) {
    list.push_back(json::object{{"severity", Text(SeverityName(one.severity))},
                                {"code", one.code},
                                {"what", one.what},
                                {"next", one.next},
                                {"link", one.link},
                                {"namespace", one.name_space},
                                {"job", one.job},
                                {"replicas", ReplicasValue(one.replicas)}});
  }
  return list;
}

json::array HealthCountsValue(
    const std::map<std::string, jobs::HealthCount>& counts) {
  json::array list;
  for (const auto& [name, count] : counts) {
    list.push_back(json::object{{"name", name},
                                {"healthy", count.healthy},
                                {"desired", count.desired}});
  }
  return list;
}

}  // namespace

std::string EncodeJobHealth(const std::string& job_key,
                            const jobs::JobHealth& health,
                            const std::vector<jobs::ReplicaHealth>& replicas) {
  return json::serialize(
      json::object{{"id", Text(jobs::JobIdOf(job_key))},
                   {"namespace", Text(jobs::NamespaceOf(job_key))},
                   {"link", jobs::JobLink(job_key)},
                   {"health", Text(HealthName(health.health))},
                   {"healthy", health.total.healthy},
                   {"desired", health.total.desired},
                   {"groups", HealthCountsValue(health.groups)},
                   {"services", HealthCountsValue(health.services)},
                   {"problems", ProblemsValue(health.problems)},
                   {"replicas", ReplicasValue(replicas)}});
}

std::string EncodeOverview(const server::Caller& caller,
                           const server::ClusterView& view) {
  json::array members, elections;
  for (const server::MemberView& member : view.members)
    members.push_back(MemberValue(member));
  for (const server::ElectionView& election : view.elections) {
    elections.push_back(json::object{
        {"term", election.term},
        {"leader", election.leader},
        {"time", TimeText(election.time)},
        {"leaderless_ms", absl::ToInt64Milliseconds(election.leaderless)}});
  }
  const server::StatusResponse& status = view.status;
  return json::serialize(
      json::object{{"time", TimeText(view.time)},
                   {"node_name", status.node_name},
                   {"api_address", view.api_address},
                   {"lifecycle", Text(LifecycleName(status.lifecycle))},
                   {"cluster_name", status.cluster_name},
                   {"leader", status.leader},
                   {"raft_index", status.raft_index},
                   {"raft_term", status.raft_term},
                   {"failure_tolerance", OrNull(view.failure_tolerance)},
                   {"problems", ProblemsValue(ProblemsFor(caller, view))},
                   {"members", std::move(members)},
                   {"elections", std::move(elections)},
                   {"keys_revision", view.keys_revision},
                   {"keys_bytes", view.keys_bytes},
                   {"keys_quota_bytes", view.keys_quota_bytes},
                   {"variables", view.variables},
                   {"jobs", view.jobs},
                   {"hosts", view.hosts}});
}

}  // namespace jaco::net
