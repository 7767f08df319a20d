// Reads the files of a project and collects their errors and warnings.

#ifndef JACO_COMPOSE_LOADER_READING_H_
#define JACO_COMPOSE_LOADER_READING_H_

#include <cstddef>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/compose/loader/options.h"
#include "jaco/hcl/compose_yaml.h"
#include "jaco/hcl/tree.h"

namespace jaco::compose {

using hcl::kOverrideTag;
using hcl::kResetTag;
using hcl::Quoted;
using hcl::Value;

struct LoadedFile {
  std::string text;  // With "\n" line endings.
  int start = 0;     // Line N of the file is line `start + N` of the Reading.
  absl::Status decoding;  // An error unless `text` is UTF-8.
};

// The state shared while reading one set of files. Reading continues after a
// problem, so that all problems can be reported together.
//
// Lines are numbered consecutively across all files. Value::line thus also
// identifies the file, wherever a merge moves the value. A file's `start`
// stands for the file as a whole, and 0 for no file.
class Reading {
 public:
  // The maximum number of problems to report. Warnings have a separate limit of
  // the same size.
  static constexpr size_t kLinesMax = 50;
  static constexpr size_t kFilesMax = 1'000;
  static constexpr size_t kBytesMax = 2 * hcl::kExpandedBytesMax;

  // `workstation` must outlive the object.
  explicit Reading(const Workstation* workstation)
      : workstation_(workstation) {}

  const Workstation& workstation() const { return *workstation_; }

  // Returns false if nothing has this path, or a directory has.
  bool Exists(const std::string& path);
  // Returns the file, which lives as long as this object, or null after
  // recording an error. `named_by` is the value that refers to the file, if
  // any. Each path is read only once, so it may be a pipe.
  const LoadedFile* Load(const std::string& path,
                         const Value* named_by = nullptr);
  // Like Load, but returns the file's YAML documents, and requires Unicode.
  std::vector<Value> LoadYaml(const std::string& path,
                              const Value* named_by = nullptr);
  // Returns the path and text of each file that LoadYaml has read, in order.
  const std::vector<std::pair<std::string, std::string>>& yaml_files() const {
    return yaml_files_;
  }
  // Returns the `start` of a file, or 0 if it cannot be read.
  int StartOf(const std::string& path);

  // Records the absolute form of a path that a file gives as a relative one.
  void NoteRelative(const std::string& path) { relative_.insert(path); }
  bool WasRelative(const std::string& path) const {
    return relative_.contains(path);
  }

  void Refuse(int line, absl::string_view message) {
    Add(line, message, problems_);
  }
  void Warn(int line, absl::string_view message) {
    Add(line, message, warnings_);
  }
  // Records an error that replaces all problems. No file is loaded afterwards.
  void Abort(const absl::Status& error) { fatal_.Update(error); }
  // Charges loaded, substituted or copied bytes against kBytesMax, and aborts
  // if the limit is exceeded. Returns !aborted().
  bool Spend(size_t bytes);

  bool aborted() const { return !fatal_.ok(); }
  // Returns true if no further problem will be reported.
  bool full() const { return problems_.size() == kLinesMax; }
  bool ok() const { return !aborted() && problems_.empty(); }
  absl::Status Verdict() const;
  std::vector<std::string> warnings() const { return Lines(warnings_); }

 private:
  // Each entry is a file name, a line number, and the message prefixed with
  // both.
  using Findings = std::set<std::tuple<std::string, int, std::string>>;
  void Add(int line, absl::string_view message, Findings& findings) const;
  static std::vector<std::string> Lines(const Findings& findings);
  void RefuseFile(const absl::Status& error, const Value* named_by);
  absl::StatusOr<LoadedFile> Read(const std::string& path);
  const absl::StatusOr<LoadedFile>& Cached(const std::string& path);

  const Workstation* const workstation_;
  std::map<std::string, absl::StatusOr<LoadedFile>> files_;
  std::map<int, std::string> paths_ = {{0, ""}};  // By LoadedFile::start.
  std::set<std::string> relative_;
  std::vector<std::pair<std::string, std::string>> yaml_files_;
  int next_start_ = 1;
  absl::Status fatal_;
  Findings problems_;
  Findings warnings_;
  size_t spent_ = 0;
};

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LOADER_READING_H_
