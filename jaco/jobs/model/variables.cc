#include "jaco/jobs/model/variables.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/base/host_port.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/job_key.h"

namespace jaco::jobs {
namespace {

// Substitution stops after this many bytes. No program could be started with a
// larger command line or environment.
constexpr size_t kReplacedBytesMax = 4 << 20;
constexpr size_t kShortIdBytes = 8;

std::string VariableName(absl::string_view prefix, absl::string_view key,
                         char kept = '_') {
  std::string name = absl::StrCat(prefix, key);
  for (char& c : name) {
    if (c != kept && !absl::ascii_isalnum(static_cast<unsigned char>(c)))
      c = '_';
  }
  return name;
}

absl::string_view FamilyPrefixOf(absl::string_view address) {
  return absl::StrContains(address, ':') ? "NOMAD_IPv6_" : "NOMAD_IPv4_";
}

bool IsFromComposeFile(const Job& job) {
  return FindValue(job.meta(), kComposeMeta) != nullptr ||
         FindValue(job.meta(), kStackMeta) != nullptr;
}

}  // namespace

uint32_t CpuLimitOf(const Task& task, const HostFacts& facts) {
  Resources wanted;
  wanted.set_cpu_mhz(task.cpu_mhz());
  wanted.set_cores(task.cores());
  return static_cast<uint32_t>(ResourcesOn(facts, wanted).cpu_mhz());
}

Variables::Variables(const Place& place, const Job& job, const Group& group,
                     const Task* task, Values given)
    : facts_(place.facts),
      overrides_(place.overrides),
      host_id_(place.host_id),
      values_(std::move(given)),
      is_compose_(IsFromComposeFile(job)) {
  if (job.is_in_region()) region_ = job.region();
  AddNames(place, job, group, task);
  AddPorts(place, group, task);
  AddMeta(job.meta());
  AddMeta(group.meta());
  if (task != nullptr) AddMeta(task->meta());
}

void Variables::AddNames(const Place& place, const Job& job, const Group& group,
                         const Task* task) {
  const auto set = [this](const char* name, const auto& value) {
    values_[name] = absl::StrCat(value);
  };
  set("NOMAD_ALLOC_ID", place.allocation_id);
  set("NOMAD_SHORT_ALLOC_ID", place.allocation_id.substr(0, kShortIdBytes));
  set("NOMAD_ALLOC_NAME", NameOf(job.id(), group.name(), place.slot));
  set("NOMAD_ALLOC_INDEX", place.slot);
  set("NOMAD_GROUP_NAME", group.name());
  set("NOMAD_JOB_ID", JobIdOf(job.id()));
  set("NOMAD_JOB_NAME", job.name());
  if (!job.parent_id().empty()) {
    set("NOMAD_JOB_PARENT_ID", JobIdOf(job.parent_id()));
  }
  set("NOMAD_NAMESPACE", NamespaceOf(job.id()));
  set("NOMAD_REGION", job.region().empty() ? "global" : job.region());
  set("NOMAD_DC", facts_.datacenter());
  if (task == nullptr) return;
  set("NOMAD_TASK_NAME", task->name());
  set("NOMAD_CPU_LIMIT", CpuLimitOf(*task, facts_));
  set("NOMAD_MEMORY_LIMIT", task->memory_mb());
  if (task->memory_max_mb() != 0) {
    set("NOMAD_MEMORY_MAX_LIMIT", task->memory_max_mb());
  }
}

void Variables::AddEndpoint(absl::string_view prefix, absl::string_view label,
                            const std::string& ip, uint32_t port) {
  const auto name = [&](absl::string_view part) {
    return VariableName(absl::StrCat(prefix, part), label);
  };
  values_[name("PORT_")] = absl::StrCat(port);
  values_[name("IP_")] = ip;
  values_[name("ADDR_")] = JoinHostPort(ip, static_cast<uint16_t>(port));
}

// As in Nomad, NOMAD_ADDR has the node's port but NOMAD_PORT the mapped one.
void Variables::AddPort(absl::string_view label, const Port& port) {
  for (const absl::string_view prefix : {"NOMAD_", "NOMAD_HOST_"}) {
    AddEndpoint(prefix, label, AddressOf(port, facts_), port.number());
  }
  for (const absl::string_view prefix : {"NOMAD_PORT_", "NOMAD_ALLOC_PORT_"}) {
    values_[VariableName(prefix, label)] = absl::StrCat(InnerPortOf(port));
  }
}

void Variables::AddPorts(const Place& place, const Group& group,
                         const Task* task) {
  std::map<absl::string_view, const Port*> by_label;
  for (const Port& port : place.ports) {
    by_label[port.label()] = &port;
    AddPort(port.label(), port);
    if (place.address.empty() || group.network().mode().empty()) continue;
    AddEndpoint("NOMAD_ALLOC_", port.label(), std::string(place.address),
                InnerPortOf(port));
    values_[VariableName("NOMAD_ALLOC_INTERFACE_", port.label())] = "eth0";
  }
  for (const Task& owner : group.tasks()) {
    for (const Pair& own : owner.own_ports()) {
      const Port* port = by_label[own.value()];
      if (port == nullptr) continue;
      const std::string address = AddressOf(*port, facts_);
      if (task != nullptr && task->name() == owner.name()) {
        AddPort(own.key(), *port);
        values_[VariableName(FamilyPrefixOf(address), own.key())] = address;
      } else {
        AddEndpoint("NOMAD_", absl::StrCat(owner.name(), "_", own.key()),
                    address, port->number());
      }
    }
  }
}

void Variables::AddMeta(const Pairs& meta) {
  Values added;
  for (const Pair& pair : meta) {
    const std::string value = Replace(pair.value());
    // Nomad keeps dots, but a shell can only read the name without them.
    for (const char kept : {'_', '.'}) {
      const std::string name = VariableName("NOMAD_META_", pair.key(), kept);
      added[name] = added[absl::AsciiStrToUpper(name)] = value;
    }
  }
  Add(std::move(added));
}

void Variables::Add(const Pairs& pairs) {
  Values added;
  for (const Pair& pair : pairs) added[pair.key()] = Replace(pair.value());
  Add(std::move(added));
}

void Variables::Add(Values values) {
  values.merge(values_);
  values_ = std::move(values);
}

std::optional<absl::string_view> Variables::Find(absl::string_view name) const {
  name = absl::StripAsciiWhitespace(name);
  if (absl::EndsWith(name, "\"]") && absl::ConsumePrefix(&name, "env[\"")) {
    name = absl::StripSuffix(name, "\"]");
  }
  for (const Values* values : {&values_, &hidden_}) {
    const auto variable = values->find(std::string(name));
    if (variable != values->end()) return variable->second;
  }
  // Accept port labels and meta keys as the job spells them, before special
  // characters were replaced with underscores.
  const auto cleaned = values_.find(VariableName("", name));
  if (absl::StartsWith(name, "NOMAD_") && cleaned != values_.end()) {
    return cleaned->second;
  }
  if (absl::string_view key = name;
      overrides_ != nullptr && absl::ConsumePrefix(&key, "meta.")) {
    for (const MetaOverride& one : *overrides_) {
      if (one.key() != key) continue;
      if (!one.has_value()) return std::nullopt;
      return one.value();
    }
  }
  if (name == "node.region" && !region_.empty()) return region_;
  return HostValue(name, host_id_, facts_);
}

std::string Variables::Replace(absl::string_view text) {
  std::string result;
  for (;;) {
    const size_t close = text.find('}', text.find("${"));
    if (close == text.npos) return absl::StrCat(result, text);
    // In a shell expression like ${A:-${B}}, only the inner reference is
    // replaced.
    const size_t open = text.rfind("${", close);
    const absl::string_view name = text.substr(open + 2, close - open - 2);
    const bool is_the_shells = is_compose_ &&
                               !absl::StartsWith(name, "NOMAD_") &&
                               values_.contains(std::string(name));
    const auto value = is_the_shells ? std::nullopt : Find(name);
    replaced_bytes_ += value.value_or("").size();
    if (value.has_value() && replaced_bytes_ <= kReplacedBytesMax) {
      absl::StrAppend(&result, text.substr(0, open), *value);
    } else {
      absl::StrAppend(&result, text.substr(0, close + 1));
    }
    text.remove_prefix(close + 1);
  }
}

std::vector<std::string> Variables::All() const {
  std::vector<std::string> all;
  all.reserve(values_.size());
  for (const auto& [name, value] : values_) {
    all.push_back(absl::StrCat(name, "=", value));
  }
  return all;
}

}  // namespace jaco::jobs
