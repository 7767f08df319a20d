#include "jaco/jobs/exec/exec_tunnel.h"

#include "jaco/base/error.h"

namespace jaco::jobs {
namespace {

constexpr Duration kExecRetryPause = Milliseconds(200);
constexpr Duration kExecKeepAliveInterval = Seconds(2);

}  // namespace

void ExecTunnel::Open() {
  Send(ExecStep::KIND_OPEN);
  KeepAlive();
}

void ExecTunnel::Write(const ExecFrame& frame) {
  if (!status_.ok()) return;
  input_ += EncodeExecFrame(frame.kind, frame.data);
  Advance();
}

std::optional<ExecFrame> ExecTunnel::Read() {
  auto frame = TakeExecFrame(&output_);
  Advance();
  return frame;
}

void ExecTunnel::Close() {
  status_.Update(absl::CancelledError("the session is closed"));
  if (session_) Send(ExecStep::KIND_CLOSE);
  session_.reset();
}

void ExecTunnel::Advance() {
  if (!session_ || !status_.ok()) return;
  if (!writing_ && !input_.empty()) Send(ExecStep::KIND_WRITE);
  if (!reading_ && output_.size() < 2 * kExecFrameBytesMax)
    Send(ExecStep::KIND_READ);
}

// Sends empty writes while a slow client holds up the reads.
void ExecTunnel::KeepAlive() {
  if (!status_.ok()) return;
  if (session_ && !reading_ && !writing_) Send(ExecStep::KIND_WRITE);
  options_.loop->After(kExecKeepAliveInterval, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->KeepAlive();
  });
}

void ExecTunnel::Send(ExecStep::Kind kind) {
  ExecStep step;
  step.set_kind(kind);
  step.set_session(session_.value_or(0));
  step.set_wait_ns(options_.wait.nanoseconds());
  if (kind == ExecStep::KIND_WRITE) {
    writing_ = true;
    step.set_offset(written_);
    step.set_data(input_.substr(0, kExecStepBytesMax));
  } else if (kind == ExecStep::KIND_READ) {
    reading_ = true;
    step.set_offset(received_);
  }
  options_.send(std::move(step),
                [weak = weak_from_this(), kind](const Result& result) {
                  const auto self = weak.lock();
                  if (self == nullptr || !self->status_.ok()) return;
                  self->OnResult(kind, result);
                  self->options_.changed();
                });
}

void ExecTunnel::OnResult(ExecStep::Kind kind, const Result& result) {
  if (!result.ok()) return OnError(kind, result.status());
  last_result_ = options_.clock->Now();
  if (kind == ExecStep::KIND_OPEN) {
    session_ = result->offset();
  } else if (kind == ExecStep::KIND_WRITE) {
    writing_ = false;
    input_.erase(0, result->offset() - written_);
    written_ = result->offset();
  } else {
    reading_ = false;
    output_ += result->data();
    received_ += result->data().size();
    if (result->finished()) status_ = absl::OutOfRangeError("end of output");
  }
  Advance();
}

void ExecTunnel::OnError(ExecStep::Kind kind, const absl::Status& error) {
  if (!session_ || CodeOf(error) == ErrorCode::kNotFound ||
      options_.clock->Now() - last_result_ >= ExecRelay::kIdleTimeout) {
    status_ = error;
    return;
  }
  options_.loop->After(kExecRetryPause, [weak = weak_from_this(), kind] {
    const auto self = weak.lock();
    if (self != nullptr && self->status_.ok()) self->Send(kind);
  });
}

}  // namespace jaco::jobs
