#include "jaco/agent/host/extended_attributes.h"

#include <linux/limits.h>
#include <sys/types.h>
#include <sys/xattr.h>

#include <cstddef>
#include <map>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"

namespace jaco::agent {
namespace {

// XFS shows each ACL a second time, under its own name.
bool IsAttributeOfNode(absl::string_view name) {
  return name == "security.selinux" || name == "security.ima" ||
         name == "security.evm" || absl::StartsWith(name, "trusted.SGI_ACL_");
}

}  // namespace

std::map<std::string, std::string> ExtendedAttributesOf(
    const std::string& path) {
  std::map<std::string, std::string> attributes;
  if (llistxattr(path.c_str(), nullptr, 0) <= 0) return attributes;
  char names[XATTR_LIST_MAX], value[XATTR_SIZE_MAX];
  const ssize_t listed = llistxattr(path.c_str(), names, sizeof(names));
  if (listed <= 0) return attributes;
  for (const absl::string_view one :
       absl::StrSplit(absl::string_view(names, static_cast<size_t>(listed)),
                      '\0', absl::SkipEmpty())) {
    const std::string name(one);
    const ssize_t size =
        lgetxattr(path.c_str(), name.c_str(), value, sizeof(value));
    if (size >= 0 && !IsAttributeOfNode(name))
      attributes[name].assign(value, static_cast<size_t>(size));
  }
  return attributes;
}

void RemoveInheritedAcls(const std::string& directory) {
  for (const char* name :
       {"system.posix_acl_default", "system.posix_acl_access"})
    lremovexattr(directory.c_str(), name);
}

}  // namespace jaco::agent
