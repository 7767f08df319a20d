// Implements `jaco compose pull` and `build`.

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "jaco/cli/command_words.h"
#include "jaco/compose/cli/form_choice.h"
#include "jaco/compose/cli/images/image_choice.h"
#include "jaco/compose/cli/images/image_history.h"
#include "jaco/compose/cli/project_command.h"
#include "jaco/compose/cli/services/service_commands.h"
#include "jaco/compose/cli/services/service_groups.h"
#include "jaco/compose/cli/uploads/image_build.h"
#include "jaco/jobs/model/requirements.h"

namespace jaco::compose::cli {
namespace {

struct ImageCommandOptions {
  std::vector<std::string> services;
  std::string policy = "always";
  bool with_dependencies = false;
  bool with_registry_auth = false;
  bool ignores_failures = false;
  bool ignores_buildable = false;
  bool quiet = false;
  bool no_cache = false;
  bool pulls_bases = false;
  bool unused_flag = false;
  std::string unused_text;
};

// Leaves only the images of the chosen services. Returns false after printing
// an error.
bool KeepChosenImages(jobs::cli::JobClient& client,
                      const ImageCommandOptions& options,
                      ComposedJob& composed) {
  const auto groups =
      client.Take(GroupsOfServices(composed.job, options.services));
  if (!groups) return false;
  KeepInputsOf(options.with_dependencies
                   ? WithDependencies(composed.job, *groups)
                   : *groups,
               composed);
  return true;
}

int PullServiceImages(jobs::cli::JobClient& client, const ComposeFiles& given,
                      const ImageCommandOptions& options) {
  ComposeFiles files = given;
  files.project.services = options.services;
  auto chosen = ChooseForm(client, files);
  if (!chosen || !KeepChosenImages(client, options, chosen->composed)) return 1;
  ComposedJob& composed = chosen->composed;
  if (!chosen->keeps_data ||
      !jobs::IsContainer(composed.job.groups(0).tasks(0))) {
    return client.Fail(ErrorCode::kConfigMismatch,
                       "a pull needs `network: mesh`, and feature level 10 on "
                       "all servers and nodes");
  }
  composed.builds.clear();
  std::erase_if(composed.pulls,
                [](const ComposeImage& one) { return !one.may_pull; });
  const auto pull = [&](std::vector<ComposeImage> images) {
    composed.pulls = std::move(images);
    ImageChoice choice(&client,
                       {.pull = options.policy,
                        .sends_logins = options.with_registry_auth,
                        .quiet = options.quiet},
                       chosen->deployed);
    return choice.Choose(composed) &&
           choice.images().size() == composed.pulls.size();
  };
  const std::vector<ComposeImage> all = composed.pulls;
  if (!options.ignores_failures) return pull(all) ? 0 : 1;
  for (const ComposeImage& one : all) pull({one});
  return 0;
}

int BuildServiceImages(jobs::cli::JobClient& client, const ComposeFiles& given,
                       const ImageCommandOptions& options) {
  ComposeFiles files = given;
  files.project.services = options.services;
  auto composed = client.Take(ReadCompose(files));
  if (!composed || !KeepChosenImages(client, options, *composed)) return 1;
  if (composed->builds.empty())
    client.session().Tell(cmd::Line("There is no image to build."));
  for (ComposeBuild& build : composed->builds) {
    build.recipe.no_cache |= options.no_cache;
    build.recipe.pull |= options.pulls_bases;
    if (!options.quiet)
      client.session().Tell(cmd::Line("Building ", build.service));
    const auto blobs = client.Take(BuildImage(client.world(), build));
    if (!blobs) return 1;
    if (const absl::Status recorded =
            RecordBuild(client.world(), build, "", *blobs);
        !recorded.ok())
      return client.Fail(CodeOf(recorded), recorded.message());
  }
  return 0;
}

}  // namespace

void AddImageCommands(cmd::CommandLine& line) {
  const auto options = std::make_shared<ImageCommandOptions>();
  AddProjectCommand(line, "pull",
                    "Pull the images of services, for the next up or run",
                    "compose pull", InProject(options, PullServiceImages))
      .Option("services", &options->services, kServicesHelp)
      .Choice("--policy", &options->policy, {"always", "missing"},
              "Pull every image (the default), or only those that nodes lack")
      .Flag("--include-deps", &options->with_dependencies,
            "Also pull the images of the services' dependencies")
      .Flag("--ignore-pull-failures", &options->ignores_failures,
            "Continue after an error, and exit with 0")
      .Flag("--ignore-buildable", &options->ignores_buildable,
            "Skip the images that are built, which is the default")
      .Flag("--with-registry-auth", &options->with_registry_auth,
            kRegistryAuthHelp)
      .Flag("-q,--quiet", &options->quiet, "Do not report pulls");
  AddProjectCommand(
      line, "build",
      "Build the images of services on this machine, for the next up or run",
      "compose build", InProject(options, BuildServiceImages))
      .Option("services", &options->services, kServicesHelp)
      .Flag("--no-cache", &options->no_cache, "Do not use cached layers")
      .Flag("--pull", &options->pulls_bases, "Pull the base images again")
      .Flag("-q,--quiet", &options->quiet, "Print only buildah's own output")
      .Flag("--parallel", &options->unused_flag, kNoEffectHelp)
      .Option("--progress", &options->unused_text, kNoEffectHelp)
      .Flag("--with-dependencies", &options->with_dependencies,
            "Also build the images of the services' dependencies");
  RefuseComposeOption(line, "build", "--build-arg",
                      "list the name in build.args, and set the variable");
}

}  // namespace jaco::compose::cli
