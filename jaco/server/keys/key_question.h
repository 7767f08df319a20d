// Questions to the key store. Each is answered on the lane, a slice at a time,
// and hands its answer over on the loop.

#ifndef JACO_SERVER_KEYS_KEY_QUESTION_H_
#define JACO_SERVER_KEYS_KEY_QUESTION_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/base/time.h"
#include "jaco/etcd/error.h"
#include "jaco/kv/kept_rows.h"
#include "jaco/kv/machine/machine.h"
#include "jaco/raft/types.h"

namespace jaco::server {

// The key store, while the lane has it.
struct KeyStore {
  kv::Machine& machine;
  kv::KeptRows& kept;
};

class KeyQuestion {
 public:
  virtual ~KeyQuestion() = default;

  // Lane. Reads up to `rows_max` rows; true: there is an answer. Errors: those
  // of the rows; the question cannot go on after one.
  virtual absl::StatusOr<bool> Step(KeyStore store, int64_t rows_max) = 0;
  // Loop, once: gives the answer, or the error that stands against it.
  virtual void Finish(absl::Status status) = 0;

  // The machine has to contain the log up to here before the first step ...
  raft::LogIndex applied;
  // ... and the disk, if this is not 0; no flush is under way then.
  raft::LogIndex durable;
  // Until then it waits for them, and no longer.
  Instant deadline;
  // Not empty: it reads the present row of this key, and nothing else.
  std::string only_key;
};

template <typename Answer>
class KeyQuestionFor final : public KeyQuestion {
 public:
  // Gives nothing while there is more to read. Errors of etcd's are answers.
  using Read = absl::AnyInvocable<absl::StatusOr<std::optional<Answer>>(
      KeyStore, int64_t rows_max)>;
  using Done = absl::AnyInvocable<void(absl::StatusOr<Answer>)>;

  KeyQuestionFor(Read read, Done done)
      : read_(std::move(read)), done_(std::move(done)) {}

  absl::StatusOr<bool> Step(KeyStore store, int64_t rows_max) override {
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
std::unique_ptr<KeyQuestion> AskFor(
    typename KeyQuestionFor<Answer>::Read read,
    typename KeyQuestionFor<Answer>::Done done) {
  return std::make_unique<KeyQuestionFor<Answer>>(std::move(read),
                                                  std::move(done));
}

}  // namespace jaco::server

#endif  // JACO_SERVER_KEYS_KEY_QUESTION_H_
