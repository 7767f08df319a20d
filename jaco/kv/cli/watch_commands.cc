#include "jaco/kv/cli/watch_commands.h"

#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "jaco/base/error.h"
#include "jaco/cli/cli_session.h"
#include "jaco/cli/command_text.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/kv/cli/command_output.h"
#include "jaco/kv/cli/command_range.h"
#include "jaco/kv/cli/kv_client.h"
#include "jaco/kv/proto/gateway_json.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::cmd {
namespace {

using etcdserverpb::WatchRequest;
using etcdserverpb::WatchResponse;

struct WatchOptions {
  KeyRange range;
  uint64_t revision = 0;
  bool previous = false;
};

class Watcher {
 public:
  // `session` must outlive this object.
  Watcher(CliSession* session, const WatchOptions& options)
      : session_(session), next_(static_cast<int64_t>(options.revision)) {
    create_.set_prev_kv(options.previous);
    // Progress notifications advance `next_`. Without them, that revision could
    // be compacted while the watched keys are idle.
    create_.set_progress_notify(true);
  }

  int Run(const KeyRange& range) {
    const absl::Status ends = SetRange(range, &create_);
    if (!ends.ok()) return session_->Fail(ends);
    EndWellWhenInterrupted();
    while (status_.ok()) {
      Listen();
      if (status_.ok()) absl::SleepFor(session_->world().retry_every);
    }
    return Fail(*session_, status_);
  }

 private:
  // The maximum time to wait for the next message of the stream. A live server
  // sends a message every five seconds.
  static constexpr absl::Duration kSilenceMax = absl::Seconds(15);

  // Runs one watch stream from revision `next_` until it ends.
  void Listen() {
    create_.set_start_revision(next_);
    WatchRequest request;
    *request.mutable_create_request() = create_;
    std::string json;
    etcd::AppendGatewayJson(request, &json);
    rest_.clear();
    CliSession::Request call{"POST", "/v1/etcd/watch", json, kSilenceMax};
    call.take = [this](absl::string_view piece) { return Take(piece); };
    const auto outcome =
        has_answered_ ? session_->Call(call) : session_->CallLeader(call);
    if (outcome.error) OnError(StatusOf(outcome));
  }

  // Retries after a transient error, because a watch runs until it is
  // interrupted.
  void OnError(const absl::Status& error) {
    if (!MayPass(error, has_answered_)) {
      status_ = error;
    } else if (CodeOf(error) != ErrorCode::kTimeout &&
               !std::exchange(told_, true)) {
      session_->Tell(absl::StrCat(error.message(), ", retrying\n"));
    }
    if (status_.ok() && CodeOf(error) == ErrorCode::kNoLeader) AskWhy();
  }

  // Sends an ordinary read to learn why there is no leader. A server that was
  // removed from its cluster will never have one, and its error says so.
  void AskWhy() {
    etcdserverpb::RangeRequest request;
    request.set_key(create_.key());
    request.set_count_only(true);
    SessionKvClient keys(session_);
    const auto answer =
        keys.Ask<etcdserverpb::RangeResponse>("/kv/range", request);
    if (!answer.ok() && !MayPass(answer.status(), /*has_answered=*/true)) {
      status_ = answer.status();
    }
  }

  bool Take(absl::string_view piece) {
    absl::StrAppend(&rest_, piece);
    size_t end = 0;
    while (status_.ok() && (end = rest_.find('\n')) != rest_.npos) {
      const std::string line = rest_.substr(0, end);
      rest_.erase(0, end + 1);
      if (!line.empty() && !OnLine(line)) return false;
    }
    return status_.ok();
  }

  // Handles one line of the stream. Returns false if the stream has ended.
  bool OnLine(absl::string_view line) {
    if (absl::ConsumePrefix(&line, "{\"error\":")) {
      const auto error = net::DecodeError(line.substr(0, line.size() - 1));
      has_answered_ = true;
      OnError(error.ok() ? StatusOf(*error) : absl::UnknownError(line));
      return false;
    }
    WatchResponse response;
    if (!absl::ConsumePrefix(&line, "{\"result\":") ||
        !etcd::ParseGatewayJson(&line, &response).ok()) {
      status_ =
          absl::InternalError("the server sent an invalid watch response");
      return false;
    }
    has_answered_ = true;
    told_ = false;
    return OnResponse(response);
  }

  bool OnResponse(const WatchResponse& response) {
    if (response.canceled()) {
      status_ = MakeError(ErrorCode::kValidationFailed, Reason(response));
      return false;
    }
    // Trust the header's revision only if there are no events, because past
    // events also arrive with the current revision. A watch without a start
    // revision begins at the next change.
    if (response.events_size() == 0 && (!response.created() || next_ == 0)) {
      next_ = response.header().revision() + 1;
    }
    for (const mvccpb::Event& event : response.events()) {
      next_ = event.kv().mod_revision() + 1;
      if (!Print(event)) {
        status_ = absl::UnknownError("cannot write to standard output");
      }
    }
    return status_.ok();
  }

  static std::string Reason(const WatchResponse& response) {
    if (response.compact_revision() == 0) return response.cancel_reason();
    return absl::StrCat("the changes before revision ",
                        response.compact_revision(), " are compacted");
  }

  bool Print(const mvccpb::Event& event) {
    if (session_->output() != "table") return PrintElement(*session_, event);
    const bool is_put = event.type() == mvccpb::Event::PUT;
    std::string line =
        absl::StrCat(is_put ? "PUT     " : "DELETE  ",
                     PadTo(9, absl::StrCat(event.kv().mod_revision())), "  ",
                     ShowBytes(event.kv().key()));
    if (is_put) absl::StrAppend(&line, "  ", ShowBytes(event.kv().value()));
    if (event.has_prev_kv()) {
      absl::StrAppend(&line, "  (was ", ShowBytes(event.prev_kv().value()),
                      ")");
    }
    return WriteWhole(*session_->world().out, line + "\n");
  }

  CliSession* const session_;
  etcdserverpb::WatchCreateRequest create_;
  int64_t next_;  // first revision not yet seen; 0 means current
  std::string rest_;
  bool has_answered_ = false;  // some server has responded
  bool told_ = false;          // the retry message was printed
  absl::Status status_;
};

}  // namespace

void AddWatchCommands(CommandLine& line) {
  const auto options = std::make_shared<WatchOptions>();
  Command command = line.Add(
      "kv watch", "Watch keys and print their changes until interrupted",
      "kv watch --prefix services/", [options](CliSession& session) {
        return Watcher(&session, *options).Run(options->range);
      });
  AddRangeOptions(command, &options->range);
  command.Option("--rev", &options->revision, "Start watching at this revision")
      .Flag("--prev-kv", &options->previous, "Also print the previous value")
      .Output();
}

}  // namespace jaco::cmd
