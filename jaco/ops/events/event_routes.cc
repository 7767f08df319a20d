#include "jaco/ops/events/event_routes.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_split.h"
#include "jaco/auth/token/tokens.h"
#include "jaco/base/error.h"
#include "jaco/base/rare.h"
#include "jaco/net/api/body_stream.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/ops/events/event_json.h"

namespace jaco::net {
namespace {

constexpr char kNothingNew[] = "{}\n";
// A response chunk ends after the batch that takes it past this many bytes or
// row changes, so that encoding a chunk does not block the event loop.
constexpr size_t kPieceBytes = 128 << 10;
constexpr size_t kPieceChanges = 1'000;
constexpr size_t kTopicsMax = 256;

// Streams events to one client, without a buffer of its own. A client that is
// too slow misses events and is told about the gap.
class EventStream final : public BodyStream {
 public:
  // `services` must outlive the stream. `number` is the result of Events::Open.
  EventStream(const server::Services* services, uint64_t number,
              server::Caller caller, Subscription wanted,
              std::string name_space, uint64_t from)
      : events_(services->Get<server::Events>()),
        tokens_(services->Get<server::Tokens>()),
        number_(number),
        caller_(std::move(caller)),
        wanted_(std::move(wanted)),
        name_space_(std::move(name_space)),
        next_(from) {}
  ~EventStream() override { events_.Close(number_); }

  std::optional<std::string> Next(Ready ready) override {
    const auto caller = tokens_.Reauthorize(caller_);
    if (!caller.ok() || !events_.CheckServing().ok()) return std::nullopt;
    std::string piece = std::exchange(begun_, true) ? "" : kNothingNew;
    if (const uint64_t lost = events_.lost_until(); next_ <= lost) {
      if (next_ == lost) {
        JACO_RARE("events: a stream starts at the last lost index");
      }
      if (piece.empty()) {
        JACO_RARE("events: an open stream gets a gap");
      }
      piece += EncodeGap(next_, lost);
      next_ = lost + 1;
    }
    size_t changes = 0;
    while (const server::ChangeBatch* batch = events_.From(next_)) {
      if (changes >= kPieceChanges || piece.size() >= kPieceBytes) {
        return piece.empty() ? kNothingNew : piece;
      }
      piece +=
          EncodeEvents(events_.state(), *batch, wanted_, *caller, name_space_);
      changes += batch->changes.size();
      next_ = batch->index + 1;
    }
    if (piece.empty()) events_.Notify(number_, std::move(ready));
    return piece;
  }
  // A stream may have to end without any new event, for example when its token
  // expires.
  std::string Heartbeat() override {
    if (!tokens_.Reauthorize(caller_).ok() || !events_.CheckServing().ok())
      events_.WakeSoon();
    return kNothingNew;
  }

 private:
  server::Events& events_;
  const server::Tokens& tokens_;
  const uint64_t number_;
  const server::Caller caller_;
  const Subscription wanted_;
  const std::string name_space_;
  uint64_t next_;
  bool begun_ = false;
};

absl::StatusOr<Subscription> SubscriptionOf(const RouteCall& call) {
  Subscription wanted;
  for (const std::string& text : call.query.All("topic")) {
    const std::pair<std::string, std::string> parts =
        absl::StrSplit(text, absl::MaxSplits(':', 1));
    if (absl::Status status = CheckTopic(parts.first, call.caller);
        !status.ok())
      return status;
    wanted.emplace_back(parts.first, parts.second.empty() ? "*" : parts.second);
  }
  if (wanted.size() > kTopicsMax) {
    return MakeError(ErrorCode::kValidationFailed,
                     "a stream has 256 topics at most");
  }
  if (wanted.empty()) wanted.emplace_back("*", "*");
  return wanted;
}

void Stream(RouteCall call) {
  auto* const events = call.services().Find<server::Events>();
  if (events == nullptr) return call.answer.Fail(NoService());
  auto wanted = SubscriptionOf(call);
  const auto wait = WaitOf(call);
  absl::Status status = wanted.status();
  status.Update(wait.status());
  status.Update(events->CheckServing());
  if (!status.ok()) return call.answer.Fail(status);
  const uint64_t number = events->Open();
  if (number == 0) {
    return call.answer.Fail(
        MakeError(ErrorCode::kRateLimited,
                  "too many event streams are open on this server"));
  }
  const uint64_t from =
      wait->after != 0 ? wait->after : events->state().applied().value() + 1;
  call.answer.Send(
      {.stream = std::make_unique<EventStream>(
           &call.services(), number, call.caller, *std::move(wanted),
           RequestedNamespace(call.query), from)});
}

constexpr Route kEventRoutes[] = {{"GET", "/v1/event/stream",
                                   Access::kByPermissions,
                                   ReadFrom::kLeaderUnlessStale, Stream}};

}  // namespace

RouteList EventRoutes() { return {&kJobPaths, kEventRoutes}; }

}  // namespace jaco::net
