// Declarations shared by the files that implement JobToJson.

#ifndef JACO_JOBS_FILE_JSON_PARTS_H_
#define JACO_JOBS_FILE_JSON_PARTS_H_

#include <boost/json/value.hpp>
#include <concepts>
#include <initializer_list>
#include <string>
#include <utility>

#include "jaco/jobs/model/facts.h"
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
  // Adds the member unless it is null, false, 0 or an empty string.
  Members& IfSet(const char* name, boost::json::value value);
  template <std::same_as<std::string> Text>
  Members& IfSet(const char* name, const Text& text) {
    return text.empty() ? *this : Add(name, text);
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

// Like Nomad, returns null for an empty map.
boost::json::value JsonOfPairs(const Pairs& pairs);

inline std::string TextOr(const std::string& text, const char* usual) {
  return text.empty() ? usual : text;
}

// Returns the services of `task`, or the group's own if `task` is null.
boost::json::value JsonOfServices(const Group& group, const Task* task);
boost::json::object JsonOfTemplate(const Template& file);
boost::json::object JsonOfConfig(const Task& task);
// Adds the task's artifacts, lifecycle, volume mounts, tokens and actions.
void WriteSetup(const Task& task, Members& members);
// These return the network of the group, and that in a task's resources.
boost::json::value JsonOfNetworks(const Group& group);
boost::json::value JsonOfNetworks(const Group& group, const Task& task);
boost::json::value JsonOfMeshes(const Network& network);
void WriteIngress(const Group& group, Members& members);
void WriteDependencies(const Group& group, Members& members);
boost::json::value JsonOfVolumes(const Group& group);
boost::json::value JsonOfScaling(const Group& group);

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_JSON_PARTS_H_
