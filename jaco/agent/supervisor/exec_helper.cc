#include "jaco/agent/supervisor/exec_helper.h"

#include <fcntl.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <termios.h>
#include <unistd.h>

#include <cerrno>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/supervisor/task_script.h"
#include "jaco/jobs/exec/exec_frames.h"

namespace jaco::agent {
namespace {

using jobs::ExecFrame;

constexpr int kEndOfInputRepeatMs = 500;
constexpr int kCopyCleanupMs = 30'000;

// Never blocks on a stream while the command runs, because a PID namespace
// cannot exit until the helper has reaped the command.
class ExecHelper {
 public:
  ExecHelper(int channel, const ExecRunner& runner)
      : channel_(channel), runner_(runner) {}

  void Run() {
    fcntl(channel_, F_SETFL, O_NONBLOCK);
    while (connected_ && !done_) Step();
    if (command_.detach && process_.pid != 0) return ServeDetached();
    if (!done_ && process_.pid != 0 && !command_.copy.empty()) AbandonCopy();
    const int code = process_.pid == 0 ? 0 : EndScript(process_.pid);
    runner_.sweep();
    EndOrphans();
    while (Flush() && ReadOutput()) continue;
    if (process_.pid != 0) Send(ExecFrame::kExit, absl::StrCat(code));
    Flush();
  }

 private:
  // Ends the session, and stays until the command and its children have closed
  // their output, so that they can go on writing.
  void ServeDetached() {
    // A PID namespace cannot exit until its processes are reaped.
    signal(SIGCHLD, SIG_IGN);
    waitpid(process_.pid, nullptr, WNOHANG);
    process_.in = env::Descriptor();
    Send(ExecFrame::kExit, "0");
    Flush();
    close(channel_);
    while (process_.out.ok() || process_.err.ok()) {
      pollfd entries[] = {{process_.out.get(), POLLIN},
                          {process_.err.get(), POLLIN}};
      poll(entries, std::size(entries), -1);
      ReadOutput();
      unsent_.clear();
    }
    wait(nullptr);
  }

  // Lets a copy whose client is gone delete its incomplete files.
  void AbandonCopy() {
    process_ = {.pid = process_.pid};
    pollfd entry = {exit_.get(), POLLIN};
    while (poll(&entry, 1, kCopyCleanupMs) < 0 && errno == EINTR) continue;
  }

  void Step() {
    pollfd entries[] = {{channel_, POLLRDHUP},
                        {exit_.get(), POLLIN},
                        {stdin_.empty() ? channel_ : -1, POLLIN},
                        {stdin_.empty() ? -1 : process_.in.get(), POLLOUT},
                        {unsent_.empty() ? -1 : channel_, POLLOUT},
                        {unsent_.empty() ? process_.out.get() : -1, POLLIN},
                        {unsent_.empty() ? process_.err.get() : -1, POLLIN}};
    const int timeout = input_ended_ ? kEndOfInputRepeatMs : -1;
    if (poll(entries, std::size(entries), timeout) == 0) TypeEndOfInput();
    connected_ = entries[0].revents == 0;
    done_ = entries[1].revents != 0;
    if (entries[2].revents != 0) received_ += ReadSome(channel_).value_or("");
    if ((entries[3].revents & POLLHUP) != 0) stdin_.clear();
    HandleInput();
    if (unsent_.empty() && !command_.detach) ReadOutput();
    if (!WriteSome(channel_, unsent_)) connected_ = false;
  }

  void HandleInput() {
    while (connected_ && !done_) {
      if (!WriteSome(process_.in.get(), stdin_)) stdin_.clear();
      if (!stdin_.empty()) return;
      auto frame = jobs::TakeExecFrame(&received_);
      if (!frame) return;
      Handle(*std::move(frame));
    }
  }

  void Handle(ExecFrame frame) {
    switch (frame.kind) {
      case ExecFrame::kArgument:
        return command_.words.push_back(std::move(frame.data));
      case ExecFrame::kOption:
        return SetOption(frame.data);
      case ExecFrame::kTerminal:
        command_.terminal = true;
        return;
      case ExecFrame::kResize:
        return Resize(frame.data);
      case ExecFrame::kRun:
        return Start();
      case ExecFrame::kStdin:
        at_line_start_ =
            frame.data.ends_with('\n') || frame.data.ends_with('\r');
        stdin_ = std::move(frame.data);
        return;
      case ExecFrame::kCloseStdin:
        return CloseStdin();
      default:
        return;
    }
  }

  void SetOption(const std::string& option) {
    if (!std::exchange(has_options_, true)) {
      command_.words.clear();
      Send(ExecFrame::kKnowsOptions, "");
    }
    if (command_.SetOption(option)) return;
    done_ = true;
    Send(ExecFrame::kFailure,
         "the task's supervisor does not know an option; upgrade the node's "
         "agent and restart the task");
  }

  void Start() {
    if (process_.pid != 0 || (command_.words.empty() && command_.copy.empty() &&
                              command_.ports.empty()))
      return;
    auto process = runner_.start(command_);
    if (!process.ok()) {
      done_ = true;
      return Send(ExecFrame::kFailure,
                  process.status().message().substr(0, kTaskMessageBytesMax));
    }
    process_ = *std::move(process);
    exit_ = env::Descriptor(
        static_cast<int>(syscall(SYS_pidfd_open, process_.pid, 0)));
    done_ = !exit_.ok() || command_.detach;
    for (const env::Descriptor* file :
         {&process_.in, &process_.out, &process_.err}) {
      fcntl(file->get(), F_SETFL, O_NONBLOCK);
    }
    if (command_.terminal) {
      terminal_ = env::Descriptor(ioctl(process_.in.get(), TIOCGPTPEER,
                                        O_RDONLY | O_NOCTTY | O_CLOEXEC));
    }
    Send(ExecFrame::kStarted, "");
  }

  void Resize(const std::string& text) {
    const std::pair<std::string, std::string> size = absl::StrSplit(text, ' ');
    uint32_t rows = 0, columns = 0;
    if (!absl::SimpleAtoi(size.first, &rows) ||
        !absl::SimpleAtoi(size.second, &columns) || rows == 0 || columns == 0)
      return;
    command_.size = {.ws_row = static_cast<uint16_t>(rows),
                     .ws_col = static_cast<uint16_t>(columns)};
    if (command_.terminal) ioctl(process_.in.get(), TIOCSWINSZ, &command_.size);
  }

  // A terminal cannot be half closed, so it gets Ctrl-D. Within a line, the
  // first Ctrl-D only completes the line.
  void CloseStdin() {
    if (command_.terminal) {
      stdin_.assign(at_line_start_ ? 1 : 2, CEOF);
      input_ended_ = true;
    } else {
      process_.in = env::Descriptor();
    }
  }

  // A Ctrl-D ends only one read, and is lost if the terminal's mode changes
  // first, as at a shell's prompt. So it is repeated once all input is read.
  void TypeEndOfInput() {
    pollfd unread = {terminal_.get(), POLLIN};
    if (stdin_.empty() && poll(&unread, 1, 0) == 0) stdin_.assign(1, CEOF);
  }

  // Returns true if there was any output.
  bool ReadOutput() {
    Forward(process_.out, ExecFrame::kStdout);
    Forward(process_.err, ExecFrame::kStderr);
    return !unsent_.empty();
  }

  void Forward(env::Descriptor& file, ExecFrame::Kind kind) {
    if (!file.ok()) return;
    const auto bytes = ReadSome(file.get());
    if (!bytes) file = env::Descriptor();
    if (bytes && !bytes->empty()) Send(kind, *bytes);
  }

  void Send(ExecFrame::Kind kind, absl::string_view data) {
    unsent_ += jobs::EncodeExecFrame(kind, data);
  }

  // Blocks until all frames are sent, and returns false if the channel has
  // closed. Discards input, because a client may not read until it has written.
  bool Flush() {
    while (connected_ && !unsent_.empty()) {
      pollfd entry = {channel_, POLLIN | POLLOUT};
      poll(&entry, 1, -1);
      connected_ = ReadSome(channel_) && WriteSome(channel_, unsent_);
    }
    return connected_;
  }

  // Returns the available bytes, or nullopt at the end of the stream.
  static std::optional<std::string> ReadSome(int fd) {
    char bytes[64 << 10];
    const ssize_t size = read(fd, bytes, sizeof(bytes));
    if (size > 0) return std::string(bytes, static_cast<size_t>(size));
    if (size < 0 && errno == EAGAIN) return "";
    return std::nullopt;
  }

  // Returns false if the reader is gone. The supervisor has blocked SIGPIPE.
  static bool WriteSome(int fd, std::string& bytes) {
    if (bytes.empty()) return true;
    const ssize_t size = write(fd, bytes.data(), bytes.size());
    if (size < 0) return errno == EAGAIN;
    bytes.erase(0, static_cast<size_t>(size));
    return true;
  }

  const int channel_;
  const ExecRunner& runner_;
  ExecCommand command_;
  ExecProcess process_;
  env::Descriptor exit_;           // Readable once the command has exited.
  std::string received_, unsent_;  // Encoded frames.
  std::string stdin_;
  // The command's side of its terminal. While this is open, the command can
  // close and reopen the terminal without ending the output.
  env::Descriptor terminal_;
  bool input_ended_ = false;  // Only set with a terminal.
  bool has_options_ = false;
  bool at_line_start_ = true;
  bool connected_ = true;
  bool done_ = false;
};

}  // namespace

void ForkExec(int channel, const ExecRunner& runner) {
  if (channel < 0 || !ForkHelper(channel)) return;
  ExecHelper(channel, runner).Run();
  _exit(0);
}

}  // namespace jaco::agent
