// Gets one image onto the node: from its own store, or else from the registry,
// or else from another node.

#ifndef JACO_AGENT_IMAGE_FETCH_H_
#define JACO_AGENT_IMAGE_FETCH_H_

#include <deque>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/env/node_images.h"
#include "jaco/agent/runner/runner_context.h"

namespace jaco::agent {

// Sends `call` to the leader, and replies with the `data` of its result.
void CallAboutImages(const RunnerContext& context, const images::Call& call,
                     NodeImages::Reply<std::string> reply);

// Must be used on the event loop thread. Destroy it only once it has finished,
// or when the agent shuts down.
class ImageFetch {
 public:
  // `context` must outlive this object. `done` is called once, from the event
  // loop, and may destroy this object.
  ImageFetch(const RunnerContext& context, images::Target target,
             NodeImages::Done done);
  ~ImageFetch() { context_.outside.loop->Cancel(timer_); }
  ImageFetch(const ImageFetch&) = delete;
  ImageFetch& operator=(const ImageFetch&) = delete;

 private:
  void Download();
  void Send();
  void OnReply(const absl::StatusOr<std::string>& data);
  void OnResponse(images::Response response);
  void SendLater();
  void TryNextPeer(absl::string_view error);
  void OnStored();
  void Fail();

  const RunnerContext& context_;
  NodeImages& images_;
  const images::Target target_;
  NodeImages::Done done_;
  images::Call call_;  // The next call. It has no login.
  std::deque<std::string> peers_;
  std::string pull_error_, peer_error_;
  int failures_ = 0;  // Consecutive failures of `call_`.
  env::TimerId timer_ = 0;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_IMAGE_FETCH_H_
