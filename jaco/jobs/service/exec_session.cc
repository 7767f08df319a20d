#include "jaco/jobs/service/exec_session.h"

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/exec/exec_messages.h"
#include "jaco/jobs/exec/exec_spec.h"

namespace jaco::jobs {
namespace {

constexpr Duration kExecTokenInterval = Seconds(1);
// A command with a terminal waits this long for the terminal's size.
constexpr Duration kTerminalSizeWait = Milliseconds(500);
constexpr char kOlderSupervisor[] =
    "an older version of jaco started this task, so it can only run plain "
    "commands; upgrade the node's agent and restart the task";

}  // namespace

void ExecSession::Start() {
  const auto send = [this](ExecStep step, ExecRelay::Done done) {
    AgentRequest request;
    request.set_allocation_id(request_.allocation_id);
    request.set_task(request_.task);
    if (!request_.volume_directory.empty()) {
      request.set_host_id(request_.host_id);
      step.set_volume_directory(request_.volume_directory);
      step.set_volume_action(request_.command.front());
    }
    *request.mutable_exec() = std::move(step);
    dependencies_.jobs->Send(std::move(request), std::move(done));
  };
  tunnel_ = std::make_shared<ExecTunnel>(
      ExecTunnel::Options{dependencies_.loop, dependencies_.clock,
                          dependencies_.wait, send, [this] { Wake(); }});
  if (!request_.options.empty()) request_.command = {kUnrunnableCommand};
  for (const std::string& word : request_.command)
    tunnel_->Write({ExecFrame::kArgument, word});
  for (const std::string& option : request_.options)
    tunnel_->Write({ExecFrame::kOption, option});
  if (request_.terminal) tunnel_->Write({ExecFrame::kTerminal});
  After(request_.terminal ? kTerminalSizeWait : Duration(),
        &ExecSession::RunCommand);
  After(kExecTokenInterval, &ExecSession::WatchToken);
  request_.details["event"] = "start";
  dependencies_.audit->RecordExec(
      request_.caller, request_.details,
      [self = shared_from_this()](const absl::Status& status) {
        self->OnAudited(status);
      });
}

void ExecSession::OnAudited(const absl::Status& status) {
  if (!status.ok())
    return End(absl::StrCat("cannot audit the session: ", status.message()));
  audited_ = true;
  if (ended()) return AuditEnd();
  if (Authorize()) tunnel_->Open();
}

void ExecSession::End(absl::string_view failure) {
  if (ended()) return;
  failure_ = std::string(failure);
  std::exchange(tunnel_, nullptr)->Close();
  if (audited_) AuditEnd();
  Wake();
}

void ExecSession::Abandon() { tunnel_.reset(); }

void ExecSession::AuditEnd() {
  request_.details["event"] = "end";
  request_.details["error"] = failure_;
  dependencies_.audit->RecordExec(request_.caller, request_.details,
                                  [](const absl::Status&) {});
}

std::optional<std::string> ExecSession::Next(env::Task ready) {
  while (Authorize()) {
    const auto frame = tunnel_->Read();
    if (!frame && tunnel_->status().ok()) {
      has_output_ = std::move(ready);
      return "";
    }
    if (frame && !request_.options.empty() && !helper_knows_options_) {
      helper_knows_options_ = frame->kind == ExecFrame::kKnowsOptions;
      if (!helper_knows_options_) End(kOlderSupervisor);
      continue;
    }
    if (!frame || frame->kind == ExecFrame::kFailure) {
      End(frame ? frame->data : TunnelFailure());
      break;
    }
    started_ = true;
    if (frame->kind == ExecFrame::kExit) {
      request_.details["exit_code"] = frame->data;
      End("");
    }
    std::string message = EncodeExecOutput(*frame);
    if (!message.empty()) return message;
  }
  return std::nullopt;
}

absl::string_view ExecSession::TunnelFailure() const {
  const absl::Status& status = tunnel_->status();
  if (!absl::IsOutOfRange(status)) return status.message();
  return started_ ? "the command was killed, because its task stopped"
                  : "the task has stopped, or an older version of jaco started "
                    "it; restart the task and try again";
}

bool ExecSession::Receive(absl::string_view message, env::Task ready) {
  const auto frames = DecodeExecInput(message);
  if (!frames.ok())
    End(absl::StrCat("invalid message: ", frames.status().message()));
  if (!Authorize()) return true;
  for (const ExecFrame& frame : *frames) {
    // The first size goes before the start of the command, and input after it.
    if (frame.kind != ExecFrame::kResize) RunCommand();
    tunnel_->Write(frame);
    RunCommand();
  }
  if (tunnel_->HasSpace()) return true;
  has_space_ = std::move(ready);
  return false;
}

void ExecSession::After(Duration delay, void (ExecSession::*step)()) {
  dependencies_.loop->After(delay, [weak = weak_from_this(), step] {
    const auto self = weak.lock();
    if (self != nullptr && !self->ended()) ((*self).*step)();
  });
}

void ExecSession::RunCommand() {
  if (!std::exchange(told_to_run_, true)) tunnel_->Write({ExecFrame::kRun});
}

void ExecSession::WatchToken() {
  if (Authorize()) After(kExecTokenInterval, &ExecSession::WatchToken);
}

bool ExecSession::Authorize() {
  if (ended()) return false;
  const absl::Status status = request_.authorize();
  if (!status.ok()) End(status.message());
  return status.ok();
}

void ExecSession::Wake() {
  env::EventLoop& loop = *dependencies_.loop;
  if (has_output_) loop.Post(std::exchange(has_output_, nullptr));
  if (has_space_ && (ended() || tunnel_->HasSpace()))
    loop.Post(std::exchange(has_space_, nullptr));
}

}  // namespace jaco::jobs
