#include "jaco/jobs/model/facts.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace jaco::jobs {
namespace {

int PlaceOfKey(const Pairs& pairs, absl::string_view key) {
  const auto it = std::partition_point(
      pairs.begin(), pairs.end(),
      [key](const Pair& pair) { return pair.key() < key; });
  return static_cast<int>(it - pairs.begin());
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
  if (status == DEPLOYMENT_STATUS_SUCCESSFUL) return "successful";
  return status == DEPLOYMENT_STATUS_FAILED ? "failed" : "cancelled";
}

Resources ResourcesOf(const Group& group) {
  Resources sum;
  sum.set_disk_mb(group.disk_mb());
  for (const Task& task : group.tasks()) {
    sum.set_cpu_mhz(sum.cpu_mhz() + task.cpu_mhz());
    sum.set_memory_mb(sum.memory_mb() + task.memory_mb());
  }
  return sum;
}

std::string NameOf(absl::string_view job, absl::string_view group,
                   uint32_t slot) {
  return absl::StrCat(job, ".", group, "[", slot, "]");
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
