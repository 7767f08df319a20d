// The members of a request as Nomad reads them: names in any case, null for
// nothing, and no word about those that it does not know.

#ifndef JACO_NET_SANSIO_NOMAD_FIELDS_H_
#define JACO_NET_SANSIO_NOMAD_FIELDS_H_

#include <boost/json.hpp>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/base/time.h"

namespace jaco::net {

// A member that is absent, or of another type, reads as empty. The second is a
// validation_failed.
class NomadFields {
 public:
  // Both are borrowed; `status` takes the first error.
  NomadFields(const boost::json::object& object, absl::Status* status)
      : object_(object), status_(status) {}

  // The result is null when there is no such member.
  const boost::json::value* Find(absl::string_view name) const;
  const boost::json::object* Object(absl::string_view name) const;
  std::string String(absl::string_view name) const;
  bool Bool(absl::string_view name) const;
  std::vector<std::string> Strings(absl::string_view name) const;
  // The member is a text as "15s", or a number of nanoseconds.
  Duration Time(absl::string_view name) const;

 private:
  void Refuse(absl::string_view name, absl::string_view kind) const;

  const boost::json::object& object_;
  absl::Status* const status_;
};

}  // namespace jaco::net

#endif  // JACO_NET_SANSIO_NOMAD_FIELDS_H_
