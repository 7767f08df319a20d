#include "jaco/net/unix_group.h"

#include <cerrno>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"

namespace jaco::net {

absl::StatusOr<std::optional<gid_t>> FindGroup(const std::string& name,
                                               GroupLookup lookup) {
  // The buffer must hold the names of all members, so it may have to grow.
  constexpr size_t kBytesMin = size_t{16} << 10;
  constexpr size_t kBytesMax = size_t{64} << 20;
  int error = ERANGE;
  for (size_t size = kBytesMin; error == ERANGE && size <= kBytesMax;
       size *= 4) {
    std::vector<char> buffer(size);
    group entry = {};
    group* found = nullptr;
    do {
      error =
          lookup(name.c_str(), &entry, buffer.data(), buffer.size(), &found);
    } while (error == EINTR);
    if (found != nullptr) return found->gr_gid;
  }
  // getgrnam_r(3) documents all of these as meaning "not found".
  if (error == 0 || error == ENOENT || error == ESRCH || error == EBADF ||
      error == EPERM) {
    return std::nullopt;
  }
  return absl::InternalError(
      absl::StrCat("cannot look up group ", name, ": ",
                   std::generic_category().message(error)));
}

}  // namespace jaco::net
