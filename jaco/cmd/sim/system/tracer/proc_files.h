// Reads what /proc says about a traced thread.

#ifndef JACO_JACO_CMD_SIM_SYSTEM_TRACER_PROC_FILES_H_
#define JACO_JACO_CMD_SIM_SYSTEM_TRACER_PROC_FILES_H_

#include <sys/types.h>

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace jaco::sim {

constexpr uint64_t SignalBit(int signal) { return uint64_t{1} << (signal - 1); }

struct ThreadStatus {
  // Returns true if a signal is pending that would run a handler or end the
  // process, if the thread blocked only those in `mask`.
  bool HasSignalOutside(uint64_t mask) const;

  int id = 0;  // The thread's ID in its own PID namespace.
  // Sets of SignalBit.
  uint64_t pending = 0;
  uint64_t blocked = 0;
  uint64_t ignored = 0;
  uint64_t caught = 0;
};
ThreadStatus StatusOfThread(pid_t tid);

struct MemoryRegion {
  bool readable() const { return permissions[0] == 'r'; }
  bool writable() const { return permissions[1] == 'w'; }
  bool executable() const { return permissions[2] == 'x'; }
  bool shared() const { return permissions[3] == 's'; }

  uint64_t begin = 0;
  uint64_t end = 0;
  std::string permissions;  // For example "r-xp".
  uint64_t offset = 0;
  dev_t device = 0;
  ino_t inode = 0;  // 0 unless a file is mapped.
  std::string path;
};
std::vector<MemoryRegion> MemoryRegionsOf(pid_t tid);

// These return the contents and the link target of /proc/TID/NAME, or an empty
// string. A `tid` of 0 stands for this process.
std::string ReadProcFile(pid_t tid, absl::string_view name);
std::string ReadProcLink(pid_t tid, absl::string_view name);
// Returns a path by which this process can open `fd` again.
std::string PathToReopen(int fd);
// Returns the path of an open file, as the program that opened it sees it.
std::string PathOfDescriptor(int fd);

}  // namespace jaco::sim

#endif  // JACO_JACO_CMD_SIM_SYSTEM_TRACER_PROC_FILES_H_
