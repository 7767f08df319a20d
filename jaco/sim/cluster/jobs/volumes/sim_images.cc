#include "jaco/sim/cluster/jobs/volumes/sim_images.h"

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/images/image_facts.h"

namespace jaco::sim {
namespace {

constexpr size_t kSimImageChunkBytes = 30;

std::string PinnedImageOf(const images::Target& target) {
  return images::PinnedName(target.job(), target.digest());
}

}  // namespace

std::string PinnedImageOf(const jobs::Job& job) {
  const std::string& digest = job.groups(0).tasks(0).container().image_digest();
  return digest.empty() ? "" : images::PinnedName(job.id(), digest);
}

template <typename Callback, typename Value>
void SimImages::Respond(Callback done, Value value) {
  loop_->After(prng_.Tail(Milliseconds(20)),
               [done = std::move(done), value = std::move(value)]() mutable {
                 done(std::move(value));
               });
}

void SimImages::NoteUnused() {
  for (auto& image : images_) {
    image.second.was_unused |=
        absl::c_none_of(tables_.versions(), [&](const auto& version) {
          return PinnedImageOf(version.second.job()) == image.first;
        });
  }
}

void SimImages::OnProcessStart(const std::string& allocation,
                               const std::string& pinned_name) {
  const jobs::Allocation* one = tables_.FindAllocation(allocation);
  if (one != nullptr &&
      PinnedImageOf(tables_.VersionOf(*one).job()) != pinned_name)
    findings_.Report(
        "task_image",
        allocation + " starts with another image than its version names");
  if (!pinned_name.empty() && !Has(pinned_name))
    findings_.Report(
        "task_image",
        absl::StrCat(allocation, " starts on a node that lacks ", pinned_name));
}

void SimImages::Hold(const images::Target& target, Done done) {
  const auto image = images_.find(PinnedImageOf(target));
  if (image == images_.end())
    return Respond(std::move(done), absl::NotFoundError("no such image"));
  image->second.is_held = true;
  Respond(std::move(done), absl::OkStatus());
}

absl::Status SimImages::Pull(const std::string& job,
                             const std::string& digest) {
  if (!registry_.is_up) return absl::UnavailableError("the registry is down");
  if (!registry_.Serves(digest)) return absl::NotFoundError("unknown manifest");
  Store(images::PinnedName(job, digest));
  return absl::OkStatus();
}

void SimImages::Download(const images::Target& target, Done done) {
  Respond(std::move(done), Pull(target.job(), target.digest()));
}

void SimImages::Resolve(const images::Request& request,
                        Reply<images::Found> reply) {
  images::Found found;
  found.set_digest(registry_.Digest());
  const absl::Status status = Pull(request.target().job(), found.digest());
  status.ok() ? Respond(std::move(reply), found)
              : Respond(std::move(reply), status);
}

void SimImages::Read(const images::Request& request,
                     Reply<images::Chunk> reply) {
  if (!Has(PinnedImageOf(request.target())))
    return Respond(std::move(reply), absl::NotFoundError("no such image"));
  const std::string& bytes = request.target().digest();
  images::Chunk chunk;
  chunk.set_offset(request.offset());
  chunk.set_data(bytes.substr(request.offset(), kSimImageChunkBytes));
  chunk.set_ends_part(request.offset() + kSimImageChunkBytes >= bytes.size());
  chunk.set_ends_image(chunk.ends_part());
  Respond(std::move(reply), std::move(chunk));
}

void SimImages::Write(const images::Target& target, images::Chunk chunk,
                      Done done) {
  std::string& bytes = incoming_[PinnedImageOf(target)];
  if (chunk.offset() == 0) bytes.clear();
  bytes += chunk.data();
  if (chunk.ends_image() && bytes != target.digest())
    return Respond(std::move(done), absl::DataLossError("wrong digest"));
  if (chunk.ends_image()) Store(PinnedImageOf(target));
  Respond(std::move(done), absl::OkStatus());
}

void SimImages::Sweep(Reply<std::vector<std::string>> reply) {
  std::erase_if(images_, [](const auto& one) { return !one.second.is_held; });
  std::vector<std::string> held;
  for (auto& [name, image] : images_) {
    held.push_back(name);
    image.was_unused = false;
  }
  Respond(std::move(reply), std::move(held));
}

void SimImages::Release(const std::string& pinned_name) {
  NoteUnused();
  Image& image = images_.at(pinned_name);
  image.is_held = false;
  if (!image.was_unused)
    findings_.Report(
        "task_image",
        pinned_name + " is released, although a job version names it");
}

}  // namespace jaco::sim
