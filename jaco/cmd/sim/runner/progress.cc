#include "jaco/cmd/sim/runner/progress.h"

#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstdlib>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/time/time.h"

namespace jaco::sim {
namespace {

constexpr int kBarWidth = 20;
constexpr int64_t kSecond = 1'000'000'000;
constexpr int64_t kEveryAtTerminal = kSecond / 4;
constexpr char kClearLine[] = "\r\x1b[K";

// Returns true if standard error is a terminal that can erase a line.
bool IsTerminal() {
  const char* const kind = std::getenv("TERM");
  return isatty(STDERR_FILENO) != 0 && kind != nullptr &&
         !absl::string_view(kind).empty() && absl::string_view(kind) != "dumb";
}

// Returns the terminal width minus one, because a line that fills the last
// column may wrap and then cannot be erased. The width is not cached, because
// the user may resize the terminal.
size_t Columns() {
  constexpr size_t kUsual = 80;
  winsize size = {};
  const bool known =
      ioctl(STDERR_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0;
  return (known ? size.ws_col : kUsual) - 1;
}

}  // namespace

Progress::Progress(int64_t every_in_file_ns)
    : terminal_(IsTerminal()),
      every_ns_(terminal_ ? kEveryAtTerminal : every_in_file_ns),
      next_ns_(terminal_ ? 0 : every_in_file_ns) {}

void Progress::Show(int permille, int64_t wall_ns, absl::string_view text) {
  if (!IsTime(wall_ns)) return;
  next_ns_ = wall_ns + every_ns_;
  const std::string line = ProgressLine(
      permille, text, terminal_ ? Columns() : absl::string_view::npos);
  std::fprintf(stderr, "%s%s%s", terminal_ ? kClearLine : "", line.c_str(),
               terminal_ ? "" : "\n");
  std::fflush(stderr);
  shown_ = terminal_;
}

void Progress::Clear() {
  if (!shown_) return;
  std::fputs(kClearLine, stderr);
  std::fflush(stderr);
  shown_ = false;
}

std::string ProgressLine(int permille, absl::string_view text, size_t columns) {
  const int full = kBarWidth * std::clamp(permille, 0, 1000) / 1000;
  const std::string line = absl::StrCat(
      "[", std::string(static_cast<size_t>(full), '#'),
      std::string(static_cast<size_t>(kBarWidth - full), '.'), "] ", text);
  return line.size() <= columns ? line : std::string(text.substr(0, columns));
}

std::string TimeLeft(int permille, int64_t wall_ns) {
  permille = std::clamp(permille, 0, 1000);
  std::string text = absl::StrFormat("%3d%%", permille / 10);
  if (permille >= 10 && permille < 1000) {
    const absl::Duration rest =
        absl::Seconds(wall_ns / kSecond * (1000 - permille) / permille);
    absl::StrAppend(&text, " ", absl::FormatDuration(rest), " left");
  }
  return text;
}

}  // namespace jaco::sim
