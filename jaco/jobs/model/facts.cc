#include "jaco/jobs/model/facts.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/jobs/model/job_key.h"

namespace jaco::jobs {
namespace {

int PlaceOfKey(const Pairs& pairs, absl::string_view key) {
  const auto it = std::partition_point(
      pairs.begin(), pairs.end(),
      [key](const Pair& pair) { return pair.key() < key; });
  return static_cast<int>(it - pairs.begin());
}

// Prestart tasks, main tasks and poststop tasks run one after another. Sidecars
// are counted throughout, as in Nomad.
uint64_t PeakOf(const Group& group, uint32_t (Task::*amount)() const) {
  uint64_t sidecars = 0;
  uint64_t before = 0;
  uint64_t during = 0;
  uint64_t after = 0;
  for (const Task& task : group.tasks()) {
    const Lifecycle& lifecycle = task.lifecycle();
    uint64_t* phase = &during;
    if (lifecycle.hook() == Lifecycle::HOOK_PRESTART) {
      phase = lifecycle.sidecar() ? &sidecars : &before;
    }
    if (lifecycle.hook() == Lifecycle::HOOK_POSTSTOP) phase = &after;
    *phase += (task.*amount)();
  }
  return sidecars + std::max({before, during, after});
}

}  // namespace

const std::string* FindValue(const Pairs& pairs, absl::string_view key) {
  const int place = PlaceOfKey(pairs, key);
  const bool found = place < pairs.size() && pairs[place].key() == key;
  return found ? &pairs[place].value() : nullptr;
}

void SetValue(absl::string_view key, absl::string_view value, Pairs* pairs) {
  const int place = PlaceOfKey(*pairs, key);
  if (place == pairs->size() || (*pairs)[place].key() != key) {
    pairs->Add()->set_key(std::string(key));
    std::rotate(pairs->pointer_begin() + place, pairs->pointer_end() - 1,
                pairs->pointer_end());
  }
  (*pairs)[place].set_value(std::string(value));
}

const StaticVolume* FindStaticVolume(const HostFacts& facts,
                                     absl::string_view name) {
  for (const StaticVolume& volume : facts.volumes()) {
    if (volume.name() == name) return &volume;
  }
  return nullptr;
}

const HostNetwork* FindHostNetwork(const HostFacts& facts,
                                   absl::string_view name) {
  for (const HostNetwork& network : facts.networks()) {
    if (network.name() == name) return &network;
  }
  return nullptr;
}

const std::string& AddressOf(const Port& port, const HostFacts& facts) {
  const HostNetwork* network = FindHostNetwork(facts, port.host_network());
  return network == nullptr ? facts.address() : network->address();
}

void WithdrawDrivers(HostFacts* facts) {
  for (Pair& attribute : *facts->mutable_attributes()) {
    if (attribute.key().starts_with("driver.")) attribute.set_value("0");
  }
}

const Group* FindGroup(const Job& job, absl::string_view name) {
  for (const Group& group : job.groups()) {
    if (group.name() == name) return &group;
  }
  return nullptr;
}

const GroupDeployment* FindGroup(const Deployment& deployment,
                                 absl::string_view name) {
  for (const GroupDeployment& group : deployment.groups()) {
    if (group.name() == name) return &group;
  }
  return nullptr;
}

const Task* FindTask(const Group& group, absl::string_view name) {
  for (const Task& task : group.tasks()) {
    if (task.name() == name) return &task;
  }
  return nullptr;
}

uint32_t PortOf(absl::string_view port,
                const google::protobuf::RepeatedPtrField<Port>& ports) {
  for (const Port& known : ports) {
    if (known.label() == port) return known.number();
  }
  uint32_t number = 0;
  return absl::SimpleAtoi(port, &number) && number <= UINT16_MAX ? number : 0;
}

const char* TypeName(JobType type) {
  if (type == JOB_TYPE_SYSTEM) return "system";
  if (type == JOB_TYPE_SYSBATCH) return "sysbatch";
  return type == JOB_TYPE_BATCH ? "batch" : "service";
}

const char* StatusName(DeploymentStatus status) {
  if (status == DEPLOYMENT_STATUS_RUNNING) return "running";
  if (status == DEPLOYMENT_STATUS_PAUSED) return "paused";
  if (status == DEPLOYMENT_STATUS_PENDING) return "pending";
  if (status == DEPLOYMENT_STATUS_BLOCKED) return "blocked";
  if (status == DEPLOYMENT_STATUS_SUCCESSFUL) return "successful";
  return status == DEPLOYMENT_STATUS_FAILED ? "failed" : "cancelled";
}

Resources ResourcesOf(const Group& group) {
  Resources sum;
  sum.set_disk_mb(group.disk_mb());
  sum.set_cpu_mhz(PeakOf(group, &Task::cpu_mhz));
  sum.set_memory_mb(PeakOf(group, &Task::memory_mb));
  for (const Task& task : group.tasks()) {
    sum.set_cores(sum.cores() + task.cores());
  }
  return sum;
}

Resources ResourcesOn(const HostFacts& facts, Resources wanted) {
  const uint64_t core_mhz =
      facts.capacity().cpu_mhz() / std::max(facts.cores(), 1U);
  wanted.set_cpu_mhz(wanted.cpu_mhz() +
                     core_mhz * std::min(wanted.cores(), facts.cores()));
  return wanted;
}

bool HasDoneWorkOf(const Allocation& allocation, const JobVersion& version) {
  if (!allocation.succeeded()) return false;
  const int groups =
      std::min(version.unchanged_since_size(), version.job().groups_size());
  for (int i = 0; i < groups; ++i) {
    if (version.job().groups(i).name() != allocation.group()) continue;
    return allocation.version_index() >= version.unchanged_since(i);
  }
  return allocation.version_index() == version.index();
}

std::string NameOf(absl::string_view job, absl::string_view group,
                   uint32_t slot) {
  return absl::StrCat(JobIdOf(job), ".", group, "[", slot, "]");
}

std::string JobLabel(absl::string_view job_key) {
  if (NamespaceOf(job_key) == kDefaultNamespace) return std::string(job_key);
  return absl::StrCat(NamespaceOf(job_key), "/", JobIdOf(job_key));
}

bool HasControl(absl::string_view text) {
  return std::any_of(text.begin(), text.end(), [](char c) {
    return absl::ascii_iscntrl(static_cast<unsigned char>(c));
  });
}

bool IsSignal(absl::string_view name) {
  for (const absl::string_view known : absl::StrSplit(kSignals, ',')) {
    if (known == name) return true;
  }
  return false;
}

}  // namespace jaco::jobs
