// Reads request fields the way Nomad does: names are case-insensitive, null
// means absent, and unknown fields are ignored.

#ifndef JACO_NET_API_NOMAD_FIELDS_H_
#define JACO_NET_API_NOMAD_FIELDS_H_

#include <boost/json.hpp>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"

namespace jaco::net {

// A field that is absent or has the wrong type reads as empty. A wrong type
// also records a validation_failed error.
class NomadFields {
 public:
  // `object` and `status` must outlive this object. `status` receives the first
  // error.
  NomadFields(const boost::json::object& object, absl::Status* status)
      : object_(object), status_(status) {}

  // Returns the field, or null if it is absent.
  const boost::json::value* Find(absl::string_view name) const;
  const boost::json::object* Object(absl::string_view name) const;
  std::string String(absl::string_view name) const;
  bool Bool(absl::string_view name) const;
  std::vector<std::string> Strings(absl::string_view name) const;
  // Reads a duration, given as a string such as "15s" or as a number of
  // nanoseconds.
  Duration Time(absl::string_view name) const;

 private:
  void Refuse(absl::string_view name, absl::string_view kind) const;

  const boost::json::object& object_;
  absl::Status* const status_;
};

}  // namespace jaco::net

#endif  // JACO_NET_API_NOMAD_FIELDS_H_
