// Patterns that describe JSON responses.
//
// A pattern is itself JSON. An object matches if all members of the pattern
// match, an array must match element by element, and null also matches a
// missing member.

#ifndef JACO_SIM_CLUSTER_API_JSON_PATTERN_H_
#define JACO_SIM_CLUSTER_API_JSON_PATTERN_H_

#include <boost/json.hpp>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco::sim::api {

namespace json = boost::json;

// Matches every value.
inline constexpr char kAny[] = "$any";
// Returns a pattern that allows no members besides those of `members`.
json::object Closed(json::object members);
// Returns a pattern for the integers from `low` to `high`.
json::object InRange(uint64_t low, uint64_t high);

// Describes the first difference, or returns an empty string if there is none.
std::string Mismatch(const json::value& pattern, const json::value& actual);

// Returns `text` as a JSON string if it is not valid JSON.
json::value ParseJson(absl::string_view text);
// These return null, "" or 0 if `value` has no such member.
const json::value& Field(const json::value& value, json::string_view name);
std::string TextIn(const json::value& value, json::string_view name);
uint64_t NumberIn(const json::value& value, json::string_view name);

// Returns an RFC 3339 time, or null for 0.
json::value TimeValue(int64_t unix_ms);
inline int64_t Nanos(int64_t unix_ms) { return unix_ms * 1'000'000; }
// Returns "running" for "CLIENT_STATUS_RUNNING".
std::string EnumWord(const std::string& name);

template <typename Values>
json::array ArrayOf(const Values& values) {
  return json::array(values.begin(), values.end());
}

// Returns null for an empty string or array.
json::value OrNull(const std::string& text);
json::value OrNull(json::array values);

}  // namespace jaco::sim::api

#endif  // JACO_SIM_CLUSTER_API_JSON_PATTERN_H_
