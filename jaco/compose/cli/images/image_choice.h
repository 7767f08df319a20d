// Chooses the exact image of each service for `jaco apply`, as Docker Compose
// does on one host, and gets it to the nodes before anything is stopped.

#ifndef JACO_COMPOSE_CLI_IMAGES_IMAGE_CHOICE_H_
#define JACO_COMPOSE_CLI_IMAGES_IMAGE_CHOICE_H_

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "jaco/compose/cli/images/image_history.h"
#include "jaco/compose/cli/images/image_requests.h"
#include "jaco/compose/cli/uploads/local_blob.h"
#include "jaco/compose/compose.h"

namespace jaco::compose::cli {

// Methods that return a bool return false after printing an error.
class ImageChoice {
 public:
  enum class Builds {
    kAlways,
    kAndRecord,  // Also remembers the images for later commands.
    kIfNeeded,   // Keeps a deployed image, unless the user has built a newer.
    kNever,
  };
  struct Options {
    std::string pull;  // If not empty, it replaces each service's pull_policy.
    bool sends_logins = false;
    bool dry_run = false;  // If true, nothing is built or pulled.
    // If true, an image that a node has pulled since a service got its image
    // replaces that image.
    bool takes_pulled = false;
    bool quiet = false;
    Builds builds = Builds::kAlways;
  };

  // `client` must outlive this object. `deployed` is the current job, or null.
  ImageChoice(jobs::cli::JobClient* client, Options options, cmd::Json deployed)
      : client_(*client),
        options_(std::move(options)),
        deployed_(std::move(deployed)) {}

  // Finds, pulls and builds the images of a first translation.
  bool Choose(const ComposedJob& first);
  // Returns ComposeFiles::images for the second translation.
  const std::map<std::string, jobs::Container>& images() const {
    return images_;
  }
  // Completes the builds of the second translation, uploads them, and has the
  // nodes of the updated services fetch their images.
  bool Deliver(ComposedJob& second);

 private:
  struct Service {
    std::string name, image;
    ComposeImage policy;
    ImageQuestion question;
    cmd::Json deployed;  // Its current `Config`.
    bool is_settled = false;
  };

  bool AddService(const ComposeImage& policy);
  bool AddLogin(Service& service) const;
  void KeepDeployed(Service& service);
  void Settle(Service& service, jobs::Container image);
  std::optional<std::vector<cmd::Json>> Ask(
      const char* step, const std::vector<Service*>& services);
  bool Find();
  bool TakeFound(Service& service, const cmd::Json& result);
  bool TakeNewer();
  bool Pull();
  bool TakePulled(Service& service, const cmd::Json& result);
  bool LeaveUnpinned(Service& service, const std::string& why);
  bool Fail(const Service& service, const std::string& why);
  bool Build(const ComposedJob& first);
  bool Rebuilds() const {
    return options_.builds == Builds::kAlways ||
           options_.builds == Builds::kAndRecord;
  }
  bool KeepBuild(const ComposeBuild& build,
                 const std::optional<BuildRecord>& record);
  std::optional<std::vector<LocalBlob>> MakeImage(
      const ComposeBuild& build, const std::optional<BuildRecord>& record);
  const std::string& ClusterId();
  bool Fetch();

  jobs::cli::JobClient& client_;
  const Options options_;
  const cmd::Json deployed_;
  jobs::Job job_;
  std::vector<Service> services_;  // Those whose images are pulled.
  std::map<std::string, jobs::Container> images_;
  std::map<std::string, jobs::Upload> built_;  // By service.
  std::vector<LocalBlob> blobs_;
  std::string cluster_id_;
};

}  // namespace jaco::compose::cli

#endif  // JACO_COMPOSE_CLI_IMAGES_IMAGE_CHOICE_H_
