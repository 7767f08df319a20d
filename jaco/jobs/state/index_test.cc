#include "jaco/jobs/state/index.h"

#include <cstddef>
#include <iterator>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "gtest/gtest.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

// Describes everything that depends on the state of allocations.
std::string DescribeIndex(const Index& index) {
  const JobIndex& job = index.jobs.at("a");
  const GroupIndex& group = job.groups.at("g");
  const HostIndex& host = index.hosts.at("h");
  std::string text = absl::StrCat(
      "job ", job.unfinished, " ", job.changed, " ", job.live_by_version.size(),
      ", statuses ", absl::StrJoin(group.by_status, " "), ", host ",
      host.unfinished.size(), " ", host.awaiting.size(), " ", host.ports.size(),
      " ", host.used.memory_mb, ", fenced ", index.fenced.size(), ", changed ",
      index.service_changes.at("s").second);
  for (const auto& [version, live] : group.live) {
    absl::StrAppend(&text, ", live ", live.all, " ", live.canaries, " ",
                    live.healthy, " ", live.healthy_canaries);
  }
  for (const auto& [name, service] : index.services) {
    absl::StrAppend(&text, ", service ", service.live.size(), " ",
                    service.mark);
  }
  for (const auto& [name, network] : index.mesh.networks) {
    absl::StrAppend(&text, ", network ", network.all.size(), " ", network.mark);
  }
  return text;
}

Allocation IndexedAllocation(int serial, int modify_index, const char* state) {
  return testing::Parsed<Allocation>(absl::StrCat(
      "id: '", serial, "' serial: ", serial, " ports { number: ", serial,
      " } modify_index: ", modify_index,
      " job_id: 'a' group: 'g' host_id: 'h' canary: true services: 's' "
      "awaited: 'x' resources { memory_mb: 5 } "
      "mesh_address: '10.0.0.2' mesh_networks: 'n' ",
      state));
}

TEST(JobIndexTest, RestateAgreesWithRebuilding) {
  // Each state can be followed by any later one.
  constexpr const char* kStates[] = {
      "held: true",
      "",
      "status: CLIENT_STATUS_RUNNING verdict: VERDICT_HEALTHY healthy: true",
      "status: CLIENT_STATUS_RUNNING verdict: VERDICT_HEALTHY",
      "stop: STOP_REASON_UPDATE verdict: VERDICT_HEALTHY healthy: true",
      "status: CLIENT_STATUS_LOST fence_ns: 1",
      "status: CLIENT_STATUS_LOST"};
  const Allocation other = IndexedAllocation(1, 1, kStates[2]);
  for (size_t from = 0; from < std::size(kStates); ++from) {
    for (size_t to = from; to < std::size(kStates); ++to) {
      Allocation one = IndexedAllocation(2, 2, kStates[from]);
      Index restated;
      restated.Add(other);
      restated.Add(one);
      const AllocationState before(one);
      one.CopyFrom(IndexedAllocation(2, 3, kStates[to]));
      restated.Restate(one, before);
      Index rebuilt;
      rebuilt.Add(other);
      rebuilt.Add(one);
      EXPECT_EQ(DescribeIndex(restated), DescribeIndex(rebuilt))
          << "from {" << kStates[from] << "} to {" << kStates[to] << "}";
    }
  }
}

}  // namespace
}  // namespace jaco::jobs
