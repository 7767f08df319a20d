// The registry or local file that an image comes from, as skopeo reads it.

#ifndef JACO_AGENT_IMAGES_IMAGE_SOURCE_H_
#define JACO_AGENT_IMAGES_IMAGE_SOURCE_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "jaco/agent/images/image_text.h"
#include "jaco/agent/task/task_protocol.h"
#include "jaco/base/time.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

struct ImageSource {
  // Arguments for `skopeo inspect`, with the image name last. Empty for an
  // image that only the agent can fetch.
  std::vector<std::string> arguments;
  // The image's file name in caches. For a local file, it changes with the
  // contents.
  std::string key;
  // A cached image that was pulled no later than this time is pulled again if
  // the registry responds.
  absl::Time stale_until = absl::UnixEpoch();
  // True if the image has already passed the host's policy.json.
  bool is_accepted = false;
  // If true, a stale image is not used when the pull fails.
  bool must_refresh = false;
  Duration timeout = Seconds(1800);
  // Identifies the credentials, namespace or allocation that the image is
  // private to. Empty if every task of this host may use the image.
  std::string scope = {};
  // The open credentials or archive that `arguments` refer to, if any.
  std::shared_ptr<env::Descriptor> file = {};
  // The next three members repeat `arguments` for an image in a registry.
  ImageName name = {};
  std::string login = {};  // USER:PASSWORD in base64.
  bool is_insecure = false;
  // The longest that an unresponsive registry delays a task whose image is
  // cached.
  Duration check_timeout = Seconds(10);
  // If set, these are stored instead of the source's own manifests.
  std::optional<std::vector<std::string>> manifests = {};
  std::function<absl::Status()> watch = {};  // As for RunTool.
};

struct ImageRequest {
  bool refresh_latest = false;  // If true, a cached `latest` image is stale.
  bool is_anonymous = false;    // If true, no credentials are sent.
};

// Returns the source of the task's image. Returns kUnavailable for a missing
// local file, and other errors for a name that is invalid or forbidden.
absl::StatusOr<ImageSource> FindImageSource(const LaunchSpec& launch_spec,
                                            ImageRequest request);

// Like FindImageSource, for the name of an image in a registry or a file.
absl::StatusOr<ImageSource> FindNamedSource(const std::string& image,
                                            const DockerOptions& docker,
                                            const IsolationOptions& host,
                                            ImageRequest request);

// Returns the key of the image with this images::PinnedName.
std::string PinnedKeyOf(const std::string& pinned_name);

// The next three functions block and return the errors of RunTool.

// Returns the source's index or manifest, or else its configuration.
absl::StatusOr<std::string> InspectSource(const ImageSource& source,
                                          bool config);

// Returns the output of `skopeo inspect`. Gives up after a few seconds.
absl::StatusOr<std::string> InspectImage(const std::string& option,
                                         std::vector<std::string> arguments);

// Runs `skopeo copy`. `destination` holds options, followed by an image name.
// Temporary files go to the directory `scratch`. Returns kInvalidArgument for
// an archive in the wrong format.
absl::Status CopyImage(const ImageSource& source,
                       const std::vector<std::string>& destination,
                       const std::string& scratch);

// Returns true if a system call or a tool has failed because the disk is full.
bool ReportsFullDisk(const absl::Status& status);

}  // namespace jaco::agent

#endif  // JACO_AGENT_IMAGES_IMAGE_SOURCE_H_
