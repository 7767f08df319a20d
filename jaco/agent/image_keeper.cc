#include "jaco/agent/image_keeper.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "jaco/agent/runner/task_state_tracker.h"
#include "jaco/jobs/images/image_facts.h"

namespace jaco::agent {
namespace {

constexpr Duration kImageResultTime = Seconds(60);
constexpr size_t kSlowImageRequestsMax = 1'024;
constexpr int kHeldImagesPerCall = 256;

images::Response ImageResponseOf(const absl::Status& status) {
  images::Response response;
  response.set_error(EventText(status.message()));
  response.set_is_missing(absl::IsNotFound(status));
  return response;
}

}  // namespace

ImageKeeper::ImageKeeper(const RunnerContext& context)
    : context_(context), images_(*context.outside.images) {
  SweepLater();
}

void ImageKeeper::Fetch(const images::Target& target, NodeImages::Done done) {
  const std::string name = images::PinnedName(target.job(), target.digest());
  SharedFetch& shared = fetches_[name];
  shared.waiters.push_back(std::move(done));
  if (shared.fetch.has_value()) return;
  shared.fetch.emplace(
      context_, target, [this, name](const absl::Status& status) {
        needed_[name] = Now();
        const auto finished = fetches_.extract(name);
        for (NodeImages::Done& waiter : finished.mapped().waiters)
          waiter(status);
      });
}

void ImageKeeper::Serve(
    const std::string& bytes,
    absl::AnyInvocable<void(const images::Response&)> reply) {
  images::Request request;
  if (!request.ParseFromString(bytes) ||
      !images::Request::Step_IsValid(request.step()))
    return reply(
        ImageResponseOf(absl::UnimplementedError("upgrade the agent")));
  if (request.part() != 0 || request.offset() != 0)
    return Run(request, std::move(reply));
  const bool is_new = !requests_.contains(bytes);
  if (is_new && requests_.size() >= kSlowImageRequestsMax)
    return reply(ImageResponseOf(absl::UnavailableError(
        "too many requests for images; try again later")));
  SlowRequest& slow = requests_[bytes];
  slow.asked = Now();
  if (is_new) {
    slow.response.set_pending(true);
    Run(request, [&slow](const images::Response& response) {
      slow.response = response;
    });
  }
  reply(slow.response);
}

void ImageKeeper::Run(const images::Request& request,
                      absl::AnyInvocable<void(const images::Response&)> reply) {
  if (request.step() == images::Request::STEP_FETCH) {
    return Fetch(request.target(), [reply = std::move(reply)](
                                       const absl::Status& status) mutable {
      reply(ImageResponseOf(status));
    });
  }
  if (request.step() == images::Request::STEP_READ) {
    return images_.Read(
        request, [reply = std::move(reply)](
                     absl::StatusOr<images::Chunk> chunk) mutable {
          images::Response response = ImageResponseOf(chunk.status());
          if (chunk.ok()) *response.mutable_chunk() = *std::move(chunk);
          reply(response);
        });
  }
  images_.Resolve(
      request, [this, job = request.target().job(), reply = std::move(reply)](
                   const absl::StatusOr<images::Found>& found) mutable {
        images::Response response = ImageResponseOf(found.status());
        if (found.ok()) {
          needed_[images::PinnedName(job, found->digest())] = Now();
          *response.mutable_found() = *found;
        }
        reply(response);
      });
}

bool ImageKeeper::IsRecent(const std::string& pinned_name) const {
  return fetches_.contains(pinned_name) ||
         Now() - needed_.at(pinned_name) < context_.options.image_unused_time;
}

void ImageKeeper::SweepLater() {
  timer_ =
      context_.outside.loop->After(context_.options.image_sweep_every, [this] {
        std::erase_if(requests_, [this](const auto& entry) {
          return !entry.second.response.pending() &&
                 Now() - entry.second.asked > kImageResultTime;
        });
        images_.Sweep(
            [this](const absl::StatusOr<std::vector<std::string>>& held) {
              held.ok() ? ReleaseUnused(*held) : SweepLater();
            });
      });
}

// Without a response from the leader, every image stays.
void ImageKeeper::ReleaseUnused(const std::vector<std::string>& held) {
  images::Call call;
  for (const std::string& name : held) {
    needed_.try_emplace(name, Now());
    if (!IsRecent(name) && call.held_size() < kHeldImagesPerCall)
      call.add_held(name);
  }
  if (call.held().empty()) return SweepLater();
  CallAboutImages(context_, call,
                  [this, call](const absl::StatusOr<std::string>& data) {
                    SweepLater();
                    images::Advice advice;
                    if (!data.ok() || !advice.ParseFromString(*data)) return;
                    for (const std::string& name : call.held()) {
                      if (needed_.contains(name) && !IsRecent(name) &&
                          absl::c_linear_search(advice.unused(), name)) {
                        images_.Release(name);
                        needed_.erase(name);
                      } else {
                        needed_[name] = Now();
                      }
                    }
                  });
}

}  // namespace jaco::agent
