#include "jaco/cli/io/input_file.h"

#include <cerrno>
#include <filesystem>
#include <system_error>

#include "absl/memory/memory.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/env/posix/errno_status.h"

namespace jaco::cmd {

absl::StatusOr<std::unique_ptr<InputFile>> InputFile::Open(
    const std::string& path, std::istream* in) {
  auto input = absl::WrapUnique(new InputFile(path));
  if (path == "-") {
    input->in_ = in;
    if (in != nullptr) return input;
    return MakeError(ErrorCode::kNotFound, "there is no standard input");
  }
  std::error_code ignored;
  if (std::filesystem::is_directory(path, ignored)) {
    return MakeError(ErrorCode::kValidationFailed,
                     absl::StrCat(path, " is a directory"));
  }
  errno = 0;
  input->file_.open(path, std::ios::binary);
  if (!input->file_.is_open()) return env::ErrnoStatus("open", path, errno);
  return input;
}

absl::StatusOr<std::string> InputFile::Read(size_t size) {
  std::string bytes(size, '\0');
  errno = 0;
  in_->read(bytes.data(), static_cast<std::streamsize>(size));
  if (in_->bad()) return env::ErrnoStatus("read", path_, errno);
  bytes.resize(static_cast<size_t>(in_->gcount()));
  return bytes;
}

// A pipe does not say how long it is.
absl::StatusOr<std::string> ReadInput(const std::string& path, size_t bytes_max,
                                      std::istream* in) {
  constexpr size_t kPieceBytes = 16 << 10;
  const auto input = InputFile::Open(path, in);
  if (!input.ok()) return input.status();
  std::string text;
  while (true) {
    const auto piece = (*input)->Read(kPieceBytes);
    if (!piece.ok()) return piece.status();
    if (piece->empty()) return text;
    absl::StrAppend(&text, *piece);
    if (text.size() > bytes_max) {
      return MakeError(
          ErrorCode::kTooLarge,
          absl::StrCat(path, " has more than ", bytes_max, " bytes"));
    }
  }
}

}  // namespace jaco::cmd
