#include "jaco/agent/images/image_pull.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/images/image_cache.h"
#include "jaco/agent/images/layer_text.h"
#include "jaco/agent/images/manifest_text.h"
#include "jaco/agent/images/tag_check.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

// Two files in a stored layer's directory that only skopeo needs: the entry of
// layers.json, and the tar headers from which it can rebuild the layer's blob.
constexpr char kLayerRecordFile[] = "/record.json";
constexpr char kTarSplitFile[] = "/tar-split.gz";
constexpr size_t kShortLayerNameBytes = 26;
constexpr char kScopesFile[] = "/scopes";

// Returns true if a pull with `scope` may use the layer in `directory` without
// downloading it. Otherwise any manifest could claim a private layer by digest.
bool MayReuseLayer(const std::string& directory, const std::string& scope) {
  const std::string path = directory + kScopesFile;
  return access(path.c_str(), F_OK) != 0 ||
         (!scope.empty() && absl::StrContains(ReadOrEmpty(path), scope));
}

// Records that a pull with `scope` has downloaded a layer that was stored. If
// that fails, the next such pull only downloads the layer again.
void AllowLayerReuse(const std::string& directory, const std::string& scope) {
  const std::string path = directory + kScopesFile;
  if (scope.empty()) {
    unlink(path.c_str());
  } else if (!MayReuseLayer(directory, scope)) {
    env::WriteAll(env::OpenRegularAt(AT_FDCWD, path, O_WRONLY | O_APPEND).get(),
                  " " + scope);
  }
}

// Returns the name by which containers-storage refers to a layer in mounts.
std::string ShortLayerName(const std::string& id) {
  return id.substr(0, kShortLayerNameBytes);
}

// Returns true if skopeo has rejected the file system or the form of a layer,
// such as a hard link to a lower layer. umoci may still unpack the image.
bool RejectsLayers(const absl::Status& status) {
  if (ReportsFullDisk(status)) return false;
  for (const char* text : {"Invalid destination name", "adding layer with"}) {
    if (absl::StrContains(status.message(), text)) return true;
  }
  return false;
}

// The containers-storage directory of one run of skopeo.
class PullDirectory {
 public:
  PullDirectory(const ImageStore* store, const std::string& scratch)
      : store_(*store), path_(scratch + "/storage") {}
  ~PullDirectory() { RemoveTree(path_); }

  // Copies an image into the store. skopeo may reuse the stored layers `known`.
  absl::Status Pull(const ImageSource& source,
                    const std::vector<std::string>& known,
                    const std::string& bundle) {
    if (path_.find_first_of("+:]$") != std::string::npos) {
      return absl::UnimplementedError("skopeo cannot use the path " + path_);
    }
    const std::string name = Name();
    absl::Status status = Create(known);
    if (status.ok()) status = CopyImage(source, {name}, path_);
    if (RejectsLayers(status)) {
      return absl::UnimplementedError(status.message());
    }
    if (!status.ok()) return status;
    // The converted form lacks Docker's HEALTHCHECK, but an image of schema 1
    // has no other.
    auto config = InspectImage("--raw", {"--config", name});
    if (config.ok() && config->empty()) {
      config = InspectImage("--config", {name});
    }
    return config.ok() ? Commit(source, *config, bundle) : config.status();
  }

  absl::Status Export(const StoredImage& image, ImageSource outline,
                      const std::string& directory) {
    absl::Status status = Create(image.layers);
    if (status.ok()) status = CopyImage(outline, {Name()}, path_);
    outline.arguments = {Name()};
    return status.ok() ? CopyImage(outline, {"dir:" + directory}, path_)
                       : status;
  }

  bool HasLostLayer() const {
    for (const std::string& id : linked_) {
      if (!store_.HasLayer(id)) return true;
    }
    return false;
  }

 private:
  std::string Name() const {
    return absl::StrCat("containers-storage:[overlay@", path_, "+", path_,
                        "/run:overlay.skip_mount_home=true]localhost/image");
  }
  std::string IndexPath() const {
    return path_ + "/overlay-layers/layers.json";
  }
  std::string LayerPath(const std::string& id) const {
    return absl::StrCat(path_, "/overlay/", id);
  }
  std::string TarSplitPath(const std::string& id) const {
    return absl::StrCat(path_, "/overlay-layers/", id, ".tar-split.gz");
  }

  absl::Status Create(const std::vector<std::string>& known) {
    absl::Status status;
    for (const char* name : {"", "/overlay", "/overlay/l", "/overlay-layers"}) {
      status.Update(MakePrivateDirectory(path_ + name));
    }
    std::vector<std::string> records;
    for (const std::string& id : known) {
      const auto record = ParseLayerRecord(
          ReadOrEmpty(store_.LayerPath(id) + kLayerRecordFile));
      if (!record) continue;
      records.push_back(record->json);
      status.Update(Link(id));
    }
    if (!status.ok()) return status;
    return ReplaceContents(IndexPath(),
                           absl::StrCat("[", absl::StrJoin(records, ","), "]"));
  }

  absl::Status Link(const std::string& id) {
    const std::pair<std::string, std::string> links[] = {
        {LayerPath(id), store_.LayerPath(id)},
        {TarSplitPath(id), store_.LayerPath(id) + kTarSplitFile},
        {LayerPath("l/" + ShortLayerName(id)),
         absl::StrCat("../", id, "/diff")}};
    for (const auto& [path, target] : links) {
      if (symlink(target.c_str(), path.c_str()) != 0) {
        return env::ErrnoStatus("create", path, errno);
      }
    }
    linked_.insert(id);
    return absl::OkStatus();
  }

  // Makes a new layer's directory independent of this pull. skopeo's short
  // names are random, so a concurrent pull may store a parent under another.
  absl::Status Detach(const LayerRecord& layer,
                      const std::vector<std::string>& parents) const {
    const std::string path = LayerPath(layer.id);
    if (rename(TarSplitPath(layer.id).c_str(),
               (path + kTarSplitFile).c_str()) != 0) {
      return absl::UnimplementedError(
          env::ErrnoStatus("move", TarSplitPath(layer.id), errno).message());
    }
    std::string lower;
    for (const std::string& id : parents) {
      lower = absl::StrCat("l/", ShortLayerName(id), lower.empty() ? "" : ":",
                           lower);
    }
    absl::Status status = ReplaceContents(path + kLayerRecordFile, layer.json);
    status.Update(ReplaceContents(path + "/link", ShortLayerName(layer.id)));
    if (!lower.empty()) status.Update(ReplaceContents(path + "/lower", lower));
    return status;
  }

  // Returns the image's manifest, and its index if it has one.
  std::vector<std::string> Manifests() const {
    const std::string images = path_ + "/overlay-images/";
    const std::string prefix = "=" + absl::Base64Escape("manifest-");
    std::vector<std::string> manifests;
    for (const std::string& id : NamesInPath(images)) {
      for (const std::string& name : NamesInPath(images + id)) {
        if (name.starts_with(prefix))
          manifests.push_back(ReadOrEmpty(absl::StrCat(images, id, "/", name)));
      }
    }
    return manifests;
  }

  absl::Status Commit(const ImageSource& source, const std::string& config,
                      const std::string& bundle) const {
    const auto chain =
        ParseLayerChain(ReadOrEmpty(path_ + "/overlay-images/images.json"),
                        ReadOrEmpty(IndexPath()));
    if (!chain) {
      return absl::UnimplementedError("skopeo wrote an unknown list of layers");
    }
    StoredImage image = {.config = config,
                         .manifests = source.manifests.value_or(Manifests())};
    std::vector<std::string> directories;
    std::map<std::string, std::string> added;
    absl::Status status;
    for (const LayerRecord& layer : *chain) {
      if (!linked_.contains(layer.id)) {
        status.Update(Detach(layer, image.layers));
        if (!source.scope.empty()) {
          status.Update(
              ReplaceContents(LayerPath(layer.id) + kScopesFile, source.scope));
        }
        added[layer.id] = directories.emplace_back(LayerPath(layer.id));
      }
      image.layers.push_back(layer.id);
    }
    if (status.ok()) status = store_.Seal(directories);
    if (status.ok()) status = store_.Add(source.key, image, added, bundle);
    if (!status.ok()) return status;
    for (const std::string& id : image.layers) {
      AllowLayerReuse(store_.LayerPath(id), source.scope);
    }
    return status;
  }

  const ImageStore& store_;
  const std::string path_;
  std::set<std::string> linked_;
};

// Applies the pull rules to one image.
class ImagePuller {
 public:
  ImagePuller(const std::string& root, ImageSource source, std::string bundle)
      : root_(root),
        bundle_(std::move(bundle)),
        store_(root),
        source_(std::move(source)) {}

  absl::StatusOr<StoredImage> Get() const {
    auto image = Pin();
    if (!NeedsPull(image)) return image;
    const absl::Status status = store_.WithScratch(
        source_.key,
        [this](const std::string& scratch) { return Update(scratch); });
    if (!status.ok()) return status;
    return Pin();
  }

 private:
  absl::StatusOr<StoredImage> Pin() const {
    return store_.Pin(source_.key, bundle_);
  }

  bool NeedsPull(const absl::StatusOr<StoredImage>& image) const {
    return image.ok() ? image->pulled <= source_.stale_until
                      : absl::IsNotFound(image.status());
  }

  absl::Status Update(const std::string& scratch) const {
    // Another task may have pulled the image while this one waited.
    const auto image = Pin();
    if (!NeedsPull(image)) return image.status();
    if (image.ok()) return Refresh(scratch);
    const absl::Status imported = Import(scratch);
    if (!imported.ok()) return imported;
    if (!Pin().ok()) return Pull(source_, scratch);
    return source_.stale_until > absl::UnixEpoch() ? Refresh(scratch)
                                                   : absl::OkStatus();
  }

  // Moves the image from the cache of layouts to the store, if it is there.
  absl::Status Import(const std::string& scratch) const {
    const absl::Status status = TakeCachedLayout(
        root_, source_,
        [&](const ImageSource& layout) { return Pull(layout, scratch); });
    if (status.ok() || ReportsFullDisk(status)) return status;
    return absl::UnimplementedError(status.message());
  }

  // Pulls a stored image again. Keeps the stored version if the pull fails.
  absl::Status Refresh(const std::string& scratch) const {
    const auto digest = CurrentDigestOf(source_);
    const StoredImage stored = Pin().value_or(StoredImage());
    absl::Status status = digest.status();
    if (status.ok() &&
        *digest != DigestsOfImage(stored.config, stored.manifests).back())
      status = Pull(source_, scratch);
    if (absl::IsUnimplemented(status)) {
      store_.Remove(source_.key);
      return status;
    }
    if (!status.ok() && source_.must_refresh) return status;
    store_.MarkPulled(source_.key);
    return absl::OkStatus();
  }

  absl::Status Pull(const ImageSource& from, const std::string& scratch) const {
    const absl::Status status = PullOnce(from, scratch);
    if (!ReportsFullDisk(status)) return status;
    const uint64_t missing = store_.MissingSpace();
    const uint64_t used = store_.Trim(UINT64_MAX);
    const bool has_freed =
        store_.Trim(0) < used || store_.MissingSpace() < missing;
    return has_freed ? PullOnce(from, scratch) : status;
  }

  // A pull does not pin the layers that it might reuse, because a slow registry
  // would then prevent all evictions. If it loses one, it starts again without.
  absl::Status PullOnce(const ImageSource& from,
                        const std::string& scratch) const {
    std::vector<std::string> known = NamesInPath(store_.LayersPath());
    std::erase_if(known, [&](const std::string& id) {
      return !MayReuseLayer(store_.LayerPath(id), from.scope);
    });
    {
      PullDirectory first(&store_, scratch);
      const absl::Status status = first.Pull(from, known, bundle_);
      if (status.ok() || !first.HasLostLayer()) return status;
    }
    return PullDirectory(&store_, scratch).Pull(from, {}, bundle_);
  }

  const std::string root_, bundle_;
  const ImageStore store_;
  const ImageSource source_;
};

}  // namespace

absl::StatusOr<StoredImage> PullImage(const std::string& root,
                                      const ImageSource& source,
                                      const std::string& bundle) {
  return ImagePuller(root, source, bundle).Get();
}

absl::Status ExportLayers(const std::string& root, const StoredImage& image,
                          const ImageSource& outline,
                          const std::string& scratch,
                          const std::string& directory) {
  const ImageStore store(root);
  return PullDirectory(&store, scratch).Export(image, outline, directory);
}

}  // namespace jaco::agent
