#include "jaco/agent/transport/agent_link.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/host_port.h"
#include "jaco/net/api/api_json.h"
#include "jaco/net/http/http_client.h"

namespace jaco::agent {
namespace {

constexpr absl::string_view kAgentTarget = "/v1/agent/call";
// The maximum number of idle connections kept. An agent usually needs one to
// poll and one to report, and more would only burden the server.
constexpr size_t kIdleLinesMax = 2;

absl::StatusOr<jobs::Work> WorkOf(const absl::StatusOr<net::HttpAnswer>& answer,
                                  absl::string_view server) {
  if (!answer.ok()) {
    if (CodeOf(answer.status()) == ErrorCode::kPeerUntrusted) {
      return answer.status();
    }
    return MakeError(ErrorCode::kPeerUnreachable, answer.status().message());
  }
  if (jobs::Work work;
      answer->status == 200 && work.ParseFromString(answer->body)) {
    return work;
  }
  if (const auto error = net::DecodeError(answer->body); error.ok()) {
    return MakeError(
        ErrorCodeFromName(error->code).value_or(ErrorCode::kInternal),
        error->message);
  }
  return MakeError(
      ErrorCode::kPeerUnreachable,
      absl::StrCat(server, " did not respond like a jacod server (HTTP ",
                   answer->status, ")"));
}

}  // namespace

struct AgentLink::Line {
  Destination to;
  std::optional<net::HttpConversation> conversation;
};

AgentLink::AgentLink(std::string own_socket, SocketCheck check,
                     env::EventLoop* loop)
    : own_socket_(std::move(own_socket)), check_(check), loop_(loop) {}

AgentLink::~AgentLink() {
  interrupt_.Raise();
  for (auto& [number, call] : pending_) call.thread.join();
}

void AgentLink::Call(const Destination& to, const jobs::AgentCall& call,
                     Duration timeout, Done done) {
  auto line = TakeLine(to);
  if (!line.ok()) return Refuse(line.status(), std::move(done));
  const uint64_t number = ++calls_;
  Pending& pending = pending_[number];
  pending.line = *std::move(line);
  pending.done = std::move(done);
  pending.thread =
      std::thread([this, number, timeout, line = pending.line.get(),
                   body = call.SerializeAsString()] {
        auto work = Ask(*line, body, timeout);
        loop_->Post([this, number, alive = std::weak_ptr(alive_),
                     work = std::move(work)]() mutable {
          if (!alive.expired()) OnAnswer(number, std::move(work));
        });
      });
}

absl::StatusOr<jobs::Work> AgentLink::Ask(Line& line, const std::string& body,
                                          Duration timeout) const {
  const bool is_own = line.to.address.empty();
  const absl::Status place = is_own ? check_(own_socket_) : absl::OkStatus();
  if (!place.ok()) {
    return MakeError(ErrorCode::kPeerUnreachable, place.message());
  }
  return WorkOf(
      line.conversation->PostMessage(kAgentTarget, body,
                                     absl::Nanoseconds(timeout.nanoseconds())),
      is_own ? own_socket_ : line.to.address);
}

absl::StatusOr<std::unique_ptr<AgentLink::Line>> AgentLink::TakeLine(
    const Destination& to) {
  if (pending_.size() >= kCallsMax) {
    return MakeError(ErrorCode::kRateLimited,
                     absl::StrCat(kCallsMax, " calls are already in progress"));
  }
  const auto found =
      std::find_if(idle_.begin(), idle_.end(), [&to](const auto& line) {
        return line->to.address == to.address && line->to.token == to.token &&
               line->to.authorities == to.authorities;
      });
  if (found != idle_.end()) {
    std::unique_ptr<Line> line = std::move(*found);
    idle_.erase(found);
    return line;
  }
  auto line = std::make_unique<Line>();
  line->to = to;
  if (to.address.empty()) {
    line->conversation.emplace(own_socket_, &interrupt_);
    return line;
  }
  const auto target = ParseHostPort(to.address);
  if (!target.ok()) {
    return MakeError(ErrorCode::kPeerUnreachable, target.status().message());
  }
  // Accept any server of the cluster, whatever host name was dialed.
  line->conversation.emplace(net::HttpRemote{.host = target->host,
                                             .port = target->port,
                                             .authorities = to.authorities,
                                             .any_host = true,
                                             .token = to.token,
                                             .interrupt = &interrupt_});
  return line;
}

void AgentLink::Refuse(absl::Status reason, Done done) {
  loop_->Post([alive = std::weak_ptr(alive_), reason = std::move(reason),
               done = std::move(done)]() mutable {
    if (!alive.expired()) done(reason);
  });
}

void AgentLink::OnAnswer(uint64_t number, absl::StatusOr<jobs::Work> work) {
  Pending call = std::move(pending_.extract(number).mapped());
  call.thread.join();
  idle_.push_front(std::move(call.line));
  if (idle_.size() > kIdleLinesMax) idle_.pop_back();
  call.done(std::move(work));
}

}  // namespace jaco::agent
