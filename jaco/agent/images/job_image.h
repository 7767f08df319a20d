// Stores images for jobs that name them by digest. Such an image is an entry of
// the image store or the cache of layouts whose key belongs to the job.

#ifndef JACO_AGENT_IMAGES_JOB_IMAGE_H_
#define JACO_AGENT_IMAGES_JOB_IMAGE_H_

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "jaco/agent/host/isolation_options.h"
#include "jaco/agent/images/image_source.h"
#include "jaco/agent/images/image_store.h"
#include "jaco/jobs/images/images.pb.h"

namespace jaco::agent {

struct ImageHost {
  std::string root;
  IsolationOptions options;
  std::function<absl::Status()> watch;  // As for RunTool.
};

std::string PinnedKeyOf(const images::Target& target);

// Implements NodeImages::Hold, and records that the job uses this digest for
// the target's name. Blocks.
absl::Status HoldJobImage(const std::string& root,
                          const images::Target& target);

// One slow operation on an image; see NodeImages. All methods block, and need
// EnterMountNamespace.
class JobImage {
 public:
  // `host` must outlive this object. `work` is a new directory in
  // kImageWorkDirectory, with an empty subdirectory "bundle".
  JobImage(const ImageHost& host, images::Target target,
           const std::string& work)
      : host_(host),
        target_(std::move(target)),
        store_(host.root),
        work_(work),
        bundle_(work + "/bundle") {}

  absl::StatusOr<images::Found> Find(const images::Request& request) const;
  absl::StatusOr<images::Found> Pull() const;
  absl::Status Download() const;

  // Creates `directory` with the parts of the image, named 0, 1 and so on.
  absl::Status Export(const std::string& directory) const;
  // Verifies and stores the parts in `directory`, which it consumes.
  absl::Status Import(const std::string& directory) const;

 private:
  struct Entry {
    StoredImage image;
    std::vector<std::string> digests;  // As from DigestsOfImage.
    std::string layout;  // The key, if the image is in the cache of layouts.
  };

  absl::StatusOr<std::vector<ImageSource>> SourcesOf(const std::string& name,
                                                     bool refreshes) const;
  absl::StatusOr<Entry> Open(const std::string& key) const;
  absl::StatusOr<Entry> OpenByName() const;
  absl::StatusOr<Entry> OpenContainer(const images::Request& request) const;
  absl::StatusOr<images::Found> FindUsed() const;
  absl::StatusOr<Entry> Store(const ImageSource& source) const;
  absl::StatusOr<Entry> PullByName() const;
  absl::StatusOr<Entry> PullIfStill(const std::string& config_digest) const;
  absl::Status PullByDigest() const;
  absl::Status Adopt(const Entry& entry, const std::string& digest) const;
  absl::StatusOr<images::Found> AdoptAndDescribe(const Entry& entry) const;

  const ImageHost& host_;
  const images::Target target_;
  const ImageStore store_;
  const std::string work_, bundle_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_IMAGES_JOB_IMAGE_H_
