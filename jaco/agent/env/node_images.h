// The images on a node, and the registries that the node can reach.

#ifndef JACO_AGENT_ENV_NODE_IMAGES_H_
#define JACO_AGENT_ENV_NODE_IMAGES_H_

#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/statusor.h"
#include "jaco/jobs/images/images.pb.h"

namespace jaco::agent {

// A job can run only the images that are stored under its images::PinnedName.
// Every method that finds or stores such an image also holds it, which prevents
// its eviction until Release, even across restarts.
//
// Must be used on the event loop thread. Each callback runs once, after the
// method has returned, unless this object is destroyed first. kNotFound means
// that there is no such image.
class NodeImages {
 public:
  using Done = absl::AnyInvocable<void(absl::Status)>;
  template <typename Result>
  using Reply = absl::AnyInvocable<void(absl::StatusOr<Result>)>;

  virtual ~NodeImages() = default;

  // Succeeds if the node has the target's digest for the job. Never contacts a
  // registry. Calls of Hold and Release take effect in order.
  virtual void Hold(const images::Target& target, Done done) = 0;
  // Pulls the target's digest. Fails with kPermissionDenied if the node's
  // policy forbids the image.
  virtual void Download(const images::Target& target, Done done) = 0;
  // Carries out STEP_FIND or STEP_PULL.
  virtual void Resolve(const images::Request& request,
                       Reply<images::Found> reply) = 0;

  // Carries out STEP_READ. The first chunk of an image may take long.
  virtual void Read(const images::Request& request,
                    Reply<images::Chunk> reply) = 0;
  // Takes the chunks of an image in order, and starts again at a first chunk.
  // After the last one, stores the image if it matches the target's digest.
  virtual void Write(const images::Target& target, images::Chunk chunk,
                     Done done) = 0;

  // Frees disk space if necessary. Returns the pinned names that are held.
  virtual void Sweep(Reply<std::vector<std::string>> reply) = 0;
  virtual void Release(const std::string& pinned_name) = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_ENV_NODE_IMAGES_H_
