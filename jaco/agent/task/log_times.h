// Records when a task wrote its output, and in which order it wrote to stdout
// and stderr. The files `times` and `times.old` in the control directory hold a
// sequence of marks. The output from one mark to the next is a segment, in
// which stdout precedes stderr. See docs/internals/formats.md.

#ifndef JACO_AGENT_TASK_LOG_TIMES_H_
#define JACO_AGENT_TASK_LOG_TIMES_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "jaco/env/posix/descriptor.h"

namespace jaco::agent {

// An offset in stdout and an offset in stderr.
using LogOffsets = std::array<uint64_t, 2>;

struct LogMark {
  int64_t unix_ns = 0;
  // If true, the segment may also have output of any later time.
  bool is_open_ended = false;
  LogOffsets offsets = {};
};

// Never fails. Output whose mark cannot be written has no time.
class LogTimesWriter {
 public:
  // Output within this time of a mark shares that mark.
  static constexpr int64_t kResolutionNs = 1'000'000;

  // Continues the marks of earlier attempts, whose output stops at `ends`. Each
  // of the two files takes up to `file_bytes_max`.
  LogTimesWriter(const std::string& control_path, uint64_t file_bytes_max,
                 const LogOffsets& ends);

  // Call this before appending to a stream. `ends` are the streams' ends.
  void Mark(int64_t unix_ns, bool is_stderr, const LogOffsets& ends);
  // Call this after the last output. The next attempt may be run by an older
  // supervisor, whose output must not get the time of this attempt's last line.
  void Finish(int64_t unix_ns, const LogOffsets& ends);

 private:
  void OpenAndRepair(const char* name, const LogOffsets& ends);
  void Add(const LogMark& mark);
  bool Append(const LogMark& mark);
  bool Rotate(const LogMark& first);

  const env::Descriptor control_;
  const uint64_t marks_max_;
  env::Descriptor file_;
  uint64_t marks_ = 0;  // The number of marks in file_.
  LogMark last_;        // Valid if marks_ is positive.
};

// Reads the marks that exist at its construction. Blocks.
class LogTimes {
 public:
  explicit LogTimes(const std::string& control_path);

  size_t size() const { return marks_[0] + marks_[1]; }
  // Requires that `index` is less than size().
  LogMark At(size_t index);

  // Segment 0 precedes the first mark, and segment size() follows the last.
  // Returns the segment that has the byte of `stream` at `offset`.
  size_t SegmentOf(size_t stream, uint64_t offset);
  // Returns the time of a segment's output, or nullopt if that is unknown.
  std::optional<int64_t> TimeOf(size_t segment);

 private:
  std::array<env::Descriptor, 2> files_;  // The older file is the first.
  std::array<size_t, 2> marks_ = {};
  // Recently read parts of the files, by the number of the block.
  std::array<std::map<size_t, std::string>, 2> blocks_;
};

}  // namespace jaco::agent

#endif  // JACO_AGENT_TASK_LOG_TIMES_H_
