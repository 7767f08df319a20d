#include "jaco/agent/task/task_logs.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace jaco::agent {
namespace {

// The maximum number of log files per stream, regardless of the job's setting.
constexpr uint32_t kLogFilesMax = 10'000;
constexpr size_t kLogListBytesMax = size_t{kLogFilesMax + 1} * 42;
constexpr int kLogMode = 0644;

const char* StreamName(const LogLocation& place) {
  return place.is_stderr ? "stderr" : "stdout";
}

std::string LogFileName(const LogLocation& place, uint64_t number) {
  return absl::StrCat(place.task, ".", StreamName(place), ".", number);
}

env::Descriptor OpenLogs(const LogLocation& place) {
  const env::Descriptor top =
      env::OpenDirectoryAt(AT_FDCWD, place.allocation_path);
  const env::Descriptor shared = env::OpenDirectoryAt(top.get(), "alloc");
  return env::OpenDirectoryAt(shared.get(), "logs");
}

// Tasks can write to the directory, so a name may be a hard link to a file that
// they could not open themselves.
env::Descriptor OpenLogFile(int logs, const std::string& name, int flags) {
  env::Descriptor file = env::OpenRegularAt(logs, name, flags);
  struct stat own = {}, named = {};
  if (!file.ok() || fstat(file.get(), &own) != 0 ||
      fstatat(logs, name.c_str(), &named, AT_SYMLINK_NOFOLLOW) != 0 ||
      named.st_ino != own.st_ino || named.st_nlink != 1)
    return {};
  return file;
}

struct LogList {
  std::vector<LogFileStart> files;
  uint64_t end = 0;  // A lower bound on the stream's end offset.
};

LogList ReadLogList(const LogLocation& place) {
  const std::string text =
      env::ReadAt(AT_FDCWD,
                  absl::StrCat(place.control_path, "/", StreamName(place)),
                  kLogListBytesMax)
          .value_or("");
  LogList list;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    const std::pair<absl::string_view, absl::string_view> fields =
        absl::StrSplit(line, ' ');
    LogFileStart file;
    if (!absl::SimpleAtoi(fields.second, &file.offset)) continue;
    list.end = std::max(list.end, file.offset);
    if (absl::SimpleAtoi(fields.first, &file.number))
      list.files.push_back(file);
  }
  return list;
}

bool WriteLogList(int control, const char* name,
                  const std::vector<LogFileStart>& files, uint64_t end) {
  std::string text;
  for (const LogFileStart& file : files) {
    absl::StrAppend(&text, file.number, " ", file.offset, "\n");
  }
  absl::StrAppend(&text, "end ", end, "\n");
  const std::string draft = absl::StrCat(name, ".new");
  const env::Descriptor list =
      env::OpenRegularAt(control, draft, O_WRONLY | O_CREAT | O_TRUNC);
  return list.ok() && env::WriteAll(list.get(), text) &&
         renameat(control, draft.c_str(), control, name) == 0;
}

// The offset of the last gap is the target of a symlink, which takes no block.
std::string GapLinkPath(const LogLocation& place) {
  return absl::StrCat(place.control_path, "/", StreamName(place), ".gap");
}

std::optional<uint64_t> ReadGap(const LogLocation& place) {
  char text[32] = {};
  uint64_t offset = 0;
  if (readlink(GapLinkPath(place).c_str(), text, sizeof(text) - 1) <= 0 ||
      !absl::SimpleAtoi(text, &offset))
    return std::nullopt;
  return offset;
}

void WriteGap(const LogLocation& place, uint64_t offset) {
  const std::string path = GapLinkPath(place), draft = path + ".new";
  unlink(draft.c_str());
  if (symlink(absl::StrCat(offset).c_str(), draft.c_str()) == 0)
    rename(draft.c_str(), path.c_str());
}

// Returns the part of the note at `gap` that files which stop at `end` lack.
absl::string_view UnwrittenNote(std::optional<uint64_t> gap, uint64_t end) {
  if (!gap || end < *gap) return "";
  return absl::ClippedSubstr(kGapNote, end - *gap);
}

uint64_t SizeOfLog(const env::Descriptor& file) {
  struct stat info = {};
  return fstat(file.get(), &info) == 0 ? static_cast<uint64_t>(info.st_size)
                                       : 0;
}

}  // namespace

LogWriter::LogWriter(LogLocation place, uint32_t files_max,
                     uint64_t file_bytes_max)
    : place_(std::move(place)),
      files_max_(std::min(files_max, kLogFilesMax)),
      file_bytes_max_(file_bytes_max),
      logs_(OpenLogs(place_)),
      control_(env::OpenDirectoryAt(AT_FDCWD, place_.control_path)),
      gap_(ReadGap(place_)) {
  LogList list = ReadLogList(place_);
  files_ = std::move(list.files);
  if (!files_.empty()) {
    file_ = OpenLogFile(logs_.get(), LogFileName(place_, files_.back().number),
                        O_WRONLY | O_APPEND);
    size_ = std::max(SizeOfLog(file_), list.end - files_.back().offset);
  }
  if (!file_.ok()) Rotate();
  // The file was truncated, and the full disk had no space for its end offset.
  if (gap_ > written_end()) {
    gap_ = written_end();
    WriteGap(place_, *gap_);
  }
}

// Records the end offset, so that the next attempt continues from it even if
// the file is lost.
LogWriter::~LogWriter() {
  if (gap_ && gap_ != ReadGap(place_)) WriteGap(place_, *gap_);
  if (size_ == 0) return;
  WriteLogList(control_.get(), StreamName(place_), files_, written_end());
}

bool LogWriter::IsIntact() const {
  struct stat own = {};
  struct stat named = {};
  return file_.ok() && fstat(file_.get(), &own) == 0 &&
         fstatat(logs_.get(), LogFileName(place_, files_.back().number).c_str(),
                 &named, AT_SYMLINK_NOFOLLOW) == 0 &&
         named.st_ino == own.st_ino && named.st_nlink == 1 &&
         static_cast<uint64_t>(own.st_size) >= size_;
}

uint64_t LogWriter::end() const {
  return written_end() + UnwrittenNote(gap_, written_end()).size();
}

void LogWriter::Append(absl::string_view bytes) {
  if (!Write(UnwrittenNote(gap_, written_end())) || Write(bytes)) return;
  gap_ = written_end();
  WriteGap(place_, *gap_);
}

bool LogWriter::Write(absl::string_view bytes) {
  while (!bytes.empty()) {
    if ((size_ >= file_bytes_max_ || !IsIntact()) && !Rotate()) return false;
    const ssize_t written =
        write(file_.get(), bytes.data(),
              std::min<uint64_t>(bytes.size(), file_bytes_max_ - size_));
    if (written <= 0) return false;
    size_ += static_cast<uint64_t>(written);
    bytes.remove_prefix(static_cast<size_t>(written));
  }
  return true;
}

// Starts a new file. Deletes the oldest files first, to free space on a full
// disk.
bool LogWriter::Rotate() {
  LogFileStart next;
  if (!files_.empty()) {
    next = {files_.back().number + 1, files_.back().offset + size_};
  }
  std::vector<LogFileStart> files = files_;
  files.push_back(next);
  while (files.size() > files_max_) {
    unlinkat(logs_.get(), LogFileName(place_, files.front().number).c_str(), 0);
    files.erase(files.begin());
  }
  const std::string name = LogFileName(place_, next.number);
  unlinkat(logs_.get(), name.c_str(), 0);
  env::Descriptor file = env::OpenRegularAt(
      logs_.get(), name, O_WRONLY | O_APPEND | O_CREAT | O_EXCL, kLogMode);
  if (!file.ok() ||
      !WriteLogList(control_.get(), StreamName(place_), files, next.offset)) {
    return false;
  }
  files_ = std::move(files);
  file_ = std::move(file);
  size_ = 0;
  return true;
}

LogPiece ReadTaskLog(const LogLocation& place, const LogRange& range) {
  const std::optional<uint64_t> gap = ReadGap(place);
  LogList list = ReadLogList(place);
  std::vector<LogFileStart>& files = list.files;
  if (files.empty() && !gap) return {};
  if (files.empty()) files.emplace_back();
  const env::Descriptor logs = OpenLogs(place);
  const auto open = [&](const LogFileStart& file) {
    return OpenLogFile(logs.get(), LogFileName(place, file.number), O_RDONLY);
  };
  const uint64_t written =
      std::max(list.end, files.back().offset + SizeOfLog(open(files.back())));
  const absl::string_view note = UnwrittenNote(gap, written);
  LogPiece piece = {.end = written + note.size()};
  const uint64_t distance = std::min(range.offset, piece.end);
  piece.offset = std::max(range.from_end ? piece.end - distance : distance,
                          files.front().offset);
  for (size_t i = 0; i < files.size(); ++i) {
    const uint64_t at = piece.offset + piece.data.size();
    const uint64_t end = i + 1 < files.size() ? files[i + 1].offset : written;
    if (at >= end || at < files[i].offset) continue;
    const uint64_t wanted =
        std::min<uint64_t>(end - at, range.bytes_max - piece.data.size());
    if (wanted == 0) break;
    const env::Descriptor file = open(files[i]);
    lseek(file.get(), static_cast<off_t>(at - files[i].offset), SEEK_SET);
    piece.data += env::ReadRest(file.get(), wanted);
    // The file was deleted or truncated.
    if (piece.data.empty()) piece.offset = end;
  }
  if (const uint64_t at = piece.offset + piece.data.size(); at >= written) {
    absl::StrAppend(
        &piece.data,
        note.substr(at - written, range.bytes_max - piece.data.size()));
  }
  return piece;
}

}  // namespace jaco::agent
