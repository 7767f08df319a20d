#ifndef JACO_KV_ROCKSDB_PAUSING_LIMITER_H_
#define JACO_KV_ROCKSDB_PAUSING_LIMITER_H_

#include <rocksdb/env.h>
#include <rocksdb/rate_limiter.h>

#include <atomic>
#include <cstdint>

namespace jaco::kv {

// Pauses before each write for as long as it would take at the given rate.
// RocksDB 7.8's own limiter can miss a wake-up and hang (its issue 11742), and
// it waits on the wall clock.
class PausingLimiter final : public rocksdb::RateLimiter {
 public:
  static constexpr int64_t kBurstBytes = 256 << 10;

  // `env` must outlive the limiter.
  PausingLimiter(rocksdb::Env* env, int64_t bytes_per_second)
      : env_(env), rate_(bytes_per_second) {}

  void SetBytesPerSecond(int64_t rate) override { rate_ = rate; }
  int64_t GetBytesPerSecond() const override { return rate_; }
  int64_t GetSingleBurstBytes() const override { return kBurstBytes; }

  using RateLimiter::Request;
  void Request(int64_t bytes, rocksdb::Env::IOPriority /*priority*/) override {
    constexpr int kPauseMicrosMin = 200;
    const auto micros = static_cast<int>(bytes * 1'000'000 / rate_);
    if (micros >= kPauseMicrosMin) env_->SleepForMicroseconds(micros);
  }

  // RocksDB does not use these statistics.
  int64_t GetTotalBytesThrough(
      rocksdb::Env::IOPriority /*priority*/) const override {
    return 0;
  }
  int64_t GetTotalRequests(
      rocksdb::Env::IOPriority /*priority*/) const override {
    return 0;
  }

 private:
  rocksdb::Env* const env_;
  std::atomic<int64_t> rate_;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ROCKSDB_PAUSING_LIMITER_H_
