// The unpacked layers that the tasks of a host share, in ROOT/image-store:
//
//   images/KEY        an image: a line of layer IDs, then its configuration.
//                     Its mtime is the last pull, and its ctime the last use.
//   manifests/KEY     its manifests, separated by null characters
//   held/KEY          prevents its eviction; a symlink to its pinned name
//   layers/ID/diff/   the layer's files, in the format of overlayfs
//   layers/ID/bytes   the disk space that the layer takes
//   layers/ID/owner/  a layer above ID that gives all files to root
//   layers/ID/scopes  if present, only pulls with these scopes reuse the layer
//   work/NAME/        unfinished or evicted layers; garbage unless locked
//
// Layers enter and leave layers/ by rename, so a crash leaves no partial layer
// there. A task pins its layers by listing them in its bundle. A lock on
// layers/ orders pins and evictions, and is never held during a download.

#ifndef JACO_AGENT_IMAGES_IMAGE_STORE_H_
#define JACO_AGENT_IMAGES_IMAGE_STORE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

// The directory in ROOT for the agent's own work on images. The bundles in its
// subdirectories pin layers like those of tasks.
inline constexpr char kImageWorkDirectory[] = "/image-work";

struct StoredImage {
  std::vector<std::string> layers;  // IDs, lowest first.
  std::string config;               // JSON.
  absl::Time pulled;
  std::vector<std::string> manifests;  // Empty if an older agent pulled it.
};

// Returns the IDs of the layers that `bundle` pins, lowest first.
std::vector<std::string> PinnedLayers(const std::string& bundle);
void UnpinLayers(const std::string& bundle);

// Many processes may use one store at the same time. All methods block.
class ImageStore {
 public:
  explicit ImageStore(std::string root)
      : root_(std::move(root)), path_(root_ + "/image-store") {}

  std::string LayersPath() const { return path_ + "/layers"; }
  std::string LayerPath(const std::string& id) const;
  bool HasLayer(const std::string& id) const;

  // Returns the image and pins its layers for `bundle`. Returns kNotFound if
  // the image is not stored.
  absl::StatusOr<StoredImage> Pin(const std::string& key,
                                  const std::string& bundle) const;

  // Calls `work` with a temporary directory on the store's file system, and
  // returns its result. Calls with the same `name` run one at a time. Pin must
  // have created the store.
  absl::Status WithScratch(
      const std::string& name,
      absl::FunctionRef<absl::Status(const std::string&)> work) const;

  // Records the sizes of finished layer directories and makes them durable.
  absl::Status Seal(const std::vector<std::string>& directories) const;

  // Durably adds or replaces an image, and pins its layers for `bundle`.
  // `sealed` holds the directories of new layers by ID. Returns kAborted if a
  // layer is neither there nor in the store.
  absl::Status Add(const std::string& key, const StoredImage& image,
                   const std::map<std::string, std::string>& sealed,
                   const std::string& bundle) const;

  // Sets the time of the image's last pull to now.
  void MarkPulled(const std::string& key) const;
  void Remove(const std::string& key) const;

  // Prevents the eviction of an image or layout, which need not exist yet.
  // Returns true if the store has the image.
  bool Hold(const std::string& key, const std::string& pinned_name) const;
  void Release(const std::string& key) const;
  // Returns the pinned names of the held images by key.
  std::map<std::string, std::string> Held() const;

  // Deletes garbage, and evicts the least recently used images until the store
  // and the cache of layouts (image_cache.h) together fit in `bytes_max`.
  // Evicts more while the disk is nearly full. Pinned layers and held images
  // count toward the limit but are never evicted. Returns the remaining bytes.
  uint64_t Trim(uint64_t bytes_max) const;
  // Returns how many more bytes should be free on the store's file system.
  uint64_t MissingSpace() const;
  // Returns true if WithScratch has been used since the last Trim. This is much
  // cheaper than Trim, which reads the pins of all tasks.
  bool MayHaveGrown() const;

 private:
  std::string ImagePath(const std::string& key) const;
  absl::Status MakeDirectories() const;
  absl::StatusOr<env::Descriptor> Lock() const;
  std::optional<StoredImage> Read(const std::string& key) const;
  std::vector<std::string> KeysByLastUse() const;
  uint64_t BytesOf(const std::string& id) const;
  uint64_t TrimTo(uint64_t bytes_max) const;
  uint64_t Evict(uint64_t bytes_max) const;
  void EvictLayersExcept(const std::set<std::string>& kept) const;
  void DeleteGarbage() const;

  const std::string root_, path_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_IMAGES_IMAGE_STORE_H_
