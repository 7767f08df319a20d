// Addresses in etcd's URL form: http://host:port.

#ifndef JACO_KV_ETCD_METHODS_MEMBER_URL_H_
#define JACO_KV_ETCD_METHODS_MEMBER_URL_H_

#include <string>

#include "absl/strings/string_view.h"

namespace jaco::server {

// Returns the "host:port" of an http or https URL without a path, or an empty
// string for any other input.
std::string AddressOfUrl(absl::string_view url);

inline bool IsMemberUrl(absl::string_view url) {
  return !AddressOfUrl(url).empty();
}

}  // namespace jaco::server

#endif  // JACO_KV_ETCD_METHODS_MEMBER_URL_H_
