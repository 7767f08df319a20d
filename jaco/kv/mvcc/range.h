// Executes a range request in slices, so that writes and other reads can run
// between the slices of a long scan.

#ifndef JACO_KV_MVCC_RANGE_H_
#define JACO_KV_MVCC_RANGE_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/mvcc/range_answer.h"
#include "jaco/kv/proto/rpc.pb.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {

// The size limit for one slice of a scan. The slice ends after the row that
// reaches the limit.
inline constexpr int64_t kSliceBytesMax = int64_t{4} << 20;

// Returns the revision to read for a request that specifies `asked`. Zero or
// less means the current revision. Returns etcd's error for a compacted or
// future revision.
absl::StatusOr<Revision> RevisionToRead(const Store& rows, Revision asked);

// Reads the whole range at a single revision, regardless of concurrent writes.
class RangeReader {
 public:
  // `request` must have passed `Check`. `bytes_max` limits the response size.
  explicit RangeReader(etcdserverpb::RangeRequest request,
                       int64_t bytes_max = kAnswerBytesMax);
  RangeReader(const RangeReader&) = delete;
  RangeReader& operator=(const RangeReader&) = delete;

  // Ends the read early, after the key at which the response reaches `bytes`.
  // Such a response has `more` set although the limit is not reached, and its
  // count is meaningless. Requires a request in key order. 0 means no limit.
  void SetChunkBytes(int64_t bytes) { chunk_bytes_ = bytes; }
  // See RangeAnswer::SerializeKeysTo. `out` may be null.
  void SerializeKeysTo(std::shared_ptr<std::string> out) {
    serialized_ = std::move(out);
  }

  // Reads up to `rows_max` more rows; `rows_max` must be positive. Returns true
  // when the whole range has been read. Returns etcd errors, which go to the
  // client, and errors from `rows`.
  absl::StatusOr<bool> Step(Store& rows, int64_t rows_max);

  // Returns the memory that the response needs so far, including the copies
  // that are made to send it.
  int64_t MemoryBytes() const;
  // Makes a response fail if it needs more than `bytes`.
  void SetMemoryBytesMax(int64_t bytes) { memory_bytes_max_ = bytes; }
  // Frees the response. The next step starts again, as a new read would.
  void Restart();

  // Returns the response. Call this once, after `Step` has returned true.
  etcdserverpb::RangeResponse Take();

 private:
  absl::Status Begin(const Store& rows);

  const etcdserverpb::RangeRequest request_;
  const int64_t bytes_max_;
  int64_t memory_bytes_max_ = INT64_MAX;
  int64_t chunk_bytes_ = 0;
  std::shared_ptr<std::string> serialized_;
  bool ended_early_ = false;
  KeyRange rest_;
  Revision at_ = 0;       // The revision being read; 0 before the first step.
  Revision current_ = 0;  // The store's revision when the read began.
  std::optional<RangeAnswer> answer_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_RANGE_H_
