#include "jaco/regions/link/remote_call.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/net/http1/region_gateway.h"
#include "jaco/regions/link/outgoing_link.h"

namespace jaco::regions {
namespace {

// A larger request is not kept in memory after it was sent.
constexpr size_t kResentBytesMax = size_t{64} << 10;

void RunIfSet(env::Task& task) {
  if (task != nullptr) std::exchange(task, nullptr)();
}

bool FitsInHeader(const std::string& text) {
  return std::ranges::none_of(text,
                              [](char c) { return absl::ascii_iscntrl(c); });
}

// Returns true if `response` can be passed on without breaking the client's
// connection.
bool IsValidResponse(const LinkResponse& response) {
  const int status = response.status();
  const bool has_valid_status =
      (status >= 200 && status < 600) ||
      status ==
          (response.streams() ? net::kSwitchingProtocols : net::kContinue);
  return has_valid_status && FitsInHeader(response.content_type()) &&
         FitsInHeader(response.digest()) && FitsInHeader(response.allow()) &&
         std::all_of(response.headers().begin(), response.headers().end(),
                     [](const LinkResponse::Header& header) {
                       return FitsInHeader(header.name()) &&
                              FitsInHeader(header.value());
                     });
}

}  // namespace

class RemoteCall::Stream final : public net::BodyStream {
 public:
  explicit Stream(std::shared_ptr<RemoteCall> call) : call_(std::move(call)) {}

  std::optional<std::string> Next(Ready ready) override {
    return call_->Next(std::move(ready));
  }
  bool IsBroken() const override { return HasEnded() && call_->end_->broken(); }
  bool Receive(absl::string_view message, Ready ready) override {
    return call_->Receive(message, std::move(ready));
  }
  std::string Failure() override {
    const bool is_due = HasEnded() || (call_->end_ && call_->end_->broken());
    return is_due ? call_->end_->failure() : "";
  }

 private:
  bool HasEnded() const { return call_->end_ && call_->pieces_.empty(); }

  const std::shared_ptr<RemoteCall> call_;
};

RemoteCall::RemoteCall(std::string region, LinkRequest request,
                       env::Task authenticated,
                       server::Reply<net::HttpResponse> reply)
    : region_(std::move(region)),
      request_(std::move(request)),
      authenticated_(std::move(authenticated)),
      reply_(std::move(reply)) {}

RemoteCall::~RemoteCall() {
  if (const auto link = link_.lock()) link->Cancel(id_);
}

void RemoteCall::Start(const std::shared_ptr<OutgoingLink>& link, uint64_t id) {
  link_ = link;
  id_ = id;
  LinkFrame frame;
  frame.mutable_request()->Swap(&request_);
  Send(frame);
  if (frame.request().body().size() > kResentBytesMax) resend_ = nullptr;
  if (resend_ != nullptr) frame.mutable_request()->Swap(&request_);
}

void RemoteCall::Send(LinkFrame& frame) {
  frame.set_id(id_);
  if (const auto link = link_.lock()) link->Send(frame);
}

void RemoteCall::Fail(const absl::Status& status) {
  if (reply_ != nullptr) return std::exchange(reply_, nullptr)(status);
  if (end_) return;
  end_.emplace().set_broken(true);
  end_->set_failure(std::string(status.message()));
  RunIfSet(readable_);
}

void RemoteCall::OnLinkLost(const absl::Status& why) {
  Fail(MakeError(
      ErrorCode::kTimeout,
      absl::StrCat("lost the connection to region ", region_, ": ",
                   why.message(), reply_ ? server::kMayTakeEffect : "")));
}

void RemoteCall::OnFrame(LinkFrame& frame) {
  if (frame.authenticated()) RunIfSet(authenticated_);
  if (frame.has_error() && frame.unserved() && reply_ != nullptr &&
      resend_ != nullptr) {
    link_.reset();
    return std::exchange(resend_, nullptr)(shared_from_this());
  }
  if (frame.has_error()) return Fail(StatusOf(frame.error()));
  if (frame.has_response()) return OnResponse(*frame.mutable_response());
  if (frame.kind_case() == LinkFrame::kConsumed) {
    in_flight_ -= std::min<size_t>(in_flight_, frame.consumed());
    if (in_flight_ < kStreamWindowBytes) RunIfSet(writable_);
    return;
  }
  if (end_) return;
  if (frame.has_end()) end_ = frame.end();
  if (!frame.data().empty())
    pieces_.push_back(std::move(*frame.mutable_data()));
  RunIfSet(readable_);
}

void RemoteCall::OnResponse(LinkResponse& response) {
  if (reply_ == nullptr) return;
  if (!IsValidResponse(response)) {
    return Fail(absl::InternalError(
        absl::StrCat("region ", region_, " has sent an invalid response")));
  }
  net::HttpResponse result = {
      .status = response.status(),
      .body = std::move(*response.mutable_body()),
      .content_type = response.content_type(),
      .digest = response.digest(),
      .allow = response.allow(),
      .retry_after_seconds = response.retry_after_seconds()};
  for (const LinkResponse::Header& header : response.headers())
    result.headers.emplace_back(header.name(), header.value());
  if (response.streams())
    result.stream = std::make_unique<Stream>(shared_from_this());
  std::exchange(reply_, nullptr)(std::move(result));
}

std::optional<std::string> RemoteCall::Next(net::BodyStream::Ready ready) {
  if (pieces_.empty()) {
    if (end_) return std::nullopt;
    readable_ = std::move(ready);
    return "";
  }
  std::string piece = std::move(pieces_.front());
  pieces_.pop_front();
  consumed_ += WindowBytesOf(piece);
  if (consumed_ >= kStreamWindowBytes / 4) {
    LinkFrame frame;
    frame.set_consumed(std::exchange(consumed_, 0));
    Send(frame);
  }
  return piece;
}

bool RemoteCall::Receive(absl::string_view message,
                         net::BodyStream::Ready ready) {
  if (end_) return true;
  LinkFrame frame;
  frame.set_data(std::string(message));
  Send(frame);
  in_flight_ += WindowBytesOf(message);
  if (in_flight_ < kStreamWindowBytes) return true;
  writable_ = std::move(ready);
  return false;
}

}  // namespace jaco::regions
