#include "jaco/app/record/recorded_calls.h"

#include <utility>

#include "jaco/kv/proto/methods.h"

namespace jaco::record {

// The proxy call that the transport sees.
class RecordedCalls::Outer final : public server::Call {
 public:
  Outer(RecordedCalls* calls, uint64_t number)
      : calls_(calls), number_(number) {}

  using Call::HasRoom;

 private:
  void OnMessage(google::protobuf::Message&& request) override {
    calls_->input_log_->Enter(Input::kEtcd, Step::kMessage, number_, request);
  }
  void OnHalfClose() override {
    calls_->input_log_->Enter(Input::kEtcd, Step::kHalfClose, number_);
  }
  void OnWritable() override {
    calls_->input_log_->Enter(Input::kEtcd, Step::kRoom, number_);
  }
  void OnClose() override {
    if (calls_->calls_.contains(number_))
      calls_->input_log_->Enter(Input::kEtcd, Step::kCancel, number_);
  }

  RecordedCalls* const calls_;
  const uint64_t number_;
};

// The proxy responder that the service sees.
class RecordedCalls::Inner final : public server::Responder,
                                   public std::enable_shared_from_this<Inner> {
 public:
  Inner(RecordedCalls* calls, uint64_t number, const etcd::Method& method)
      : calls_(calls),
        number_(number),
        method_(method),
        outer_(calls->beginning_) {}

  void Begin(server::CallMetadata metadata) {
    if (Observer* observer = calls_->input_log_->observer())
      observer->OnNote(method_.grpc_path);
    call_ = calls_->service_->Begin(method_, std::move(metadata), this);
  }
  void Receive(const std::string& bytes) {
    const auto request = etcd::NewMessage(method_.descriptor->input_type());
    if (request->ParseFromString(bytes)) call_->Receive(std::move(*request));
  }
  server::Call& call() { return *call_; }

 private:
  bool HasRoom() const override {
    return calls_->input_log_->Ask<bool>([this] {
      const auto outer = outer_.lock();
      return outer != nullptr && outer->HasRoom();
    });
  }
  void Send(const google::protobuf::Message& message) override {
    calls_->input_log_->Check(number_);
    calls_->input_log_->CallOut([&] {
      if (const auto outer = outer_.lock()) outer->Send(message);
    });
  }
  void End(const absl::Status& status) override {
    const auto self = shared_from_this();
    calls_->calls_.erase(number_);
    calls_->input_log_->Check(static_cast<uint64_t>(status.code()));
    calls_->input_log_->CallOut([&] {
      if (const auto outer = outer_.lock()) outer->End(status);
    });
  }

  RecordedCalls* const calls_;
  const uint64_t number_;
  const etcd::Method& method_;
  const std::weak_ptr<Outer> outer_;
  std::shared_ptr<server::Call> call_;
};

RecordedCalls::RecordedCalls(InputLog* input_log, server::CallSource* service,
                             const env::Clock* clock)
    : input_log_(input_log), service_(service), open_{.clock = clock} {
  input_log->On(Input::kEtcd, [this](Unpacker& arguments) { Hear(arguments); });
}

RecordedCalls::~RecordedCalls() {
  while (!calls_.empty())
    calls_.extract(calls_.begin()).mapped()->call().Cancel();
}

std::shared_ptr<server::Call> RecordedCalls::Begin(
    const etcd::Method& method, server::CallMetadata metadata,
    server::Responder* responder) {
  const auto outer = std::make_shared<Outer>(this, ++numbers_);
  outer->Begin(method, {}, responder, &open_, &counts_);
  beginning_ = outer;
  input_log_->Enter(Input::kEtcd, Step::kBegin, numbers_, method.number,
                    metadata);
  return outer;
}

void RecordedCalls::Hear(Unpacker& arguments) {
  const auto step = arguments.Take<Step>();
  const auto number = arguments.Take<uint64_t>();
  if (step == Step::kBegin) {
    const etcd::Method& method = etcd::Methods().at(arguments.Take<int>());
    (calls_[number] = std::make_shared<Inner>(this, number, method))
        ->Begin(arguments.Take<server::CallMetadata>());
    return;
  }
  const auto it = calls_.find(number);
  if (it == calls_.end()) return;
  const std::shared_ptr<Inner> inner = it->second;
  if (step == Step::kMessage)
    return inner->Receive(arguments.Take<std::string>());
  if (step == Step::kHalfClose) return inner->call().HalfClose();
  if (step == Step::kRoom) return inner->call().Resume();
  calls_.erase(it);
  inner->call().Cancel();
}

class RecordedStreams::Outer final : public net::BodyStream {
 public:
  Outer(RecordedStreams* streams, uint64_t number)
      : streams_(streams), number_(number) {}
  ~Outer() override {
    streams_->input_log_->Enter(Input::kStream, Step::kEnd, number_);
  }

  std::optional<std::string> Next(Ready ready) override {
    streams_->ready_ = std::move(ready);
    streams_->input_log_->Enter(Input::kStream, Step::kNext, number_);
    return std::move(streams_->piece_);
  }
  std::string Heartbeat() override {
    streams_->input_log_->Enter(Input::kStream, Step::kHeartbeat, number_);
    return streams_->piece_.value_or("");
  }
  bool Receive(absl::string_view message, Ready ready) override {
    streams_->ready_ = std::move(ready);
    streams_->input_log_->Enter(Input::kStream, Step::kReceive, number_,
                                message);
    return streams_->takes_more_;
  }
  bool IsBroken() const override {
    return streams_->streams_.at(number_)->IsBroken();
  }
  std::string Failure() override {
    streams_->input_log_->Enter(Input::kStream, Step::kFailure, number_);
    return streams_->piece_.value_or("");
  }

 private:
  RecordedStreams* const streams_;
  const uint64_t number_;
};

RecordedStreams::RecordedStreams(InputLog* input_log) : input_log_(input_log) {
  input_log->On(Input::kStream,
                [this](Unpacker& arguments) { Hear(arguments); });
}

std::unique_ptr<net::BodyStream> RecordedStreams::Wrap(
    std::unique_ptr<net::BodyStream> stream) {
  streams_[++numbers_] = std::move(stream);
  return input_log_->replays() ? nullptr
                               : std::make_unique<Outer>(this, numbers_);
}

void RecordedStreams::Hear(Unpacker& arguments) {
  const auto step = arguments.Take<Step>();
  const auto it = streams_.find(arguments.Take<uint64_t>());
  if (it == streams_.end())
    return input_log_->Diverge("the server has not opened this stream");
  auto outward = [input_log = input_log_,
                  ready = std::exchange(ready_, nullptr)]() mutable {
    input_log->CallOut([&ready] { ready(); });
  };
  if (step == Step::kEnd) {
    streams_.erase(it);
  } else if (step == Step::kHeartbeat) {
    piece_ = it->second->Heartbeat();
  } else if (step == Step::kFailure) {
    piece_ = it->second->Failure();
  } else if (step == Step::kReceive) {
    takes_more_ = it->second->Receive(arguments.Take<absl::string_view>(),
                                      std::move(outward));
  } else {
    piece_ = it->second->Next(std::move(outward));
  }
}

}  // namespace jaco::record
