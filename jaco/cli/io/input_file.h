// What the operator names on the command line, to be read.

#ifndef JACO_CLI_IO_INPUT_FILE_H_
#define JACO_CLI_IO_INPUT_FILE_H_

#include <cstddef>
#include <fstream>
#include <istream>
#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"

namespace jaco::cmd {

// Tokens, passwords, certificates.
inline constexpr size_t kSecretBytesMax = 64 << 10;

// A file that is read a piece at a time.
class InputFile {
 public:
  // `path` may be a pipe; "-" is `in`, which is borrowed (null: there is none).
  // validation_failed for a directory, and the errors of files; each names the
  // file.
  static absl::StatusOr<std::unique_ptr<InputFile>> Open(
      const std::string& path, std::istream* in);

  // The next `size` bytes, or all that are left.
  absl::StatusOr<std::string> Read(size_t size);

 private:
  explicit InputFile(std::string path) : path_(std::move(path)) {}

  const std::string path_;
  std::ifstream file_;
  std::istream* in_ = &file_;
};

// All of the file `path`, which may be a pipe; "-" is `in` (null: there is
// none). too_large above `bytes_max`, and the errors of InputFile.
absl::StatusOr<std::string> ReadInput(const std::string& path, size_t bytes_max,
                                      std::istream* in);

}  // namespace jaco::cmd

#endif  // JACO_CLI_IO_INPUT_FILE_H_
