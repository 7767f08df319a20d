// Declarations shared by the files that implement JobToJson.

#ifndef JACO_JOBS_FILE_JSON_PARTS_H_
#define JACO_JOBS_FILE_JSON_PARTS_H_

#include <boost/json/value.hpp>
#include <initializer_list>
#include <string>
#include <utility>

#include "jaco/jobs/model/job.pb.h"

namespace jaco::jobs::file {

// Builds a JSON object. Boost's initializer lists would be much slower, both to
// compile and to run.
class Members {
 public:
  template <typename T>
  Members& Add(const char* name, T&& value) {
    object_.emplace(name, std::forward<T>(value));
    return *this;
  }
  Members& Nulls(std::initializer_list<const char*> names) {
    for (const char* name : names) object_.emplace(name, nullptr);
    return *this;
  }
  boost::json::object Done() { return std::move(object_); }

 private:
  boost::json::object object_;
};

// Converts each item to JSON. Like Nomad, returns null for an empty list.
template <typename Items, typename JsonOfItem>
boost::json::value JsonOfEach(const Items& items, JsonOfItem json_of_item) {
  if (items.empty()) return nullptr;
  boost::json::array list;
  for (const auto& item : items) list.emplace_back(json_of_item(item));
  return list;
}

template <typename Texts>
boost::json::value JsonOfTexts(const Texts& texts) {
  return JsonOfEach(texts, [](const std::string& text) { return text; });
}

// Returns the services of `task`, or the group's own if `task` is null.
boost::json::value JsonOfServices(const Group& group, const Task* task);
boost::json::object JsonOfTemplate(const Template& file);

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_JSON_PARTS_H_
