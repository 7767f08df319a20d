// Task output is stored in the files TASK.stdout.N and TASK.stderr.N in the
// allocation's alloc/logs. A list in the control directory records the stream
// offset at which each file starts. Symlinks in the allocation's directory are
// never followed, and only regular files are read or written.

#ifndef JACO_AGENT_TASK_TASK_LOGS_H_
#define JACO_AGENT_TASK_TASK_LOGS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/agent/env/processes.h"
#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

struct LogLocation {
  std::string allocation_path;
  std::string control_path;
  std::string task;
  bool is_stderr = false;
};

struct LogFileStart {
  uint64_t number = 0;
  uint64_t offset = 0;
};

// Readers get this line even while the disk has no space for it.
inline constexpr absl::string_view kGapNote =
    "\n[jaco: output was dropped here, because the node's disk was full or "
    "failing]\n";

// Appends to a log stream, after the output of earlier attempts.
class LogWriter {
 public:
  // Both limits must be at least 1.
  LogWriter(LogLocation place, uint32_t files_max, uint64_t file_bytes_max);
  ~LogWriter();

  // Appends `bytes`. Bytes that cannot be written are dropped, and kGapNote
  // takes their place. Starts a new file if the current one was deleted, moved
  // or truncated.
  void Append(absl::string_view bytes);
  // Returns the offset that the next byte will have.
  uint64_t end() const;

 private:
  uint64_t written_end() const {
    return files_.empty() ? 0 : files_.back().offset + size_;
  }
  bool Write(absl::string_view bytes);
  bool IsIntact() const;
  bool Rotate();

  const LogLocation place_;
  const uint32_t files_max_;
  const uint64_t file_bytes_max_;
  const env::Descriptor logs_, control_;
  std::vector<LogFileStart> files_;  // In ascending order.
  env::Descriptor file_;             // The last file in files_.
  uint64_t size_ = 0;                // Size of file_.
  std::optional<uint64_t> gap_;      // The offset of the last kGapNote.
};

// Implements Processes::ReadLog. Blocks.
LogPiece ReadTaskLog(const LogLocation& place, const LogRange& range);

}  // namespace jaco::agent

#endif  // JACO_AGENT_TASK_TASK_LOGS_H_
