#include "jaco/cmd/sim/exec/exec_node.h"

#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "absl/types/span.h"
#include "jaco/cmd/sim/exec/error_codes.h"

namespace jaco::sim {
namespace {

// Limits for one node. The first two apply to each simulated second.
constexpr size_t kNodeLinesMax = 100'000;
constexpr size_t kNodeBytesMax = size_t{256} << 20;
constexpr uint64_t kNodeDiskBytesMax = uint64_t{256} << 20;
// After a simulated crash, a process gets this many lines to end its turn so
// that it can be reused. Otherwise it is killed.
constexpr size_t kLinesAfterCrashMax = 100;
// Limits on the stderr of one turn in the trace.
constexpr size_t kStderrLinesMax = 1000;
constexpr size_t kStderrLineBytesMax = 2000;

absl::string_view InvariantOfNodeError(const absl::Status& status) {
  if (absl::IsDeadlineExceeded(status)) return "node_hung";
  if (absl::IsResourceExhausted(status)) return "node_flood";
  if (absl::IsInvalidArgument(status)) return "node_protocol";
  if (absl::IsFailedPrecondition(status)) return "nondeterministic";
  return "server_failed";
}

boost::json::array FirstNodeIds(env::PeerId count) {
  boost::json::array ids;
  for (env::PeerId i = 1; i <= count; ++i) {
    ids.emplace_back(absl::StrCat("n", i));
  }
  return ids;
}

// Inserts `fields` at the start of the text of a JSON object that is not empty.
std::string WithFields(absl::string_view fields, absl::string_view object) {
  return absl::StrCat("{", fields, ",", object.substr(object.find('{') + 1));
}

}  // namespace

ExecNode::ExecNode(const ProcessContext& context, ExecRun& run)
    : context_(context),
      run_(run),
      id_(absl::StrCat("n", context.self)),
      disk_(*context.files, context.data_dir) {
  run.raft.OnStart(context.self);
  context.env.network->Bind(this);
  context.env.loop->Post([this] { EnsureStarted(); });
}

ExecNode::~ExecNode() {
  context_.env.network->Bind(nullptr);
  if (program_ != nullptr) run_.pool.Release(std::move(program_));
}

void ExecNode::EnsureStarted() {
  if (std::exchange(started_, true)) return;
  auto program = run_.pool.Acquire();
  if (!program.ok()) return Fail(program.status(), "");
  program_ = *std::move(program);
  RunTurn(Envelope("sim", InitBody()));
}

boost::json::object ExecNode::InitBody() const {
  uint8_t bytes[6];
  context_.env.entropy->Fill(absl::MakeSpan(bytes));
  uint64_t seed = 0;
  for (const uint8_t byte : bytes) seed = seed << 8 | byte;
  const SwarmOptions& options = context_.options;
  boost::json::object values = {
      {"election_timeout_us", options.election_timeout.microseconds()},
      {"heartbeat_interval_us", options.heartbeat_interval.microseconds()},
      {"drift_ppm_max", options.drift_ppm_max}};
  for (const auto& [name, value] : options.custom) values[name] = value;
  return {{"type", "init"},
          {"msg_id", 0},
          {"node_id", id_},
          {"node_ids", FirstNodeIds(context_.servers)},
          {"members", FirstNodeIds(context_.initial_members)},
          {"seed", seed},
          {"options", values}};
}

void ExecNode::Deliver(absl::string_view src, const boost::json::object& body) {
  EnsureStarted();
  RunTurn(Envelope(src, body));
}

void ExecNode::OnFrame(env::PeerId /*from*/, absl::string_view frame) {
  EnsureStarted();
  RunTurn(frame);
}

void ExecNode::OnPeerDown(env::PeerId peer) {
  if (!context_.options.peer_streams) return;
  Deliver("sim", {{"type", "disconnected"}, {"node", absl::StrCat("n", peer)}});
}

std::string ExecNode::Envelope(absl::string_view src,
                               const boost::json::object& body) const {
  return absl::StrCat(R"({"src":")", src, R"(","dest":")", id_, R"(","body":)",
                      boost::json::serialize(body), "}");
}

void ExecNode::Write(absl::string_view message) {
  const env::Clock& clock = *context_.env.clock;
  program_->Send(WithFields(
      absl::StrCat("\"now_us\":", (clock.Now() - Instant()).microseconds(),
                   ",\"wall_us\":", absl::ToUnixMicros(clock.WallNow())),
      message));
}

bool ExecNode::IsCutOff() const {
  return run_.world.computer(number()).cut_off().has_value();
}

void ExecNode::RunTurn(absl::string_view message) {
  if (failed_ || IsCutOff()) return;
  Write(message);
  const auto done = HandleOutput();
  ShowStderr();
  if (!done.ok()) {
    program_.reset();
    Fail(done.status(), message);
  } else if (done->abort.has_value()) {
    Fail(absl::AbortedError(absl::StrCat("aborted: ", Excerpt(*done->abort))),
         message);
  }
}

absl::StatusOr<DoneLine> ExecNode::HandleOutput() {
  for (size_t after_crash = 0; after_crash < kLinesAfterCrashMax;) {
    const auto text = program_->ReadLine();
    if (!text.ok()) return text.status();
    const auto line = ParseNodeLine(*text);
    if (!line.ok()) return InvalidNodeLine(*text, line.status().message());
    if (IsCutOff()) {
      ++after_crash;
    } else {
      absl::Status status = CheckVolume(text->size());
      status.Update(run_.transcript.Add(*text));
      if (!status.ok()) return status;
    }
    if (const auto* done = std::get_if<DoneLine>(&line->body)) {
      if (program_->unread().empty()) return *done;
      return InvalidNodeLine(program_->unread(), "the turn has already ended");
    }
    const absl::Status handled = Handle(*line, *text);
    if (!handled.ok()) return InvalidNodeLine(*text, handled.message());
  }
  return absl::CancelledError();
}

absl::Status ExecNode::CheckVolume(size_t bytes) {
  if (run_.world.now() >= window_ + Seconds(1)) {
    window_ = run_.world.now();
    lines_ = bytes_ = 0;
  }
  bytes_ += bytes;
  if (++lines_ > kNodeLinesMax || bytes_ > kNodeBytesMax) {
    return absl::ResourceExhaustedError(
        "floods stdout with more than 100,000 lines or 256 MiB in one "
        "simulated second; look for a loop of messages or timers");
  }
  if (run_.world.computer(number()).files().used_bytes() > kNodeDiskBytesMax) {
    return absl::ResourceExhaustedError(
        "floods its disk with more than 256 MiB");
  }
  return absl::OkStatus();
}

absl::Status ExecNode::Handle(const NodeLine& line, absl::string_view text) {
  if (line.src.has_value() && *line.src != id_) {
    return absl::InvalidArgumentError(absl::StrCat("\"src\" must be ", id_));
  }
  if (const auto* request = std::get_if<DiskLine>(&line.body)) {
    AccessDisk(*request);
  }
  if (IsCutOff()) return absl::OkStatus();
  if (const auto* timer = std::get_if<TimerLine>(&line.body)) SetTimer(*timer);
  if (const auto* peer = std::get_if<PeerLine>(&line.body)) {
    if (peer->forwarded_request.has_value()) {
      return SendToPeer(peer->node, *peer->forwarded_request);
    }
    return SendToPeer(
        peer->node,
        line.src.has_value()
            ? std::string(text)
            : WithFields(absl::StrCat(R"("src":")", id_, "\""), text));
  }
  if (const auto* reply = std::get_if<ReplyLine>(&line.body)) {
    return run_.clients.OnReply(number(), *reply);
  }
  if (const auto* state = std::get_if<RaftStateLine>(&line.body)) {
    return raft_.Update(number(), *state, run_.raft);
  }
  if (std::holds_alternative<NodeDescription>(line.body)) {
    return absl::InvalidArgumentError("the input was not \"hello\"");
  }
  return absl::OkStatus();
}

absl::Status ExecNode::SendToPeer(uint64_t peer, std::string frame) {
  if (peer > context_.servers) {
    return absl::InvalidArgumentError(
        absl::StrCat("the last node is n", context_.servers));
  }
  if (frame.size() > env::kFrameBytesMax) {
    return absl::InvalidArgumentError("it is longer than 16 MiB");
  }
  if (peer == context_.self) {
    context_.env.loop->Post(
        [this, frame = std::move(frame)] { RunTurn(frame); });
  } else {
    context_.env.network->Send(
        {.id = peer}, std::make_shared<const std::string>(std::move(frame)));
  }
  return absl::OkStatus();
}

void ExecNode::SetTimer(const TimerLine& timer) {
  if (const auto old = timers_.extract(timer.name)) {
    context_.env.loop->Cancel(old.mapped());
  }
  if (!timer.after.has_value()) return;
  timers_[timer.name] =
      context_.env.loop->After(*timer.after, [this, name = timer.name] {
        timers_.erase(name);
        run_.world.trace().Show({EventKind::kTimer, number()}, Excerpt(name));
        Deliver("sim", {{"type", "timer"}, {"name", name}});
      });
}

void ExecNode::AccessDisk(const DiskLine& request) {
  if (!request.async) return Write(Envelope("disk", ExecuteOnDisk(request)));
  const auto response = std::make_shared<boost::json::object>();
  context_.env.disk->Submit(
      env::Lane::kLog,
      [this, request, response](env::FileSystem& /*files*/) {
        *response = ExecuteOnDisk(request);
        const absl::Status volume = CheckVolume(0);
        if (!volume.ok()) Fail(volume, "");
        return absl::OkStatus();
      },
      [this, response](const absl::Status&) { Deliver("disk", *response); });
}

boost::json::object ExecNode::ExecuteOnDisk(const DiskLine& request) {
  boost::json::object response = disk_.Execute(request);
  const auto* code = response.if_contains("code");
  if (code != nullptr && *code != kCodeNotFound && !IsCutOff()) {
    run_.world.trace().Show({EventKind::kLog, number()},
                            absl::StrCat("fault: ", request.type, " fails: ",
                                         disk_.last_fault().message()));
  }
  return response;
}

void ExecNode::ShowStderr() {
  const std::string log = program_->TakeStderr();
  Trace& trace = run_.world.trace();
  if (!trace.watched()) return;
  const EventLabel label{EventKind::kLog, number()};
  size_t count = 0;
  for (const absl::string_view line :
       absl::StrSplit(log, '\n', absl::SkipEmpty())) {
    if (++count > kStderrLinesMax) {
      return trace.Show(label, "the rest of this turn's stderr is omitted");
    }
    trace.Show(label,
               absl::StrCat("stderr: ", Excerpt(line, kStderrLineBytesMax)));
  }
}

void ExecNode::Fail(const absl::Status& status, absl::string_view input) {
  failed_ = true;
  if (IsCutOff()) return;
  run_.world.trace().Show({EventKind::kLog, number()}, status.message());
  if (absl::IsAborted(status) && run_.world.corrupted(number())) {
    return context_.fail(absl::DataLossError(status.message()));
  }
  if (absl::IsAborted(status) && !disk_.last_fault().ok()) {
    return context_.fail(disk_.last_fault());
  }
  run_.world.findings().Report(
      InvariantOfNodeError(status),
      absl::StrCat(
          "node ", number(), " ", status.message(),
          input.empty() ? "" : "; its input was: ", DescribeNodeLine(input)));
}

}  // namespace jaco::sim
