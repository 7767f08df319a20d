#include "jaco/kv/etcd/wire/backend_bridge.h"

#include <cstddef>
#include <list>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/kv/etcd/pages.h"
#include "jaco/kv/proto/methods.h"

namespace jaco::net {

using google::protobuf::Message;

void BackendBridge::Mailbox::Add(env::Task task) {
  tasks_.push_back(std::move(task));
  if (tasks_.size() > 1) return;
  from_->Post([this] {
    to_->Post([tasks = std::exchange(tasks_, {})]() mutable {
      for (env::Task& one : tasks) std::exchange(one, nullptr)();
    });
  });
}

// The connection uses it as a call, and the service as a responder.
class BackendBridge::BridgedCall final : public server::Call,
                                         private server::Responder {
 public:
  explicit BridgedCall(BackendBridge& bridge) : bridge_(bridge) {}

  void Start(server::CallMetadata metadata) {
    bridge_.to_server_.Add(
        [self = Self(), metadata = std::move(metadata)]() mutable {
          auto& served = self->bridge_.served_;
          self->place_ = served.insert(served.end(), self);
          self->served_ = self->bridge_.backend_.service->Begin(
              self->method(), std::move(metadata), self.get());
        });
  }

  // Runs on the server's loop.
  void CancelServed() {
    if (served_ == nullptr) return;
    std::exchange(served_, nullptr)->Cancel();
    bridge_.served_.erase(place_);
  }

 private:
  std::shared_ptr<BridgedCall> Self() {
    return std::static_pointer_cast<BridgedCall>(shared_from_this());
  }

  // ---- The clients' loop.

  void OnMessage(Message&& request) override {
    std::unique_ptr<Message> moved(request.New());
    request.GetReflection()->Swap(&request, moved.get());
    bridge_.to_server_.Add([self = Self(), moved = std::move(moved),
                            serializes = Call::AcceptsSerialized()] {
      self->serializes_ = serializes;
      if (self->served_ != nullptr) self->served_->Receive(std::move(*moved));
    });
  }
  void OnHalfClose() override {
    bridge_.to_server_.Add([self = Self()] {
      if (self->served_ != nullptr) self->served_->HalfClose();
    });
  }
  void OnWritable() override {
    if (!owes_confirmation_ || !Call::HasRoom()) return;
    owes_confirmation_ = false;
    bridge_.to_server_.Add([self = Self()] { self->OnConfirmed(); });
  }
  void OnClose() override {
    if (!has_ended_)
      bridge_.to_server_.Add([self = Self()] { self->CancelServed(); });
  }

  // ---- The server's loop.

  bool HasRoom() const override {
    is_paused_ = unconfirmed_bytes_ >= kStreamWindowBytes;
    return !is_paused_;
  }
  bool AcceptsSerialized() const override { return serializes_; }
  void Send(const Message& message) override {
    if (serializes_) return SendSerialized(message.SerializeAsString());
    std::unique_ptr<Message> copy(message.New());
    copy->CopyFrom(message);
    bridge_.to_clients_.Add(
        [self = Self(), copy = std::move(copy)] { self->Call::Send(*copy); });
    Count(message.ByteSizeLong());
  }
  void SendSerialized(std::string&& message) override {
    const size_t bytes = message.size();
    bridge_.to_clients_.Add(
        [self = Self(), message = std::move(message)]() mutable {
          if (self->IsOpen()) self->Call::SendSerialized(std::move(message));
        });
    Count(bytes);
  }
  void End(const absl::Status& status) override {
    bridge_.to_clients_.Add([self = Self(), status] {
      self->has_ended_ = true;
      self->Finish(status);
    });
    served_ = nullptr;
    bridge_.served_.erase(place_);
  }

  void Count(size_t bytes) {
    bridge_.CountInTransit(bytes);
    unconfirmed_bytes_ += bytes;
    RequestConfirmation();
  }
  // The connection confirms the responses once it has room for more.
  void RequestConfirmation() {
    if (requested_bytes_ != 0 || unconfirmed_bytes_ < kConfirmedBytes) return;
    requested_bytes_ = unconfirmed_bytes_;
    bridge_.to_clients_.Add([self = Self()] {
      self->owes_confirmation_ = true;
      self->OnWritable();
    });
  }
  void OnConfirmed() {
    if (served_ == nullptr) return;
    unconfirmed_bytes_ -= std::exchange(requested_bytes_, 0);
    RequestConfirmation();
    if (is_paused_ && HasRoom()) served_->Resume();
  }

  BackendBridge& bridge_;

  // Used on the clients' loop.
  bool has_ended_ = false;
  bool owes_confirmation_ = false;

  // Used on the server's loop.
  std::shared_ptr<server::Call> served_;  // Null unless that call is open.
  std::list<std::shared_ptr<BridgedCall>>::iterator place_;
  size_t unconfirmed_bytes_ = 0;
  size_t requested_bytes_ = 0;  // The part whose confirmation is awaited.
  bool serializes_ = false;
  mutable bool is_paused_ = false;
};

BackendBridge::BackendBridge(EtcdBackend backend, Loops loops,
                             const env::Clock* clock)
    : backend_(std::move(backend)), loops_(loops), open_{.clock = clock} {}

BackendBridge::~BackendBridge() {
  while (!served_.empty()) std::shared_ptr(served_.front())->CancelServed();
}

EtcdBackend BackendBridge::ClientBackend() {
  using Work = EtcdBackend::Work;
  EtcdBackend backend = backend_;
  backend.service = this;
  backend.page = [this](absl::string_view path, server::HealthRequest request,
                        server::PageDone done) {
    to_server_.Add([this, path = std::string(path),
                    request = std::move(request),
                    done = std::move(done)]() mutable {
      backend_.page(
          path, request,
          [this, done = std::move(done)](server::EtcdPage page) mutable {
            to_clients_.Add(
                [done = std::move(done), page = std::move(page)]() mutable {
                  done(std::move(page));
                });
          });
    });
  };
  backend.compute = [this](Work job, Work done) {
    to_server_.Add(
        [this, job = std::move(job), done = std::move(done)]() mutable {
          backend_.compute(std::move(job),
                           [this, done = std::move(done)]() mutable {
                             to_clients_.Add(std::move(done));
                           });
        });
  };
  backend.report_unsent = [this](size_t bytes) {
    to_server_.Add([this, bytes] {
      connection_bytes_ = bytes;
      ReportUnsent();
    });
  };
  return backend;
}

std::shared_ptr<server::Call> BackendBridge::Begin(
    const etcd::Method& method, server::CallMetadata metadata,
    server::Responder* responder) {
  const auto call = std::make_shared<BridgedCall>(*this);
  call->Begin(method, {}, responder, &open_, &counts_);
  call->Start(std::move(metadata));
  return call;
}

void BackendBridge::CountInTransit(size_t bytes) {
  uncounted_bytes_ += bytes;
  if (uncounted_bytes_ < kConfirmedBytes) return;
  const size_t counted = std::exchange(uncounted_bytes_, 0);
  transit_bytes_ += counted;
  // The service is in the middle of a call.
  loops_.server->Post([this] { ReportUnsent(); });
  to_clients_.Add([this, counted] {
    // A connection reports its responses in a task that it has posted by now.
    loops_.clients->Post([this, counted] {
      to_server_.Add([this, counted] {
        transit_bytes_ -= counted;
        ReportUnsent();
      });
    });
  });
}

void BackendBridge::ReportUnsent() {
  if (backend_.report_unsent != nullptr)
    backend_.report_unsent(connection_bytes_ + transit_bytes_);
}

}  // namespace jaco::net
