#include "jaco/sim/cluster/world/etcd/call_tap.h"

#include "absl/strings/str_cat.h"
#include "google/protobuf/message.h"
#include "jaco/kv/proto/error.h"

namespace jaco::sim::etcd_wire {
namespace {

std::string DescribeMetadata(const server::CallMetadata& metadata) {
  return absl::StrCat("hasleader ", metadata.has_leader ? "true" : "false",
                      ", certificate '", metadata.certificate_name,
                      "', timeout ",
                      metadata.timeout.has_value()
                          ? absl::StrCat(metadata.timeout->nanoseconds(), " ns")
                          : "none",
                      ", identity '", metadata.identity, "'");
}

}  // namespace

void CallRecord::Report(const Site& site, absl::string_view invariant,
                        absl::string_view what) const {
  const std::string call = absl::StrCat(
      method->grpc_path, uses_gateway ? " through the gateway" : " over gRPC");
  site.findings.Report(invariant, absl::StrCat(call, ": ", what),
                       {{absl::StrCat("etcd port ", int{site.node}), started,
                         std::nullopt, call}});
}

// Acts as the call for the connection, and as the responder for the service.
class CallTap::TappedCall final : public server::Call,
                                  private server::Responder {
 public:
  TappedCall(CallTap& tap, std::shared_ptr<CallRecord> record)
      : tap_(tap),
        record_(std::move(record)),
        began_(tap.site_.clock.Now()),
        inner_(tap.service_->Begin(*record_->method, record_->metadata, this)) {
    record_->has_begun = true;
    if (record_->uses_gateway) ++tap_.gateway_calls_;
  }

  void Review() {
    if (!record_->is_client_gone && !IsExpired()) return;
    if (++overdue_reviews_ < kOverdueReviews) return;
    IsExpired() ? Report("etcd_deadline", "is still open after its deadline")
                : Report("etcd_call_released",
                         "is still open after its client has left");
  }

 private:
  void Report(absl::string_view invariant, absl::string_view what) const {
    record_->Report(tap_.site_, invariant, what);
  }
  bool IsExpired() const {
    const std::optional<Duration>& timeout = record_->metadata.timeout;
    return timeout.has_value() && tap_.site_.clock.Now() - began_ >= *timeout;
  }

  void OnMessage(google::protobuf::Message&& request) override {
    std::deque<std::string>& sent = record_->requests;
    if (sent.empty() || request.SerializeAsString() != sent.front()) {
      std::string what = absl::StrCat("the service received {",
                                      request.ShortDebugString().substr(0, 400),
                                      "}, but the client sent ");
      const bool has_sent =
          !sent.empty() && request.ParseFromString(sent.front());
      what += has_sent ? "{" + request.ShortDebugString().substr(0, 400) + "}"
                       : "nothing more";
      return Report("etcd_request_intact", what);
    }
    sent.pop_front();
    ++record_->deliveries;
    inner_->Receive(std::move(request));
  }
  void OnHalfClose() override {
    if (!record_->is_half_closed || !record_->requests.empty() ||
        std::exchange(record_->got_half_close, true)) {
      Report("etcd_request_intact", "was half-closed early or twice");
    }
    inner_->HalfClose();
  }
  void OnWritable() override {
    record_->awaits_resume = false;
    inner_->Resume();
  }
  void OnClose() override {
    if (record_->uses_gateway) --tap_.gateway_calls_;
    inner_->Cancel();
  }

  bool HasRoom() const override {
    if (Call::HasRoom()) return true;
    record_->awaits_resume = true;
    return false;
  }
  void Send(const google::protobuf::Message& response) override {
    record_->responses.push_back(response.SerializeAsString());
    Call::Send(response);
  }
  void End(const absl::Status& status) override {
    if (etcd::ErrorOf(status) == etcd::Error::kDeadlineExceeded &&
        !IsExpired()) {
      Report("etcd_deadline", "timed out before its deadline");
    }
    record_->status = status;
    Finish(status);
  }

  CallTap& tap_;
  const std::shared_ptr<CallRecord> record_;
  const Instant began_;
  const std::shared_ptr<server::Call> inner_;
  int overdue_reviews_ = 0;
};

std::string CallTap::Expect(std::shared_ptr<CallRecord> record) {
  std::pair key(record->method->number, record->metadata.token);
  while (expected_.contains(key)) {
    absl::StrAppend(&key.second, "~", ++last_suffix_);
  }
  expected_.emplace(key, std::move(record));
  return key.second;
}

std::shared_ptr<server::Call> CallTap::Begin(const etcd::Method& method,
                                             server::CallMetadata metadata,
                                             server::Responder* responder) {
  const auto found = expected_.extract({method.number, metadata.token});
  if (found.empty()) {
    site_.findings.Report(
        "etcd_request_intact",
        absl::StrCat("the service received a call of ", method.grpc_path,
                     " with the token '", metadata.token,
                     "', which no client made"));
    return service_->Begin(method, std::move(metadata), responder);
  }
  const server::CallMetadata& sent = found.mapped()->metadata;
  if (metadata.has_leader != sent.has_leader ||
      metadata.timeout != sent.timeout ||
      metadata.certificate_name != sent.certificate_name ||
      !metadata.identity.empty() || metadata.roles.has_value()) {
    found.mapped()->Report(
        site_, "etcd_request_intact",
        absl::StrCat("the service received ", DescribeMetadata(metadata),
                     ", but the client sent ", DescribeMetadata(sent)));
  }
  const auto call = std::make_shared<TappedCall>(*this, found.mapped());
  call->Begin(method, {}, responder, &open_, &counts_);
  return call;
}

void CallTap::Review() {
  for (server::Call* call : open_.calls) {
    static_cast<TappedCall*>(call)->Review();
  }
}

}  // namespace jaco::sim::etcd_wire
