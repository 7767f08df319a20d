#include "jaco/sim/cluster/kv/key_caller.h"

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/sim/cluster/kv/history/key_text.h"

namespace jaco::sim {

using google::protobuf::Message;

KeyCaller::KeyCaller(World& world, uint32_t number)
    : world_(world), number_(number), owner_(world.queue().NewOwner()) {}

std::string KeyCaller::track() const {
  return absl::StrCat("key client ", number_);
}

void KeyCaller::Rest(Duration pause, env::Task task) {
  Sleep(prng_.Tail(pause), std::move(task));
}

void KeyCaller::Sleep(Duration pause, env::Task task) {
  world_.queue().Schedule(world_.now() + pause, owner_,
                          {EventKind::kClient, kWorld, kWorld, number_},
                          std::move(task));
}

void KeyCaller::Await(OperationQueue& agenda, uint32_t client,
                      absl::AnyInvocable<void(const Operation&)> begin) {
  const Operation* next = agenda.Next(client, world_.now());
  if (next == nullptr) return;
  Sleep(next->at - world_.now(),
        [this, next, begin = std::move(begin)]() mutable {
          SetPrng(Prng(next->draw));
          begin(*next);
        });
}

// The call is scheduled as an event of the server, so that a paused server does
// not receive it.
void KeyCaller::Call(std::string method, std::unique_ptr<Message> request,
                     Duration timeout, Done done) {
  JACO_CHECK(!busy());
  done_ = std::move(done);
  if (world_.trace().watched()) {
    world_.trace().ShowOn(track(), EventKind::kInvoke, server_,
                          RequestText(method, *request));
  }
  const uint32_t attempt = ++attempts_;
  world_.queue().Schedule(
      world_.now(), owner_, {EventKind::kClient, server_, kWorld, number_},
      [this, attempt, method = std::move(method),
       request = std::shared_ptr<Message>(std::move(request))] {
        Make(attempt, method, std::move(*request));
      });
  timeout_ = world_.queue().Schedule(
      world_.now() + timeout, owner_,
      {EventKind::kClient, kWorld, kWorld, number_}, [this] {
        End(nullptr, absl::DeadlineExceededError("the client has given up"));
      });
}

void KeyCaller::Make(uint32_t attempt, const std::string& method,
                     Message&& request) {
  if (!busy() || attempts_ != attempt) return;
  EtcdPort* port = world_.node(server_).etcd();
  if (port == nullptr) {
    return End(nullptr, absl::UnavailableError("nobody listens"));
  }
  world_.trace().NoteAs(
      {EventKind::kCall, server_, kWorld, number_}, method,
      world_.trace().watched()
          ? absl::StrCat(method, " ", request.ShortDebugString())
          : "");
  call_ = std::make_unique<EtcdCall>(
      port, method,
      [this](const Message& message) { End(&message, absl::OkStatus()); },
      [this](const absl::Status& status) { End(nullptr, status); },
      server::CallMetadata{.has_leader = attempt % 3 == 0});
  call_->SendLast(std::move(request));
}

void KeyCaller::End(const Message* message, const absl::Status& status) {
  world_.queue().Cancel(timeout_);
  if (world_.trace().watched()) {
    world_.trace().ShowOn(
        track(), EventKind::kReturn, server_,
        message == nullptr
            ? absl::StrCat(
                  absl::IsDeadlineExceeded(status) ? "no response: " : "error ",
                  status.message())
            : absl::StrCat("ok ", MessageText(*message)));
  }
  call_ = nullptr;
  world_.trace().Note({EventKind::kReply, server_, kWorld, number_},
                      message == nullptr ? status.message() : "ok");
  if (message == nullptr) {
    server_ = static_cast<NodeNumber>(prng_.Between(1, world_.servers()));
  }
  Done done = std::exchange(done_, nullptr);
  done(message, status);
}

}  // namespace jaco::sim
