// Tests how devices are matched and reserved.

#include "jaco/jobs/model/devices.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "jaco/jobs/testing/job_rig.h"

namespace jaco::jobs {
namespace {

constexpr char kSmallGpus[] =
    "devices { vendor: 'acme' type: 'gpu' model: 'S' instances: ['k=a', 'k=b'] "
    "attributes { key: 'memory' value: '1536 MiB' } } ";
constexpr char kLargeGpu[] =
    "devices { vendor: 'acme' type: 'gpu' model: 'L' instances: 'k=c' "
    "attributes { key: 'memory' value: '16384 MiB' } } ";
constexpr char kPrefersLargeGpu[] =
    "affinities { weight: 1 condition { left: '${device.model}' operand: '=' "
    "right: 'L' } }";

class DevicesTest : public ::testing::Test, public testing::JobRig {
 protected:
  void AddGpuHost(const std::string& devices) {
    AddHostWith(absl::StrCat(
        devices,
        "attributes { key: 'driver.docker' value: '1' } attributes { key: '",
        kAllowsPrivileged, "' value: 'true' }"));
  }
  static Job GpuJob(const std::string& id, uint32_t count,
                    const std::string& request = "") {
    Job job = testing::WithTask(
        testing::JobOf(id, count),
        "driver: 'docker' image: 'app' container { network_mode: 'host' } "
        "devices { name: 'gpu' count: 1 }");
    job.mutable_groups(0)->mutable_tasks(0)->mutable_devices(0)->MergeFrom(
        testing::Parsed<DeviceRequest>(request));
    return job;
  }
  static std::string Ids(const auto& devices) {
    std::string ids;
    for (const DeviceGroup& one : devices) {
      for (const std::string& name : one.instances()) {
        absl::StrAppend(&ids, DeviceIdOf(name));
      }
    }
    return ids;
  }
};

TEST_F(DevicesTest, RequestsSelectInstances) {
  const auto facts =
      testing::Parsed<HostFacts>(absl::StrCat(kSmallGpus, kLargeGpu));
  const auto with = [](const char* left, const char* operand,
                       const char* right) {
    return absl::StrCat("constraints { left: '${device.", left, "}' operand: '",
                        operand, "' right: '", right, "' }");
  };
  const std::pair<std::string, const char*> cases[] = {
      {"name: 'acme/gpu' count: 2", "ab"},
      {"count: 3", ""},
      {"name: 'other/gpu'", ""},
      {"name: 'acme/gpu/L'", "c"},
      {kPrefersLargeGpu, "c"},
      {absl::StrCat(kPrefersLargeGpu, " count: 2"), "ab"},
      {with("attr.memory", ">=", "2 GiB"), "c"},
      {with("attr.memory", "=", "1.5GiB"), "a"},
      {with("attr.memory", ">", "17 GB"), "c"},
      {with("attr.memory", ">", "1 MHz"), ""},
      {with("attr.power", "is_set", ""), ""},
      {with("model", "regexp", "^L"), "c"},
      {with("ids", "set_contains", "b,c"), "b"}};
  for (const auto& [request, ids] : cases) {
    EXPECT_EQ(Ids(ChooseDevices(GpuJob("a", 1, request).groups(0), facts, {})
                      .devices),
              ids)
        << request;
  }
  const Job two = testing::WithTask(GpuJob("a", 1),
                                    "devices { name: 'acme/gpu/S' count: 2 }");
  EXPECT_EQ(Ids(ChooseDevices(two.groups(0), facts, {}).devices), "cab");
}

TEST_F(DevicesTest, AnInstanceHasOneUserAndIsPassedOn) {
  AddGpuHost("");
  AddGpuHost(kSmallGpus);
  Launch(GpuJob("a", 3));
  EXPECT_EQ(Layout("a"), "h2 h2");
  EXPECT_EQ(WhyBlocked("a"), "missing devices: 1 of gpu; devices: 1 of gpu");
  Launch(testing::WithTask(GpuJob("a", 3), "args: '2'"));
  EXPECT_EQ(Layout("a"), "h2* h2*");
  EXPECT_EQ(Ids(Newest("a", 0).devices()) + Ids(Newest("a", 1).devices()),
            "ab");
}

TEST_F(DevicesTest, ApplyRejectsAnInstanceThatIsTakenOrGone) {
  AddGpuHost(kSmallGpus);
  Register(GpuJob("a", 1));
  Command stale = PlanFor(**tables.index().due.begin());
  Do(PlanFor(
      *tables.FindEvaluation(Register(GpuJob("b", 1)).evaluation_ids(0))));
  for (const std::string name : {"k=a", "k=gone", "k=b"}) {
    stale.mutable_plans()
        ->mutable_plans(0)
        ->mutable_placements(0)
        ->mutable_devices(0)
        ->set_instances(0, name);
    Do(stale);
    EXPECT_EQ(Layout("a"), name == "k=b" ? "h1" : "") << name;
  }
}

TEST_F(DevicesTest, AffinitiesChooseTheNode) {
  AddGpuHost(kSmallGpus);
  AddGpuHost(kLargeGpu);
  Launch(GpuJob("a", 2, kPrefersLargeGpu));
  EXPECT_EQ(Layout("a"), "h2 h1");
}

TEST_F(DevicesTest, PreemptionEvictsOnlyTheUserOfTheDevice) {
  AddGpuHost(kLargeGpu);
  Launch(testing::JobOf("plain", 1));
  Launch(GpuJob("low", 1));
  Job high = GpuJob("high", 1);
  high.set_type(JOB_TYPE_SYSTEM);
  high.set_priority(90);
  Launch(high);
  EXPECT_EQ(Layout("high"), "h1*");
  EXPECT_EQ(Layout("low"), "");
  EXPECT_EQ(Layout("plain"), "h1");
}

}  // namespace
}  // namespace jaco::jobs
