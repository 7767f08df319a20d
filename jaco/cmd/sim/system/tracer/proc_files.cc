#include "jaco/cmd/sim/system/tracer/proc_files.h"

#include <fcntl.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <csignal>
#include <cstdlib>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::sim {
namespace {

constexpr size_t kProcFileBytesMax = size_t{64} << 20;

std::string ProcPath(pid_t tid, absl::string_view name) {
  return absl::StrCat("/proc/", tid == 0 ? "self" : absl::StrCat(tid), "/",
                      name);
}

// Returns the last number on the line of a status file that starts with `name`.
uint64_t StatusField(const std::string& status, const char* name, int base) {
  const size_t line = status.find(absl::StrCat("\n", name, ":"));
  if (line == std::string::npos) return 0;
  const size_t last = status.rfind('\t', status.find('\n', line + 1));
  return std::strtoull(status.c_str() + last, nullptr, base);
}

MemoryRegion ParseRegion(const std::string& line) {
  MemoryRegion region;
  char* rest = nullptr;
  region.begin = std::strtoull(line.c_str(), &rest, 16);
  region.end = std::strtoull(rest + 1, &rest, 16);
  region.permissions.assign(rest + 1, 4);
  region.offset = std::strtoull(rest + 5, &rest, 16);
  const auto major = static_cast<unsigned>(std::strtoul(rest, &rest, 16));
  const auto minor = static_cast<unsigned>(std::strtoul(rest + 1, &rest, 16));
  region.device = makedev(major, minor);
  region.inode = std::strtoull(rest, &rest, 10);
  region.path = std::string(absl::StripLeadingAsciiWhitespace(rest));
  return region;
}

}  // namespace

bool ThreadStatus::HasSignalOutside(uint64_t mask) const {
  constexpr uint64_t kIgnoredByDefault =
      SignalBit(SIGCHLD) | SignalBit(SIGURG) | SignalBit(SIGWINCH) |
      SignalBit(SIGCONT);
  return (pending & ~mask & ~ignored & ~(kIgnoredByDefault & ~caught)) != 0;
}

ThreadStatus StatusOfThread(pid_t tid) {
  const std::string status = ReadProcFile(tid, "status");
  return {.id = static_cast<int>(StatusField(status, "NSpid", 10)),
          .pending = StatusField(status, "SigPnd", 16) |
                     StatusField(status, "ShdPnd", 16),
          .blocked = StatusField(status, "SigBlk", 16),
          .ignored = StatusField(status, "SigIgn", 16),
          .caught = StatusField(status, "SigCgt", 16)};
}

std::vector<MemoryRegion> MemoryRegionsOf(pid_t tid) {
  std::vector<MemoryRegion> regions;
  const std::string maps = ReadProcFile(tid, "maps");
  for (const absl::string_view line :
       absl::StrSplit(maps, '\n', absl::SkipEmpty())) {
    regions.push_back(ParseRegion(std::string(line)));
  }
  return regions;
}

std::string ReadProcFile(pid_t tid, absl::string_view name) {
  const env::Descriptor file(
      open(ProcPath(tid, name).c_str(), O_RDONLY | O_CLOEXEC));
  return file.ok() ? env::ReadRest(file.get(), kProcFileBytesMax) : "";
}

std::string ReadProcLink(pid_t tid, absl::string_view name) {
  char target[PATH_MAX];
  const ssize_t size =
      readlink(ProcPath(tid, name).c_str(), target, sizeof(target));
  return {target, static_cast<size_t>(std::max<ssize_t>(size, 0))};
}

std::string PathToReopen(int fd) {
  return ProcPath(0, absl::StrCat("fd/", fd));
}

std::string PathOfDescriptor(int fd) {
  return ReadProcLink(0, absl::StrCat("fd/", fd));
}

}  // namespace jaco::sim
