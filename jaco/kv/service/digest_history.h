// The recent digests of a state machine, by log index. Members apply the log at
// different times, so they can only compare digests of an index in the past.

#ifndef JACO_KV_SERVICE_DIGEST_HISTORY_H_
#define JACO_KV_SERVICE_DIGEST_HISTORY_H_

#include <algorithm>
#include <cstddef>
#include <deque>
#include <iterator>
#include <optional>

#include "jaco/base/hash.h"
#include "jaco/raft/types.h"

namespace jaco::server {

class DigestHistory {
 public:
  // The maximum number of digests kept: enough for about one second of commands
  // at the highest write rate.
  static constexpr size_t kDigestsMax = 65'536;

  // Records the digest after the entry at `index`. Must be called for every
  // entry that changes the digest, in the order of the log.
  void Record(raft::LogIndex index, Hash128 digest) {
    if (samples_.size() == kDigestsMax) samples_.pop_front();
    samples_.push_back({index, digest});
  }
  // Forgets all digests. Must be called when the machine skips entries.
  void Clear() { samples_.clear(); }

  // Returns the digest after the entry at `index`, which the machine has
  // applied, or nullopt if it is no longer known.
  std::optional<Hash128> At(raft::LogIndex index) const {
    const auto later = std::partition_point(
        samples_.begin(), samples_.end(),
        [index](const Sample& sample) { return sample.index <= index; });
    if (later == samples_.begin()) return std::nullopt;
    return std::prev(later)->digest;
  }

 private:
  struct Sample {
    raft::LogIndex index;
    Hash128 digest;
  };

  std::deque<Sample> samples_;
};

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_DIGEST_HISTORY_H_
