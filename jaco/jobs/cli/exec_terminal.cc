#include "jaco/jobs/cli/exec_terminal.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstddef>
#include <optional>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "jaco/cli/command_answer.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::jobs::cli {
namespace {

constexpr absl::Duration kExecHeartbeatInterval = absl::Seconds(10);
constexpr absl::Duration kExecSilenceMax = absl::Seconds(60);

class ExecTerminal {
 public:
  ExecTerminal(net::WebSocketClient& socket, const TerminalOptions& options)
      : socket_(socket), options_(options) {
    sigset_t signals;
    sigemptyset(&signals);
    for (const int number : {SIGWINCH, SIGINT, SIGTERM, SIGHUP, SIGQUIT}) {
      // A signal that is ignored, as under nohup, must stay ignored.
      struct sigaction action = {};
      sigaction(number, nullptr, &action);
      if (action.sa_handler != SIG_IGN) sigaddset(&signals, number);
    }
    sigprocmask(SIG_BLOCK, &signals, &saved_mask_);
    signals_ = env::Descriptor(signalfd(-1, &signals, SFD_CLOEXEC));
    is_raw_ = options.terminal && options.reads_stdin &&
              tcgetattr(STDIN_FILENO, &saved_mode_) == 0;
    if (!is_raw_) return;
    termios raw = saved_mode_;
    cfmakeraw(&raw);
    tcsetattr(STDIN_FILENO, TCSANOW, &raw);
  }
  ~ExecTerminal() {
    if (is_raw_) tcsetattr(STDIN_FILENO, TCSANOW, &saved_mode_);
    sigprocmask(SIG_SETMASK, &saved_mask_, nullptr);
  }

  absl::StatusOr<int> Run() {
    SendSize();
    // If standard input was closed, the socket has taken its number.
    if (!options_.reads_stdin || socket_.fd() == options_.in) CloseStdin();
    for (TakeMessages(); !result_; TakeMessages()) Step();
    socket_.codec().Close("");
    socket_.Flush();
    return *result_;
  }

 private:
  // Reads from each side only when the other side has taken the previous bytes.
  void Step() {
    constexpr int kPollMilliseconds = 1000;
    const bool flushed = socket_.Flush();
    pollfd entries[] = {
        {signals_.get(), POLLIN},
        {output_.empty() ? socket_.fd() : -1, POLLIN},
        {output_.empty() ? -1 : output_fd_, POLLOUT},
        {flushed && options_.reads_stdin ? options_.in : -1, POLLIN},
        {flushed ? -1 : socket_.fd(), POLLOUT}};
    poll(entries, std::size(entries), kPollMilliseconds);
    const absl::Time now = absl::Now();
    if (entries[1].revents != 0 || !output_.empty()) last_heard_ = now;
    if (entries[0].revents != 0) OnSignal();
    if (entries[1].revents != 0) connected_ = socket_.Read();
    if (entries[2].revents != 0) WriteOutput();
    if (entries[3].revents != 0) ReadStdin();
    if (now - last_heard_ > kExecSilenceMax) connected_ = false;
    if (flushed && now - last_heartbeat_ > kExecHeartbeatInterval) {
      last_heartbeat_ = now;
      socket_.codec().Send("{}");
    }
  }

  void TakeMessages() {
    while (output_.empty() && !result_) {
      if (const auto text = socket_.codec().TakeMessage()) {
        Handle(cmd::Json::Parse(*text).value_or(cmd::Json()));
      } else if (!connected_ || socket_.codec().input_ended()) {
        result_ = absl::UnavailableError(
            "lost the connection to the server before the command exited");
      } else {
        return;
      }
    }
  }

  void Handle(const cmd::Json& message) {
    const bool is_stderr = message["stdout"].IsNull();
    output_fd_ = is_stderr ? options_.err : options_.out;
    absl::Base64Unescape(
        message[is_stderr ? "stderr" : "stdout"]["data"].Text(), &output_);
    options_.on_bytes(output_.size());
    if (message["exited"].IsTrue()) {
      result_ = static_cast<int>(message["result"]["exit_code"].Number());
    } else if (!message["error"].IsNull()) {
      result_ = absl::UnknownError(message["error"].Text());
    }
  }

  // Other processes share the descriptor, so it stays blocking. A writable pipe
  // takes PIPE_BUF bytes without blocking.
  void WriteOutput() {
    const ssize_t size = write(output_fd_, output_.data(),
                               std::min<size_t>(output_.size(), PIPE_BUF));
    if (size >= 0) {
      output_.erase(0, static_cast<size_t>(size));
    } else if (errno == EPIPE) {
      result_ = 128 + SIGPIPE;
    } else if (errno != EAGAIN) {
      result_ = absl::UnknownError(
          absl::StrCat("cannot write the output: ", env::ErrnoText(errno)));
    }
  }

  void ReadStdin() {
    char space[64 << 10];
    const ssize_t size = read(options_.in, space, sizeof(space));
    // nohup leaves a standard input that is not open for reading.
    if (size == 0 || (size < 0 && errno == EBADF)) return CloseStdin();
    if (size > 0) {
      std::string bytes(space, static_cast<size_t>(size));
      options_.on_bytes(bytes.size());
      if (is_raw_) bytes = RemoveEscapes(bytes);
      socket_.codec().Send(absl::StrCat(R"({"stdin":{"data":")",
                                        absl::Base64Escape(bytes), "\"}}"));
    } else if (errno != EAGAIN) {
      result_ = absl::UnknownError(
          absl::StrCat("cannot read standard input: ", env::ErrnoText(errno)));
    }
  }

  // As in ssh, "~." at the start of a line disconnects, and "~~" is one tilde.
  std::string RemoveEscapes(const std::string& keys) {
    std::string kept;
    for (const char key : keys) {
      if (in_escape_ && key == '.') {
        result_ = 128 + SIGHUP;
        break;
      }
      if (in_escape_ && key != '~') kept += '~';
      in_escape_ = at_line_start_ && key == '~';
      at_line_start_ = key == '\r' || key == '\n';
      if (!in_escape_) kept += key;
    }
    return kept;
  }

  void CloseStdin() {
    options_.reads_stdin = false;
    socket_.codec().Send(R"({"stdin":{"close":true}})");
  }

  void OnSignal() {
    signalfd_siginfo info = {};
    if (read(signals_.get(), &info, sizeof(info)) <= 0) return;
    if (info.ssi_signo == SIGWINCH) return SendSize();
    result_ = 128 + static_cast<int>(info.ssi_signo);
  }

  void SendSize() {
    if (!options_.terminal) return;
    winsize size = {};
    if (ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) != 0)
      ioctl(STDIN_FILENO, TIOCGWINSZ, &size);
    socket_.codec().Send(absl::StrCat(R"({"tty_size":{"height":)", size.ws_row,
                                      R"(,"width":)", size.ws_col, "}}"));
  }

  net::WebSocketClient& socket_;
  TerminalOptions options_;
  sigset_t saved_mask_ = {};
  termios saved_mode_ = {};
  env::Descriptor signals_;
  std::optional<absl::StatusOr<int>> result_;
  std::string output_;
  int output_fd_ = STDOUT_FILENO;
  absl::Time last_heard_ = absl::Now();
  absl::Time last_heartbeat_ = absl::Now();
  bool connected_ = true;
  bool is_raw_ = false;
  bool at_line_start_ = true;
  bool in_escape_ = false;
};

}  // namespace

absl::StatusOr<int> AttachToExec(net::WebSocketClient& socket,
                                 const TerminalOptions& options) {
  return ExecTerminal(socket, options).Run();
}

}  // namespace jaco::jobs::cli
