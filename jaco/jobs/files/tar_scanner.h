// Finds the members in a stream of tar data, so that a copy can refuse one
// before tar sees it. GNU tar deletes any file that is in a directory's way,
// and has no option against that.

#ifndef JACO_JOBS_FILES_TAR_SCANNER_H_
#define JACO_JOBS_FILES_TAR_SCANNER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace jaco::jobs::files {

class TarScanner {
 public:
  static constexpr size_t kBlockBytes = 512;
  // Limits a long name, or the pax records of one member.
  static constexpr size_t kExtensionBytesMax = 1 << 20;

  using Visitor = absl::FunctionRef<absl::Status(const std::string& name,
                                                 bool is_directory)>;

  // Reads the next whole blocks, and calls `visit` for each member that begins
  // in them. Returns its first error, or validation_failed for invalid data.
  absl::Status Scan(absl::string_view blocks, Visitor visit);
  // Returns the blocks that give the last visited member another name and link
  // target, if they are inserted before the block for which `visit` was called.
  std::string BlocksToRename(const std::string& name,
                             const std::string& link) const;
  // Returns a member's header without the setuid and setgid bits.
  static std::string WithoutSetId(absl::string_view header);

  // Return the type flag and the link target of the last visited member.
  char type() const { return type_; }
  const std::string& link() const { return link_; }
  // Returns true after the block at which tar stops reading.
  bool has_ended() const { return has_ended_; }

 private:
  absl::Status ReadHeader(absl::string_view header, Visitor visit);
  void ReadPaxRecords();

  uint64_t bytes_left_ = 0;      // Of the current member's data.
  bool has_sparse_map_ = false;  // The next block continues a GNU header.
  char extension_type_ = 0;  // Set while the data describes the next member.
  std::string extension_;
  // These override the next header.
  std::optional<std::string> name_;
  std::optional<std::string> next_link_;
  std::optional<uint64_t> size_;
  std::string next_records_;
  std::string records_;  // The pax records of the last visited member.
  char type_ = 0;
  std::string link_;
  bool has_ended_ = false;
};

}  // namespace jaco::jobs::files

#endif  // JACO_JOBS_FILES_TAR_SCANNER_H_
