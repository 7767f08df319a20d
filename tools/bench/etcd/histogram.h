// A latency histogram that uses a fixed amount of memory.

#ifndef JACO_TOOLS_BENCH_ETCD_HISTOGRAM_H_
#define JACO_TOOLS_BENCH_ETCD_HISTOGRAM_H_

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>

namespace jaco::bench {

// Records values with a relative error of at most 1/64.
class Histogram {
 public:
  void Add(uint64_t value) {
    ++counts_[PlaceOf(value)];
    ++count_;
    greatest_ = std::max(greatest_, value);
  }

  uint64_t count() const { return count_; }
  uint64_t greatest() const { return greatest_; }
  // Returns the quantile for `part`, which is between 0 and 1.
  uint64_t Quantile(double part) const {
    const auto wanted = std::max<uint64_t>(
        1,
        static_cast<uint64_t>(std::round(part * static_cast<double>(count_))));
    uint64_t seen = 0;
    for (size_t place = 0; place < counts_.size(); ++place) {
      seen += counts_[place];
      if (seen >= wanted) return std::min(LeastAt(place), greatest_);
    }
    return greatest_;
  }

 private:
  // Each power of two is divided into 2^kBits buckets.
  static constexpr int kBits = 6;
  static constexpr size_t kParts = size_t{1} << kBits;

  static size_t PlaceOf(uint64_t value) {
    if (value < kParts) return value;
    const int shift = static_cast<int>(std::bit_width(value)) - kBits - 1;
    return static_cast<size_t>(shift) * kParts + (value >> shift);
  }
  static uint64_t LeastAt(size_t place) {
    if (place < kParts) return place;
    const size_t shift = place / kParts - 1;
    return (place - shift * kParts) << shift;
  }

  std::array<uint64_t, (64 - kBits + 1)* kParts> counts_ = {};
  uint64_t count_ = 0;
  uint64_t greatest_ = 0;
};

}  // namespace jaco::bench

#endif  // JACO_TOOLS_BENCH_ETCD_HISTOGRAM_H_
