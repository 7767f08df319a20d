#include "jaco/jobs/exec/exec_relay.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/exec/exec_frames.h"

namespace jaco::jobs {

class ExecRelay::Session : public std::enable_shared_from_this<Session> {
 public:
  Session(env::EventLoop* loop, std::unique_ptr<env::ByteStream> stream)
      : loop_(loop), stream_(std::move(stream)) {}

  void Write(const ExecStep& step, Done done) {
    AnswerWrite();
    offered_ = step;
    Hold(write_, step, &Session::AnswerWrite, std::move(done));
    Accept();
  }

  void Read(const ExecStep& step, Done done) {
    AnswerRead();
    if (step.offset() > acknowledged_) {
      const size_t size =
          std::min<uint64_t>(step.offset() - acknowledged_, output_.size());
      output_.erase(0, size);
      acknowledged_ += size;
    }
    Hold(read_, step, &Session::AnswerRead, std::move(done));
    if (!output_.empty() || ended_) AnswerRead();
    Fill();
  }

  void AnswerWrite() {
    AgentRequestResult result;
    result.set_offset(accepted_);
    if (Done done = Release(write_)) done(std::move(result));
  }

  void AnswerRead() {
    Done done = Release(read_);
    if (done == nullptr) return;
    AgentRequestResult result;
    result.set_offset(acknowledged_);
    result.set_data(output_);
    result.set_finished(ended_);
    done(std::move(result));
  }

  void OnIdle(env::Task task) {
    loop_->Cancel(idle_timer_);
    idle_timer_ = loop_->After(kIdleTimeout, std::move(task));
  }

  void Close() {
    closed_ = true;
    Release(read_);
    Release(write_);
    loop_->Cancel(idle_timer_);
    stream_->Close();
  }

 private:
  struct HeldStep {
    Done done;
    env::TimerId timer = 0;
  };

  void Hold(HeldStep& held, const ExecStep& step, void (Session::*answer)(),
            Done done) {
    held = {std::move(done),
            loop_->After(std::min(Nanoseconds(step.wait_ns()), kIdleTimeout),
                         [this, answer] { (this->*answer)(); })};
  }

  Done Release(HeldStep& held) {
    loop_->Cancel(std::exchange(held.timer, 0));
    return std::exchange(held.done, nullptr);
  }

  // Takes the new part of the held write once the previous input is written.
  void Accept() {
    if (write_.done == nullptr || !input_.empty()) return;
    if (offered_.offset() <= accepted_ &&
        accepted_ - offered_.offset() < offered_.data().size()) {
      input_ = offered_.data().substr(accepted_ - offered_.offset());
      accepted_ += input_.size();
      Drain();
    }
    AnswerWrite();
  }

  // Discards the input after an error, because the output tells why the helper
  // has exited.
  void Drain() {
    stream_->Write({input_}, [self = shared_from_this()](
                                 const absl::StatusOr<size_t>& size) {
      if (self->closed_) return;
      self->input_.erase(0, size.value_or(std::string::npos));
      self->input_.empty() ? self->Accept() : self->Drain();
    });
  }

  void Fill() {
    if (filling_ || ended_ || output_.size() == kExecStepBytesMax) return;
    filling_ = true;
    stream_->Read(
        {space_.data(), kExecStepBytesMax - output_.size()},
        [self = shared_from_this()](const absl::StatusOr<size_t>& size) {
          if (self->closed_) return;
          self->filling_ = false;
          self->ended_ = !size.ok();
          self->output_.append(self->space_.data(), size.value_or(0));
          self->AnswerRead();
          self->Fill();
        });
  }

  env::EventLoop* const loop_;
  const std::unique_ptr<env::ByteStream> stream_;
  HeldStep read_, write_;
  ExecStep offered_;
  std::string input_;   // Accepted, but not yet written to the stream.
  std::string output_;  // Begins at the offset `acknowledged_`.
  std::array<char, kExecStepBytesMax> space_ = {};
  uint64_t accepted_ = 0;
  uint64_t acknowledged_ = 0;
  env::TimerId idle_timer_ = 0;
  bool filling_ = false;
  bool ended_ = false;
  bool closed_ = false;
};

ExecRelay::~ExecRelay() {
  for (const auto& [id, session] : sessions_) session->Close();
}

absl::Status ExecRelay::Open(uint64_t id,
                             std::unique_ptr<env::ByteStream> stream) {
  if (sessions_.size() >= kSessionsMax) {
    return MakeError(ErrorCode::kRateLimited,
                     absl::StrCat("the node already has ", kSessionsMax,
                                  " exec sessions; close one and try again"));
  }
  sessions_.emplace(id, std::make_shared<Session>(loop_, std::move(stream)));
  Renew(id);
  return absl::OkStatus();
}

void ExecRelay::Serve(const ExecStep& step, Done done) {
  const auto found = sessions_.find(step.session());
  if (found == sessions_.end()) {
    return done(MakeError(ErrorCode::kNotFound,
                          "the command was killed, because the node's agent "
                          "restarted or lost contact with the servers"));
  }
  Renew(step.session());
  if (step.kind() == ExecStep::KIND_WRITE) {
    found->second->Write(step, std::move(done));
  } else if (step.kind() == ExecStep::KIND_READ) {
    found->second->Read(step, std::move(done));
  } else {
    Close(step.session());
    done(AgentRequestResult());
  }
}

void ExecRelay::Renew(uint64_t id) {
  sessions_.at(id)->OnIdle([this, id] { Close(id); });
}

void ExecRelay::Close(uint64_t id) {
  const auto session = std::move(sessions_.extract(id).mapped());
  session->AnswerWrite();
  session->AnswerRead();
  session->Close();
}

}  // namespace jaco::jobs
