#include "jaco/agent/images/image_store.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jaco/agent/host/host_tool.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/images/image_cache.h"
#include "jaco/agent/images/layer_text.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

constexpr char kPinsFile[] = "/layers";
// Unused images make way until a tenth of the disk, or this much, is free.
constexpr uint64_t kFreeBytesWanted = uint64_t{2} << 30;

absl::Status WritePins(const StoredImage& image, const std::string& bundle) {
  return ReplaceContents(bundle + kPinsFile, absl::StrJoin(image.layers, " "));
}

// Adds the pins of the bundles that are `depth` directories below `path`.
// Returns false if some pins could not be read.
bool CollectPins(const std::string& path, int depth,
                 std::set<std::string>* pins) {
  if (depth == 0) {
    const std::string bundle = path + "/bundle";
    const std::vector<std::string> layers = PinnedLayers(bundle);
    pins->insert(layers.begin(), layers.end());
    struct stat info = {};
    if (stat((bundle + kPinsFile).c_str(), &info) == 0) {
      return info.st_size == 0 || !layers.empty();
    }
    return errno == ENOENT || errno == ENOTDIR;
  }
  std::error_code error;
  for (std::filesystem::directory_iterator entry(path, error), end;
       !error && entry != end; entry.increment(error)) {
    if (!CollectPins(entry->path().string(), depth - 1, pins)) return false;
  }
  return !error || error.value() == ENOENT || error.value() == ENOTDIR;
}

absl::Status SyncStorePath(const std::string& path) {
  const env::Descriptor file(open(path.c_str(), O_RDONLY | O_CLOEXEC));
  if (file.ok() && fsync(file.get()) == 0) return absl::OkStatus();
  return env::ErrnoStatus("sync", path, errno);
}

}  // namespace

std::vector<std::string> PinnedLayers(const std::string& bundle) {
  return absl::StrSplit(ReadOrEmpty(bundle + kPinsFile), ' ',
                        absl::SkipEmpty());
}

void UnpinLayers(const std::string& bundle) {
  unlink((bundle + kPinsFile).c_str());
}

std::string ImageStore::LayerPath(const std::string& id) const {
  return absl::StrCat(LayersPath(), "/", id);
}

std::string ImageStore::ImagePath(const std::string& key) const {
  return absl::StrCat(path_, "/images/", key);
}

bool ImageStore::HasLayer(const std::string& id) const {
  return IsLayerId(id) && access(LayerPath(id).c_str(), F_OK) == 0;
}

absl::Status ImageStore::MakeDirectories() const {
  absl::Status status;
  for (const char* name :
       {"", "/images", "/work", "/layers", "/manifests", "/held"}) {
    status.Update(MakePrivateDirectory(path_ + name));
  }
  return status;
}

absl::StatusOr<env::Descriptor> ImageStore::Lock() const {
  const absl::Status made = MakeDirectories();
  if (!made.ok()) return made;
  return LockDirectory(LayersPath(), LOCK_EX);
}

// Returns nullopt unless the image and all its layers are there.
std::optional<StoredImage> ImageStore::Read(const std::string& key) const {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(ReadOrEmpty(ImagePath(key)), absl::MaxSplits('\n', 1));
  struct stat info = {};
  if (parts.second.empty() || stat(ImagePath(key).c_str(), &info) != 0) {
    return std::nullopt;
  }
  StoredImage image = {absl::StrSplit(parts.first, ' ', absl::SkipEmpty()),
                       parts.second, absl::TimeFromTimespec(info.st_mtim)};
  for (const std::string& id : image.layers) {
    if (!HasLayer(id)) return std::nullopt;
  }
  return image;
}

absl::StatusOr<StoredImage> ImageStore::Pin(const std::string& key,
                                            const std::string& bundle) const {
  const auto lock = Lock();
  if (!lock.ok()) return lock.status();
  auto image = Read(key);
  if (!image) return absl::NotFoundError("the image is not in the store");
  image->manifests =
      absl::StrSplit(ReadOrEmpty(absl::StrCat(path_, "/manifests/", key)), '\0',
                     absl::SkipEmpty());
  chmod(ImagePath(key).c_str(), 0600);  // Updates the ctime.
  const absl::Status pinned = WritePins(*image, bundle);
  if (!pinned.ok()) return pinned;
  return *image;
}

absl::Status ImageStore::WithScratch(
    const std::string& name,
    absl::FunctionRef<absl::Status(const std::string&)> work) const {
  const std::string path = absl::StrCat(path_, "/work/", name);
  const auto lock = LockDirectory(path, LOCK_EX);
  if (!lock.ok()) return lock.status();
  for (const std::string& left : env::NamesIn(lock->get())) {
    RemoveTree(absl::StrCat(path, "/", left));
  }
  // The name is new, because the tools of a killed launch may still be writing.
  std::string scratch = path + "/XXXXXX";
  if (mkdtemp(scratch.data()) == nullptr) {
    return env::ErrnoStatus("create a directory in", path, errno);
  }
  const absl::Status status = work(scratch);
  RemoveTree(scratch);
  return status;
}

absl::Status ImageStore::Seal(
    const std::vector<std::string>& directories) const {
  for (const std::string& directory : directories) {
    const auto usage = RunTool({"du", "-sB1", directory});
    if (!usage.ok()) return usage.status();
    const absl::Status written = ReplaceContents(
        directory + "/bytes", usage->substr(0, usage->find('\t')));
    if (!written.ok()) return written;
  }
  const env::Descriptor layers = env::OpenDirectoryAt(AT_FDCWD, LayersPath());
  if (directories.empty() || syncfs(layers.get()) == 0) return absl::OkStatus();
  return env::ErrnoStatus("sync", path_, errno);
}

absl::Status ImageStore::Add(const std::string& key, const StoredImage& image,
                             const std::map<std::string, std::string>& sealed,
                             const std::string& bundle) const {
  const auto lock = Lock();
  if (!lock.ok()) return lock.status();
  for (const std::string& id : image.layers) {
    if (HasLayer(id)) continue;
    if (!sealed.contains(id)) {
      return absl::AbortedError("a layer was evicted during the pull");
    }
    if (rename(sealed.at(id).c_str(), LayerPath(id).c_str()) != 0) {
      return env::ErrnoStatus("create", LayerPath(id), errno);
    }
  }
  const std::string draft = path_ + "/draft";
  absl::Status status = ReplaceContents(
      draft,
      absl::StrCat(absl::StrJoin(image.layers, " "), "\n", image.config));
  if (status.ok()) status = SyncStorePath(draft);
  const std::string manifests = absl::StrCat(path_, "/manifests/", key);
  if (status.ok())
    status = ReplaceContents(
        manifests, absl::StrJoin(image.manifests, std::string(1, '\0')));
  if (status.ok()) status = SyncStorePath(manifests);
  if (status.ok()) status = SyncStorePath(LayersPath());
  if (status.ok() && rename(draft.c_str(), ImagePath(key).c_str()) != 0) {
    status = env::ErrnoStatus("create", ImagePath(key), errno);
  }
  if (status.ok()) status = SyncStorePath(ImagePath(""));
  return status.ok() ? WritePins(image, bundle) : status;
}

void ImageStore::MarkPulled(const std::string& key) const {
  utimensat(AT_FDCWD, ImagePath(key).c_str(), nullptr, 0);
}

void ImageStore::Remove(const std::string& key) const {
  unlink(ImagePath(key).c_str());
  unlink(absl::StrCat(path_, "/manifests/", key).c_str());
}

// A full disk must not keep a task from using an image that is here.
bool ImageStore::Hold(const std::string& key,
                      const std::string& pinned_name) const {
  const auto lock = Lock();
  if (symlink(pinned_name.c_str(),
              absl::StrCat(path_, "/held/", key).c_str()) == 0)
    SyncStorePath(path_ + "/held").IgnoreError();
  return Read(key).has_value();
}

void ImageStore::Release(const std::string& key) const {
  unlink(absl::StrCat(path_, "/held/", key).c_str());
}

std::map<std::string, std::string> ImageStore::Held() const {
  std::map<std::string, std::string> names;
  for (const std::string& key : NamesInPath(path_ + "/held")) {
    std::error_code error;
    names[key] = std::filesystem::read_symlink(
        absl::StrCat(path_, "/held/", key), error);
  }
  return names;
}

// Returns the keys of all images, the most recently used first.
std::vector<std::string> ImageStore::KeysByLastUse() const {
  std::vector<std::string> keys = NamesInPath(ImagePath(""));
  std::map<std::string, absl::Time> used;
  for (const std::string& key : keys) {
    struct stat info = {};
    stat(ImagePath(key).c_str(), &info);
    used[key] = absl::TimeFromTimespec(info.st_ctim);
  }
  std::sort(keys.begin(), keys.end(),
            [&](const auto& a, const auto& b) { return used[a] > used[b]; });
  return keys;
}

uint64_t ImageStore::BytesOf(const std::string& id) const {
  uint64_t bytes = 0;
  for (const char* name : {"/bytes", "/owner/bytes"}) {
    bytes += strtoull(ReadOrEmpty(LayerPath(id) + name).c_str(), nullptr, 10);
  }
  return bytes;
}

// Returns the bytes of the layers that remain.
uint64_t ImageStore::Evict(uint64_t bytes_max) const {
  const auto lock = Lock();
  std::set<std::string> kept;
  if (!lock.ok() || !CollectPins(root_ + "/tasks", 2, &kept) ||
      !CollectPins(root_ + kImageWorkDirectory, 1, &kept))
    return 0;
  for (const auto& [key, name] : Held()) {
    if (const auto image = Read(key))
      kept.insert(image->layers.begin(), image->layers.end());
  }
  uint64_t bytes = 0;
  for (const std::string& id : kept) bytes += BytesOf(id);
  for (const std::string& key : KeysByLastUse()) {
    const StoredImage image = Read(key).value_or(StoredImage());
    uint64_t more = 0;
    for (const std::string& id : image.layers) {
      if (!kept.contains(id)) more += BytesOf(id);
    }
    if (image.config.empty() || (more > 0 && bytes + more > bytes_max)) {
      Remove(key);
    } else {
      kept.insert(image.layers.begin(), image.layers.end());
      bytes += more;
    }
  }
  EvictLayersExcept(kept);
  return bytes;
}

void ImageStore::EvictLayersExcept(const std::set<std::string>& kept) const {
  for (const std::string& id : NamesInPath(LayersPath())) {
    if (kept.contains(id)) continue;
    rename(LayerPath(id).c_str(),
           absl::StrCat(path_, "/work/evicted-", id).c_str());
  }
}

void ImageStore::DeleteGarbage() const {
  for (const std::string& name : NamesInPath(path_ + "/work")) {
    const std::string path = absl::StrCat(path_, "/work/", name);
    const env::Descriptor lock = env::OpenDirectoryAt(AT_FDCWD, path);
    if (!LockExisting(lock, LOCK_EX | LOCK_NB)) continue;
    // A power failure must not bring a half-deleted layer back to layers/.
    if (rmdir(path.c_str()) != 0 && SyncStorePath(LayersPath()).ok()) {
      RemoveTree(path);
    }
  }
}

bool ImageStore::MayHaveGrown() const {
  return !NamesInPath(path_ + "/work").empty();
}

uint64_t ImageStore::TrimTo(uint64_t bytes_max) const {
  const uint64_t used = access(path_.c_str(), F_OK) == 0 ? Evict(bytes_max) : 0;
  DeleteGarbage();
  return used + TrimCachedLayouts(root_, bytes_max - std::min(used, bytes_max),
                                  Held());
}

uint64_t ImageStore::MissingSpace() const {
  struct statvfs disk = {};
  if (statvfs(root_.c_str(), &disk) != 0) return 0;
  const uint64_t wanted =
      std::min<uint64_t>(disk.f_blocks * disk.f_frsize / 10, kFreeBytesWanted);
  return wanted - std::min<uint64_t>(disk.f_bavail * disk.f_frsize, wanted);
}

uint64_t ImageStore::Trim(uint64_t bytes_max) const {
  const uint64_t used = TrimTo(bytes_max);
  const uint64_t excess = std::min(used, MissingSpace());
  return excess == 0 ? used : TrimTo(used - excess);
}

}  // namespace jaco::agent
