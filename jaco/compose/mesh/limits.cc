// Converts the keys for memory, CPUs, devices and other resources. As in
// Docker, a limit reserves nothing, and there is no limit by default.

#include "jaco/jobs/model/limits.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/compose/loader/values.h"
#include "jaco/compose/mesh/service.h"
#include "jaco/compose/settings.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::compose {
namespace {

constexpr uint32_t kUsualReservationMb = 64;
constexpr uint32_t kSmallestMemoryMb = 10;
constexpr uint32_t kSmallestMilliCpus = 10;
constexpr uint64_t kDockerCpuShares = 1'024;
constexpr uint32_t kDockerCpuPeriod = 100'000;
constexpr uint32_t kLinuxPidsMax = 1 << 22;

bool IsNegative(const Value* value) {
  return value != nullptr && value->text.starts_with("-");
}

void FillMemory(MeshService& service, Keys& limits, Keys& reserved) {
  const Document& document = service.document;
  jobs::Container& container = service.container();
  const Value* given = Either(limits["memory"], service.Given("mem_limit"));
  const uint32_t limit = IsNegative(given) ? 0 : MegabytesOf(document, given);
  uint32_t memory = MegabytesOf(
      document, Either(reserved["memory"], service.Given("mem_reservation")));
  if (memory == 0) memory = kUsualReservationMb;
  if (limit > 0) memory = std::min(memory, limit);
  service.task.set_memory_mb(std::max(memory, kSmallestMemoryMb));
  container.set_unlimited_memory(limit == 0);
  if (limit > service.task.memory_mb())
    container.set_memory_hard_limit_mb(limit);
  if (const Value* swap = service.Given("memswap_limit");
      limit == 0 || IsNegative(swap)) {
    service.NoEffect(swap, "swap needs a size and a memory limit");
  } else {
    container.set_memory_and_swap_bytes(uint64_t{MegabytesOf(document, swap)}
                                        << 20);
  }
  container.set_shm_bytes(SizeOf(document, service.Given("shm_size")));
  if (const Value* score = service.keys["oom_score_adj"]; IsNegative(score)) {
    service.NoEffect(score, "a container can only raise its score");
  } else {
    container.set_oom_score_adj(document.Count(score, 0));
  }
  for (const char* key : {"mem_swappiness", "oom_kill_disable"})
    service.NoEffect(service.keys[key], "cgroup v2 has no such setting");
}

uint32_t PositiveCount(uint64_t number) {
  return static_cast<uint32_t>(std::clamp<uint64_t>(number, 1, INT32_MAX));
}

void FillCpu(MeshService& service, Keys& limits, Keys& reserved) {
  const Document& document = service.document;
  jobs::Task& task = service.task;
  uint32_t limit =
      MilliCpusOf(document, Either(limits["cpus"], service.Given("cpus")));
  const uint32_t period = std::max(
      1U, document.Count(service.Given("cpu_period"), kDockerCpuPeriod));
  if (const Value* quota = service.Given("cpu_quota");
      limit == 0 && quota != nullptr && !IsNegative(quota))
    limit = PositiveCount(uint64_t{document.Count(quota, 0)} * 1'000 / period);
  if (limit > 0)
    service.container().set_cpu_limit_millis(
        std::max(limit, kSmallestMilliCpus));
  service.container().set_cpuset(service.Text("cpuset"));
  // A task's reservation is also its weight. One CPU counts as 1,000 MHz.
  const uint64_t shares =
      document.Count(service.Given("cpu_shares"), kDockerCpuShares);
  const uint32_t reservation = MilliCpusOf(document, reserved["cpus"]);
  task.set_cpu_mhz(reservation > 0 ? reservation
                                   : PositiveCount(task.cpu_mhz() * shares /
                                                   kDockerCpuShares));
  service.NoEffect(service.keys["cpu_count"], "it is for Windows containers");
}

void FillProcessLimits(MeshService& service, Keys& limits) {
  const Value* pids = Either(limits["pids"], service.keys["pids_limit"]);
  service.container().set_pids_limit(
      IsNegative(pids) ? kLinuxPidsMax : service.document.Count(pids, 0));
  const Value* ulimits = service.keys["ulimits"];
  if (ulimits == nullptr) return;
  for (const auto& [name, one] : ByName(ulimits->items)) {
    if (name == "locks") continue;  // Linux does not enforce this limit.
    jobs::SetValue(
        name, absl::StrCat(TextAt(*one, "soft"), ":", TextAt(*one, "hard")),
        service.container().mutable_ulimits());
  }
}

void AddDevice(const std::string& source, const std::string& target,
               const std::string& permissions, jobs::Container& container) {
  jobs::Device& device = *container.add_devices();
  device.set_host_path(source);
  device.set_container_path(target.empty() ? source : target);
  device.set_permissions(permissions.empty() ? "rwm" : permissions);
}

// Adds a device by its CDI name. As in Docker, containers share GPUs.
void AddGpu(absl::string_view id, jobs::Container& container) {
  AddDevice(
      absl::StrCat(absl::StrContains(id, '=') ? "" : "nvidia.com/gpu=", id), "",
      "", container);
}

void AddGpuRequest(MeshService& service, const Value& request) {
  const Document& document = service.document;
  Keys keys(document, &request, "a device request");
  document.Choice(MeshService::NonZero(keys["driver"]), {"nvidia", "cdi"});
  keys["capabilities"];  // A CDI device has all of them.
  Words ids = WordsOf(document, keys["device_ids"]);
  const Value* count = keys["count"];
  if (ids.empty() && (count == nullptr || IsOneOf(count->text, "all -1"))) {
    ids = {"all"};
  } else if (ids.empty()) {
    const uint32_t wanted =
        std::min<uint32_t>(document.Count(count, 0), jobs::kMountsMax + 1);
    while (ids.size() < wanted) ids.push_back(absl::StrCat(ids.size()));
  }
  if (service.container().devices_size() > jobs::kMountsMax) return;
  for (const std::string& id : ids) AddGpu(id, service.container());
  keys.RefuseRest({{"options", "put them in the node's CDI spec"}});
}

void FillDevices(MeshService& service, Keys& reserved) {
  jobs::Container& container = service.container();
  for (const Value* list : {reserved["devices"], service.keys["gpus"]}) {
    for (const Value& request : service.document.Items(list))
      AddGpuRequest(service, request);
  }
  const Value* runtime = service.Given("runtime");
  if (runtime != nullptr && !IsOneOf(runtime->text, "runc crun nvidia"))
    service.Refuse(*runtime, "runtime " + Quoted(runtime->text),
                   "use an image that runs with runc");
  if (service.Text("runtime") == "nvidia" && container.devices().empty()) {
    const std::string* given =
        jobs::FindValue(service.task.env(), "NVIDIA_VISIBLE_DEVICES");
    const std::string visible = given == nullptr ? "all" : *given;
    for (const absl::string_view id :
         absl::StrSplit(visible, absl::ByAnyChar(", "), absl::SkipEmpty())) {
      if (!IsOneOf(id, "none void")) AddGpu(id, container);
    }
  }
  for (const Value& one : service.document.Items(service.keys["devices"]))
    AddDevice(TextAt(one, "source"), TextAt(one, "target"),
              TextAt(one, "permissions"), container);
}

}  // namespace

void FillLimits(MeshService& service) {
  const Document& document = service.document;
  Keys resources(document, service.deploy["resources"], "resources");
  Keys limits(document, resources["limits"], "limits");
  Keys reserved(document, resources["reservations"], "reservations");
  FillMemory(service, limits, reserved);
  FillCpu(service, limits, reserved);
  FillProcessLimits(service, limits);
  FillDevices(service, reserved);
  limits.RefuseRest();
  reserved.RefuseRest(
      {{"generic_resources", "use devices, or a placement constraint"}});
}

}  // namespace jaco::compose
