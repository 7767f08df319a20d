#include "jaco/agent/task/log_times.h"

#include <endian.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <cstring>
#include <tuple>
#include <utility>

namespace jaco::agent {
namespace {

constexpr char kTimesFile[] = "times";
constexpr char kOldTimesFile[] = "times.old";

using MarkWords = std::array<uint64_t, 3>;
constexpr size_t kMarkBytes = sizeof(MarkWords);
constexpr size_t kMarksPerBlock = 170;
constexpr size_t kCachedBlocksMax = 256;

LogMark DecodeMark(const MarkWords& words) {
  const uint64_t time = le64toh(words[0]);
  return {static_cast<int64_t>(time & ~uint64_t{1}),
          (time & 1) != 0,
          {le64toh(words[1]), le64toh(words[2])}};
}

off_t PositionOfMark(uint64_t index) {
  return static_cast<off_t>(index * kMarkBytes);
}

bool WriteMark(const env::Descriptor& file, uint64_t index,
               const LogMark& mark) {
  const uint64_t time = static_cast<uint64_t>(mark.unix_ns) & ~uint64_t{1};
  const MarkWords words = {htole64(time | (mark.is_open_ended ? 1 : 0)),
                           htole64(mark.offsets[0]), htole64(mark.offsets[1])};
  return pwrite(file.get(), words.data(), kMarkBytes, PositionOfMark(index)) ==
         static_cast<ssize_t>(kMarkBytes);
}

// Returns zeros if the file is not open.
struct stat StatOfMarks(const env::Descriptor& file) {
  struct stat info = {};
  fstat(file.get(), &info);
  return info;
}

size_t CountMarks(const env::Descriptor& file) {
  return static_cast<size_t>(StatOfMarks(file).st_size) / kMarkBytes;
}

}  // namespace

LogTimesWriter::LogTimesWriter(const std::string& control_path,
                               uint64_t file_bytes_max, const LogOffsets& ends)
    : control_(env::OpenDirectoryAt(AT_FDCWD, control_path)),
      marks_max_(std::max<uint64_t>(1, file_bytes_max / kMarkBytes)) {
  OpenAndRepair(kTimesFile, ends);
  if (marks_ > 0) return;
  renameat(control_.get(), kOldTimesFile, control_.get(), kTimesFile);
  OpenAndRepair(kTimesFile, ends);
}

// Neither logs nor marks are synced. After a crash of the node, the last marks
// may therefore be zeros, or describe output that was lost.
void LogTimesWriter::OpenAndRepair(const char* name, const LogOffsets& ends) {
  file_ = env::OpenRegularAt(control_.get(), name, O_RDWR);
  for (marks_ = CountMarks(file_); marks_ > 0; --marks_) {
    MarkWords words = {};
    std::ignore = pread(file_.get(), words.data(), kMarkBytes,
                        PositionOfMark(marks_ - 1));
    last_ = DecodeMark(words);
    if (last_.unix_ns > 0 && last_.offsets[0] <= ends[0] &&
        last_.offsets[1] <= ends[1])
      break;
  }
  std::ignore = ftruncate(file_.get(), PositionOfMark(marks_));
}

void LogTimesWriter::Mark(int64_t unix_ns, bool is_stderr,
                          const LogOffsets& ends) {
  const bool is_recent = marks_ > 0 && !last_.is_open_ended &&
                         unix_ns >= last_.unix_ns &&
                         unix_ns - last_.unix_ns < kResolutionNs;
  const bool keeps_order = is_stderr || ends[1] == last_.offsets[1];
  if (!is_recent || !keeps_order) Add({unix_ns, false, ends});
}

void LogTimesWriter::Finish(int64_t unix_ns, const LogOffsets& ends) {
  if (marks_ > 0) Add({unix_ns, true, ends});
}

// A mark is replaced in place, which needs no space on a full disk.
void LogTimesWriter::Add(const LogMark& mark) {
  if (marks_ > 0 && last_.offsets == mark.offsets) {
    last_ = mark;
  } else if (Append(mark)) {
    last_ = mark;
    return;
  } else {
    last_.is_open_ended = true;
  }
  if (marks_ > 0) WriteMark(file_, marks_ - 1, last_);
}

bool LogTimesWriter::Append(const LogMark& mark) {
  if (marks_ == 0 || marks_ >= marks_max_) return Rotate(mark);
  if (!WriteMark(file_, marks_, mark)) return false;
  ++marks_;
  return true;
}

bool LogTimesWriter::Rotate(const LogMark& first) {
  if (marks_ > 0)
    renameat(control_.get(), kTimesFile, control_.get(), kOldTimesFile);
  env::Descriptor file =
      env::OpenRegularAt(control_.get(), kTimesFile, O_WRONLY | O_CREAT);
  if (!WriteMark(file, 0, first)) {
    unlinkat(control_.get(), kTimesFile, 0);
    return false;
  }
  file_ = std::move(file);
  marks_ = 1;
  return true;
}

LogTimes::LogTimes(const std::string& control_path) {
  const env::Descriptor control = env::OpenDirectoryAt(AT_FDCWD, control_path);
  files_[1] = env::OpenRegularAt(control.get(), kTimesFile, O_RDONLY);
  files_[0] = env::OpenRegularAt(control.get(), kOldTimesFile, O_RDONLY);
  // The writer may have rotated the files in between.
  if (StatOfMarks(files_[0]).st_ino == StatOfMarks(files_[1]).st_ino)
    files_[1] = env::OpenRegularAt(control.get(), kTimesFile, O_RDONLY);
  marks_ = {CountMarks(files_[0]), CountMarks(files_[1])};
}

LogMark LogTimes::At(size_t index) {
  const size_t file = index < marks_[0] ? 0 : 1;
  if (file == 1) index -= marks_[0];
  if (blocks_[file].size() > kCachedBlocksMax) blocks_[file].clear();
  std::string& block = blocks_[file][index / kMarksPerBlock];
  const size_t within = index % kMarksPerBlock;
  if (block.empty()) {
    block.resize(kMarksPerBlock * kMarkBytes);
    std::ignore = pread(files_[file].get(), block.data(), block.size(),
                        PositionOfMark(index - within));
  }
  MarkWords words = {};
  memcpy(words.data(), &block[within * kMarkBytes], kMarkBytes);
  return DecodeMark(words);
}

size_t LogTimes::SegmentOf(size_t stream, uint64_t offset) {
  size_t low = 0;
  for (size_t high = size(); low < high;) {
    const size_t middle = low + (high - low) / 2;
    if (At(middle).offsets[stream] > offset) {
      high = middle;
    } else {
      low = middle + 1;
    }
  }
  return low;
}

std::optional<int64_t> LogTimes::TimeOf(size_t segment) {
  if (segment == 0) return std::nullopt;
  const LogMark mark = At(segment - 1);
  if (mark.is_open_ended || mark.unix_ns <= 0) return std::nullopt;
  return mark.unix_ns;
}

}  // namespace jaco::agent
