#include "jaco/app/record/recorder.h"

#include <algorithm>
#include <cerrno>
#include <system_error>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"

namespace jaco::record {
namespace {

namespace fs = std::filesystem;

constexpr char kSuffix[] = ".recording";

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

Recorder::Recorder(std::unique_ptr<std::ofstream> file, const Options& options,
                   const RecordingKey& key, Logger* logger)
    : RecordingWriter(file.get(), options.bytes_max / 2, key),
      logger_(logger),
      file_(std::move(file)) {}

absl::StatusOr<std::unique_ptr<Recorder>> Recorder::Open(
    const Options& options, const RecordingKey& key, Logger* logger) {
  std::error_code error;
  if (fs::create_directories(options.directory, error)) {
    fs::permissions(options.directory, fs::perms::owner_all, error);
  }
  const std::vector<fs::path> earlier = RecordingsIn(options.directory);
  std::unique_ptr<Recorder> recorder(
      new Recorder(std::make_unique<std::ofstream>(), options, key, logger));
  const uint64_t number = earlier.empty() ? 1 : NumberOf(earlier.back()) + 1;
  recorder->path_ = fs::path(options.directory) /
                    absl::StrCat(absl::Dec(number, absl::kZeroPad6), kSuffix);
  recorder->file_->open(recorder->path_, std::ios::binary);
  if (recorder->file_->fail()) {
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
  if (fs::is_regular_file(path, error)) {
    std::ifstream in(path, std::ios::binary);
    return AddFile(path, fs::file_size(path, error), in);
  }
  if (!fs::is_directory(path, error)) return;
  AddDirectory(path);
  for (fs::directory_iterator it(path, error), end;
       !error && it != end && !ended(); it.increment(error)) {
    const fs::path& child = it->path();
    const bool is_foreign =
        child.filename() == "agent" || child.filename() == kKeyFile ||
        NumberOf(child) != 0 || child.filename() == "lost+found";
    if (!is_foreign) Copy(child);
  }
}

void Recorder::OnEnd(const std::string& why) {
  file_->close();
  logger_->Write(LogLevel::kWarning, "record",
                 absl::StrCat(path_.string(), " ends here: ", why,
                              "; a new recording begins at the next start"));
}

}  // namespace jaco::record
