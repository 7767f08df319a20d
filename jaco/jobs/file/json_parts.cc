#include "jaco/jobs/file/json_parts.h"

namespace jaco::jobs::file {

Members& Members::IfSet(const char* name, boost::json::value value) {
  const bool is_zero = value.is_bool()
                           ? !value.get_bool()
                           : value.is_null() || value == 0 || value == "";
  return is_zero ? *this : Add(name, std::move(value));
}

boost::json::value JsonOfPairs(const Pairs& pairs) {
  if (pairs.empty()) return nullptr;
  boost::json::object map;
  for (const Pair& pair : pairs) map.emplace(pair.key(), pair.value());
  return map;
}

}  // namespace jaco::jobs::file
