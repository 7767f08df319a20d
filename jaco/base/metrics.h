// Server metrics. There is no global registry: each component keeps its own
// values and reports them on request.

#ifndef JACO_BASE_METRICS_H_
#define JACO_BASE_METRICS_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "jaco/base/time.h"

namespace jaco {

// A histogram of durations with fixed buckets.
class DurationHistogram {
 public:
  // The inclusive upper bounds of the buckets. An extra bucket holds larger
  // values.
  static constexpr std::array<Duration, 14> kBounds = {
      Microseconds(100), Microseconds(250),  Microseconds(500),
      Milliseconds(1),   Microseconds(2500), Milliseconds(5),
      Milliseconds(10),  Milliseconds(25),   Milliseconds(50),
      Milliseconds(100), Milliseconds(250),  Milliseconds(500),
      Seconds(1),        Seconds(5)};

  void Add(Duration duration);

  uint64_t count() const { return count_; }
  Duration sum() const { return sum_; }
  Duration min() const { return min_; }  // 0 if empty.
  Duration max() const { return max_; }
  // Returns the number of values that are at most kBounds[bucket].
  uint64_t CountUpTo(size_t bucket) const;

 private:
  std::array<uint64_t, kBounds.size() + 1> buckets_ = {};
  uint64_t count_ = 0;
  Duration sum_, min_, max_;
};

struct Metric {
  enum class Kind { kGauge, kCounter, kHistogram };
  using Labels = std::vector<std::pair<std::string, std::string>>;

  // A Prometheus name, such as "jaco_raft_term" or "jaco_http_requests_total".
  std::string name;
  std::string help;  // One sentence.
  Kind kind = Kind::kGauge;
  double value = 0;  // Unused for histograms.
  Labels labels = {};
  DurationHistogram histogram = {};  // Reported in seconds.
};

// Metrics with the same name must be adjacent.
using Metrics = std::vector<Metric>;

template <typename Number>
void AddGauge(std::string name, std::string help, Number value,
              Metrics* metrics, Metric::Labels labels = {}) {
  metrics->push_back({std::move(name), std::move(help), Metric::Kind::kGauge,
                      static_cast<double>(value), std::move(labels)});
}
template <typename Number>
void AddCounter(std::string name, std::string help, Number value,
                Metrics* metrics, Metric::Labels labels = {}) {
  metrics->push_back({std::move(name), std::move(help), Metric::Kind::kCounter,
                      static_cast<double>(value), std::move(labels)});
}

class MetricsSource {
 public:
  virtual ~MetricsSource() = default;

  // Appends the current metrics. Must be called on the loop thread.
  virtual void Collect(Metrics* metrics) = 0;
  virtual absl::Time Now() const = 0;
};

}  // namespace jaco

#endif  // JACO_BASE_METRICS_H_
