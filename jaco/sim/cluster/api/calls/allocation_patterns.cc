#include "jaco/sim/cluster/api/calls/allocation_patterns.h"

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/check.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/sim/cluster/api/calls/job_patterns.h"
#include "jaco/sim/cluster/api/json_pattern.h"
#include "jaco/sim/cluster/api/state_history.h"

namespace jaco::sim::api {
namespace {

json::object TaskStatesPattern(const jobs::Allocation& allocation) {
  json::object states;
  for (const jobs::TaskState& task : allocation.tasks()) {
    json::array events;
    for (const jobs::TaskEvent& event : task.events()) {
      json::object details;
      if (event.type() == "Terminated") {
        details["exit_code"] = absl::StrCat(event.exit_code());
        details["signal"] = absl::StrCat(event.signal());
        details["oom_killed"] = event.oom_killed() ? "true" : "false";
      }
      if (event.fails_task()) details["fails_task"] = "true";
      events.push_back(json::object{{"Type", event.type()},
                                    {"DisplayMessage", event.message()},
                                    {"Details", Closed(std::move(details))},
                                    {"Time", Nanos(event.unix_ms())},
                                    {"ExitCode", event.exit_code()},
                                    {"Signal", event.signal()},
                                    {"FailsTask", event.fails_task()}});
    }
    states[task.name()] =
        json::object{{"State", EnumWord(jobs::TaskPhase_Name(task.phase()))},
                     {"Failed", task.failed()},
                     {"Restarts", task.restarts()},
                     {"LastRestart", TimeValue(task.last_restart_unix_ms())},
                     {"StartedAt", TimeValue(task.start_unix_ms())},
                     {"FinishedAt", TimeValue(task.finish_unix_ms())},
                     {"Events", std::move(events)}};
  }
  return Closed(std::move(states));
}

json::value ReschedulesPattern(const jobs::Allocation& allocation) {
  json::array events;
  for (const jobs::Reschedule& event : allocation.reschedules()) {
    if (event.of_move()) continue;
    events.push_back(json::object{{"PrevAllocID", event.previous_id()},
                                  {"PrevNodeID", event.previous_host_id()},
                                  {"Delay", event.delay_ns()},
                                  {"RescheduleTime", Nanos(event.unix_ms())}});
  }
  if (events.empty()) return nullptr;
  return json::object{{"Events", std::move(events)}};
}

json::object CpuAndMemory(uint64_t cpu_mhz, uint64_t memory_mb) {
  return {{"Cpu", json::object{{"CpuShares", cpu_mhz}}},
          {"Memory", json::object{{"MemoryMB", memory_mb}}}};
}

json::array NetworksPattern(const jobs::Allocation& allocation,
                            const jobs::Group& group,
                            const std::string& address) {
  json::array fixed;
  json::array dynamic;
  for (const jobs::Port& port : allocation.ports()) {
    const auto wanted = std::find_if(
        group.ports().begin(), group.ports().end(), [&](const jobs::Port& one) {
          return one.label() == port.label() && one.number() != 0;
        });
    (wanted == group.ports().end() ? dynamic : fixed)
        .push_back(
            json::object{{"Label", port.label()}, {"Value", port.number()}});
  }
  return json::array(allocation.ports().empty() ? 0 : 1,
                     json::object{{"IP", address},
                                  {"ReservedPorts", fixed},
                                  {"DynamicPorts", dynamic}});
}

json::object FlatResources(uint64_t cpu_mhz, uint64_t memory_mb,
                           uint64_t disk_mb) {
  return {{"CPU", cpu_mhz}, {"MemoryMB", memory_mb}, {"DiskMB", disk_mb}};
}

json::object CapacityPattern(const jobs::HostFacts& facts) {
  json::object pattern =
      CpuAndMemory(facts.capacity().cpu_mhz(), facts.capacity().memory_mb());
  pattern["Cpu"].get_object()["TotalCpuCores"] = facts.cores();
  pattern["Disk"].emplace_object()["DiskMB"] = facts.capacity().disk_mb();
  pattern["Networks"] = json::array(1, json::object{{"IP", facts.address()}});
  pattern["MinDynamicPort"] = 20'000;
  pattern["MaxDynamicPort"] = 32'000;
  return pattern;
}

json::object DriversPattern(const jobs::HostFacts& facts) {
  json::object drivers;
  for (const jobs::Pair& pair : facts.attributes()) {
    absl::string_view name = pair.key();
    if (absl::ConsumePrefix(&name, "driver.") && pair.value() == "1")
      drivers[std::string(name)] =
          json::object{{"Detected", true}, {"Healthy", true}};
  }
  return Closed(std::move(drivers));
}

json::object AllocatedPattern(const jobs::Allocation& allocation,
                              const jobs::Group& group,
                              const std::string& address) {
  json::object tasks;
  for (const jobs::Task& task : group.tasks()) {
    tasks[task.name()] = CpuAndMemory(task.cpu_mhz(), task.memory_mb());
  }
  json::array ports;
  for (const jobs::Port& port : allocation.ports()) {
    ports.push_back(json::object{{"Label", port.label()},
                                 {"Value", port.number()},
                                 {"HostIP", address}});
  }
  return {{"Tasks", Closed(std::move(tasks))},
          {"Shared", json::object{{"DiskMB", allocation.resources().disk_mb()},
                                  {"Networks",
                                   NetworksPattern(allocation, group, address)},
                                  {"Ports", std::move(ports)}}}};
}

std::string FollowupEvaluation(const StateAt& state,
                               const jobs::Allocation& allocation) {
  if (allocation.status() != jobs::CLIENT_STATUS_FAILED ||
      allocation.stop() != jobs::STOP_REASON_NONE ||
      !allocation.next_id().empty()) {
    return "";
  }
  for (const auto* row : OpenEvaluations(state, allocation.job_id())) {
    if (row->wait_until_unix_ms() != 0) return row->id();
  }
  return "";
}

}  // namespace

const jobs::Group& GroupAt(const StateAt& state,
                           const jobs::Allocation& allocation) {
  const auto& groups =
      VersionAt(state, allocation.version_index()).job().groups();
  const auto group = std::find_if(
      groups.begin(), groups.end(),
      [&](const jobs::Group& one) { return one.name() == allocation.group(); });
  JACO_CHECK(group != groups.end());
  return *group;
}

json::object AllocationRowPattern(const jobs::Allocation& allocation) {
  const char* desired =
      allocation.stop() == jobs::STOP_REASON_NONE ? "run" : "stop";
  if (allocation.stop() == jobs::STOP_REASON_PREEMPTED) desired = "evict";
  json::value health = HealthOf(allocation);
  if (!health.is_null() || allocation.canary()) {
    health = json::object{
        {"Healthy", health},
        {"Canary", allocation.canary()},
        {"Timestamp", TimeValue(allocation.deployment_id().empty()
                                    ? allocation.modify_unix_ms()
                                    : allocation.verdict_unix_ms())}};
  }
  const bool migrates = allocation.stop() == jobs::STOP_REASON_MIGRATION ||
                        allocation.stop() == jobs::STOP_REASON_OPERATOR ||
                        allocation.stop() == jobs::STOP_REASON_REBALANCED;
  return {
      {"ID", allocation.id()},
      {"Name", absl::StrCat(allocation.job_id(), ".", allocation.group(), "[",
                            allocation.slot(), "]")},
      {"EvalID", allocation.evaluation_id()},
      {"NodeID", allocation.host_id()},
      {"JobID", allocation.job_id()},
      {"TaskGroup", allocation.group()},
      {"Namespace", "default"},
      {"DesiredStatus", desired},
      {"DesiredTransition",
       json::object{{"Migrate", migrates ? json::value(true) : json::value()}}},
      {"ClientStatus", EnumWord(jobs::ClientStatus_Name(allocation.status()))},
      {"DeploymentID", allocation.deployment_id()},
      {"DeploymentStatus", std::move(health)},
      {"NextAllocation", allocation.next_id()},
      {"RescheduleTracker", ReschedulesPattern(allocation)},
      {"PreemptedAllocations", OrNull(ArrayOf(allocation.victims()))},
      {"PreemptedByAllocation", allocation.preempted_by()},
      {"CreateIndex", allocation.create_index()},
      {"ModifyIndex", allocation.modify_index()},
      {"CreateTime", Nanos(allocation.create_unix_ms())},
      {"ModifyTime", Nanos(allocation.modify_unix_ms())}};
}

json::object AllocationStubPattern(const StateAt& state,
                                   const jobs::Allocation& allocation,
                                   bool with_resources, bool with_tasks) {
  const auto* const host = state.Find<jobs::Host>(allocation.host_id());
  const jobs::HostFacts& facts =
      host == nullptr ? jobs::HostFacts::default_instance() : host->facts();
  json::object pattern = AllocationRowPattern(allocation);
  pattern["NodeName"] = facts.name();
  pattern["FollowupEvalID"] = FollowupEvaluation(state, allocation);
  const jobs::JobVersion& version =
      VersionAt(state, allocation.version_index());
  pattern["JobVersion"] = version.number();
  pattern["JobType"] = EnumWord(jobs::JobType_Name(version.job().type()));
  pattern["TaskStates"] =
      with_tasks ? TaskStatesPattern(allocation) : json::value();
  pattern["AllocatedResources"] =
      with_resources ? AllocatedPattern(allocation, GroupAt(state, allocation),
                                        facts.address())
                     : json::value();
  return pattern;
}

json::object AllocationPattern(const StateAt& state,
                               const jobs::Allocation& allocation) {
  json::object pattern = AllocationStubPattern(
      state, allocation, /*with_resources=*/true, /*with_tasks=*/true);
  pattern.erase("JobVersion");
  pattern.erase("JobType");
  pattern["Job"] =
      JobPattern(state, VersionAt(state, allocation.version_index()));
  pattern["PreviousAllocation"] = allocation.previous_id();
  pattern["AllocModifyIndex"] = allocation.order_index();
  const jobs::Resources& sum = allocation.resources();
  pattern["Resources"] =
      FlatResources(sum.cpu_mhz(), sum.memory_mb(), sum.disk_mb());
  json::object& tasks = pattern["TaskResources"].emplace_object();
  for (const jobs::Task& task : GroupAt(state, allocation).tasks())
    tasks[task.name()] = FlatResources(task.cpu_mhz(), task.memory_mb(), 0);
  return pattern;
}

json::object HostStubPattern(const jobs::Host& host, bool with_resources) {
  const jobs::HostFacts& facts = host.facts();
  json::value last_drain;
  if (host.has_last_drain()) {
    last_drain = json::object{
        {"Status", host.last_drain().status()},
        {"Meta", PairsPattern(host.last_drain().meta())},
        {"UpdatedAt", TimeValue(host.last_drain().update_unix_ms())},
        {"StartedAt", TimeValue(host.last_drain().start_unix_ms())}};
  }
  return {
      {"ID", host.id()},
      {"SecretID", nullptr},
      {"Name", facts.name()},
      {"Address", facts.address()},
      {"Datacenter", facts.datacenter()},
      {"NodeClass", facts.node_class()},
      {"Status", host.down_index() == 0 ? "ready" : "down"},
      {"SchedulingEligibility", host.ineligible() ? "ineligible" : "eligible"},
      {"NodePool", "default"},
      {"Drivers", DriversPattern(facts)},
      {"Drain", host.has_drain()},
      {"LastDrain", std::move(last_drain)},
      {"NodeResources",
       with_resources ? CapacityPattern(facts) : json::value()},
      {"CreateIndex", host.create_index()},
      {"ModifyIndex", host.modify_index()}};
}

json::object HostPattern(const jobs::Host& host) {
  json::object pattern = HostStubPattern(host, /*with_resources=*/true);
  pattern.erase("Address");
  pattern["Attributes"] = PairsPattern(host.facts().attributes());
  pattern["Meta"] = PairsPattern(host.facts().meta());
  pattern["StatusUpdatedAt"] = host.status_unix_ms() / 1000;
  const jobs::Resources& capacity = host.facts().capacity();
  pattern["Resources"] = FlatResources(capacity.cpu_mhz(), capacity.memory_mb(),
                                       capacity.disk_mb());
  pattern["DrainStrategy"] = nullptr;
  if (host.has_drain()) {
    const jobs::Drain& drain = host.drain();
    pattern["DrainStrategy"] = json::object{
        {"Deadline", drain.deadline_ns()},
        {"StartedAt", TimeValue(drain.start_unix_ms())},
        {"IgnoreSystemJobs", drain.ignore_system_jobs()},
        {"ForceDeadline",
         TimeValue(drain.deadline_ns() > 0
                       ? drain.start_unix_ms() + drain.deadline_ns() / Nanos(1)
                       : 0)}};
  }
  json::array& events = pattern["Events"].emplace_array();
  for (const jobs::HostEvent& event : host.events()) {
    events.push_back(json::object{{"Message", event.message()},
                                  {"Subsystem", event.subsystem()},
                                  {"Timestamp", TimeValue(event.unix_ms())},
                                  {"CreateIndex", event.index()}});
  }
  return pattern;
}

}  // namespace jaco::sim::api
