// Reads request bodies according to the rules in requests_json.h.

#ifndef JACO_JOBS_HTTP_MEMBERS_JSON_H_
#define JACO_JOBS_HTTP_MEMBERS_JSON_H_

#include <boost/json.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/jobs/http/requests_json.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/net/api/nomad_calls.h"

namespace jaco::jobs::http::job_body {

inline constexpr size_t kBodyDepthMax = 32;

inline absl::Status Invalid(absl::string_view message) {
  return MakeError(ErrorCode::kValidationFailed, message);
}

// Reads the members of a JSON object. A member that is absent or has the wrong
// type reads as zero or empty.
class Members {
 public:
  // Both pointers must outlive this object, and `object` may be null. The first
  // error is stored in `status`.
  Members(const boost::json::object* object, absl::Status* status)
      : object_(object), status_(status) {}

  bool exists() const { return object_ != nullptr; }
  bool empty() const { return object_ == nullptr || object_->empty(); }

  const boost::json::value* Find(absl::string_view name) const {
    if (object_ == nullptr) return nullptr;
    for (const auto& entry : *object_) {
      if (absl::EqualsIgnoreCase(net::View(entry.key()), name) &&
          !entry.value().is_null()) {
        return &entry.value();
      }
    }
    return nullptr;
  }

  Members Object(absl::string_view name) const {
    const boost::json::value* value =
        Of(name, boost::json::kind::object, "an object");
    return {value == nullptr ? nullptr : &value->get_object(), status_};
  }
  std::vector<Members> Objects(absl::string_view name) const {
    std::vector<Members> all;
    const auto* list = Of(name, boost::json::kind::array, "a list");
    if (list == nullptr) return all;
    for (const boost::json::value& one : list->get_array()) {
      if (!one.is_object()) Wrong(name, "made of objects");
      all.emplace_back(one.if_object(), status_);
    }
    return all;
  }

  std::string String(absl::string_view name) const {
    const boost::json::value* value =
        Of(name, boost::json::kind::string, "a string");
    return value == nullptr ? "" : std::string(net::View(value->get_string()));
  }
  bool Bool(absl::string_view name) const {
    const boost::json::value* value =
        Of(name, boost::json::kind::bool_, "true or false");
    return value != nullptr && value->get_bool();
  }
  int64_t Integer(absl::string_view name) const {
    const boost::json::value* value =
        Of(name, boost::json::kind::int64, "a whole number");
    return value == nullptr ? 0 : value->get_int64();
  }
  // Returns a non-negative integer, or nullopt if the member is absent.
  std::optional<uint64_t> Number(absl::string_view name) const {
    if (Find(name) == nullptr) return std::nullopt;
    if (Integer(name) < 0) Wrong(name, "0 or more");
    return Integer(name);
  }
  void ReadStrings(absl::string_view name,
                   google::protobuf::RepeatedPtrField<std::string>* all) const {
    const auto* list = Of(name, boost::json::kind::array, "a list");
    if (list == nullptr) return;
    for (const boost::json::value& one : list->get_array()) {
      if (!one.is_string()) return Wrong(name, "made of strings");
      all->Add(std::string(net::View(one.get_string())));
    }
  }
  void ReadPairs(absl::string_view name, Pairs* pairs) const {
    const Members members = Object(name);
    if (!members.exists()) return;
    // Insert in key order, so that each pair is appended at the end.
    std::map<absl::string_view, absl::string_view> sorted;
    for (const auto& entry : *members.object_) {
      if (!entry.value().is_string()) return Wrong(name, "made of strings");
      sorted[net::View(entry.key())] = net::View(entry.value().get_string());
    }
    for (const auto& [key, value] : sorted) SetValue(key, value, pairs);
  }

 private:
  const boost::json::value* Of(absl::string_view name, boost::json::kind kind,
                               absl::string_view what) const {
    const boost::json::value* value = Find(name);
    if (value == nullptr || value->kind() == kind) return value;
    Wrong(name, what);
    return nullptr;
  }
  void Wrong(absl::string_view name, absl::string_view what) const {
    status_->Update(
        net::FieldError(name, absl::StrCat("\"", name, "\" must be ", what)));
  }

  const boost::json::object* object_;
  absl::Status* status_;
};

// Parses `body` and calls `read`, which converts its `Members` to a
// StatusOr<Request>.
template <typename Request, typename Read>
absl::StatusOr<Request> Decode(absl::string_view body, Read read) {
  boost::json::parse_options options;
  options.max_depth = kBodyDepthMax;
  boost::json::error_code error;
  const boost::json::value value =
      body.empty() ? boost::json::value()
                   : boost::json::parse(net::Json(body), error, {}, options);
  if (error) {
    return MakeError(ErrorCode::kParseFailed,
                     absl::StrCat("invalid JSON: ", error.message()));
  }
  if (!value.is_object() && !value.is_null()) {
    return Invalid("the body is not a JSON object");
  }
  absl::Status status;
  const Members members(value.if_object(), &status);
  status.Update(net::CheckNamespace(members.String("Namespace")));
  absl::StatusOr<Request> request = read(members);
  if (!status.ok()) return status;
  return request;
}

}  // namespace jaco::jobs::http::job_body

#endif  // JACO_JOBS_HTTP_MEMBERS_JSON_H_
