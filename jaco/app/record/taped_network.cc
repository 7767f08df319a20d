#include "jaco/app/record/taped_network.h"

#include <cstdint>
#include <utility>

#include "jaco/base/crc32c.h"
#include "jaco/server/replica/forward_codec.h"

namespace jaco::record {
namespace {

// Returns a callback for the outside that calls `reply` through the tape.
template <typename Answer>
auto Through(InputLog* tape, absl::AnyInvocable<void(Answer)> reply) {
  const uint64_t number =
      tape->Expect([reply = std::move(reply)](Unpacker& arguments) mutable {
        reply(arguments.Take<Answer>());
      });
  return [tape, number](const Answer& answer) {
    tape->Enter(Input::kReply, number, answer);
  };
}

// Records the peer's messages, on any thread, so that a replay can repeat them.
class NotedConversation final : public server::PasswordConversation {
 public:
  struct Step {
    std::string said;
    std::vector<std::string> answers;
  };

  NotedConversation(std::shared_ptr<void> owner,
                    std::shared_ptr<server::PasswordConversation> real)
      : owner_(std::move(owner)), real_(std::move(real)) {}

  std::string Begin(absl::string_view binding) override {
    const OffThreadResults side(Note(0, binding));
    return real_->Begin(binding);
  }
  absl::StatusOr<std::string> Answer(absl::string_view body) override {
    const OffThreadResults side(Note(1, body));
    return real_->Answer(body);
  }
  absl::Status Finish(absl::string_view body) override {
    const OffThreadResults side(Note(2, body));
    return real_->Finish(body);
  }

  const std::vector<Step>& steps() const { return steps_; }
  void Replay(std::vector<Step> steps) {
    for (size_t i = 0; i < steps.size(); ++i) {
      const OffThreadResults side(&steps[i].answers);
      if (i == 0) real_->Begin(steps[i].said);
      if (i == 1) real_->Answer(steps[i].said).IgnoreError();
      if (i == 2) real_->Finish(steps[i].said).IgnoreError();
    }
  }

 private:
  // If the conversation restarts, the steps from `step` on are discarded.
  std::vector<std::string>* Note(size_t step, absl::string_view said) {
    steps_.resize(step);
    return &steps_.emplace_back(Step{std::string(said)}).answers;
  }

  const std::shared_ptr<void> owner_;
  const std::shared_ptr<server::PasswordConversation> real_;
  std::vector<Step> steps_;
};

}  // namespace

TapedNetwork::TapedNetwork(InputLog* tape, env::Network* real)
    : tape_(tape), real_(real) {
  tape->On(Input::kPeer, [this](Unpacker& arguments) { Hear(arguments); });
  tape->On(Input::kFrame, [this](Unpacker& arguments) {
    const auto from = arguments.Take<env::PeerId>();
    const auto frame = arguments.Take<absl::string_view>();
    if (tape_->replays())
      tape_->observer()->OnFrame(/*sent=*/false, from, frame);
    if (receiver_ != nullptr) receiver_->OnFrame(from, frame);
  });
}

// Forwarding frames are not checksummed, because responses may contain file
// sizes, which RocksDB does not reproduce exactly.
void TapedNetwork::Send(const env::PeerAddress& to, env::FramePtr frame) {
  tape_->Check(to.id + (server::IsForwardFrame(*frame) ? 0 : Crc32c(*frame)));
  if (tape_->replays())
    tape_->observer()->OnFrame(/*sent=*/true, to.id, *frame);
  tape_->CallOut([&] { real_->Send(to, std::move(frame)); });
}

void TapedNetwork::Bind(env::FrameReceiver* receiver) {
  receiver_ = receiver;
  tape_->CallOut([&] { real_->Bind(receiver == nullptr ? nullptr : this); });
}

void TapedNetwork::Probe(const env::PeerAddress& at,
                         absl::AnyInvocable<void(bool)> done) {
  auto reply = Through(tape_, std::move(done));
  tape_->CallOut([&] { real_->Probe(at, reply); });
}

bool TapedNetwork::AcceptsFramesFrom(env::PeerId from) {
  Tell(News::kAccepts, {from});
  return accepts_;
}

absl::Status TapedNetwork::CheckStart(const env::PeerStart& from) {
  Tell(News::kStart, from);
  return start_;
}

void TapedNetwork::Hear(Unpacker& arguments) {
  const auto news = arguments.Take<News>();
  const auto peer = arguments.Take<env::PeerStart>();
  if (receiver_ == nullptr) return;
  switch (news) {
    case News::kAccepts:
      accepts_ = receiver_->AcceptsFramesFrom(peer.id);
      return;
    case News::kStart:
      start_ = receiver_->CheckStart(peer);
      return;
    case News::kStartEnded:
      return receiver_->OnStartEnded(peer);
    case News::kRefused:
      return receiver_->OnRefused(peer.id, arguments.Take<absl::string_view>());
    case News::kStranger:
      return receiver_->OnStranger(peer.id);
    case News::kDown:
      if (tape_->replays())
        tape_->observer()->OnNote("the connection of " + NameOf(peer.id) +
                                  " has ended");
      return receiver_->OnPeerDown(peer.id);
  }
}

void TapedPeers::Admit(const std::string& peer,
                       const std::string& authority_fingerprint,
                       const std::string& join_token,
                       server::AdmitRequest request,
                       server::Reply<server::AdmitResponse> reply) {
  auto taped = Through(tape_, std::move(reply));
  tape_->CallOut([&] {
    join_->Admit(peer, authority_fingerprint, join_token, std::move(request),
                 taped);
  });
}

void TapedPeers::Converse(
    const std::string& peer,
    std::shared_ptr<server::PasswordConversation> conversation,
    absl::AnyInvocable<void(absl::Status)> done) {
  const auto noted = std::make_shared<NotedConversation>(
      owner_.lock(), std::move(conversation));
  const uint64_t number = tape_->Expect(
      [this, noted, done = std::move(done)](Unpacker& arguments) mutable {
        auto steps = arguments.Take<std::vector<NotedConversation::Step>>();
        if (tape_->replays()) noted->Replay(std::move(steps));
        done(arguments.Take<absl::Status>());
      });
  tape_->CallOut([&] {
    join_->Converse(
        peer, noted, [this, noted, number](const absl::Status& status) {
          tape_->Enter(Input::kReply, number, noted->steps(), status);
        });
  });
}

void TapedPeers::Hello(const std::string& address, server::HelloRequest request,
                       server::Reply<server::HelloResponse> reply) {
  auto taped = Through(tape_, std::move(reply));
  tape_->CallOut(
      [&] { bootstrap_->Hello(address, std::move(request), taped); });
}

void TapedPeers::LookUp(const std::string& address,
                        server::Reply<std::vector<std::string>> reply) {
  auto taped = Through(tape_, std::move(reply));
  tape_->CallOut([&] { bootstrap_->LookUp(address, taped); });
}

}  // namespace jaco::record
