#include "jaco/kv/service/retention.h"

#include <algorithm>

namespace jaco::server {
namespace {

// etcd compacts at least once an hour and samples ten times per period.
constexpr Duration kTimeIntervalMax = Seconds(360);
constexpr int64_t kLooksMin = 10;
// Bounds the number of samples for long retention periods.
constexpr int64_t kLooksMax = 1000;
// The same interval as in etcd.
constexpr Duration kRevisionsInterval = Seconds(300);

}  // namespace

Duration Retention::Interval() const {
  if (options_.revisions != 0) return kRevisionsInterval;
  return std::max(std::min(options_.time / kLooksMin, kTimeIntervalMax),
                  options_.time / kLooksMax);
}

kv::Revision Retention::Look(kv::Revision revision, Instant now) {
  if (KeepsAll()) return 0;
  if (options_.revisions != 0) {
    return std::max<kv::Revision>(revision - options_.revisions, 0);
  }
  if (seen_.empty() || seen_.back().revision < revision) {
    seen_.push_back({revision, now});
  }
  const Instant old = now - options_.time;
  while (seen_.size() > 1 && seen_[1].at <= old) seen_.pop_front();
  return seen_.front().at <= old ? seen_.front().revision : 0;
}

}  // namespace jaco::server
