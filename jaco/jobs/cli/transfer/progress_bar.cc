#include "jaco/jobs/cli/transfer/progress_bar.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/cli/command_text.h"

namespace jaco::jobs::cli {

TransferBar::~TransferBar() {
  if (shown_bytes_ == 0) return;
  if (shown_bytes_ != bytes_) Draw();
  if (session_.world().err_is_terminal) session_.Tell("\n");
}

void TransferBar::Add(uint64_t bytes) {
  bytes_ += bytes;
  if (bytes > 0 && absl::Now() >= next_) Draw();
}

void TransferBar::Draw() {
  constexpr uint64_t kColumns = 25;
  const bool redraws = session_.world().err_is_terminal;
  next_ = absl::Now() + (redraws ? absl::Milliseconds(200) : absl::Seconds(5));
  shown_bytes_ = bytes_;
  std::string text = absl::StrCat(bytes_ >> 20);
  if (total_bytes_ > 0) {
    const uint64_t total = std::max(total_bytes_, bytes_);
    std::string bar(kColumns * bytes_ / total, '#');
    bar.resize(kColumns, '-');
    text = absl::StrCat("[", bar, "] ", text, " of ", total >> 20);
  }
  session_.Tell(absl::StrCat(redraws ? "\r" : "", cmd::ShowBytes(label_), " ",
                             text, " MiB", redraws ? "" : "\n"));
}

}  // namespace jaco::jobs::cli
