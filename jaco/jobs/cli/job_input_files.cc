#include "jaco/jobs/cli/job_input_files.h"

#include <cstdint>
#include <filesystem>
#include <random>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/base/uuid.h"
#include "jaco/cli/io/input_file.h"

namespace jaco::jobs::cli {
namespace {

absl::Status UnusableJobInput(const std::string& path,
                              const std::string& cause) {
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat(path, ": ", cause));
}

}  // namespace

absl::StatusOr<bool> JobInputFiles::Exists(const std::string& path) const {
  std::error_code error;
  const auto type = std::filesystem::status(path, error).type();
  if (type == std::filesystem::file_type::not_found) return false;
  if (type == std::filesystem::file_type::regular) return true;
  return UnusableJobInput(path, error ? error.message() : "not a regular file");
}

absl::StatusOr<std::string> JobInputFiles::Read(const std::string& path,
                                                size_t bytes_max) const {
  return cmd::ReadInput(path == "-" ? "./-" : path, bytes_max, nullptr);
}

absl::StatusOr<std::vector<JobInputFiles::Entry>> JobInputFiles::List(
    const std::string& path) const {
  std::vector<Entry> entries;
  std::error_code error;
  for (std::filesystem::directory_iterator next(path, error), end;
       !error && next != end; next.increment(error)) {
    std::error_code dangling;
    const bool directory = next->is_directory(dangling);
    if (!directory && !next->is_regular_file(dangling)) continue;
    entries.push_back({next->path().filename().string(), directory});
  }
  if (!error || error == std::errc::no_such_file_or_directory) return entries;
  return UnusableJobInput(path, error.message());
}

absl::StatusOr<std::string> JobInputFiles::WorkingDirectory() const {
  std::error_code error;
  const std::filesystem::path path = std::filesystem::current_path(error);
  if (error) return UnusableJobInput(".", error.message());
  return path.string();
}

absl::StatusOr<std::string> JobInputFiles::HomeDirectory() const {
  if (home_.empty()) return UnusableJobInput("~", "$HOME is not set");
  return home_;
}

std::string JobInputFiles::RandomUuid() const {
  std::random_device device;
  std::uniform_int_distribution<uint64_t> bits;
  return UuidOf(bits(device), bits(device));
}

}  // namespace jaco::jobs::cli
