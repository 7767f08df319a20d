// Small values in Nomad's JSON, for the files that write its objects.

#ifndef JACO_RESOURCES_JOB_VALUES_JSON_H_
#define JACO_RESOURCES_JOB_VALUES_JSON_H_

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <limits>
#include <optional>

#include "absl/time/time.h"
#include "jaco/jobs/facts.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/net/sansio/json_fields.h"
#include "jaco/resources/job/allocation_json.h"

namespace jaco::net {

// The times of hosts are not ours, and may be any number.
inline int64_t UnixNanos(int64_t unix_ms) {
  constexpr int64_t kMillion = 1'000'000;
  return std::clamp<int64_t>(unix_ms, 0,
                             std::numeric_limits<int64_t>::max() / kMillion) *
         kMillion;
}

// RFC 3339; null for a time that is not set.
inline boost::json::value TimeOrNull(int64_t unix_ms) {
  if (unix_ms == 0) return nullptr;
  return TimeText(absl::FromUnixNanos(UnixNanos(unix_ms)));
}

inline boost::json::object PairsValue(const jobs::Pairs& pairs) {
  boost::json::object object;
  for (const jobs::Pair& pair : pairs) object[pair.key()] = pair.value();
  return object;
}

template <typename Texts>
boost::json::array TextsValue(const Texts& texts) {
  boost::json::array array;
  for (const auto& text : texts) array.push_back(Text(text));
  return array;
}
template <typename Texts>
boost::json::value TextsOrNull(const Texts& texts) {
  if (texts.empty()) return nullptr;
  return TextsValue(texts);
}

// The result is nullopt while the health is not known. Outside of deployments
// the agent's word counts, as it does for migrations.
inline std::optional<bool> HealthOf(const jobs::Allocation& allocation) {
  if (allocation.verdict() != jobs::VERDICT_NONE) {
    return allocation.verdict() == jobs::VERDICT_HEALTHY;
  }
  if (allocation.deployment_id().empty() && allocation.healthy()) return true;
  return std::nullopt;
}

// The job of job_json.h, for an allocation that holds it.
boost::json::object JobValue(const jobs::JobTables& tables,
                             const jobs::JobVersion& version);
// The stub of allocation_json.h, for a plan.
boost::json::object StubValue(const jobs::JobTables& tables,
                              const jobs::Allocation& allocation,
                              StubParts parts);
// Nomad's AllocMetric of evaluation_json.h, for a plan and an allocation.
boost::json::object MetricValue(const jobs::Unplaced& unplaced);

}  // namespace jaco::net

#endif  // JACO_RESOURCES_JOB_VALUES_JSON_H_
