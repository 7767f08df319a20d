#include "jaco/cmd/sim/exec/transcript.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "jaco/cmd/sim/exec/node_line.h"

namespace jaco::sim {
namespace {

constexpr size_t kTranscriptBytesMax = size_t{64} << 20;
// The number of bytes to show before the first difference.
constexpr size_t kDifferenceContext = 100;

}  // namespace

absl::Status Transcript::Add(absl::string_view line) {
  const uint64_t digest = StableDigest(line);
  if (!position_.has_value()) {
    bytes_ += line.size();
    entries_.push_back(
        {digest, bytes_ <= kTranscriptBytesMax ? std::string(line) : ""});
    return absl::OkStatus();
  }
  absl::string_view first = "nothing";
  if (*position_ < entries_.size()) {
    const Entry& entry = entries_[(*position_)++];
    if (entry.digest == digest) return absl::OkStatus();
    first = entry.text;
    if (first.empty()) first = "another line";
  }
  const auto same = static_cast<size_t>(
      std::mismatch(first.begin(), first.end(), line.begin(), line.end())
          .first -
      first.begin());
  const size_t skip = same - std::min(same, kDifferenceContext);
  return absl::FailedPreconditionError(absl::StrCat(
      "is not deterministic: after the same inputs, it printed ",
      Excerpt(first.substr(skip)), " in one run and ",
      Excerpt(line.substr(skip)),
      " in the next; look for real clocks, unseeded random numbers, threads, "
      "hash order and state that survives \"reset\""));
}

}  // namespace jaco::sim
