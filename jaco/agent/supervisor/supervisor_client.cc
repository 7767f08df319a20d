#include "jaco/agent/supervisor/supervisor_client.h"

#include <fcntl.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/agent/host/store_files.h"
#include "jaco/agent/supervisor/exec_stream.h"
#include "jaco/agent/task/task_remains.h"
#include "jaco/env/posix/errno_status.h"
#include "jaco/env/posix/posix_clock.h"

namespace jaco::agent {
namespace {

// The pause between polls doubles from the minimum to the maximum.
constexpr Duration kLookAgainMin = Milliseconds(2);
constexpr Duration kLookAgainMax = Seconds(1);
constexpr size_t kSignalsWaitingMax = 16;
constexpr size_t kScriptsWaitingMax = 64;

}  // namespace

SupervisorClient::SharedDescriptor SupervisorClient::Outside::SecretsOf(
    const ProcessId& id) const {
  const auto tasks = secrets.find(id.allocation);
  if (tasks == secrets.end() || !tasks->second.contains(id.task)) {
    return std::make_shared<env::Descriptor>();
  }
  return tasks->second.at(id.task);
}

SupervisorClient::SupervisorClient(Outside* outside, ProcessId id,
                                   std::optional<ProcessSpec> spec,
                                   Processes::Observer observer)
    : outside_(*outside),
      id_(std::move(id)),
      control_path_(ControlPath(outside_.root, id_.allocation, id_.task)),
      spec_(std::move(spec)),
      observer_(std::move(observer)),
      socket_(outside_.loop->io_context()),
      pause_(kLookAgainMin) {}

void SupervisorClient::Begin() { After(Duration(), &SupervisorClient::Look); }

void SupervisorClient::Stop(const StopPolicy& policy) {
  if (!stop_) stop_ = policy;
  Flush();
}

void SupervisorClient::Signal(absl::string_view signal) {
  if (signals_.size() < kSignalsWaitingMax) signals_.emplace_back(signal);
  Flush();
}

void SupervisorClient::Renew(Instant lease) {
  if (spec_) spec_->lease = lease;
  lease_ = lease;
  Flush();
}

void SupervisorClient::Script(env::Descriptor launch_spec) {
  if (launch_spec.ok() && scripts_.size() < kScriptsWaitingMax) {
    scripts_.push_back(std::move(launch_spec));
  }
  Flush();
}

std::unique_ptr<env::ByteStream> SupervisorClient::Exec() {
  env::Descriptor theirs;
  auto stream = OpenExecStream(outside_.loop->io_context(), &theirs);
  if (stream == nullptr || !socket_.is_open() ||
      !SendTaskMessage(socket_.native_handle(), kExecWord, "", theirs.get())) {
    return nullptr;
  }
  return stream;
}

void SupervisorClient::WhenStarted(absl::AnyInvocable<void(bool)> step) {
  if (has_run_) return step(true);
  after_start_.push_back(std::move(step));
}

void SupervisorClient::After(Duration delay, void (SupervisorClient::*step)()) {
  outside_.loop->After(delay, [weak = weak_from_this(), step] {
    if (const auto self = weak.lock()) ((*self).*step)();
  });
}

void SupervisorClient::LookAgain() {
  After(pause_, &SupervisorClient::Look);
  pause_ = std::min(pause_ * 2, kLookAgainMax);
}

void SupervisorClient::Look() {
  if (!IsPlainName(id_.allocation) || !IsPlainName(id_.task) ||
      id_.task == "alloc") {
    return End(Kind::kNoStart,
               "the task or allocation name is not a valid directory name");
  }
  const env::Descriptor control = OpenControl();
  if (!control.ok()) return OnNoControl(errno);
  const bool is_free = flock(control.get(), LOCK_EX | LOCK_NB) == 0;
  const auto last = ReadLastRecord(control.get());
  if (!last.ok()) return LookAgain();
  if (*last && (*last)->attempt > id_.attempt) {
    return End(Kind::kVanished, "a later attempt has been started");
  }
  if (is_free) return Settle(control.get(), *last);
  env::Descriptor connection = ConnectToSupervisor(control.get(), id_.attempt);
  if (!connection.ok()) return LookAgain();
  Listen(std::move(connection));
}

env::Descriptor SupervisorClient::OpenControl() const {
  if (spec_) {
    mkdir(ControlPath(outside_.root, id_.allocation, "").c_str(), 0700);
    if (mkdir(control_path_.c_str(), 0700) != 0 && errno != EEXIST) return {};
  }
  return env::OpenDirectoryAt(AT_FDCWD, control_path_);
}

void SupervisorClient::OnNoControl(int error) {
  if (error == EMFILE || error == ENFILE || error == ENOMEM) {
    return LookAgain();
  }
  if (spec_) {
    return End(Kind::kNoStart,
               env::ErrnoStatus("make", control_path_, error).message());
  }
  if (error != ENOENT) return LookAgain();
  Settle(-1, std::nullopt);
}

// Reports the result of the process, or starts it. Called when no supervisor is
// alive and none can start concurrently.
void SupervisorClient::Settle(int control,
                              const std::optional<SupervisorRecord>& last) {
  const bool was_begun = last && last->attempt == id_.attempt;
  if (was_begun && last->end) return End(*last->end);
  if (told_end_) return End(*told_end_);
  if (last && !last->end && !CleanUpLeftovers(last->brand)) return LookAgain();
  if (was_begun || has_met_) {
    return End(Kind::kVanished,
               "its supervisor was killed, or the host was restarted");
  }
  if (!spec_) return End(Kind::kUnknown, "");
  if (stop_) {
    return End(WithoutRun(
        {.kind = Kind::kStopped, .time = env::PosixClock().WallNow()}));
  }
  const absl::Status spawned = Spawn(control);
  if (!spawned.ok()) End(Kind::kNoStart, spawned.message());
}

// Starts the supervisor, which inherits `control` and its lock.
absl::Status SupervisorClient::Spawn(int control) {
  const env::Descriptor listener = ListenForAgent(control, id_.attempt);
  env::Descriptor connection;
  if (listener.ok()) connection = ConnectToSupervisor(control, id_.attempt);
  if (!connection.ok()) {
    return env::ErrnoStatus("create a socket in", control_path_, errno);
  }
  for (const auto& [task, timeout] : spec_->stops_after) {
    SendTaskMessage(connection.get(), kAfterWord,
                    absl::StrCat(timeout.nanoseconds(), " ", task));
  }
  const env::Descriptor launch_spec(memfd_create("order", MFD_CLOEXEC));
  if (!launch_spec.ok() ||
      !env::WriteAll(
          launch_spec.get(),
          EncodeLaunchSpec({outside_.root, id_, *spec_, outside_.isolation})) ||
      lseek(launch_spec.get(), 0, SEEK_SET) != 0) {
    return env::ErrnoStatus("write", "the launch spec for its supervisor",
                            errno);
  }
  const auto pid =
      env::SpawnSelf({kSupervisorName, std::string(kSupervisorArgument),
                      id_.allocation, id_.task},
                     env::WithFetchVariables({}),
                     {launch_spec.get(), -1, -1, control, listener.get(),
                      outside_.SecretsOf(id_)->get()});
  if (!pid.ok()) return pid.status();
  child_ = *pid;
  Listen(std::move(connection));
  return absl::OkStatus();
}

void SupervisorClient::Listen(env::Descriptor connection) {
  boost::system::error_code error;
  socket_.assign(connection.get(), error);
  spec_.reset();
  has_met_ = true;
  if (error) return LookAgain();
  connection.Release();
  pause_ = kLookAgainMin;
  stop_sent_ = false;
  Flush();
  Await();
}

void SupervisorClient::Await() {
  socket_.async_wait(boost::asio::posix::descriptor_base::wait_read,
                     [weak = weak_from_this()](boost::system::error_code) {
                       if (const auto self = weak.lock()) self->Hear();
                     });
}

void SupervisorClient::Hear() {
  while (auto message = ReceiveTaskMessage(socket_.native_handle())) {
    if (message->closed) {
      boost::system::error_code ignored;
      socket_.close(ignored);
      api_ = nullptr;
      return LookAgain();
    }
    if (message->word == kApiWord && outside_.serve_api)
      api_ = outside_.serve_api(std::move(message->file));
    if (message->word == kNoteWord) outside_.note(message->rest);
    if (message->word == kEndWord) told_end_ = DecodeEnd(message->rest);
    if (message->word == kRunningWord) {
      outside_.secrets[id_.allocation][id_.task] =
          std::make_shared<env::Descriptor>(std::move(message->file));
      outside_.loop->Post([weak = weak_from_this()] {
        if (const auto self = weak.lock()) self->TellRunning();
      });
    }
  }
  Await();
}

void SupervisorClient::TellRunning() {
  has_run_ = true;
  for (auto& step : std::exchange(after_start_, {})) step(true);
  if (observer_.running) std::exchange(observer_.running, nullptr)();
}

void SupervisorClient::Flush() {
  if (!socket_.is_open() || flush_waits_ || SendWaiting()) return;
  flush_waits_ = true;
  After(kLookAgainMax, &SupervisorClient::FlushAgain);
}

void SupervisorClient::FlushAgain() {
  flush_waits_ = false;
  Flush();
}

// Sends pending requests. Returns false if the socket cannot take more for now.
bool SupervisorClient::SendWaiting() {
  const int fd = socket_.native_handle();
  if (lease_ &&
      !SendTaskMessage(fd, kLeaseWord, absl::StrCat(lease_->nanoseconds()))) {
    return false;
  }
  lease_.reset();
  for (; !signals_.empty(); signals_.pop_front()) {
    if (!SendTaskMessage(fd, kSignalWord, signals_.front())) return false;
  }
  for (; !scripts_.empty(); scripts_.pop_front()) {
    if (!SendTaskMessage(fd, kScriptWord, "", scripts_.front().get())) {
      return false;
    }
  }
  if (stop_ && !stop_sent_) stop_sent_ = SendStop(fd, *stop_);
  return !stop_ || stop_sent_;
}

void SupervisorClient::End(Kind kind, absl::string_view message) {
  End({.kind = kind,
       .message = std::string(message),
       .time = env::PosixClock().WallNow()});
}

// Notifies the observer in a separate loop task, after the lock is released.
void SupervisorClient::End(ProcessEnd end) {
  told_end_ = std::move(end);
  After(Duration(), &SupervisorClient::TellEnd);
}

void SupervisorClient::TellEnd() {
  if (child_ != 0 && waitpid(child_, nullptr, WNOHANG) == 0) {
    After(pause_, &SupervisorClient::TellEnd);
    pause_ = std::min(pause_ * 2, kLookAgainMax);
    return;
  }
  observer_.running = nullptr;
  for (auto& step : std::exchange(after_start_, {})) step(false);
  std::exchange(observer_.ended, nullptr)(*std::move(told_end_));
}

}  // namespace jaco::agent
