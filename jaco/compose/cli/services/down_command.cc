// Implements `jaco compose down`.

#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/binds/bind_mount.h"
#include "jaco/compose/cli/compose_commands.h"
#include "jaco/compose/cli/deletion.h"
#include "jaco/compose/cli/deployed_job.h"
#include "jaco/compose/cli/form_choice.h"
#include "jaco/compose/cli/project_command.h"
#include "jaco/compose/cli/secret_store.h"
#include "jaco/compose/cli/services/deployed_stack.h"
#include "jaco/compose/cli/services/service_commands.h"
#include "jaco/compose/cli/services/service_jobs.h"

namespace jaco::compose::cli {
namespace {

struct DownOptions {
  std::vector<std::string> services;
  std::optional<uint64_t> timeout;
  bool volumes = false;
  bool remove_orphans = false;
};

// Returns the JSON of those groups of `job` that are, or are not, in `groups`.
cmd::Json PartOfStack(const jobs::Job& job, const GroupNames& groups,
                      bool inside) {
  jobs::Job part = job;
  part.clear_groups();
  for (const jobs::Group& group : job.groups()) {
    if (groups.contains(group.name()) == inside) *part.add_groups() = group;
  }
  return JsonOfStack(part);
}

// Methods that return false have printed an error.
class ProjectDown {
 public:
  ProjectDown(jobs::cli::JobClient& client, DeployedStack& stack,
              const DownOptions& options)
      : client_(client), stack_(stack), options_(options) {}

  // As in Docker Compose, -p without -f stands for the whole stack.
  bool ReadFiles(ComposeFiles files) {
    files.project.services = options_.services;
    is_by_name_ = files.project.files.empty() && !files.project.name.empty();
    const absl::Status read = ReadComposeConfig(files).status();
    if (files.project.files.empty() &&
        ((!files.project.name.empty() && stack_.exists()) ||
         (!read.ok() && CodeOf(read) == ErrorCode::kNotFound)))
      return true;
    auto chosen = ChooseForm(client_, files);
    if (chosen) project_ = std::move(chosen->composed);
    return chosen.has_value();
  }

  bool Run(const GroupNames& selected) {
    for (const std::string& name : selected) {
      if (!options_.services.empty() || Covers(name)) doomed_.insert(name);
    }
    const std::set<std::string> sources = VolumesToDelete();
    const bool is_whole =
        options_.services.empty() && doomed_.size() == selected.size();
    if (!MayDeleteVolumes(client_, sources) ||
        !stack_.Remove(doomed_, options_.timeout))
      return false;
    if (stack_.exists() && !doomed_.empty() &&
        std::cmp_equal(doomed_.size(), groups_before_))
      return DeleteComposed(client_, {.deployment = stack_.name(),
                                      .wait = true,
                                      .volumes = options_.volumes,
                                      .sources = sources}) == 0;
    GroupNames services = doomed_;
    services.insert(options_.services.begin(), options_.services.end());
    // Runs can have volumes and secrets although the stack does not exist.
    return (is_whole
                ? RemoveServiceJobs(client_, stack_.name(), {}) &&
                      SecretStore(&client_, stack_.name()).DeleteAll()
                : services.empty() ||
                      RemoveServiceJobs(client_, stack_.name(), services)) &&
           DeleteVolumes(client_, sources);
  }

 private:
  // Returns true if a deployed group belongs to the project's active services.
  bool Covers(const std::string& name) const {
    if (!project_ || GroupOfService(project_->job, name) != nullptr)
      return true;
    const bool is_orphan = !project_->inactive.contains(name);
    if (is_orphan && options_.remove_orphans) return true;
    TellWarnings(client_,
                 {absl::StrCat("service \"", name, "\" stays, because ",
                               is_orphan ? "the files do not have it; add "
                                           "--remove-orphans"
                                         : "its profile is not active; add "
                                           "--profile '*'")});
    return false;
  }

  // Docker deletes the volumes that the files name, and the anonymous volumes
  // of the containers that it removes.
  std::set<std::string> VolumesToDelete() const {
    if (!options_.volumes) return {};
    std::set<std::string> sources =
        DataVolumesOf(PartOfStack(stack_.job(), doomed_, /*inside=*/true));
    if (project_) {
      std::erase_if(sources, [](const std::string& source) {
        return !source.ends_with(kSlotVariable);
      });
      const GroupNames groups =
          GroupsOfServices(project_->job, options_.services).value_or(doomed_);
      sources.merge(
          DataVolumesOf(PartOfStack(project_->job, groups, /*inside=*/true)));
    }
    for (const std::string& used :
         NamedVolumesOf(PartOfStack(stack_.job(), doomed_, /*inside=*/false)))
      sources.erase(used);
    // The files in this directory may be those of another stack.
    if (is_by_name_ && !stack_.exists()) {
      std::erase_if(sources, [this](const std::string& source) {
        return !source.starts_with(stack_.name() + "_");
      });
    }
    return sources;
  }

  jobs::cli::JobClient& client_;
  DeployedStack& stack_;
  const DownOptions& options_;
  const int groups_before_ = stack_.job().groups_size();
  std::optional<ComposedJob> project_;  // Unset without files.
  GroupNames doomed_;
  bool is_by_name_ = false;
};

int TakeProjectDown(jobs::cli::JobClient& client, const ComposeFiles& files,
                    const DownOptions& options) {
  auto stack = DeployedStack::Find(client, files);
  const auto groups =
      stack ? stack->Select(files, options.services) : std::nullopt;
  if (!groups || !stack->CheckWholeGroups(options.services)) return 1;
  if (!stack->exists()) {
    client.session().Tell(
        cmd::Line("The project \"", stack->name(), "\" is not deployed."));
  }
  ProjectDown down(client, *stack, options);
  return down.ReadFiles(files) && down.Run(*groups) ? 0 : 1;
}

}  // namespace

void AddDownCommand(cmd::CommandLine& line) {
  const auto options = std::make_shared<DownOptions>();
  AddProjectCommand(line, "down",
                    "Stop and remove services, and keep their volumes",
                    "compose down", InProject(options, TakeProjectDown))
      .Option("services", &options->services, kServicesHelp)
      .Flag("-v,--volumes", &options->volumes,
            "Also delete named and anonymous volumes, but no bind mounts")
      .Flag("--remove-orphans", &options->remove_orphans,
            "Also remove the services that the files no longer have")
      .Option("-t,--timeout", &options->timeout, kStopTimeoutHelp);
  RefuseComposeOption(line, "down", "--rmi",
                      "nodes remove unused images by themselves");
}

}  // namespace jaco::compose::cli
