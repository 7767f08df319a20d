#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "google/protobuf/message.h"
#include "jaco/base/check.h"
#include "jaco/kv/etcd/call.h"
#include "jaco/kv/etcd/method_table.h"
#include "jaco/kv/etcd/methods/methods.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/kv_service.h"
#include "jaco/kv/watch/watch_hub.h"

namespace jaco::server {
namespace {

using etcdserverpb::WatchRequest;
using etcdserverpb::WatchResponse;

// Formats the error of a cancelled watch as grpc-go would print it.
std::string CancelReason(const absl::Status& status) {
  const bool is_denied = status.code() == absl::StatusCode::kPermissionDenied;
  const bool is_nobody = status.code() == absl::StatusCode::kUnauthenticated;
  return absl::StrCat("rpc error: code = ",
                      is_denied   ? "PermissionDenied"
                      : is_nobody ? "Unauthenticated"
                                  : "InvalidArgument",
                      " desc = ", status.message());
}

// The watch stream of one client. It continues after the client half-closes.
class WatchCall final : public Call, private kv::WatchSink {
 public:
  explicit WatchCall(const EtcdContext& context)
      : keys_(context.keys), access_(context.access) {}

 private:
  void OnMessage(google::protobuf::Message&& message) override {
    auto& request = static_cast<WatchRequest&>(message);
    if (!stream_.has_value()) stream_ = keys_->OpenWatches(this);
    if (!request.has_create_request()) {
      return keys_->AskWatches(*stream_, std::move(request));
    }
    ++asked_;
    if (access_->IsOpenToAll()) {
      return keys_->AskWatches(*stream_, std::move(request));
    }
    // Authorize synchronously against local state, so that requests stay in
    // order.
    std::optional<absl::Status> may;
    access_->Check(
        metadata(), request.create_request(),
        [&may](const absl::Status& authorized) { may = authorized; });
    JACO_CHECK(may.has_value());
    if (may->ok()) return keys_->AskWatches(*stream_, std::move(request));
    denials_.emplace_back(asked_, *std::move(may));
    SendDenials();
  }

  // Sends the denials that are next in line, because clients match responses to
  // requests by order. A denial does not close the stream.
  void SendDenials() {
    while (!denials_.empty() && denials_.front().first == answered_ + 1) {
      Call::Send(Denial(denials_.front().second));
      denials_.pop_front();
      ++answered_;
    }
  }
  WatchResponse Denial(const absl::Status& why) const {
    WatchResponse response;
    *response.mutable_header() = keys_->header();
    response.set_watch_id(-1);
    response.set_created(true);
    response.set_canceled(true);
    response.set_cancel_reason(CancelReason(why));
    return response;
  }

  void OnWritable() override {
    if (stream_.has_value()) keys_->OnWritable(*stream_);
  }
  void OnClose() override {
    if (stream_.has_value()) keys_->CloseWatches(*stream_);
  }

  bool HasRoom() const override { return Call::HasRoom(); }
  void Send(WatchResponse response) override {
    Call::Send(response);
    if (!response.created()) return;
    ++answered_;
    SendDenials();
  }

  KvService* const keys_;
  Access* const access_;
  std::optional<kv::WatchStreamId> stream_;
  // The number of watches requested, and the number that got their first
  // response.
  uint64_t asked_ = 0;
  uint64_t answered_ = 0;
  std::deque<std::pair<uint64_t, absl::Status>> denials_;
};

}  // namespace

void AddWatchMethods(MethodTable* table) {
  table->Add("/etcdserverpb.Watch/Watch", [context = table->context()] {
    return std::make_shared<WatchCall>(context);
  });
}

}  // namespace jaco::server
