#include "jaco/agent/container/network_share.h"

#include <netdb.h>
#include <sys/mount.h>

#include <algorithm>
#include <cerrno>
#include <iterator>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::agent {
namespace {

struct ShareFlag {
  absl::string_view name;
  uint32_t attribute;
};

// The options that belong to the mount and not to the file system.
constexpr ShareFlag kShareFlags[] = {{"noatime", MOUNT_ATTR_NOATIME},
                                     {"nodiratime", MOUNT_ATTR_NODIRATIME},
                                     {"nodev", MOUNT_ATTR_NODEV},
                                     {"noexec", MOUNT_ATTR_NOEXEC},
                                     {"nosuid", MOUNT_ATTR_NOSUID},
                                     {"relatime", MOUNT_ATTR_RELATIME},
                                     {"defaults", 0},
                                     {"exec", 0}};

// Returns the `addr` option, or the host in //HOST/PATH or HOST:PATH.
std::string ServerOfShare(const TaskMount& share) {
  for (absl::string_view option : share.options) {
    if (absl::ConsumePrefix(&option, "addr=") ||
        absl::ConsumePrefix(&option, "ip=")) {
      return std::string(option);
    }
  }
  const std::string& source = share.source;
  if (source.starts_with("//"))
    return source.substr(2, source.find('/', 2) - 2);
  const size_t colon = source.find(":/");
  return colon == source.npos ? "" : source.substr(0, colon);
}

// Returns the options with a numeric `addr`, as the kernel resolves no names.
absl::StatusOr<std::vector<std::string>> ResolvedOptions(
    const TaskMount& share) {
  std::vector<std::string> options = share.options;
  const std::string server = ServerOfShare(share);
  if (server.empty()) return options;
  addrinfo* found = nullptr;
  char address[NI_MAXHOST] = {};
  int error = getaddrinfo(server.c_str(), nullptr, nullptr, &found);
  if (error == 0) {
    error = getnameinfo(found->ai_addr, found->ai_addrlen, address,
                        sizeof(address), nullptr, 0, NI_NUMERICHOST);
    freeaddrinfo(found);
  }
  if (error != 0) {
    return absl::UnavailableError(
        absl::StrCat("cannot resolve ", server, ": ", gai_strerror(error)));
  }
  std::erase_if(options, [](const std::string& option) {
    return option.starts_with("addr=") || option.starts_with("ip=");
  });
  options.push_back(absl::StrCat("addr=", address));
  return options;
}

absl::Status SetShareOption(const env::Descriptor& context,
                            const std::string& option) {
  const std::string name = option.substr(0, option.find('='));
  const char* value = name == option ? nullptr : &option[name.size() + 1];
  if (fsconfig(context.get(),
               value == nullptr ? FSCONFIG_SET_FLAG : FSCONFIG_SET_STRING,
               name.c_str(), value, 0) == 0) {
    return absl::OkStatus();
  }
  return env::ErrnoStatus("set the option", name, errno);
}

}  // namespace

absl::StatusOr<env::Descriptor> NewShareMount(const TaskMount& share,
                                              uint32_t attributes) {
  const env::Descriptor context(
      fsopen(share.file_system.c_str(), FSOPEN_CLOEXEC));
  if (!context.ok()) {
    if (errno != ENODEV)
      return env::ErrnoStatus("use", share.file_system, errno);
    return absl::UnimplementedError("the node's kernel does not support " +
                                    share.file_system);
  }
  const auto options = ResolvedOptions(share);
  if (!options.ok()) return options.status();
  absl::Status status = SetShareOption(context, "source=" + share.source);
  for (const std::string& option : *options) {
    const auto* flag = std::ranges::find(kShareFlags, absl::string_view(option),
                                         &ShareFlag::name);
    if (flag == std::end(kShareFlags)) {
      status.Update(SetShareOption(context, option));
    } else {
      attributes |= flag->attribute;
    }
    if (option == "ro") attributes |= MOUNT_ATTR_RDONLY;
  }
  if (!status.ok()) return status;
  if (fsconfig(context.get(), FSCONFIG_CMD_CREATE, nullptr, nullptr, 0) != 0) {
    return env::ErrnoStatus("connect to", share.source, errno);
  }
  env::Descriptor tree(fsmount(context.get(), FSMOUNT_CLOEXEC, attributes));
  if (!tree.ok()) return env::ErrnoStatus("mount", share.source, errno);
  return tree;
}

}  // namespace jaco::agent
