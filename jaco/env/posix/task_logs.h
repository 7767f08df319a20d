// The output of tasks: files TASK.stdout.N and TASK.stderr.N in an allocation's
// alloc/logs. A list in the control directory has the offset at which each file
// begins. No link is followed in the allocation's directory, and nothing but
// regular files is read or written.

#ifndef JACO_ENV_POSIX_TASK_LOGS_H_
#define JACO_ENV_POSIX_TASK_LOGS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/env/posix/descriptor.h"
#include "jaco/env/processes.h"

namespace jaco::env {

struct LogPlace {
  std::string allocation_path;
  std::string control_path;
  std::string task;
  bool is_stderr = false;
};

struct LogFileStart {
  uint64_t number = 0;
  uint64_t offset = 0;
};

// Appends to a stream, behind the output of earlier attempts.
class LogWriter {
 public:
  // Both limits are at least 1.
  LogWriter(LogPlace place, uint32_t files_max, uint64_t file_bytes_max);
  ~LogWriter();

  // Bytes that the disk does not take are lost, and are not counted. After a
  // file that somebody has deleted, moved or cut, the next one is begun.
  void Append(absl::string_view bytes);

 private:
  bool IsIntact() const;
  bool Rotate();

  const LogPlace place_;
  const uint32_t files_max_;
  const uint64_t file_bytes_max_;
  const Descriptor logs_, control_;
  std::vector<LogFileStart> files_;  // ascending
  Descriptor file_;                  // the last of them
  uint64_t size_ = 0;                // of that
};

// See Processes::ReadLog. The call blocks.
LogPiece ReadTaskLog(const LogPlace& place, const LogRange& range);

}  // namespace jaco::env

#endif  // JACO_ENV_POSIX_TASK_LOGS_H_
