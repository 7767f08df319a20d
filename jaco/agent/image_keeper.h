// Fetches the images that jobs name by digest, and keeps each of them for as
// long as a stored version of its job names it.

#ifndef JACO_AGENT_IMAGE_KEEPER_H_
#define JACO_AGENT_IMAGE_KEEPER_H_

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "jaco/agent/image_fetch.h"

namespace jaco::agent {

// Must be used on the event loop thread.
class ImageKeeper {
 public:
  // `context` must have NodeImages, and must outlive this object.
  explicit ImageKeeper(const RunnerContext& context);
  ~ImageKeeper() { context_.outside.loop->Cancel(timer_); }
  ImageKeeper(const ImageKeeper&) = delete;
  ImageKeeper& operator=(const ImageKeeper&) = delete;

  // Calls `done` from the event loop once the node has the target's digest, or
  // has failed to get it. Concurrent calls for one image share their work.
  void Fetch(const images::Target& target, NodeImages::Done done);

  // Handles a serialized images::Request. May call `reply` before it returns.
  void Serve(const std::string& bytes,
             absl::AnyInvocable<void(const images::Response&)> reply);

 private:
  struct SharedFetch {
    std::optional<ImageFetch> fetch;
    std::vector<NodeImages::Done> waiters;
  };
  struct SlowRequest {
    images::Response response;
    Instant asked;
  };

  Instant Now() const { return context_.outside.clock->Now(); }
  void Run(const images::Request& request,
           absl::AnyInvocable<void(const images::Response&)> reply);
  bool IsRecent(const std::string& pinned_name) const;
  void SweepLater();
  void ReleaseUnused(const std::vector<std::string>& held);

  const RunnerContext& context_;
  NodeImages& images_;
  std::map<std::string, SharedFetch> fetches_;   // By pinned name.
  std::map<std::string, SlowRequest> requests_;  // By serialized request.
  // When each held image was last known to be needed.
  std::map<std::string, Instant> needed_;
  env::TimerId timer_ = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_IMAGE_KEEPER_H_
