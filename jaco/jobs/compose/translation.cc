#include "jaco/jobs/compose/translation.h"

#include <map>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "jaco/jobs/compose/host_names.h"
#include "jaco/jobs/compose/loader/values.h"
#include "jaco/jobs/compose/service.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/validate.h"

namespace jaco::jobs::compose {
namespace {

constexpr Refused kRefusedAtTop[] = {
    {"volumes",
     "tasks only have the directories /local and /alloc, which are deleted "
     "with the allocation"},
    {"networks", "tasks share the network of their node"},
    {"configs secrets", "use environment or env_file, or a job with templates"},
    {"models", ""},
};

// Returns a job with one group, one task and all defaults.
Job UsualJob() { return ReadJobFile("", "task: {t: {driver: exec}}")->job; }

bool HasOnlyDefaultNetwork(const Value& root) {
  const auto networks = ItemsAt(root, "networks");
  return networks.size() == 1 && networks[0].items.size() == 1 &&
         TextAt(networks[0], "name") == TextAt(root, "name") + "_default";
}

// Rewrites ${service.NAME} to refer to this job's own service, if the job has a
// service with that name.
void KeepServicesApart(Job& job) {
  std::map<std::string, std::string> tagged;
  for (const Group& group : job.groups()) {
    const std::string& found_by = group.services(0).name();
    for (const std::string& name : {group.name(), found_by}) {
      for (const char* end : {"}", "|any}", "|passing}"}) {
        tagged[absl::StrCat("${service.", name, end)] =
            absl::StrCat("${service.", job.id(), ".", found_by, end);
      }
    }
  }
  const auto tag = [&](std::string* text) {
    if (absl::StrContains(*text, "${service."))
      absl::StrReplaceAll(tagged, text);
  };
  for (Group& group : *job.mutable_groups()) {
    Task& task = *group.mutable_tasks(0);
    tag(task.mutable_command());
    for (std::string& word : *task.mutable_args()) tag(&word);
    for (Pair& pair : *task.mutable_env()) tag(pair.mutable_value());
    for (Check& check : *group.mutable_services(0)->mutable_checks()) {
      for (std::string& word : *check.mutable_args()) tag(&word);
    }
  }
}

class Composition {
 public:
  // The arguments must outlive the object.
  Composition(const Document& document, const Project& project,
              const Overlay& overlay)
      : document_(document),
        project_(project),
        name_(TextAt(project.root, "name")),
        overlay_(overlay) {}

  Job Translate() {
    const Value& root = project_.root;
    Keys keys(document_, &root, "the file");
    keys["name"];
    if (HasOnlyDefaultNetwork(root)) keys["networks"];
    const std::map<std::string, const Value*> services =
        ServicesOf(root, keys["services"]);
    Job job = UsualJob();
    const Group usual = job.groups(0);
    job.clear_groups();
    job.set_id(name_);
    job.set_name(name_);
    SetValue(kComposeMeta, "true", job.mutable_meta());
    for (const auto& [name, service] : services) {
      Fill(*service, *job.add_groups() = usual);
    }
    KeepServicesApart(job);
    keys.RefuseRest(kRefusedAtTop);
    RefuseStrayOverrides(services);
    if (global_ != nullptr) job.set_type(JOB_TYPE_SYSTEM);
    if (global_ != nullptr && counted_ != nullptr) {
      document_.Refuse(
          global_->line, "service ", Quoted(global_->name), " is global and ",
          Quoted(counted_->name),
          " is not: global services need a deployment of their own");
    }
    return job;
  }

 private:
  // Returns the services sorted by name, so that their order in the file does
  // not affect the job.
  std::map<std::string, const Value*> ServicesOf(const Value& root,
                                                 const Value* given) const {
    if (given == nullptr || given->kind != Value::kObject ||
        given->items.empty() || given->items.size() > kGroupsMax) {
      document_.Refuse(
          given == nullptr ? root.line : given->line,
          "a compose file needs the key services, with 1 to ", kGroupsMax,
          " named services",
          project_.inactive.empty() ? "" : "; use --profile to enable some");
      return {};
    }
    std::map<std::string, const Value*> services;
    for (const Value& service : given->items) {
      if (IsName(service.name)) {
        services[service.name] = &service;
      } else {
        document_.Refuse(service.line, "a service name must have ", kNameRule,
                         ", but got ", Quoted(service.name));
      }
    }
    return services;
  }

  void Fill(const Value& service, Group& group) {
    const bool global = FillGroup(document_, service, group);
    group.mutable_services(0)->add_tags(name_);
    const auto found = overlay_.services.find(service.name);
    const Override given =
        found == overlay_.services.end() ? Override() : found->second;
    if (given.placement == "global" ||
        (global && given.placement.empty() && !given.replicas.has_value())) {
      global_ = &service;
      MakeGlobal(service, group);
    } else {
      counted_ = &service;
      Place(document_, given, group);
      const std::string* rebalance = FindValue(group.meta(), "rebalance");
      group.set_rebalance(rebalance != nullptr &&
                          absl::EqualsIgnoreCase(*rebalance, "true"));
    }
  }

  void MakeGlobal(const Value& service, Group& group) const {
    if (group.update().auto_revert() || !group.reschedule().unlimited()) {
      document_.Refuse(service.line, "service ", Quoted(service.name),
                       " is global, and so cannot have ",
                       group.update().auto_revert() ? "failure_action: rollback"
                                                    : "a limit on restarts");
    }
    group.set_count(1);
    group.clear_migrate();
    group.mutable_update()->clear_healthy_deadline_ns();
    group.mutable_update()->clear_progress_deadline_ns();
  }

  void RefuseStrayOverrides(
      const std::map<std::string, const Value*>& services) const {
    std::vector<std::string> names;
    names.reserve(services.size());
    for (const auto& [name, service] : services) names.push_back(name);
    for (const auto& [name, given] : overlay_.services) {
      if (services.empty() || services.contains(name) ||
          project_.inactive.contains(name))
        continue;
      document_.Refuse(given.line, "the compose file has no service ",
                       Quoted(name),
                       overlay_.services.size() > kGroupsMax
                           ? ""
                           : file::DidYouMean(name, names));
    }
  }

  const Document& document_;
  const Project& project_;
  const std::string name_;
  const Overlay& overlay_;
  // The last global service and the last replicated service seen.
  const Value* global_ = nullptr;
  const Value* counted_ = nullptr;
};

}  // namespace

Job JobOf(const Document& document, const Project& project,
          const Overlay& overlay) {
  const std::string name = TextAt(project.root, "name");
  if (!IsName(name)) {
    if (document.reading().ok()) {
      document.Refuse(0, "a deployment's name must have ", kNameRule,
                      ", but got ", Quoted(name), "; use -p to set it");
    }
    return {};
  }
  Job job = Composition(document, project, overlay).Translate();
  if (!document.reading().ok()) return job;
  for (const std::string& problem : ValidationErrorsOf(job))
    document.Refuse(project.root.line, problem);
  WarnOfHostNames(document, project.root);
  return job;
}

}  // namespace jaco::jobs::compose
