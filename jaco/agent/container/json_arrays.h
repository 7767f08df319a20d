#ifndef JACO_AGENT_CONTAINER_JSON_ARRAYS_H_
#define JACO_AGENT_CONTAINER_JSON_ARRAYS_H_

#include <boost/json/array.hpp>
#include <boost/json/value.hpp>
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"

namespace jaco::agent {

template <typename Items>
boost::json::array ArrayOf(const Items& items) {
  boost::json::array array;
  for (const auto& item : items) array.emplace_back(item);
  return array;
}

// Returns the words of `text`, which are separated by spaces.
inline boost::json::array WordsOf(absl::string_view text) {
  return ArrayOf<std::vector<std::string>>(
      absl::StrSplit(text, ' ', absl::SkipEmpty()));
}

}  // namespace jaco::agent

#endif  // JACO_AGENT_CONTAINER_JSON_ARRAYS_H_
