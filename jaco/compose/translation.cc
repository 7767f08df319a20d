#include "jaco/compose/translation.h"

#include <map>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/compose/host/groups.h"
#include "jaco/compose/loader/values.h"
#include "jaco/compose/mesh/groups.h"
#include "jaco/compose/mesh/literals.h"
#include "jaco/compose/mesh/stack.h"
#include "jaco/jobs/file/job_file.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/validate.h"

namespace jaco::compose {
namespace {

// Returns a job with one group, one task and all defaults.
jobs::Job UsualJob() {
  return jobs::ReadJobFile("", "task: {t: {driver: exec}}")->job;
}

// Rewrites ${service.NAME} to refer to this job's own service, if the job has a
// service with that name.
void KeepServicesApart(jobs::Job& job) {
  std::map<std::string, std::string> tagged;
  for (const jobs::Group& group : job.groups()) {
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
  for (jobs::Group& group : *job.mutable_groups()) {
    jobs::Task& task = *group.mutable_tasks(0);
    tag(task.mutable_command());
    for (std::string& word : *task.mutable_args()) tag(&word);
    if (task.has_container()) {
      for (std::string& word : *task.mutable_container()->mutable_entrypoint())
        tag(&word);
    }
    for (jobs::Pair& pair : *task.mutable_env()) tag(pair.mutable_value());
    for (jobs::Check& check : *group.mutable_services(0)->mutable_checks()) {
      for (std::string& word : *check.mutable_args()) tag(&word);
    }
  }
}

bool HasValidServices(const Document& document, const Project& project) {
  const Value* given = Find(project.root, "services");
  if (given == nullptr || given->items.empty() ||
      given->items.size() > jobs::kGroupsMax) {
    document.Refuse(
        given == nullptr ? project.root.line : given->line,
        "a compose file needs the key services, with 1 to ", jobs::kGroupsMax,
        " named services",
        project.inactive.empty() ? "" : "; use --profile to enable some");
    return false;
  }
  bool valid = true;
  for (const Value& service : given->items) {
    const Value* image = Find(service, "image");
    if (image != nullptr &&
        (image->text.ends_with(':') || absl::StrContains(image->text, ":@")))
      document.Refuse(image->line, "the image ", Quoted(image->text),
                      " has an empty tag; is a variable not set?");
    if (IsName(service.name)) continue;
    valid = false;
    document.Refuse(service.line, "a service name must have ", kNameRule,
                    ", but got ", Quoted(service.name));
  }
  return valid;
}

void RefuseStrayNames(const Document& document, const Project& project,
                      const Overlay& overlay) {
  std::vector<std::string> names;
  for (const Value& service : ItemsAt(project.root, "services"))
    names.push_back(service.name);
  const auto require = [&](int line, const std::string& name) {
    if (document.reading().full() || project.inactive.contains(name) ||
        absl::c_linear_search(names, name))
      return;
    document.Refuse(line, "the compose file has no service ", Quoted(name),
                    overlay.services.size() > jobs::kGroupsMax
                        ? ""
                        : hcl::DidYouMean(name, names));
  };
  for (const auto& [name, given] : overlay.services) require(given.line, name);
  for (const Route& route : overlay.routes) require(route.line, route.service);
}

// Reports an error of the job's validation at the service that it concerns.
void RefuseInvalid(const Document& document, const Value& root,
                   absl::string_view problem) {
  const Value* subject = nullptr;
  for (const char* kind : {"Task group ", "Task "}) {
    for (const Value& service : ItemsAt(root, "services")) {
      if (absl::ConsumePrefix(&problem, absl::StrCat(kind, service.name,
                                                     " validation failed: ")))
        subject = &service;
    }
  }
  if (subject == nullptr) return document.Refuse(root.line, problem);
  document.Refuse(subject->line, "service ", Quoted(subject->name), ": ",
                  problem);
}

}  // namespace

ComposedJob JobOf(const Document& document, const Project& project,
                  const Overlay& overlay, const ComposeFiles& files) {
  const std::string name = TextAt(project.root, "name");
  if (!IsName(name)) {
    if (document.reading().ok()) {
      document.Refuse(0, "a deployment's name must have ", kNameRule,
                      ", but got ", Quoted(name), "; use -p to set it");
    }
    return {};
  }
  if (!HasValidServices(document, project)) return {};
  RefuseStrayNames(document, project, overlay);
  ComposedJob composed{.job = UsualJob()};
  jobs::Job& job = composed.job;
  const jobs::Group usual = job.groups(0);
  job.clear_groups();
  job.set_id(name);
  job.set_name(name);
  if (overlay.node_pool != "default") job.set_node_pool(overlay.node_pool);
  jobs::SetValue(jobs::kComposeMeta, "true", job.mutable_meta());
  if (overlay.form.value_or(files.form) == ComposeForm::kHost) {
    AddHostGroups(document, project.root, overlay, usual, job);
  } else {
    AddMeshGroups(Stack(document, project, overlay, files),
                  files.deployed_volumes, usual, composed);
  }
  if (!document.reading().ok()) return {};
  KeepServicesApart(job);
  if (overlay.form.value_or(files.form) != ComposeForm::kHost)
    EscapeForeignReferences(document, *Find(project.root, "services"), job);
  for (const std::string& problem : jobs::ValidationErrorsOf(job))
    RefuseInvalid(document, project.root, problem);
  return composed;
}

}  // namespace jaco::compose
