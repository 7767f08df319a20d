#ifndef JACO_STORAGE_ERROR_SLOT_H_
#define JACO_STORAGE_ERROR_SLOT_H_

#include <atomic>
#include <memory>
#include <utility>

#include "absl/status/status.h"

namespace jaco::storage {

// Holds the most recently stored error. Thread-safe.
class ErrorSlot {
 public:
  ErrorSlot() = default;
  ~ErrorSlot() { Take().IgnoreError(); }

  ErrorSlot(const ErrorSlot&) = delete;
  ErrorSlot& operator=(const ErrorSlot&) = delete;

  void Leave(absl::Status error) {
    Exchange(std::make_unique<absl::Status>(std::move(error)));
  }

  // Returns and clears the stored error. Returns OK if there is none.
  absl::Status Take() {
    const std::unique_ptr<absl::Status> error = Exchange(nullptr);
    return error == nullptr ? absl::OkStatus() : *error;
  }

 private:
  std::unique_ptr<absl::Status> Exchange(std::unique_ptr<absl::Status> error) {
    return std::unique_ptr<absl::Status>(slot_.exchange(error.release()));
  }

  std::atomic<absl::Status*> slot_ = nullptr;
};

}  // namespace jaco::storage

#endif  // JACO_STORAGE_ERROR_SLOT_H_
