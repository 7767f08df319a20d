#include "jaco/jobs/model/requirements.h"

#include <cstddef>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/message.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/route_rules.h"
#include "jaco/jobs/model/validation_context.h"
#include "jaco/jobs/template/program.h"
#include "jaco/jobs/template/template.h"

namespace jaco::jobs {
namespace {

constexpr int kLevel7TemplatesMax = 32;

constexpr absl::string_view kDockerDefaultCapabilities =
    "AUDIT_WRITE, CHOWN, DAC_OVERRIDE, FOWNER, FSETID, KILL, MKNOD, "
    "NET_BIND_SERVICE, NET_RAW, SETFCAP, SETGID, SETPCAP, SETUID, SYS_CHROOT";

// Finds the first thing in a job that level 7 does not know or rejects. It must
// cover every rule of validation that level 8 has relaxed.
class Level8Finder {
 public:
  const std::string& found() const { return found_; }

  void AddNames(const Job& job) {
    Note(JobIdOf(job.id()) != job.id(), "a namespace");
    Note(!job.region().empty(), "a region");
  }

  void AddGroup(const Group& group) {
    Note(group.network().mode() == "mesh", "the network mode mesh");
    for (const Task& task : group.tasks()) AddTask(task);
    AddFieldsAfter(Group::kRebalanceFieldNumber, group);
    for (const Port& port : group.ports()) {
      AddFieldsAfter(Port::kNumberFieldNumber, port);
    }
    for (const Service& service : group.services()) {
      AddFieldsAfter(Service::kChecksFieldNumber, service);
      Note(!IsServiceName(service.name()), "a variable in a service name");
      for (const Check& check : service.checks()) {
        AddFieldsAfter(Check::kRestartGraceNsFieldNumber, check);
        Note(check.type() == CHECK_TYPE_GRPC, "a gRPC check");
      }
    }
  }

  template <typename... Words>
  void Note(bool is_new, const Words&... words) {
    if (is_new && found_.empty()) found_ = absl::StrCat(words...);
  }

  void AddFieldsAfter(int last, const google::protobuf::Message& message) {
    std::vector<const google::protobuf::FieldDescriptor*> fields;
    message.GetReflection()->ListFields(message, &fields);
    for (const auto* field : fields) {
      Note(field->number() > last, field->containing_type()->name(), ".",
           field->name());
    }
  }

 private:
  void AddTask(const Task& task) {
    Note(IsContainer(task), "the ", task.driver(), " driver");
    AddFieldsAfter(Task::kPayloadFileFieldNumber, task);
    Note(!RestartConflictOf(task.restart()).empty(),
         "the restart policy of task ", task.name());
    Note(task.templates_size() > kLevel7TemplatesMax, "a task with more than ",
         kLevel7TemplatesMax, " templates");
    for (const Template& one : task.templates()) AddTemplate(task, one);
  }

  void AddTemplate(const Task& task, const Template& one) {
    AddFieldsAfter(Template::kSplayNsFieldNumber, one);
    const std::string path = PathInTask(one.destination());
    const bool is_visible =
        task.driver() != "exec" || path.starts_with("local/") ||
        path.starts_with("secrets/") || path.starts_with("tmp/");
    Note(!StaysWithin(path) || !is_visible, "the destination ",
         one.destination());
    if (!found_.empty()) return;
    const auto basic = tmpl::Compile(one.text(), tmpl::Dialect::kBasic);
    Note(!basic.ok(), "template ", one.destination(), " (",
         basic.status().message(), ")");
  }

  std::string found_;
};

void DropIgnoredSettings(Group& group) {
  for (Task& task : *group.mutable_tasks()) {
    task.clear_memory_max_mb();
    task.clear_renders_on_restart();
    for (Template& one : *task.mutable_templates()) {
      one.clear_wait_min_ns();
      one.clear_wait_max_ns();
    }
  }
  for (Service& service : *group.mutable_services()) {
    service.clear_meta();
    service.clear_canary_meta();
    for (Check& check : *service.mutable_checks()) {
      check.clear_initially_passing();
    }
  }
}

bool HasSystemDeployments(const Job& job, const Group& group) {
  return job.type() == JOB_TYPE_SYSTEM &&
         group.update().healthy_deadline_ns() != 0;
}

bool IsUsualCapability(const Task& task, const std::string& name) {
  if (!IsContainer(task)) return name == "NET_BIND_SERVICE";
  // A raw socket on the node's network sees the traffic of other tasks.
  if (name == "NET_RAW") return task.container().network_mode() != "host";
  return IsInList(name, kDockerDefaultCapabilities);
}

std::string FirstPrivilegeOf(const Task& task) {
  const Container& container = task.container();
  if (container.privileged()) return "privileged";
  if (container.host_pid()) return "pid_mode host";
  if (container.host_ipc()) return "ipc_mode host";
  if (container.host_uts()) return "uts_mode host";
  if (container.host_cgroups()) return "cgroupns host";
  if (!container.device_rules().empty()) return "device_cgroup_rules";
  for (const auto* hooks : {&container.post_start(), &container.pre_stop()}) {
    for (const ContainerHook& hook : *hooks) {
      if (hook.privileged()) return "a privileged hook";
    }
  }
  if (!task.devices().empty()) return "the device " + task.devices(0).name();
  if (!container.devices().empty()) {
    return "the device " + container.devices(0).host_path();
  }
  for (const std::string& name : container.cap_add()) {
    if (!IsUsualCapability(task, name)) return "the capability " + name;
  }
  for (const std::string& option : container.security_options()) {
    if (option.starts_with("seccomp") || option.starts_with("systempaths")) {
      return "security_opt " + option;
    }
  }
  for (const Pair& limit : container.ulimits()) {
    if (IsInList(limit.key(), "nice, rtprio")) return "ulimit " + limit.key();
  }
  return "";
}

}  // namespace

std::string WhyLevel8IsNeeded(const Job& job) {
  Level8Finder finder;
  finder.AddNames(job);
  finder.Note(!job.node_pool().empty(), "a node pool");
  for (const Group& group : job.groups()) {
    finder.AddGroup(group);
    finder.Note(HasSystemDeployments(job, group),
                "a deployment of a system job");
  }
  return finder.found();
}

std::string WhyLevel10IsNeeded(const Group& group) {
  Level8Finder finder;
  finder.AddFieldsAfter(Group::kEveryNodeFieldNumber, group);
  for (const IngressRoute& route : group.routes()) {
    if (NeedsLevel10(route)) return "the rules of the route " + RouteKey(route);
  }
  for (const Service& service : group.services()) {
    for (const Check& check : service.checks())
      finder.AddFieldsAfter(Check::kStartIntervalNsFieldNumber, check);
  }
  for (const Task& task : group.tasks()) {
    for (const Artifact& artifact : task.artifacts())
      finder.AddFieldsAfter(Artifact::kInsecureFieldNumber, artifact);
    for (const Template& one : task.templates())
      finder.AddFieldsAfter(Template::kIsHiddenFieldNumber, one);
    if (!task.has_container()) continue;
    finder.AddFieldsAfter(Container::kDeviceRulesFieldNumber, task.container());
    for (const Mount& mount : task.container().mounts())
      finder.AddFieldsAfter(Mount::kOwnedByUserFieldNumber, mount);
  }
  return finder.found();
}

bool NeedsLevel8Agent(const Job& job, const Group& group) {
  Group for_agent = group;
  DropIgnoredSettings(for_agent);
  for_agent.clear_scaling();
  for_agent.clear_dependencies();
  Level8Finder finder;
  finder.AddNames(job);
  finder.AddGroup(for_agent);
  return !finder.found().empty();
}

bool DropWhatLevel7Ignores(Job& job) {
  const size_t bytes = job.ByteSizeLong();
  if (job.node_pool() == "all") job.clear_node_pool();
  for (Group& group : *job.mutable_groups()) {
    DropIgnoredSettings(group);
    if (HasSystemDeployments(job, group) && !NeedsDeployments(group.update())) {
      group.mutable_update()->clear_healthy_deadline_ns();
      group.mutable_update()->clear_progress_deadline_ns();
    }
  }
  return job.ByteSizeLong() != bytes;
}

bool IsHostPath(absl::string_view source) {
  if (absl::StartsWith(source, "/") || absl::StartsWith(source, "${")) {
    return true;
  }
  int depth = 1;  // The task's directory is in the allocation's.
  for (const absl::string_view part : absl::StrSplit(source, '/')) {
    if (part.empty() || part == ".") continue;
    depth += part == ".." ? -1 : 1;
    if (depth < 0) return true;
  }
  return depth == 0;
}

HostAccess HostAccessOf(const Task& task) {
  HostAccess access{.privileges = FirstPrivilegeOf(task)};
  for (const Mount& mount : task.container().mounts()) {
    if (mount.kind() == Mount::KIND_FILE_SYSTEM) {
      access.paths = "the network share " + mount.source();
      break;
    }
    if (mount.time_zone() && mount.read_only() &&
        IsTimeZoneFile(mount.source()))
      continue;
    if (mount.kind() == Mount::KIND_BIND && IsHostPath(mount.source())) {
      access.paths = "the host path " + mount.source();
      break;
    }
  }
  return access;
}

}  // namespace jaco::jobs
