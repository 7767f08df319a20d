#include "jaco/kv/etcd/methods/downgrade.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/kv/proto/error.h"

namespace jaco::server {
namespace {

using etcdserverpb::DowngradeRequest;

// Returns true if `text` is two or three numbers separated by dots.
bool IsVersion(const std::string& text) {
  const std::vector<std::string> parts = absl::StrSplit(text, '.');
  return (parts.size() == 2 || parts.size() == 3) &&
         std::all_of(parts.begin(), parts.end(), [](const std::string& part) {
           unsigned number = 0;
           return absl::SimpleAtoi(part, &number);
         });
}

}  // namespace

absl::Status DowngradeRefusal(const DowngradeRequest& request) {
  if (request.action() == DowngradeRequest::CANCEL) {
    return etcd::MakeError(etcd::Error::kNoDowngrade);
  }
  return etcd::MakeError(IsVersion(request.version())
                             ? etcd::Error::kDowngradeVersionInvalid
                             : etcd::Error::kDowngradeVersionFormat);
}

}  // namespace jaco::server
