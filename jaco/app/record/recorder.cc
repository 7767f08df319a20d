#include "jaco/app/record/recorder.h"

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/app/record/values.h"
#include "jaco/base/error.h"
#include "jaco/base/version.h"

namespace jaco::record {
namespace {

namespace fs = std::filesystem;

constexpr char kSuffix[] = ".recording";
constexpr size_t kPieceBytes = 64 << 10;
// Space reserved for the final record.
constexpr uint64_t kEndBytes = 512;

// Returns the number in a recording's file name, or 0 for any other file.
uint64_t NumberOf(const fs::path& path) {
  uint64_t number = 0;
  return path.extension() == kSuffix &&
                 absl::SimpleAtoi(path.stem().string(), &number)
             ? number
             : 0;
}

std::string LastError() { return std::generic_category().message(errno); }

void KeepNewest(std::vector<fs::path> recordings, uint64_t bytes_max) {
  uint64_t bytes = 0;
  for (; !recordings.empty(); recordings.pop_back()) {
    std::error_code error;
    const uint64_t size = fs::file_size(recordings.back(), error);
    if (error) continue;
    bytes += size;
    if (bytes > bytes_max) fs::remove(recordings.back(), error);
  }
}

}  // namespace

std::vector<fs::path> RecordingsIn(const std::string& directory) {
  std::vector<fs::path> paths;
  std::error_code error;
  for (fs::directory_iterator it(directory, error), end; !error && it != end;
       it.increment(error)) {
    if (NumberOf(it->path()) != 0) paths.push_back(it->path());
  }
  std::ranges::sort(paths, {}, NumberOf);
  return paths;
}

Recorder::Recorder(const Options& options, const RecordingKey& key,
                   Logger* logger)
    : options_(options),
      logger_(logger),
      sealer_({std::string(kVersion), key.path}, key.ring) {}

absl::StatusOr<std::unique_ptr<Recorder>> Recorder::Open(
    const Options& options, const RecordingKey& key, Logger* logger) {
  std::error_code error;
  if (fs::create_directories(options.directory, error)) {
    fs::permissions(options.directory, fs::perms::owner_all, error);
  }
  const std::vector<fs::path> earlier = RecordingsIn(options.directory);
  std::unique_ptr<Recorder> recorder(new Recorder(options, key, logger));
  const uint64_t number = earlier.empty() ? 1 : NumberOf(earlier.back()) + 1;
  recorder->path_ = fs::path(options.directory) /
                    absl::StrCat(absl::Dec(number, absl::kZeroPad6), kSuffix);
  recorder->file_.open(recorder->path_, std::ios::binary);
  if (!recorder->file_) {
    return MakeError(ErrorCode::kPermissionDenied,
                     absl::StrCat("record_dir: ", recorder->path_.string(),
                                  " cannot be created: ",
                                  error ? error.message() : LastError()));
  }
  fs::permissions(recorder->path_,
                  fs::perms::owner_read | fs::perms::owner_write, error);
  KeepNewest(earlier, options.bytes_max / 2);
  logger->Write(LogLevel::kInfo, "record",
                absl::StrCat("recording inputs to ", recorder->path_.string(),
                             ", encrypted with ", key.path));
  recorder->Copy(options.data_dir);
  return recorder;
}

// Copies `path` recursively, skipping the agent's files and the recordings,
// which are not server state.
void Recorder::Copy(const fs::path& path) {
  std::error_code error;
  if (fs::is_regular_file(path, error)) return CopyFile(path);
  if (!fs::is_directory(path, error)) return;
  Add(Record::Tag::kFile,
      Packer::Pack(FilePiece{.path = path, .is_directory = true}));
  for (fs::directory_iterator it(path, error), end;
       !error && it != end && file_.is_open(); it.increment(error)) {
    const fs::path& child = it->path();
    const bool is_foreign =
        child.filename() == "agent" || child.filename() == kKeyFile ||
        NumberOf(child) != 0 || child.filename() == "lost+found";
    if (!is_foreign) Copy(child);
  }
}

// Omits runs of zeros, which make up most of a log segment.
void Recorder::CopyFile(const fs::path& path) {
  std::error_code error;
  std::ifstream in(path, std::ios::binary);
  FilePiece piece{.path = path, .size = fs::file_size(path, error)};
  Add(Record::Tag::kFile, Packer::Pack(piece));
  for (; piece.offset < piece.size && file_.is_open();
       piece.offset += kPieceBytes) {
    piece.bytes.resize(
        std::min<uint64_t>(kPieceBytes, piece.size - piece.offset));
    if (!in.read(piece.bytes.data(),
                 static_cast<std::streamsize>(piece.bytes.size()))) {
      return End(absl::StrCat(path.string(), " cannot be read"));
    }
    piece.bytes.erase(piece.bytes.find_last_not_of('\0') + 1);
    if (piece.bytes.empty()) continue;
    Add(Record::Tag::kFile, Packer::Pack(piece));
    Flush();
  }
}

void Recorder::Add(Record::Tag tag, absl::string_view bytes) {
  if (!file_.is_open()) return;
  if (tag == Record::Tag::kEnd) return End(std::string(bytes));
  if (written_ + sealer_.waiting() + bytes.size() + kEndBytes >
      options_.bytes_max / 2) {
    return End(tag == Record::Tag::kFile
                   ? "the data directory is larger than half of record_bytes"
                   : "it has reached half of record_bytes");
  }
  sealer_.Add(tag, bytes);
}

void Recorder::Write() {
  const std::string bytes = sealer_.Take();
  written_ += bytes.size();
  file_.write(bytes.data(), static_cast<std::streamsize>(bytes.size())).flush();
}

void Recorder::Flush() {
  if (!file_.is_open()) return;
  Write();
  if (!file_) End("it cannot be written: " + LastError());
}

void Recorder::End(const std::string& why) {
  sealer_.Add(Record::Tag::kEnd, why.substr(0, kEndBytes / 2));
  Write();
  file_.close();
  logger_->Write(LogLevel::kWarning, "record",
                 absl::StrCat(path_.string(), " ends here: ", why,
                              "; a new recording begins at the next start"));
}

}  // namespace jaco::record
