#ifndef JACO_NET_UNIX_GROUP_H_
#define JACO_NET_UNIX_GROUP_H_

#include <grp.h>
#include <sys/types.h>

#include <cstddef>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"

namespace jaco::net {

// Has the signature of getgrnam_r(3).
using GroupLookup = absl::FunctionRef<int(
    const char* name, group* entry, char* buffer, size_t size, group** found)>;

// Returns the id of the group `name`, however many members it has, or nullopt
// if it does not exist. Returns kInternal if the lookup fails, for example
// because a directory server is unreachable.
absl::StatusOr<std::optional<gid_t>> FindGroup(const std::string& name,
                                               GroupLookup lookup = getgrnam_r);

}  // namespace jaco::net

#endif  // JACO_NET_UNIX_GROUP_H_
