#include "jaco/kv/etcd/methods/member_url.h"

#include <string>

#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/host_port.h"

namespace jaco::server {

std::string AddressOfUrl(absl::string_view url) {
  if (!absl::ConsumePrefix(&url, "http://") &&
      !absl::ConsumePrefix(&url, "https://")) {
    return "";
  }
  absl::ConsumeSuffix(&url, "/");
  return ParseHostPort(url).ok() ? std::string(url) : "";
}

}  // namespace jaco::server
