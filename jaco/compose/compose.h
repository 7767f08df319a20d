// Converts a compose project and its overlay, jaco.yaml, into a job. The
// supported keys are listed in docs/manual/reference/compose-keys.md.

#ifndef JACO_COMPOSE_COMPOSE_H_
#define JACO_COMPOSE_COMPOSE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/compose/inputs.h"
#include "jaco/compose/loader/options.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose {

inline constexpr char kUsualOverlay[] = "jaco.yaml";

enum class ComposeForm {
  kHost,  // `exec` tasks on the node's network.
  kMesh,  // `docker` tasks on private networks, which need feature level 8.
};

struct ComposeFiles {
  // The path of the overlay. If empty, the project's jaco.yaml is used if it
  // exists.
  std::string overlay;
  // If true, neither an overlay nor the variables of the process are used, and
  // the default name is "compose".
  bool standalone = false;
  ProjectOptions project;
  Workstation workstation;
  // Numbers of replicas that override the files, by service.
  std::map<std::string, uint32_t> replicas;
  // The form to use unless the overlay has the key `network`.
  ComposeForm form = ComposeForm::kMesh;
  // The named volumes that the deployed job mounts. A directory that has become
  // one of these remains a volume, whatever it contains now.
  std::set<std::string> deployed_volumes;
  // Those of them that the current revision mounts, if there is a revision.
  std::optional<std::set<std::string>> mounted_volumes;
  // If false, the job must run on servers and agents below feature level 10.
  bool keeps_data = true;
  // If not empty, labels become routes only if the overlay says so.
  std::string why_no_label_routes;
  // The `image_*` settings of the services whose images are known.
  std::map<std::string, jobs::Container> images;
  // The mounts and `inner_volumes` of the deployed services.
  std::map<std::string, jobs::Container> deployed_containers;
};

struct ComposeConfig {
  std::string json;
  std::vector<std::string> warnings;
  std::string name;                 // The deployment's name.
  std::optional<ComposeForm> form;  // The overlay's `network`.
};

struct ComposedJob {
  jobs::Job job;  // Already validated by ValidationErrorsOf.
  std::vector<std::string> warnings;
  std::set<std::string> hosts;  // The nodes that the overlay names.
  // The services that no active profile enables.
  std::set<std::string> inactive;
  // What the client must store in the cluster before it submits the job.
  std::vector<ComposePack> packs;
  std::vector<ComposeBuild> builds;
  std::vector<ComposeSecret> secrets;
  std::vector<ComposeImage> pulls;
  std::map<std::string, ComposeBind> binds;  // By the name of the volume.
  std::string directory;                     // The project's.
  bool is_named = true;  // If false, the stack has its directory's name.
  // True if ComposeFiles::why_no_label_routes has a bearing on the job.
  bool has_label_routes = false;
  // The reasons why the project's own proxy keeps routes from being served, by
  // domain.
  std::map<std::string, std::string> withheld_domains;
  std::set<std::string> label_domains;  // Those that labels have routes for.
  // The path and text of the overlay, if any, and of each compose file.
  std::vector<std::pair<std::string, std::string>> sources;
};

// Reads the files and returns the job. A validation_failed error lists all
// problems, one per line, in the form "compose.yml:12: ...". Also fails with
// parse_failed for invalid YAML, with too_large, and with any error from
// `read`.
absl::StatusOr<ComposedJob> ReadCompose(const ComposeFiles& files);

// Like ReadCompose, but if the project has no service without a profile and no
// profile is chosen, checks the services of all profiles, with a warning. The
// job may then have only some of them, and must not be deployed.
absl::StatusOr<ComposedJob> CheckCompose(ComposeFiles files);

// Returns the normalized project, even if jaco cannot run it. Fails like
// ReadCompose.
absl::StatusOr<ComposeConfig> ReadComposeConfig(const ComposeFiles& files);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_COMPOSE_H_
