#include "jaco/agent/images/job_image.h"

#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <cstdio>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/agent/host/mounts.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/images/image_cache.h"
#include "jaco/agent/images/image_pull.h"
#include "jaco/agent/images/manifest_text.h"
#include "jaco/agent/images/tag_check.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/jobs/images/image_facts.h"

namespace jaco::agent {
namespace {

// No task waits for these checks, or it has no image to fall back on.
constexpr Duration kPatientCheckTimeout = Seconds(30);
// Has a file for each job and image name, with the digest that was last used.
constexpr char kUsedTagsDirectory[] = "/image-store/tags/";

std::string UsedTagPath(const std::string& root, const images::Target& target) {
  return absl::StrCat(
      root, kUsedTagsDirectory,
      HexDigestOf(absl::StrCat(target.job(), "\n", target.name())));
}

// Records that this node has got the digest through the target's name.
void RecordOrigin(const std::string& root, const images::Target& target,
                  const std::string& digest) {
  MakePrivateDirectory(root + kUsedTagsDirectory).IgnoreError();
  ReplaceContents(
      absl::StrCat(UsedTagPath(root, target), "-", HexDigestOf(digest)), "")
      .IgnoreError();
}

// A job can pair any name with any digest. That alone must not decide what a
// later job with the same ID runs under that name.
void RecordUse(const std::string& root, const images::Target& target,
               const std::string& digest) {
  const std::string path = UsedTagPath(root, target);
  if (access(absl::StrCat(path, "-", HexDigestOf(digest)).c_str(), F_OK) == 0)
    ReplaceContents(path, digest).IgnoreError();
}

absl::Status NotOnNode() {
  return absl::NotFoundError("the node does not have the image");
}

bool HoldPinnedName(const std::string& root, const std::string& name) {
  const std::string key = PinnedKeyOf(name);
  return ImageStore(root).Hold(key, name) ||
         FindCachedLayout(root, key).has_value();
}

// Gives skopeo's errors the codes of NodeImages.
absl::Status ClassifyPullError(const absl::Status& status) {
  const absl::string_view text = status.message();
  if (absl::StrContains(text, "manifest unknown"))
    return absl::NotFoundError(text);
  if (absl::StrContains(text, "Source image rejected") ||
      absl::StrContains(text, " is blocked in "))
    return absl::PermissionDeniedError(text);
  return absl::UnavailableError(
      ReportsFullDisk(status) ? "no space left on device" : text);
}

images::Found DescribeImage(const std::string& digest,
                            const std::string& config, absl::Time time) {
  images::Found found;
  found.set_digest(digest);
  found.set_facts(images::FactsOfConfig(config).SerializeAsString());
  found.set_unix_ms(absl::ToUnixMillis(time));
  return found;
}

absl::Status MoveImageFiles(const std::string& from, const std::string& to) {
  return rename(from.c_str(), to.c_str()) == 0
             ? absl::OkStatus()
             : env::ErrnoStatus("move", from, errno);
}

// Writes the files other than layers of skopeo's format "dir". Returns the
// names of the layers.
absl::StatusOr<std::vector<std::string>> WriteOutline(
    const std::string& directory, const std::string& config) {
  const auto layers = LayersOfConfig(config);
  if (!layers)
    return absl::DataLossError("the image's list of layers is malformed");
  absl::Status status = MakePrivateDirectory(directory);
  status.Update(ReplaceContents(
      absl::StrCat(directory, "/", HexDigestOf(config)), config));
  status.Update(ReplaceContents(directory + "/manifest.json",
                                UncompressedManifest(config, *layers)));
  if (!status.ok()) return status;
  return *layers;
}

}  // namespace

std::string PinnedKeyOf(const images::Target& target) {
  return PinnedKeyOf(images::PinnedName(target.job(), target.digest()));
}

absl::Status HoldJobImage(const std::string& root,
                          const images::Target& target) {
  if (!HoldPinnedName(root, images::PinnedName(target.job(), target.digest())))
    return NotOnNode();
  RecordUse(root, target, target.digest());
  return absl::OkStatus();
}

// ---- Images that are here.

// Returns the sources to try in turn.
absl::StatusOr<std::vector<ImageSource>> JobImage::SourcesOf(
    const std::string& name, bool refreshes) const {
  DockerOptions docker;
  docker.set_registry_user(target_.user());
  docker.set_registry_password(target_.password());
  docker.set_pull_timeout_ns(target_.timeout_ns());
  docker.set_force_pull(refreshes);
  std::vector<ImageSource> sources;
  for (const bool is_anonymous : {false, true}) {
    auto source = FindNamedSource(name, docker, host_.options,
                                  {.is_anonymous = is_anonymous});
    if (!source.ok()) return source.status();
    source->watch = host_.watch;
    source->check_timeout = kPatientCheckTimeout;
    sources.push_back(*std::move(source));
    if (!target_.auth_soft_fail()) break;
  }
  return sources;
}

absl::StatusOr<JobImage::Entry> JobImage::Open(const std::string& key) const {
  const auto image = store_.Pin(key, bundle_);
  if (image.ok())
    return Entry{*image, DigestsOfImage(image->config, image->manifests)};
  const auto layout = FindCachedLayout(host_.root, key);
  if (!layout) return image.status();
  Entry entry = {{.config = layout->config, .pulled = layout->pulled},
                 DigestsOfImage(layout->config, {}),
                 key};
  if (!layout->digest.empty()) entry.digests.push_back(layout->digest);
  return entry;
}

// Finds only what a task with the same name and login would find.
absl::StatusOr<JobImage::Entry> JobImage::OpenByName() const {
  const auto sources = SourcesOf(target_.name(), /*refreshes=*/false);
  if (!sources.ok()) return NotOnNode();
  for (const ImageSource& source : *sources) {
    if (auto entry = Open(source.key); !absl::IsNotFound(entry.status()))
      return entry;
  }
  return NotOnNode();
}

// Another task may have pulled a newer image of the same name since then.
absl::StatusOr<JobImage::Entry> JobImage::OpenContainer(
    const images::Request& request) const {
  if (!IsPlainName(request.allocation_id()) || !IsPlainName(request.task()))
    return NotOnNode();
  const std::string bundle =
      ControlPath(host_.root, request.allocation_id(), request.task()) +
      "/bundle";
  const StoredImage image = {PinnedLayers(bundle),
                             ReadOrEmpty(bundle + "/image.json")};
  if (image.config.empty()) return NotOnNode();
  auto named = OpenByName();
  if (image.layers.empty() ||
      (named.ok() && named->image.config == image.config))
    return named;
  return Entry{image, DigestsOfImage(image.config, {})};
}

absl::StatusOr<images::Found> JobImage::FindUsed() const {
  const std::string path = UsedTagPath(host_.root, target_);
  const std::string digest = ReadOrEmpty(path);
  const std::string name = images::PinnedName(target_.job(), digest);
  struct stat info = {};
  if (stat(path.c_str(), &info) != 0 || !HoldPinnedName(host_.root, name))
    return NotOnNode();
  const auto entry = Open(PinnedKeyOf(name));
  if (!entry.ok()) return entry.status();
  images::Found found = DescribeImage(digest, entry->image.config,
                                      absl::TimeFromTimespec(info.st_mtim));
  found.set_origin(images::Found::ORIGIN_USED_BY_JOB);
  return found;
}

absl::StatusOr<images::Found> JobImage::Find(
    const images::Request& request) const {
  auto entry = OpenContainer(request);
  const bool is_running = entry.ok();
  if (!is_running && !request.newest()) {
    if (auto used = FindUsed(); !absl::IsNotFound(used.status())) return used;
  }
  if (!is_running) entry = OpenByName();
  if (!entry.ok()) return entry.status();
  // Older agents kept no manifests, and only their digests can be pulled.
  if (entry->digests.size() == 1) {
    if (auto same = PullIfStill(entry->digests[0]); same.ok()) entry = same;
  }
  auto found = AdoptAndDescribe(*entry);
  if (found.ok()) found->set_only_on_nodes(entry->digests.size() == 1);
  if (found.ok() && is_running)
    found->set_origin(images::Found::ORIGIN_CONTAINER);
  return found;
}

// Makes an image available to the job under one of its digests.
absl::Status JobImage::Adopt(const Entry& entry,
                             const std::string& digest) const {
  const std::string name = images::PinnedName(target_.job(), digest);
  RecordOrigin(host_.root, target_, digest);
  if (HoldPinnedName(host_.root, name)) return absl::OkStatus();
  return entry.layout.empty()
             ? store_.Add(PinnedKeyOf(name), entry.image, {}, bundle_)
             : CopyCachedLayout(host_.root, entry.layout, PinnedKeyOf(name),
                                work_ + "/layout");
}

absl::StatusOr<images::Found> JobImage::AdoptAndDescribe(
    const Entry& entry) const {
  const std::string& digest = images::IsLocalFile(target_.name())
                                  ? entry.digests.front()
                                  : entry.digests.back();
  const absl::Status status = Adopt(entry, digest);
  if (!status.ok()) return status;
  return DescribeImage(digest, entry.image.config, entry.image.pulled);
}

// ---- Pulls.

// Chooses between the store and the cache of layouts as a task does.
absl::StatusOr<JobImage::Entry> JobImage::Store(
    const ImageSource& source) const {
  absl::Status status = MountOverlay({}, work_ + "/overlay", work_ + "/rootfs");
  if (status.ok()) {
    Unmount(work_ + "/rootfs");
    status = PullImage(host_.root, source, bundle_).status();
  }
  RemoveTree(work_ + "/overlay");
  if (absl::IsUnimplemented(status))
    status = CacheLayout(host_.root, source, work_);
  return status.ok() ? Open(source.key) : ClassifyPullError(status);
}

absl::StatusOr<JobImage::Entry> JobImage::PullByName() const {
  const auto sources = SourcesOf(target_.name(), /*refreshes=*/true);
  if (!sources.ok()) return sources.status();
  absl::Status first_error;
  for (const ImageSource& source : *sources) {
    auto entry = Store(source);
    if (entry.ok()) return entry;
    first_error.Update(entry.status());
  }
  return first_error;
}

absl::StatusOr<images::Found> JobImage::Pull() const {
  const auto entry = PullByName();
  auto found = entry.ok() ? AdoptAndDescribe(*entry) : entry.status();
  if (found.ok()) RecordUse(host_.root, target_, found->digest());
  return found;
}

// Pulls the name if it stands for the image with this configuration.
absl::StatusOr<JobImage::Entry> JobImage::PullIfStill(
    const std::string& config_digest) const {
  const auto sources = SourcesOf(target_.name(), /*refreshes=*/false);
  if (!sources.ok()) return sources.status();
  const auto is_same = [&](const ImageSource& source) {
    const auto config = InspectSource(source, /*config=*/true);
    return config.ok() && DigestsOfImage(*config, {})[0] == config_digest;
  };
  if (images::IsLocalFile(target_.name()) ||
      (!target_.offline() && absl::c_any_of(*sources, is_same))) {
    auto entry = PullByName();
    if (!entry.ok() || entry->digests[0] == config_digest) return entry;
  }
  return absl::NotFoundError("the name now stands for another image");
}

absl::Status JobImage::PullByDigest() const {
  const std::string& name = target_.name();
  auto sources = SourcesOf(
      absl::StrCat(name.substr(0, name.find('@')), "@", target_.digest()),
      /*refreshes=*/false);
  if (!sources.ok()) return sources.status();
  absl::Status first_error;
  for (ImageSource& source : *sources) {
    source.key = PinnedKeyOf(target_);
    // A registry that hangs would otherwise use up the pull's long timeout.
    absl::Status status = CurrentDigestOf(source).status();
    status = status.ok() ? Store(source).status() : ClassifyPullError(status);
    if (status.ok()) return status;
    first_error.Update(status);
  }
  return first_error;
}

absl::Status JobImage::Download() const {
  const std::string& digest = target_.digest();
  auto entry = OpenByName();
  if (entry.ok() && absl::c_linear_search(entry->digests, digest))
    return Adopt(*entry, digest);
  absl::Status status;
  if (!images::IsLocalFile(target_.name())) {
    if (target_.offline()) return NotOnNode();
    status = PullByDigest();
    if (status.ok()) RecordOrigin(host_.root, target_, digest);
    // Registries refuse the digest of a configuration in various ways.
    if (status.ok() || absl::IsPermissionDenied(status) ||
        !absl::StrContains(status.message(), "manifest"))
      return status;
  }
  entry = PullIfStill(digest);
  status.Update(entry.status());
  return entry.ok() ? Adopt(*entry, digest) : status;
}

// ---- Transfers.

absl::Status JobImage::Export(const std::string& directory) const {
  const auto image = store_.Pin(PinnedKeyOf(target_), bundle_);
  if (!image.ok()) return image.status();
  const std::string outline = work_ + "/outline", parts = work_ + "/parts/";
  const auto layers = WriteOutline(outline, image->config);
  if (!layers.ok()) return layers.status();
  absl::Status status = ExportLayers(host_.root, *image,
                                     {.arguments = {"dir:" + outline},
                                      .is_accepted = true,
                                      .watch = host_.watch},
                                     work_, work_ + "/parts");
  for (size_t i = 0; status.ok() && i < layers->size(); ++i) {
    const std::string layer = parts + (*layers)[i];
    if (link(layer.c_str(), absl::StrCat(parts, i + 1).c_str()) != 0)
      status = env::ErrnoStatus("link", layer, errno);
  }
  images::Proof proof;
  proof.set_config(image->config);
  for (const std::string& one : image->manifests) proof.add_manifests(one);
  if (status.ok())
    status = ReplaceContents(parts + "0", proof.SerializeAsString());
  if (status.ok()) status = MoveImageFiles(parts, directory);
  // An export for another node may have finished first.
  return access(directory.c_str(), F_OK) == 0 ? absl::OkStatus() : status;
}

// skopeo verifies the layers against the digests in the configuration.
absl::Status JobImage::Import(const std::string& directory) const {
  const std::string parts = work_ + "/parts/";
  absl::Status status = MoveImageFiles(directory, parts);
  if (!status.ok()) return status;
  images::Proof proof;
  if (!proof.ParseFromString(ReadOrEmpty(parts + "0"))) proof.Clear();
  const std::vector<std::string> manifests(proof.manifests().begin(),
                                           proof.manifests().end());
  if (!absl::c_linear_search(DigestsOfImage(proof.config(), manifests),
                             target_.digest()))
    return absl::DataLossError("the received image has another digest");
  const auto layers = WriteOutline(parts, proof.config());
  if (!layers.ok()) return layers.status();
  for (size_t i = 0; i < layers->size(); ++i)
    status.Update(
        MoveImageFiles(absl::StrCat(parts, i + 1), parts + (*layers)[i]));
  if (!status.ok()) return status;
  return Store({.arguments = {"dir:" + parts},
                .key = PinnedKeyOf(target_),
                .scope = HexDigestOf("job " + target_.job()),
                .manifests = manifests,
                .watch = host_.watch})
      .status();
}

}  // namespace jaco::agent
