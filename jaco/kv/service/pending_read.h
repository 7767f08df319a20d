// Pending reads of the key store. KvApplier executes each read in slices, and
// the result is delivered on the event loop.

#ifndef JACO_KV_SERVICE_PENDING_READ_H_
#define JACO_KV_SERVICE_PENDING_READ_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/time.h"
#include "jaco/kv/mvcc/machine.h"
#include "jaco/kv/proto/error.h"
#include "jaco/kv/service/digest_history.h"
#include "jaco/kv/service/response_memory.h"
#include "jaco/kv/store/backend.h"
#include "jaco/raft/types.h"

namespace jaco::server {

// The parts of the key store that a read may use during a step.
struct ReadContext {
  kv::Machine& machine;
  kv::Backend& backend;
  const DigestHistory& digests;
  // A read whose response can be large must claim its memory after each step.
  ResponseMemory& memory;
  ReadMemory& own_memory;
};

class PendingRead {
 public:
  virtual ~PendingRead() = default;

  // Called by KvApplier. Reads up to `rows_max` rows and returns true once the
  // result is ready. Propagates errors from the store, after which the read
  // cannot continue.
  virtual absl::StatusOr<bool> Step(ReadContext store, int64_t rows_max) = 0;
  // Called once, on the event loop. Delivers the result, or `status` if that is
  // an error.
  virtual void Finish(absl::Status status) = 0;

  // The state machine must have applied this index before the first step.
  raft::LogIndex applied;
  // If nonzero, this index must also be durable, and no flush may be running.
  raft::LogIndex durable;
  // The read fails if it is still waiting for those indexes at this time.
  Instant deadline;
  ReadMemory memory;
  // If true, the read may run while a revision is partly written.
  bool ignores_contents = false;
  // If not empty, the read needs only the latest row of this key.
  std::string only_key;
  // If set, this is called on the event loop before each step. The read fails
  // with kCancelled once it returns true.
  absl::AnyInvocable<bool()> is_cancelled;
};

template <typename Answer>
class TypedPendingRead final : public PendingRead {
 public:
  // Returns nullopt while there is more to read. An etcd error counts as the
  // result of the read.
  using Read = absl::AnyInvocable<absl::StatusOr<std::optional<Answer>>(
      ReadContext, int64_t rows_max)>;
  using Done = absl::AnyInvocable<void(absl::StatusOr<Answer>)>;

  TypedPendingRead(Read read, Done done)
      : read_(std::move(read)), done_(std::move(done)) {}

  absl::StatusOr<bool> Step(ReadContext store, int64_t rows_max) override {
    absl::StatusOr<std::optional<Answer>> read = read_(store, rows_max);
    if (!read.ok()) {
      if (!etcd::ErrorOf(read.status()).has_value()) return read.status();
      answer_ = read.status();
    } else if (read->has_value()) {
      answer_ = **std::move(read);
    } else {
      return false;
    }
    read_ = nullptr;
    return true;
  }
  void Finish(absl::Status status) override {
    if (status.ok()) {
      done_(std::move(answer_));
    } else {
      done_(std::move(status));
    }
  }

 private:
  Read read_;
  Done done_;
  absl::StatusOr<Answer> answer_;
};

template <typename Answer>
std::unique_ptr<PendingRead> MakePendingRead(
    typename TypedPendingRead<Answer>::Read read,
    typename TypedPendingRead<Answer>::Done done) {
  return std::make_unique<TypedPendingRead<Answer>>(std::move(read),
                                                    std::move(done));
}

}  // namespace jaco::server

#endif  // JACO_KV_SERVICE_PENDING_READ_H_
