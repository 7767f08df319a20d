// An output file that the user names on the command line.

#ifndef JACO_CLI_IO_OUTPUT_FILE_H_
#define JACO_CLI_IO_OUTPUT_FILE_H_

#include <memory>
#include <ostream>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace jaco::cmd {

class OutputFile {
 public:
  enum class Kind {
    kStandardOutput,  // "-", or an equivalent path such as /dev/stdout.
    kRegular,         // A regular or new file, which is replaced atomically.
    kOther,           // A device or pipe, which is written directly.
  };

  // Determines the kind of `path` and checks, without opening it, that it
  // appears to be writable. `out` is standard output and is not owned. Returns
  // validation_failed for a directory, or a file system error.
  static absl::StatusOr<OutputFile> Find(const std::string& path,
                                         std::ostream* out);

  // Writes output in chunks. A regular file is replaced atomically and durably,
  // with mode 0600. Other outputs receive each chunk immediately.
  class Writer {
   public:
    ~Writer();
    Writer(const Writer&) = delete;
    Writer& operator=(const Writer&) = delete;

    absl::Status Write(absl::string_view bytes);
    // Completes the output. Call after the last `Write`.
    absl::Status Finish();

   private:
    friend class OutputFile;
    Writer(const OutputFile& file, int fd, std::string temporary)
        : file_(file), fd_(fd), temporary_(std::move(temporary)) {}

    const OutputFile& file_;
    int fd_;  // -1 for standard output, and once the file is closed.
    std::string temporary_;
  };
  // Opens the output for writing. This object must outlive the writer.
  absl::StatusOr<std::unique_ptr<Writer>> Open() const;

  // Writes all of `bytes`. A regular file is written durably, with mode 0600.
  absl::Status Write(absl::string_view bytes) const;
  // Deletes the output if it is a regular file.
  void Remove() const;

  Kind kind() const { return kind_; }
  // Returns the path of a regular file, with symbolic links resolved.
  const std::string& target() const { return target_; }

 private:
  OutputFile(Kind kind, std::string target, std::ostream* out)
      : kind_(kind), target_(std::move(target)), out_(out) {}

  Kind kind_;
  std::string target_;
  std::ostream* out_;
};

}  // namespace jaco::cmd

#endif  // JACO_CLI_IO_OUTPUT_FILE_H_
