#include "jaco/jobs/images/image_facts.h"

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/value.hpp>
#include <cstdint>
#include <map>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job_key.h"

namespace jaco::images {
namespace {

constexpr int64_t kCheckNsMax = 86'400'000'000'000;
constexpr int64_t kCheckRetriesMax = 1'000;

const boost::json::object* ObjectIn(const boost::json::object* object,
                                    const char* name) {
  const auto* value = object == nullptr ? nullptr : object->if_contains(name);
  return value == nullptr ? nullptr : value->if_object();
}

int64_t NumberIn(const boost::json::object& object, const char* name) {
  const auto* value = object.if_contains(name);
  return value != nullptr && value->is_int64() ? value->get_int64() : 0;
}

bool HasTest(const boost::json::object& check) {
  const auto* test = check.if_contains("Test");
  return test != nullptr && test->is_array() && test->get_array().size() > 1 &&
         (test->get_array()[0] == "CMD" || test->get_array()[0] == "CMD-SHELL");
}

// Always adds the interval, so that a check with Docker's defaults is recorded.
void AddHealthCheck(const boost::json::object& check, jobs::Container& facts) {
  std::map<std::string, std::string> keys = {{"interval", "30s"}};
  for (const auto& [name, key] : {std::pair{"Interval", "interval"},
                                  {"Timeout", "timeout"},
                                  {"StartPeriod", "start_period"},
                                  {"StartInterval", "start_interval"}}) {
    const int64_t ns = std::min(NumberIn(check, name), kCheckNsMax);
    if (ns > 0) keys[key] = absl::FormatDuration(absl::Nanoseconds(ns));
  }
  if (const int64_t retries = NumberIn(check, "Retries"); retries > 0)
    keys["retries"] = absl::StrCat(std::min(retries, kCheckRetriesMax));
  for (const auto& [key, value] : keys) {
    jobs::Pair& pair = *facts.add_image_healthcheck();
    pair.set_key(key);
    pair.set_value(value);
  }
}

}  // namespace

absl::string_view StackOf(const jobs::Job& job) {
  const absl::string_view key = job.id();
  const size_t slash = key.find('/');
  // A dispatch sets meta without the check of the submitter's access.
  if (slash == key.npos || job.dispatched() || job.groups().empty() ||
      job.groups(0).tasks().empty() ||
      job.groups(0).tasks(0).container().image_user().empty())
    return "";
  const absl::string_view stack = key.substr(0, slash);
  for (const jobs::Pair& pair : job.meta()) {
    if (pair.key() == jobs::kStackMeta && pair.value() == jobs::JobIdOf(stack))
      return stack;
  }
  return "";
}

absl::string_view OwnerOf(const jobs::Job& job) {
  if (const absl::string_view stack = StackOf(job); !stack.empty())
    return stack;
  return job.parent_id().empty() ? job.id() : job.parent_id();
}

bool IsLocalFile(absl::string_view name) {
  return absl::StartsWith(name, "oci:") ||
         absl::StartsWith(name, "oci-archive:") ||
         absl::StartsWith(name, "docker-archive:");
}

jobs::Container FactsOfConfig(absl::string_view config) {
  boost::json::error_code error;
  const boost::json::value all =
      boost::json::parse({config.data(), config.size()}, error);
  jobs::Container facts;
  const auto* settings = ObjectIn(all.if_object(), "config");
  if (settings == nullptr) return facts;
  if (const auto* volumes = ObjectIn(settings, "Volumes")) {
    for (const auto& one : *volumes) facts.add_image_volumes(one.key_c_str());
  }
  if (const auto* user = settings->if_contains("User");
      user != nullptr && user->is_string())
    facts.set_image_user(user->get_string().c_str());
  const auto* check = ObjectIn(settings, "Healthcheck");
  if (check != nullptr && HasTest(*check)) AddHealthCheck(*check, facts);
  return facts;
}

}  // namespace jaco::images
