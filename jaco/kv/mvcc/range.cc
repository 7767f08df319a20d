#include "jaco/kv/mvcc/range.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/mvcc/key_value.h"
#include "jaco/kv/mvcc/range_answer.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/memory_limits.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

using etcd::Error;
using etcd::MakeError;

absl::StatusOr<Revision> RevisionToRead(const Store& rows, Revision asked) {
  if (asked <= 0) return rows.revision();
  if (asked > rows.revision()) return MakeError(Error::kFutureRevision);
  if (asked < rows.compacted()) return MakeError(Error::kCompacted);
  return asked;
}

RangeReader::RangeReader(etcdserverpb::RangeRequest request, int64_t bytes_max)
    : request_(std::move(request)), bytes_max_(bytes_max) {}

absl::Status RangeReader::Begin(const Store& rows) {
  const absl::StatusOr<Revision> at = RevisionToRead(rows, request_.revision());
  if (!at.ok()) return at.status();
  at_ = *at;
  current_ = rows.revision();
  rest_ = RangeOf(request_.key(), request_.range_end());
  answer_.emplace(request_, bytes_max_);
  if (serialized_ != nullptr) answer_->SerializeKeysTo(serialized_.get());
  return absl::OkStatus();
}

// If compaction removes the revision being read, a read of the latest revision
// restarts at the current one, which is equally valid. A read of an explicit
// revision fails.
absl::StatusOr<bool> RangeReader::Step(Store& rows, int64_t rows_max) {
  JACO_CHECK(rows_max > 0);
  if (at_ == 0 || at_ < rows.compacted()) {
    if (absl::Status begun = Begin(rows); !begun.ok()) return begun;
  }
  if (IsEmpty(rest_)) return true;
  if (answer_->WantsCount()) answer_->SetRemaining(rows.Count(rest_, at_));
  if (answer_->IsComplete()) return true;
  int64_t count = 0;
  int64_t bytes = 0;
  bool fits = true;
  std::optional<std::string> next;
  const auto add = [&](absl::string_view key, const Row& row) {
    ended_early_ = chunk_bytes_ > 0 && answer_->bytes() >= chunk_bytes_ &&
                   !answer_->IsFull();
    if (ended_early_) return false;
    if (count == rows_max || bytes >= kSliceBytesMax) {
      next = std::string(key);
      return false;
    }
    ++count;
    bytes += BytesOf(key, row);
    fits = answer_->Add(key, row);
    return fits && !answer_->IsComplete();
  };
  const absl::Status scanned = answer_->needs_values()
                                   ? rows.Scan(rest_, at_, add)
                                   : rows.ScanKeys(rest_, at_, add);
  if (!scanned.ok()) return scanned;
  if (!fits || MemoryBytes() > memory_bytes_max_) {
    Restart();
    return MakeError(Error::kAnswerTooLarge);
  }
  if (!next.has_value()) return true;
  // A string that grows needs twice its size, but unused capacity needs
  // nothing.
  if (answer_->is_serialized() && answer_->bytes() > 4 * kSliceBytesMax) {
    serialized_->reserve(static_cast<size_t>(
        std::min(bytes_max_, memory_bytes_max_) + 4 * kSliceBytesMax));
  }
  rest_.begin = *std::move(next);
  return false;
}

int64_t RangeReader::MemoryBytes() const {
  if (!answer_.has_value()) return 0;
  return answer_->bytes() * (answer_->is_serialized() ? 1 : kResponseCopies);
}

void RangeReader::Restart() {
  at_ = 0;
  ended_early_ = false;
  answer_.reset();
  if (serialized_ != nullptr) std::string().swap(*serialized_);
}

etcdserverpb::RangeResponse RangeReader::Take() {
  JACO_CHECK(answer_.has_value());
  etcdserverpb::RangeResponse response = answer_->Take(current_);
  if (ended_early_) response.set_more(true);
  return response;
}

}  // namespace jaco::kv
