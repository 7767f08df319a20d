#include "jaco/cmd/sim/system/tracer/calls/addresses.h"

#include <fcntl.h>
#include <linux/openat2.h>
#include <netinet/in.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "jaco/cmd/sim/system/tracer/proc_files.h"

namespace jaco::sim {
namespace {

env::Descriptor OpenInGuest(SystemCall& call, const std::string& path) {
  open_how how{
      .flags = O_PATH | O_CLOEXEC, .mode = 0, .resolve = RESOLVE_IN_ROOT};
  long fd = -1;
  // A rename or mount anywhere on the host can cause EAGAIN.
  do {
    fd = syscall(SYS_openat2, call.guest().sandbox().root(), path.c_str(), &how,
                 sizeof(how));
  } while (fd < 0 && errno == EAGAIN);
  return env::Descriptor(static_cast<int>(fd));
}

std::string AbsoluteGuestPath(SystemCall& call, int directory,
                              absl::string_view path) {
  const pid_t tid = call.tracee().tid();
  // For the tracer, these links would lead to its own descriptors.
  if (absl::ConsumePrefix(&path, "/proc/self/fd/") ||
      absl::ConsumePrefix(&path, "/dev/fd/")) {
    const absl::string_view fd = path.substr(0, path.find('/'));
    return absl::StrCat(ReadProcLink(tid, absl::StrCat("fd/", fd)),
                        path.substr(fd.size()));
  }
  if (absl::StartsWith(path, "/")) return std::string(path);
  return absl::StrCat(
      ReadProcLink(
          tid, directory == AT_FDCWD ? "cwd" : absl::StrCat("fd/", directory)),
      "/", path);
}

}  // namespace

std::optional<std::string> ResolveGuestPath(SystemCall& call, int directory,
                                            const std::string& path,
                                            bool follow) {
  std::string absolute = AbsoluteGuestPath(call, directory, path);
  if (follow) {
    const env::Descriptor file = OpenInGuest(call, absolute);
    if (file.ok()) return PathOfDescriptor(file.get());
  }
  absolute.erase(absolute.find_last_not_of('/') + 1);
  const size_t slash = absolute.rfind('/');
  if (slash == std::string::npos) return std::nullopt;
  const env::Descriptor parent =
      OpenInGuest(call, absolute.substr(0, slash + 1));
  if (!parent.ok()) return std::nullopt;
  return absl::StrCat(absl::StripSuffix(PathOfDescriptor(parent.get()), "/"),
                      absolute.substr(slash));
}

std::optional<SocketAddress> GetIpAddress(SystemCall& call, uint64_t address,
                                          uint64_t size) {
  if (address == 0 || size < sizeof(sockaddr_in)) return std::nullopt;
  const auto given = call.Get<sockaddr_in>(address);
  if (given.sin_family != AF_INET) return std::nullopt;
  return SocketAddress{ntohl(given.sin_addr.s_addr), ntohs(given.sin_port)};
}

void PutIpAddress(SystemCall& call, const std::optional<SocketAddress>& value,
                  uint64_t address, uint64_t size_address) {
  if (address == 0) return;
  const SocketAddress known = value.value_or(SocketAddress());
  const sockaddr_in result{AF_INET, htons(known.port), {htonl(known.ip)}};
  const socklen_t size = value.has_value() ? sizeof(result) : 0;
  call.PutBytes(address, {reinterpret_cast<const char*>(&result),
                          std::min(size, call.Get<socklen_t>(size_address))});
  call.Put(size_address, size);
}

std::string GetSocketPath(SystemCall& call, uint64_t address, uint64_t size) {
  if (address == 0) return "";
  sockaddr_un given{};
  call.tracee().Read(address, &given, std::min<uint64_t>(size, sizeof(given)));
  if (given.sun_family != AF_UNIX) return "";
  return {given.sun_path, strnlen(given.sun_path, sizeof(given.sun_path))};
}

bool IsForeignSocket(SystemCall& call, uint64_t address, uint64_t size) {
  const std::string path = GetSocketPath(call, address, size);
  if (path.empty()) return false;
  const env::Descriptor socket =
      OpenInGuest(call, AbsoluteGuestPath(call, AT_FDCWD, path));
  if (!socket.ok()) return true;
  struct stat status {};
  fstat(socket.get(), &status);
  return !call.guest().sandbox().OwnsDevice(status.st_dev);
}

}  // namespace jaco::sim
