#include "jaco/app/record/recorded_network.h"

#include <cstdint>
#include <utility>

#include "jaco/base/crc32c.h"
#include "jaco/server/replica/forward_codec.h"

namespace jaco::record {
namespace {

// Returns a callback for the outside that calls `reply` through the input log.
template <typename Answer>
auto Through(InputLog* input_log, absl::AnyInvocable<void(Answer)> reply) {
  const uint64_t number = input_log->Expect(
      [reply = std::move(reply)](Unpacker& arguments) mutable {
        reply(arguments.Take<Answer>());
      });
  return [input_log, number](const Answer& answer) {
    input_log->Enter(Input::kReply, number, answer);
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

RecordedNetwork::RecordedNetwork(InputLog* input_log, env::Network* real)
    : input_log_(input_log), real_(real) {
  input_log->On(Input::kPeer, [this](Unpacker& arguments) { Hear(arguments); });
  input_log->On(Input::kFrame, [this](Unpacker& arguments) {
    const auto from = arguments.Take<env::PeerId>();
    const auto frame = arguments.Take<absl::string_view>();
    if (input_log_->replays())
      input_log_->observer()->OnFrame(/*sent=*/false, from, frame);
    if (receiver_ != nullptr) receiver_->OnFrame(from, frame);
  });
}

// Forwarding frames are not checksummed, because responses may contain file
// sizes, which RocksDB does not reproduce exactly.
void RecordedNetwork::Send(const env::PeerAddress& to, env::FramePtr frame) {
  input_log_->Check(to.id +
                    (server::IsForwardFrame(*frame) ? 0 : Crc32c(*frame)));
  if (input_log_->replays())
    input_log_->observer()->OnFrame(/*sent=*/true, to.id, *frame);
  input_log_->CallOut([&] { real_->Send(to, std::move(frame)); });
}

void RecordedNetwork::Bind(env::FrameReceiver* receiver) {
  receiver_ = receiver;
  input_log_->CallOut(
      [&] { real_->Bind(receiver == nullptr ? nullptr : this); });
}

void RecordedNetwork::Probe(const env::PeerAddress& at,
                            absl::AnyInvocable<void(bool)> done) {
  auto reply = Through(input_log_, std::move(done));
  input_log_->CallOut([&] { real_->Probe(at, reply); });
}

bool RecordedNetwork::AcceptsFramesFrom(env::PeerId from) {
  Tell(Notification::kAccepts, {from});
  return accepts_;
}

absl::Status RecordedNetwork::CheckStart(const env::PeerStart& from) {
  Tell(Notification::kStart, from);
  return start_;
}

void RecordedNetwork::Hear(Unpacker& arguments) {
  const auto notification = arguments.Take<Notification>();
  const auto peer = arguments.Take<env::PeerStart>();
  if (receiver_ == nullptr) return;
  switch (notification) {
    case Notification::kAccepts:
      accepts_ = receiver_->AcceptsFramesFrom(peer.id);
      return;
    case Notification::kStart:
      start_ = receiver_->CheckStart(peer);
      return;
    case Notification::kStartEnded:
      return receiver_->OnStartEnded(peer);
    case Notification::kRefused:
      return receiver_->OnRefused(peer.id, arguments.Take<absl::string_view>());
    case Notification::kStranger:
      return receiver_->OnUntrustedPeer(peer.id);
    case Notification::kDown:
      if (input_log_->replays())
        input_log_->observer()->OnNote("the connection of " + NameOf(peer.id) +
                                       " has ended");
      return receiver_->OnPeerDown(peer.id);
  }
}

void RecordedPeers::Admit(const std::string& peer,
                          const std::string& authority_fingerprint,
                          const std::string& join_token,
                          server::AdmitRequest request,
                          server::Reply<server::AdmitResponse> reply) {
  auto recorded = Through(input_log_, std::move(reply));
  input_log_->CallOut([&] {
    join_->Admit(peer, authority_fingerprint, join_token, std::move(request),
                 recorded);
  });
}

void RecordedPeers::Converse(
    const std::string& peer,
    std::shared_ptr<server::PasswordConversation> conversation,
    absl::AnyInvocable<void(absl::Status)> done) {
  const auto noted = std::make_shared<NotedConversation>(
      owner_.lock(), std::move(conversation));
  const uint64_t number = input_log_->Expect(
      [this, noted, done = std::move(done)](Unpacker& arguments) mutable {
        auto steps = arguments.Take<std::vector<NotedConversation::Step>>();
        if (input_log_->replays()) noted->Replay(std::move(steps));
        done(arguments.Take<absl::Status>());
      });
  input_log_->CallOut([&] {
    join_->Converse(
        peer, noted, [this, noted, number](const absl::Status& status) {
          input_log_->Enter(Input::kReply, number, noted->steps(), status);
        });
  });
}

void RecordedPeers::Hello(const std::string& address,
                          server::HelloRequest request,
                          server::Reply<server::HelloResponse> reply) {
  auto recorded = Through(input_log_, std::move(reply));
  input_log_->CallOut(
      [&] { bootstrap_->Hello(address, std::move(request), recorded); });
}

void RecordedPeers::LookUp(const std::string& address,
                           server::Reply<std::vector<std::string>> reply) {
  auto recorded = Through(input_log_, std::move(reply));
  input_log_->CallOut([&] { bootstrap_->LookUp(address, recorded); });
}

void RecordedPeers::Call(const server::RegionAddress& to,
                         const std::string& name, std::string payload,
                         Duration timeout, server::Reply<std::string> reply) {
  auto recorded = Through(input_log_, std::move(reply));
  input_log_->CallOut(
      [&] { regions_->Call(to, name, std::move(payload), timeout, recorded); });
}

}  // namespace jaco::record
