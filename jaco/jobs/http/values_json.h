// Helpers shared by the files that encode Nomad's JSON objects.

#ifndef JACO_JOBS_HTTP_VALUES_JSON_H_
#define JACO_JOBS_HTTP_VALUES_JSON_H_

#include <algorithm>
#include <boost/json.hpp>
#include <cstdint>
#include <limits>
#include <optional>

#include "absl/time/time.h"
#include "jaco/jobs/http/allocation_json.h"
#include "jaco/jobs/http/job_credentials.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/state/job_tables.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::jobs::http {

// Converts to nanoseconds with clamping, because times reported by nodes may
// have any value.
inline int64_t UnixNanos(int64_t unix_ms) {
  constexpr int64_t kMillion = 1'000'000;
  return std::clamp<int64_t>(unix_ms, 0,
                             std::numeric_limits<int64_t>::max() / kMillion) *
         kMillion;
}

// Returns the time in RFC 3339 format, or null if it is not set.
inline boost::json::value TimeOrNull(int64_t unix_ms) {
  if (unix_ms == 0) return nullptr;
  return net::TimeText(absl::FromUnixNanos(UnixNanos(unix_ms)));
}

// These return the two parts of a job's key.
inline boost::json::string NamespaceText(absl::string_view key) {
  return net::Text(NamespaceOf(key));
}
inline boost::json::string JobIdText(absl::string_view key) {
  return net::Text(JobIdOf(key));
}

inline boost::json::object PairsValue(const Pairs& pairs) {
  boost::json::object object;
  for (const Pair& pair : pairs) object[pair.key()] = pair.value();
  return object;
}

inline boost::json::object VersionTagValue(const VersionTag& tag) {
  return {{"Name", tag.name()},
          {"Description", tag.description()},
          {"TaggedTime", UnixNanos(tag.unix_ms())}};
}

template <typename Texts>
boost::json::array TextsValue(const Texts& texts) {
  boost::json::array array;
  for (const auto& text : texts) array.push_back(net::Text(text));
  return array;
}
template <typename Texts>
boost::json::value TextsOrNull(const Texts& texts) {
  if (texts.empty()) return nullptr;
  return TextsValue(texts);
}

// Returns the allocation's health, or nullopt if it is not known yet. Outside a
// deployment, such as during a migration, the agent's report decides.
inline std::optional<bool> HealthOf(const Allocation& allocation) {
  if (allocation.verdict() != VERDICT_NONE) {
    return allocation.verdict() == VERDICT_HEALTHY;
  }
  if (allocation.deployment_id().empty() && allocation.healthy()) return true;
  return std::nullopt;
}

// Returns the object that EncodeJob serializes, for embedding in an allocation.
boost::json::object JobValue(const JobTables& tables, const JobVersion& version,
                             Credentials credentials = Credentials::kHidden);
// Returns the object that EncodeAllocationStub serializes, for embedding in a
// plan.
boost::json::object StubValue(const JobTables& tables,
                              const Allocation& allocation, StubParts parts);
// Returns the object that EncodeVolume serializes, without allocations.
boost::json::object VolumeValue(const JobTables& tables, const Volume& volume);
// Returns Nomad's AllocMetric, for embedding in a plan or an allocation.
// Defined in evaluation_json.cc.
boost::json::object MetricValue(const Unplaced& unplaced,
                                absl::string_view pool);

}  // namespace jaco::jobs::http

#endif  // JACO_JOBS_HTTP_VALUES_JSON_H_
