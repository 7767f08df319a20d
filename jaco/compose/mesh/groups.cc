#include "jaco/compose/mesh/groups.h"

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/compose/labels/label_routes.h"
#include "jaco/compose/loader/values.h"
#include "jaco/compose/mesh/bind_sources.h"
#include "jaco/compose/mesh/service.h"
#include "jaco/compose/mesh/stack.h"
#include "jaco/compose/placement.h"
#include "jaco/compose/settings.h"
#include "jaco/jobs/model/constraint.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::compose {
namespace {

constexpr Refused kRefusedWithMesh[] = {
    {"models provider", "run the program as a service with an image"},
    {"use_api_socket", "there is no Docker daemon; use jaco's HTTP API"},
    {"cgroup_parent blkio_config cpu_rt_period cpu_rt_runtime storage_opt",
     "jaco manages the cgroup and the storage; use cpus, mem_limit and "
     "pids_limit"},
    {"credential_spec cpu_percent", "it is for Windows containers; remove it"},
    {"volume_driver", "use local volumes, or NFS or SMB in driver_opts"},
    {"dockerfile", "move it into build"},
    {"net", "use network_mode"},
};

class MeshTranslation {
 public:
  // The arguments must outlive the object.
  MeshTranslation(const Stack& stack, const BindSources& sources,
                  const jobs::Group& usual, ComposedJob& composed)
      : stack_(stack),
        document_(stack.document()),
        sources_(sources),
        usual_(usual),
        composed_(composed),
        placer_(document_, stack.overlay()) {}

  void Run() {
    for (const auto& [name, service] : stack_.services()) {
      if (&stack_.OwnerOf(*service) != service) continue;
      jobs::Group& group = *composed_.job.add_groups() = usual_;
      group.set_name(name);
      group.clear_tasks();
      MakeDurable(group);
      Add(*service, group);
      AddSchedule(group);
    }
    composed_.job.set_type(placer_.Finish());
  }

 private:
  // A job cannot change its type, so a deployment that could have been a system
  // job on the host's network remains one.
  bool FitsSystemJob() const {
    for (const auto& [name, service] : stack_.services()) {
      if (&stack_.OwnerOf(*service) != service) return false;
      const Value* deploy = Find(*service, "deploy");
      if (!placer_.IsGlobal(
              *service,
              deploy != nullptr && TextAt(*deploy, "mode") == "global") ||
          !ItemsAt(*service, "depends_on").empty())
        return false;
    }
    return true;
  }

  void MakeDurable(jobs::Group& group) const {
    const Override entry = stack_.overlay().Of(group.name());
    group.set_durable(stack_.keeps_data());
    group.set_waits_for_node(entry.waits_for_node && group.durable());
    if (entry.waits_for_node && !group.durable())
      document_.Refuse(entry.line,
                       "wait_for_node needs feature level 10; upgrade all "
                       "servers and agents first");
  }

  // The client derives a periodic job from the group, which has no replicas.
  void AddSchedule(jobs::Group& group) const {
    const Override entry = stack_.overlay().Of(group.name());
    if (entry.schedule.empty() || group.tasks().empty()) return;
    if (!group.durable())
      document_.Refuse(entry.line,
                       "schedule needs feature level 10; upgrade all servers "
                       "and agents first");
    if (group.tasks_size() > 1 || !group.ports().empty() ||
        !group.ingress_ports().empty() || !group.routes().empty())
      document_.Refuse(entry.line, "service ", Quoted(group.name()),
                       " has a schedule, so it cannot have ports or routes, or "
                       "share its namespaces with another service");
    jobs::Pairs* labels =
        group.mutable_tasks(0)->mutable_container()->mutable_labels();
    jobs::SetValue(jobs::kScheduleLabel, entry.schedule, labels);
    jobs::SetValue(jobs::kTimeZoneLabel,
                   entry.time_zone.empty() ? "UTC" : entry.time_zone, labels);
  }

  void Add(const Value& value, jobs::Group& group) {
    if (document_.reading().aborted()) return;
    const std::string owner = "service " + Quoted(value.name);
    Keys keys(document_, &value, owner);
    Keys deploy(document_, keys["deploy"], "deploy of " + owner);
    const ComposeSlot slot{composed_.job.groups_size() - 1, group.tasks_size()};
    jobs::Task& task = *group.add_tasks() = usual_.tasks(0);
    MeshService service{stack_, document_, value,
                        keys,   deploy,    composed_,
                        group,  task,      *group.add_services(),
                        slot};
    FillContainer(service);
    if (service.IsGuest()) {
      CheckGuest(service);
    } else {
      CompleteGroup(service);
    }
    // These only concern the loader, or Docker Compose's interactive commands.
    for (const char* key : {"profiles", "attach", "develop"}) keys[key];
    keys["depends_on"];  // See AddDependencies.
    keys.RefuseRest(kRefusedWithMesh);
    deploy.RefuseRest();
    if (task.container().ByteSizeLong() == 0) task.clear_container();
    document_.reading().Spend(task.ByteSizeLong());
  }

  void FillContainer(MeshService& service) const {
    const std::string& name = service.value.name;
    service.task.set_name(name);
    service.task.set_driver("docker");
    service.registration.set_name(DiscoveryName(name));
    service.registration.add_tags(stack_.name());
    if (service.IsGuest()) service.registration.set_task(name);
    FillImage(service);
    FillProcess(service);
    FillPrivileges(service);
    FillLimits(service);
    FillConstraints(service);
    FillMounts(service, sources_);
    FillConfigsAndSecrets(service);
    FillNetworks(service, addresses_);
    FillIngress(service);
    FillHealth(service);
    FillRestarts(service);
    for (const jobs::Action& hook : stack_.overlay().Of(name).backup_hooks)
      *service.task.add_actions() = hook;
  }

  void CompleteGroup(MeshService& owner) {
    jobs::Group& group = owner.group;
    for (const auto& [name, other] : stack_.services()) {
      if (other != &owner.value && &stack_.OwnerOf(*other) == &owner.value)
        Add(*other, group);
    }
    group.set_count(document_.Count(owner.deploy["replicas"],
                                    document_.Count(owner.keys["scale"], 1)));
    const std::string mode = document_.Choice(
        owner.deploy["mode"], {"replicated", "global", "replicated-job"});
    if (!is_system_job_ && placer_.IsGlobal(owner.value, mode == "global")) {
      group.set_every_node(true);
      group.set_count(1);
      group.clear_may_complete();
      return FillRollout(owner, /*global=*/true);
    }
    const bool global = placer_.Place(owner.value, mode == "global", group);
    if (global) {
      group.clear_may_complete();
      *group.mutable_reschedule() = usual_.reschedule();
    } else if (owner.container().network_mode() == "host" &&
               !jobs::WantsDistinctHosts(group.constraints())) {
      // Two replicas on one node would listen on the same ports.
      AddConstraint("", jobs::kDistinctHosts, "true", group);
    }
    FillRollout(owner, global);
  }

  void CheckGuest(MeshService& guest) const {
    const std::string reason = absl::StrCat(
        "the service runs beside each replica of ", Quoted(guest.group.name()));
    const Value* count = Either(guest.deploy["replicas"], guest.keys["scale"]);
    if (count != nullptr && count->text != "1")
      guest.Refuse(*count, Quoted(count->name), reason);
    for (const char* key : {"mode", "update_config", "rollback_config"})
      guest.NoEffect(guest.deploy[key], reason);
    const Override given = stack_.overlay().Of(guest.value.name);
    if (given.replicas || given.waits_for_node || !given.placement.empty() ||
        !given.networks.empty())
      document_.Refuse(given.line, reason, "; name that service instead");
  }

  const Stack& stack_;
  const Document& document_;
  const BindSources& sources_;
  const jobs::Group& usual_;
  ComposedJob& composed_;
  Placer placer_;
  const AddressPlan addresses_ = PlanAddresses(stack_);
  const bool is_system_job_ = FitsSystemJob();
};

}  // namespace

void AddMeshGroups(const Stack& stack,
                   const std::set<std::string>& deployed_volumes,
                   const jobs::Group& usual, ComposedJob& composed) {
  const BindSources sources = ClassifyBindSources(stack, deployed_volumes);
  MeshTranslation(stack, sources, usual, composed).Run();
  AddDependencies(stack, composed.job);
  if (stack.document().reading().ok()) AddLabelRoutes(stack, composed);
}

}  // namespace jaco::compose
