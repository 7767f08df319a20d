#include "jaco/sim/cluster/kv/clients/watch_client.h"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/prng.h"
#include "jaco/base/time.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/service/replicated_kv.h"
#include "jaco/sim/cluster/kv/clients/client_context.h"
#include "jaco/sim/cluster/kv/clients/random_requests.h"
#include "jaco/sim/cluster/kv/history/key_text.h"
#include "jaco/sim/cluster/kv/model/error_table.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/cluster/kv/model/request_rules.h"
#include "jaco/sim/cluster/world/etcd/etcd_port.h"
#include "jaco/sim/cluster/world/world.h"

namespace jaco::sim::key_api {
namespace {

constexpr absl::string_view kWatchMethod = "/etcdserverpb.Watch/Watch";
constexpr size_t kWatchesPerStream = 5;
constexpr Duration kProbePause = Milliseconds(250);

MessagePtr CancelOf(int64_t id) {
  pb::WatchCancelRequest request;
  request.set_watch_id(id);
  return Share(std::move(request));
}

}  // namespace

void WatchClient::Run(absl::string_view operation, Prng prng) {
  if (is_stalled_ || (is_half_closed_ && prng.Chance(3, 4))) return;
  if (operation == "etcd-watch-stall")
    return StallOn(context_.DrawServer(prng), prng);
  if (server_ == kWorld || is_half_closed_ || operation == "etcd-watch-move")
    Move(prng);
  const auto& watches = checker_->watches();
  const auto draw_id = [&] {
    if (watches.empty() || prng.Chance(1, 8)) {
      return static_cast<int64_t>(prng.Below(6));
    }
    return std::next(watches.begin(),
                     static_cast<ptrdiff_t>(prng.Below(watches.size())))
        ->first;
  };
  if (operation == "etcd-watch") {
    if (watches.size() >= kWatchesPerStream) Send(CancelOf(draw_id()));
    const auto request =
        RandomRequests(context_.model(), context_.profile(), prng).DrawWatch();
    Send(Share(request));
    // These requests arrive while the new watch is still catching up.
    if (prng.Chance(1, 4)) Send(Share(pb::WatchProgressRequest()));
    if (prng.Chance(1, 8)) Send(CancelOf(request.watch_id()));
  } else if (operation == "etcd-watch-cancel") {
    Send(CancelOf(draw_id()));
  } else if (operation == "etcd-watch-progress") {
    Send(Share(pb::WatchProgressRequest()));
  } else if (operation == "etcd-watch-half-close") {
    if (!watches.empty() && prng.Chance(1, 3)) HalfClose();
  } else if (operation == "etcd-watch-pause") {
    Pause(prng.Between(Milliseconds(20), Seconds(2)));
  }
}

void WatchClient::StallOn(NodeNumber node, Prng& prng) {
  constexpr int64_t kLagMin = 10;
  World& world = context_.world();
  const auto revision_of_node = [&world, node] {
    server::Server* server = world.node(node).server();
    return server == nullptr ? 0 : server->keys().header().revision();
  };
  const int64_t revision = revision_of_node();
  const int64_t goal = context_.model().latest().revision;
  if (revision < 2 || revision + kLagMin > goal || !context_.IsMember(node))
    return;
  Open(node, context_.tokens()[kRoot], /*require_leader=*/false);
  is_stalled_ = true;
  auto request = RequestFor<pb::WatchCreateRequest>({kLockKeys, NoEnd()});
  request.set_prev_kv(prng.Chance(1, 2));
  // The server notices the backpressure when it confirms the second watch.
  Duration delay;
  for (const int64_t start : {int64_t{0}, goal, revision - 1}) {
    request.set_start_revision(start);
    OnStream(delay, [this, request] { Send(Share(request)); });
    delay = delay + Milliseconds(20);
  }
  OnStream(Milliseconds(10), [=, this, &world, end = world.now() + Seconds(6)] {
    Pause(kProbePause, [=, &world] {
      return world.now() < end && revision_of_node() < goal;
    });
    is_stalled_ = is_paused_;
  });
}

void WatchClient::Move(Prng& prng) {
  std::vector<MessagePtr> resumed;
  if (checker_.has_value()) {
    for (const auto& [id, watch] : checker_->watches()) {
      pb::WatchCreateRequest request = watch.request;
      request.set_start_revision(watch.next);
      if (resumed.size() < kWatchesPerStream) resumed.push_back(Share(request));
    }
  }
  const NodeNumber server = context_.DrawServer(prng);
  const char* user = prng.Chance(1, 2) ? kRoot : "ann";
  Open(server, context_.tokens()[user], prng.Chance(1, 3));
  for (MessagePtr& request : resumed) Send(std::move(request));
  probes_ = prng.Chance(1, 2);
  ProbeLater();
}

void WatchClient::Open(NodeNumber server, ClientContext::TokenPtr token,
                       bool require_leader) {
  Close();
  server_ = server;
  token_ = std::move(token);
  require_leader_ = require_leader;
  checker_.emplace(track_, context_.checker(), context_.world().findings());
}

void WatchClient::Close() {
  if (call_ != nullptr) Show([] { return "closed"; });
  ++stream_;
  server_ = kWorld;
  is_paused_ = is_stalled_ = is_half_closed_ = false;
  leaderless_rounds_ = 0;
  outbox_.clear();
  call_ = nullptr;
}

void WatchClient::OnStream(Duration delay, ClientContext::Task task) {
  context_.After(
      delay,
      [this, stream = stream_, task = std::move(task)] {
        if (stream == stream_) task();
      },
      server_);
}

void WatchClient::Pause(Duration length, std::function<bool()> extend) {
  if (call_ == nullptr || std::exchange(is_paused_, true)) return;
  Show([] { return "paused"; });
  checker_->OnBackpressure();
  call_->SetWritable(false);
  ResumeLater(length, std::move(extend));
}

void WatchClient::ResumeLater(Duration length, std::function<bool()> extend) {
  OnStream(length, [this, length, extend = std::move(extend)] {
    if (extend != nullptr && extend()) return ResumeLater(length, extend);
    Show([] { return "resumed"; });
    is_paused_ = is_stalled_ = false;
    call_->SetWritable(true);
  });
}

void WatchClient::HalfClose() {
  if (outbox_.empty()) OnStream(Duration(), [this] { Flush(); });
  is_half_closed_ = true;
}

void WatchClient::Send(MessagePtr request) {
  if (is_half_closed_) return;
  if (outbox_.empty()) OnStream(Duration(), [this] { Flush(); });
  outbox_.push_back(std::move(request));
}

void WatchClient::Flush() {
  if (call_ == nullptr) {
    EtcdPort* port = context_.world().node(server_).etcd();
    if (port == nullptr) return Close();
    server::CallMetadata metadata;
    if (token_ != nullptr) metadata.token = token_->text;
    metadata.has_leader = require_leader_;
    call_ = std::make_unique<EtcdCall>(
        port, kWatchMethod,
        [this](const Message& message) {
          context_.Defer([this, stream = stream_,
                          response = Share(
                              static_cast<const pb::WatchResponse&>(message))] {
            if (stream == stream_) OnResponse(response);
          });
        },
        [this](const absl::Status& status) {
          context_.Defer([this, stream = stream_, status] {
            if (stream == stream_) OnEnd(status);
          });
        },
        std::move(metadata));
  }
  for (const MessagePtr& part : std::exchange(outbox_, {})) {
    pb::WatchRequest request;
    if (Is<pb::WatchCreateRequest>(*part)) {
      request.mutable_create_request()->CopyFrom(*part);
    } else if (Is<pb::WatchCancelRequest>(*part)) {
      request.mutable_cancel_request()->CopyFrom(*part);
    } else {
      request.mutable_progress_request();
    }
    if (part != probe_) {
      Show([&] { return "requested " + MessageText(request); });
    }
    checker_->OnRequest(context_.NewCall(track_, part->GetDescriptor()->name(),
                                         part, token_, server_));
    call_->Send(std::move(request));
  }
  if (is_half_closed_) call_->HalfClose();
}

void WatchClient::OnResponse(const MessagePtr& message) {
  const auto& response = static_cast<const pb::WatchResponse&>(*message);
  const CallPtr creation =
      response.created() ? checker_->NextCreation() : nullptr;
  const bool is_probe = creation != nullptr && creation->request == probe_;
  if (creation != nullptr) context_.CloseView(server_, creation->server);
  if (!is_probe) {
    // The first word is the status of the stream, which outlives its watches.
    Show([&] {
      return (response.canceled() ? "watch " : "") + DeliveryText(response);
    });
  }
  checker_->OnResponse(message, context_.world().now());
  if (!IsDenial(response)) {
    if (is_probe) OnProbeResponse();
  } else if (!absl::StrContains(response.cancel_reason(), "PermissionDenied")) {
    OnStream(Seconds(1), [this] { Close(); });  // It needs another token.
  }
}

void WatchClient::OnEnd(const absl::Status& status) {
  const Outcome outcome = {status, nullptr};
  if (!IsTransient(outcome) || !ErrorProblem(kWatchMethod, status).empty() ||
      (!require_leader_ && outcome.FailedWith(Error::kNoLeader))) {
    context_.world().findings().Report(
        "watch",
        absl::StrCat(track_, ": the stream ended with ", status.ToString()));
  }
  Close();
}

// A probe asks for an empty range. The refusal comes from the same code that
// delivers events.
void WatchClient::ProbeLater() {
  OnStream(kProbePause, [this] {
    if (!probes_) return;
    probe_ =
        Share(RequestFor<pb::WatchCreateRequest>({kPlainKeys, kPlainKeys}));
    Send(probe_);
  });
}

void WatchClient::OnProbeResponse() {
  World& world = context_.world();
  if (!is_paused_) checker_->OnRoundTrip();
  ProbeLater();
  // The promise is three election timeouts.
  if (require_leader_ &&
      kProbePause * ++leaderless_rounds_ >
          world.options().election_timeout * 4 + Seconds(1)) {
    world.findings().Report(
        "watch",
        absl::StrCat(
            track_,
            ": the stream requires a leader, but stays open although node ",
            server_, " has none"));
  }
}

void WatchClient::AfterEvent() {
  if (leaderless_rounds_ == 0) return;
  const auto& seen = context_.world().node(server_).last_seen();
  if (!seen.has_value() || seen->leader != raft::kNoNode)
    leaderless_rounds_ = 0;
}

bool WatchClient::IsUpToDate() {
  return server_ == kWorld || !context_.IsMember(server_) ||
         (outbox_.empty() && checker_->IsUpToDate());
}

bool WatchClient::AwaitsNotifications() {
  return server_ != kWorld && context_.IsMember(server_) &&
         (!IsUpToDate() ||
          (!checker_->watches().empty() && !checker_->has_kept_pace()));
}

void WatchClient::ReportMissing() const {
  if (!checker_->IsUpToDate()) checker_->ReportMissing();
}

void WatchClient::Show(absl::FunctionRef<std::string()> text) {
  Trace& trace = context_.world().trace();
  if (trace.watched()) trace.ShowOn(track_, EventKind::kWatch, server_, text());
}

}  // namespace jaco::sim::key_api
