#include "jaco/jobs/http/allocation_json.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/http/device_json.h"
#include "jaco/jobs/http/values_json.h"
#include "jaco/jobs/model/devices.h"
#include "jaco/jobs/state/replicas.h"

namespace jaco::jobs::http {
namespace {

namespace json = boost::json;

const char* ClientStatusName(ClientStatus status) {
  switch (status) {
    case CLIENT_STATUS_RUNNING:
      return "running";
    case CLIENT_STATUS_COMPLETE:
      return "complete";
    case CLIENT_STATUS_FAILED:
      return "failed";
    case CLIENT_STATUS_LOST:
      return "lost";
    default:
      return "pending";
  }
}

const char* ClientDescription(const Allocation& allocation) {
  switch (allocation.status()) {
    case CLIENT_STATUS_RUNNING:
      return "Tasks are running";
    case CLIENT_STATUS_COMPLETE:
      return "All tasks have completed";
    case CLIENT_STATUS_FAILED:
      return "Failed tasks";
    case CLIENT_STATUS_LOST:
      return "The node is down";
    default:
      return allocation.held() ? "Waiting for the previous allocation to finish"
                               : "No tasks have started";
  }
}

const char* DesiredStatusName(StopReason reason) {
  if (reason == STOP_REASON_NONE) return "run";
  return reason == STOP_REASON_PREEMPTED ? "evict" : "stop";
}

std::string DesiredDescription(const Allocation& allocation) {
  switch (allocation.stop()) {
    case STOP_REASON_NOT_NEEDED:
      return "the job does not need it any more";
    case STOP_REASON_UPDATE:
      return "a new version of the job replaces it";
    case STOP_REASON_MIGRATION:
      return "its node is being drained";
    case STOP_REASON_LOST:
      return "its node is down";
    case STOP_REASON_RESCHEDULED:
      return "it has failed and was rescheduled";
    case STOP_REASON_OPERATOR:
      return "an operator has stopped it";
    case STOP_REASON_PREEMPTED:
      return "Preempted by alloc ID " + allocation.preempted_by();
    case STOP_REASON_REBALANCED:
      return !allocation.reschedules().empty() &&
                     allocation.reschedules().rbegin()->previous_id() ==
                         allocation.id()
                 ? "it has not become healthy on the node that it was moved to"
                 : "it is being moved to a better node";
    default:
      return "";
  }
}

json::object EventValue(const TaskEvent& event) {
  json::object details;
  if (event.type() == "Terminated") {
    details["exit_code"] = absl::StrCat(event.exit_code());
    details["signal"] = absl::StrCat(event.signal());
    details["oom_killed"] = event.oom_killed() ? "true" : "false";
  }
  if (event.fails_task()) details["fails_task"] = "true";
  return {{"Type", event.type()},
          {"Time", UnixNanos(event.unix_ms())},
          {"DisplayMessage", event.message()},
          {"Message", event.message()},
          {"Details", std::move(details)},
          {"ExitCode", event.exit_code()},
          {"Signal", event.signal()},
          {"FailsTask", event.fails_task()}};
}

json::object TaskStatesValue(const Allocation& allocation) {
  json::object states;
  for (const TaskState& task : allocation.tasks()) {
    json::array events;
    for (const TaskEvent& event : task.events()) {
      events.push_back(EventValue(event));
    }
    const char* const state = task.phase() == TASK_PHASE_DEAD      ? "dead"
                              : task.phase() == TASK_PHASE_RUNNING ? "running"
                                                                   : "pending";
    states[task.name()] =
        json::object{{"State", state},
                     {"Failed", task.failed()},
                     {"Restarts", task.restarts()},
                     {"LastRestart", TimeOrNull(task.last_restart_unix_ms())},
                     {"StartedAt", TimeOrNull(task.start_unix_ms())},
                     {"FinishedAt", TimeOrNull(task.finish_unix_ms())},
                     {"Events", std::move(events)}};
    if (!task.address().empty()) {
      states[task.name()].get_object()["Address"] = task.address();
    }
  }
  return states;
}

json::value HealthValue(const Allocation& allocation) {
  const std::optional<bool> healthy = HealthOf(allocation);
  if (!healthy && !allocation.canary()) return nullptr;
  const int64_t unix_ms = allocation.deployment_id().empty()
                              ? allocation.modify_unix_ms()
                              : allocation.verdict_unix_ms();
  json::object health{{"Healthy", nullptr},
                      {"Timestamp", TimeOrNull(unix_ms)},
                      {"Canary", allocation.canary()},
                      {"ModifyIndex", allocation.modify_index()}};
  if (healthy) health["Healthy"] = *healthy;
  return health;
}

json::value TrackerValue(const Allocation& allocation) {
  json::array events;
  for (const Reschedule& event : allocation.reschedules()) {
    if (event.of_move()) continue;
    events.push_back(
        json::object{{"RescheduleTime", UnixNanos(event.unix_ms())},
                     {"PrevAllocID", event.previous_id()},
                     {"PrevNodeID", event.previous_host_id()},
                     {"Delay", event.delay_ns()}});
  }
  if (events.empty()) return nullptr;
  json::object tracker;
  tracker["Events"] = std::move(events);
  return tracker;
}

// Returns the ID of the delayed evaluation that will replace a failed
// allocation, or an empty string.
std::string FollowupOf(const JobTables& tables, const Allocation& allocation) {
  if (allocation.status() != CLIENT_STATUS_FAILED ||
      allocation.stop() != STOP_REASON_NONE || !allocation.next_id().empty()) {
    return "";
  }
  for (const auto& [key, open] : tables.IndexOfJob(allocation.job_id()).open) {
    if (open->wait_until_unix_ms() != 0) return open->id();
  }
  return "";
}

std::string AddressOf(const JobTables& tables, const Allocation& allocation,
                      const Port& port = {}) {
  const Host* const host = tables.FindHost(allocation.host_id());
  return host == nullptr ? "" : jobs::AddressOf(port, host->facts());
}

bool IsStatic(const Group& group, const std::string& label) {
  for (const Port& port : group.ports()) {
    if (port.label() == label) return port.number() != 0;
  }
  return false;
}

json::array NetworksValue(const JobTables& tables,
                          const Allocation& allocation) {
  json::array networks;
  const Group& group = tables.GroupOf(allocation);
  const std::string& mode = group.network().mode();
  if (allocation.ports().empty() && mode.empty()) return networks;
  json::array reserved;
  json::array dynamic;
  for (const Port& port : allocation.ports()) {
    (IsStatic(group, port.label()) ? reserved : dynamic)
        .push_back(json::object{
            {"Label", port.label()},
            {"Value", port.number()},
            {"To", port.to()},
            {"HostNetwork",
             port.host_network().empty() ? "default" : port.host_network()}});
  }
  networks.push_back(json::object{{"Mode", mode.empty() ? "host" : mode},
                                  {"IP", AddressOf(tables, allocation)},
                                  {"MBits", 0},
                                  {"ReservedPorts", std::move(reserved)},
                                  {"DynamicPorts", std::move(dynamic)}});
  return networks;
}

// The tasks with reserved cores share what the other tasks leave of the
// allocation's CPU.
uint64_t CpuOfTask(const Group& group, const Task& task, const Resources& sum) {
  if (task.cores() == 0 || sum.cores() == 0) return task.cpu_mhz();
  uint64_t reserved = sum.cpu_mhz();
  for (const Task& other : group.tasks()) {
    if (other.cores() == 0)
      reserved -= std::min<uint64_t>(reserved, other.cpu_mhz());
  }
  return reserved * task.cores() / sum.cores();
}

json::object AllocatedValue(const JobTables& tables,
                            const Allocation& allocation) {
  json::object tasks;
  const Group& group = tables.GroupOf(allocation);
  auto core = allocation.cores().begin();
  for (const Task& task : group.tasks()) {
    json::object& of_task = tasks[task.name()].emplace_object();
    json::object& cpu = of_task["Cpu"].emplace_object();
    cpu["CpuShares"] = CpuOfTask(group, task, allocation.resources());
    if (task.cores() > 0) {
      json::array& cores = cpu["ReservedCores"].emplace_array();
      for (; cores.size() < task.cores() && core != allocation.cores().end();
           ++core) {
        cores.emplace_back(*core);
      }
    }
    of_task["Memory"] = json::object{{"MemoryMB", task.memory_mb()},
                                     {"MemoryMaxMB", task.memory_max_mb()}};
    of_task["Networks"] = nullptr;
    if (task.devices().empty()) continue;
    json::array& devices = of_task["Devices"].emplace_array();
    for (const auto* one : DevicesOfTask(group, task, allocation.devices())) {
      devices.push_back(AllocatedDeviceValue(*one));
    }
  }
  json::array ports;
  for (const Port& port : allocation.ports()) {
    ports.push_back(
        json::object{{"Label", port.label()},
                     {"Value", port.number()},
                     {"To", port.to()},
                     {"HostIP", AddressOf(tables, allocation, port)}});
  }
  return {
      {"Tasks", std::move(tasks)},
      {"Shared", json::object{{"DiskMB", allocation.resources().disk_mb()},
                              {"Networks", NetworksValue(tables, allocation)},
                              {"Ports", std::move(ports)}}}};
}

// Returns resources in the legacy format, which Nomad's CLI still prints.
json::object SumValue(uint64_t cpu_mhz, uint64_t memory_mb, uint64_t disk_mb) {
  return {{"CPU", cpu_mhz},   {"Cores", 0},        {"MemoryMB", memory_mb},
          {"MemoryMaxMB", 0}, {"DiskMB", disk_mb}, {"Networks", nullptr}};
}

// Returns the members that an allocation and its list entry have in common.
json::object CommonValue(const JobTables& tables,
                         const Allocation& allocation) {
  const Host* const host = tables.FindHost(allocation.host_id());
  const StopReason stop = allocation.stop();
  json::object transition{{"Migrate", nullptr},
                          {"Reschedule", nullptr},
                          {"ForceReschedule", nullptr}};
  if (stop == STOP_REASON_MIGRATION || stop == STOP_REASON_OPERATOR ||
      stop == STOP_REASON_REBALANCED) {
    transition["Migrate"] = true;
  }
  return {{"ID", allocation.id()},
          {"EvalID", allocation.evaluation_id()},
          {"Name", NameOf(allocation)},
          {"Namespace", NamespaceText(allocation.job_id())},
          {"NodeID", allocation.host_id()},
          {"NodeName", host == nullptr ? "" : host->facts().name()},
          {"JobID", JobIdText(allocation.job_id())},
          {"TaskGroup", allocation.group()},
          {"DesiredStatus", DesiredStatusName(stop)},
          {"DesiredDescription", DesiredDescription(allocation)},
          {"DesiredTransition", std::move(transition)},
          {"ClientStatus", ClientStatusName(allocation.status())},
          {"ClientDescription", ClientDescription(allocation)},
          {"DeploymentID", allocation.deployment_id()},
          {"DeploymentStatus", HealthValue(allocation)},
          {"FollowupEvalID", FollowupOf(tables, allocation)},
          {"NextAllocation", allocation.next_id()},
          {"RescheduleTracker", TrackerValue(allocation)},
          {"PreemptedAllocations", TextsOrNull(allocation.victims())},
          {"PreemptedByAllocation", allocation.preempted_by()},
          {"CreateIndex", allocation.create_index()},
          {"ModifyIndex", allocation.modify_index()},
          {"CreateTime", UnixNanos(allocation.create_unix_ms())},
          {"ModifyTime", UnixNanos(allocation.modify_unix_ms())}};
}

void AddNetworkStatus(const Allocation& allocation, json::object& object) {
  for (const TaskState& task : allocation.tasks()) {
    if (task.address().empty()) continue;
    object["NetworkStatus"] =
        json::object{{"InterfaceName", "eth0"}, {"Address", task.address()}};
    return;
  }
}

void AddMeshAddress(const Allocation& allocation, json::object& object) {
  if (allocation.mesh_address().empty()) return;
  object["MeshAddress"] = allocation.mesh_address();
}

void AddVolumes(const Allocation& allocation, json::object& object) {
  if (allocation.volumes().empty()) return;
  json::array& volumes = object["Volumes"].emplace_array();
  for (const VolumeBinding& volume : allocation.volumes()) {
    volumes.push_back(json::object{{"Name", volume.name()},
                                   {"ID", volume.id()},
                                   {"ReadOnly", volume.read_only()}});
  }
}

json::object NodeScoreValue(const Allocation& allocation,
                            const PlacementScores::Node& node) {
  constexpr int64_t kOne = 1'000'000;
  const auto fraction = [](int64_t millionths) {
    return static_cast<double>(millionths) / kOne;
  };
  const bool packs = allocation.scores().binpack();
  return {
      {"NodeID",
       node.host_id().empty() ? allocation.host_id() : node.host_id()},
      {"NormScore", fraction(node.affinity() + node.spread())},
      {"Scores",
       json::object{
           {"node-affinity", fraction(node.affinity())},
           {"allocation-spread", fraction(node.spread())},
           {"job-anti-affinity", packs ? 0 : -int64_t{node.siblings()}},
           {"binpack", fraction(packs ? node.load() : kOne - node.load())}}}};
}

// An allocation that was placed at an older feature level has no scores.
json::object PlacementValue(const JobTables& tables,
                            const Allocation& allocation) {
  const PlacementScores& scores = allocation.scores();
  Unplaced counts;
  counts.set_hosts(std::max(scores.hosts(), 1U));
  counts.set_evaluated(std::max(scores.evaluated(), 1U));
  json::object metric =
      MetricValue(counts, PoolOf(tables.VersionOf(allocation).job()));
  json::array nodes;
  for (const auto& node : scores.nodes())
    nodes.push_back(NodeScoreValue(allocation, node));
  if (!nodes.empty()) metric["ScoreMetaData"] = std::move(nodes);
  return metric;
}

json::object WholeAllocationValue(const JobTables& tables,
                                  const Allocation& allocation) {
  json::object object = CommonValue(tables, allocation);
  object["Job"] = JobValue(tables, tables.VersionOf(allocation));
  object["TaskStates"] = TaskStatesValue(allocation);
  object["AllocatedResources"] = AllocatedValue(tables, allocation);
  const Resources& sum = allocation.resources();
  json::object resources =
      SumValue(sum.cpu_mhz(), sum.memory_mb(), sum.disk_mb());
  resources["Cores"] = sum.cores();
  resources["Networks"] = NetworksValue(tables, allocation);
  object["Resources"] = std::move(resources);
  json::object& tasks = object["TaskResources"].emplace_object();
  for (const Task& task : tables.GroupOf(allocation).tasks()) {
    json::object of_task = SumValue(
        CpuOfTask(tables.GroupOf(allocation), task, sum), task.memory_mb(), 0);
    of_task["Cores"] = task.cores();
    of_task["MemoryMaxMB"] = task.memory_max_mb();
    tasks[task.name()] = std::move(of_task);
  }
  AddNetworkStatus(allocation, object);
  AddMeshAddress(allocation, object);
  AddVolumes(allocation, object);
  object["Metrics"] = PlacementValue(tables, allocation);
  object["PreviousAllocation"] = allocation.previous_id();
  object["AllocModifyIndex"] = allocation.order_index();
  return object;
}

}  // namespace

std::string EncodeAllocation(const JobTables& tables,
                             const Allocation& allocation) {
  return json::serialize(WholeAllocationValue(tables, allocation));
}

std::string EncodeAllocationWithRuns(const JobTables& tables,
                                     const Allocation& allocation) {
  json::object object = WholeAllocationValue(tables, allocation);
  if (const auto runs = EarlierRunsOf(tables, allocation); !runs.empty()) {
    json::array& ids = object["EarlierRuns"].emplace_array();
    for (const Allocation* run : runs) ids.emplace_back(run->id());
  }
  return json::serialize(object);
}

json::object StubValue(const JobTables& tables, const Allocation& allocation,
                       StubParts parts) {
  json::object stub = CommonValue(tables, allocation);
  AddMeshAddress(allocation, stub);
  stub["TaskStates"] = nullptr;
  if (parts.task_states) stub["TaskStates"] = TaskStatesValue(allocation);
  const JobVersion* version = tables.FindVersion(allocation.version_index());
  if (version == nullptr) return stub;
  stub["JobType"] = TypeName(version->job().type());
  stub["JobVersion"] = version->number();
  if (allocation.host_seat() != 0 &&
      version->job().type() == JOB_TYPE_SERVICE) {
    stub["EveryNode"] = true;
  }
  if (allocation.node_down()) stub["NodeDown"] = true;
  if (parts.resources) {
    stub["AllocatedResources"] = AllocatedValue(tables, allocation);
  }
  return stub;
}

std::string EncodeAllocationStub(const JobTables& tables,
                                 const Allocation& allocation,
                                 StubParts parts) {
  return json::serialize(StubValue(tables, allocation, parts));
}

std::string EncodeLogFrame(absl::string_view file, uint64_t offset,
                           absl::string_view data, absl::string_view event) {
  json::object frame{{"File", net::Text(file)},
                     {"Offset", offset},
                     {"Data", absl::Base64Escape(data)}};
  if (!event.empty()) frame["FileEvent"] = net::Text(event);
  return json::serialize(frame);
}

}  // namespace jaco::jobs::http
