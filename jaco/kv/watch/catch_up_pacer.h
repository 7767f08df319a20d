// Keeps catch-up steps short while a client is resuming its watches.
//
// etcd's Go client resumes its watches one at a time, and waits until each is
// created. If every request waited behind full steps, 10,000 watches would take
// minutes to create and could not share a pass. So reads start small after such
// a request and then grow, like TCP's slow start.

#ifndef JACO_KV_WATCH_CATCH_UP_PACER_H_
#define JACO_KV_WATCH_CATCH_UP_PACER_H_

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

namespace jaco::kv {

class CatchUpPacer {
 public:
  void OnWatchResumed() {
    if (!rows_.has_value()) written_ = 0;
    rows_ = 1;
  }
  void OnWritten(int64_t changes) { written_ += changes; }

  // Returns how many changes to read next, between 1 and `rows_max`.
  int64_t NextRead(int64_t rows_max) {
    if (rows_ >= rows_max) rows_.reset();
    if (!rows_.has_value()) return rows_max;
    const int64_t rows = *rows_ + (kRowsPerWrite * std::exchange(written_, 0));
    *rows_ += 1 + (*rows_ / kGrowthDivisor);
    return std::min(rows, rows_max);
  }

 private:
  static constexpr int64_t kGrowthDivisor = 8;
  // Lets watchers gain on the writers even if watches never stop resuming.
  static constexpr int64_t kRowsPerWrite = 16;

  std::optional<int64_t> rows_;  // nullopt if reads have their full size.
  int64_t written_ = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_WATCH_CATCH_UP_PACER_H_
