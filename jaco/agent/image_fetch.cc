#include "jaco/agent/image_fetch.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/env/draw_seed.h"

namespace jaco::agent {
namespace {

constexpr Duration kImageCallPause = Milliseconds(500);
// Enough to outlast an election.
constexpr int kImageCallFailuresMax = 20;

}  // namespace

void CallAboutImages(const RunnerContext& context, const images::Call& call,
                     NodeImages::Reply<std::string> reply) {
  jobs::AgentCall wrapped;
  wrapped.set_images(call.SerializeAsString());
  context.agent.Transfer(
      std::move(wrapped),
      [reply = std::move(reply)](absl::StatusOr<jobs::Work> work) mutable {
        if (!work.ok()) return reply(work.status());
        if (!work->result().error().empty())
          return reply(absl::UnavailableError(work->result().error()));
        reply(std::move(*work->mutable_result()->mutable_data()));
      });
}

ImageFetch::ImageFetch(const RunnerContext& context, images::Target target,
                       NodeImages::Done done)
    : context_(context),
      images_(*context.outside.images),
      target_(std::move(target)),
      done_(std::move(done)) {
  images_.Hold(target_, [this](const absl::Status& status) {
    status.ok() ? std::exchange(done_, nullptr)(status) : Download();
  });
}

// The registry comes first, because a transfer passes through the leader.
void ImageFetch::Download() {
  images_.Download(target_, [this](const absl::Status& status) {
    if (status.ok()) return OnStored();
    pull_error_ = std::string(status.message());
    if (absl::IsPermissionDenied(status)) return Fail();
    images::Request& read = *call_.mutable_read();
    read.set_step(images::Request::STEP_READ);
    read.set_nonce(env::DrawSeed(*context_.outside.entropy));
    read.mutable_target()->set_job(target_.job());
    read.mutable_target()->set_digest(target_.digest());
    Send();
  });
}

void ImageFetch::Send() {
  CallAboutImages(
      context_, call_,
      [this](const absl::StatusOr<std::string>& data) { OnReply(data); });
}

void ImageFetch::SendLater() {
  timer_ = context_.outside.loop->After(kImageCallPause, [this] { Send(); });
}

void ImageFetch::OnReply(const absl::StatusOr<std::string>& data) {
  if (!data.ok()) {
    return ++failures_ < kImageCallFailuresMax
               ? SendLater()
               : TryNextPeer(data.status().message());
  }
  failures_ = 0;
  if (images::Advice advice;
      call_.peer().empty() && advice.ParseFromString(*data)) {
    peers_.assign(advice.peers().begin(), advice.peers().end());
    return TryNextPeer("");
  }
  images::Response response;
  if (!response.ParseFromString(*data)) return TryNextPeer("invalid response");
  OnResponse(std::move(response));
}

void ImageFetch::OnResponse(images::Response response) {
  if (response.pending()) return SendLater();
  images::Chunk& chunk = *response.mutable_chunk();
  if (chunk.data().empty() && !chunk.ends_part())
    return TryNextPeer(response.is_missing() ? "" : response.error());
  images::Request& read = *call_.mutable_read();
  chunk.set_part(read.part());
  chunk.set_offset(read.offset());
  read.set_offset(chunk.ends_part() ? 0 : read.offset() + chunk.data().size());
  if (chunk.ends_part()) read.set_part(read.part() + 1);
  const bool is_last = chunk.ends_image();
  images_.Write(target_, std::move(chunk),
                [this, is_last](const absl::Status& status) {
                  if (!status.ok()) return TryNextPeer(status.message());
                  is_last ? OnStored() : Send();
                });
}

void ImageFetch::TryNextPeer(absl::string_view error) {
  if (!error.empty()) peer_error_ = std::string(error);
  if (peers_.empty()) return Fail();
  call_.set_peer(peers_.front());
  peers_.pop_front();
  call_.mutable_read()->clear_part();
  call_.mutable_read()->clear_offset();
  failures_ = 0;
  Send();
}

void ImageFetch::OnStored() {
  images_.Hold(target_, std::exchange(done_, nullptr));
}

void ImageFetch::Fail() {
  std::string text = pull_error_;
  if (!peer_error_.empty()) {
    text = absl::StrCat("cannot copy the image from another node (",
                        peer_error_, ") or pull it: ", text);
  } else if (call_.has_read()) {
    text = "no other node has the image, and the pull failed: " + text;
  }
  std::exchange(done_, nullptr)(absl::UnavailableError(text));
}

}  // namespace jaco::agent
