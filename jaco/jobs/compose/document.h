// Reads compose and overlay files and collects their errors and warnings.

#ifndef JACO_JOBS_COMPOSE_DOCUMENT_H_
#define JACO_JOBS_COMPOSE_DOCUMENT_H_

#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/hcl/tree.h"
#include "jaco/jobs/compose/compose.h"

namespace jaco::jobs::compose {

using file::Quoted;
using file::Value;
using Environment = std::map<std::string, std::string>;

// The rule for the names of deployments and services.
inline constexpr absl::string_view kNameRule =
    "1 to 63 letters, digits, or inner - _ . characters";
bool IsName(absl::string_view name);

// The state shared while reading one set of files. Reading continues after a
// problem, so that all problems can be reported together.
class Reading {
 public:
  // The maximum number of problems to report. Warnings have a separate limit of
  // the same size.
  static constexpr size_t kLinesMax = 50;
  static constexpr int kFilesMax = 1'000;

  // `files` must outlive the object.
  explicit Reading(const ComposeFiles* files) : files_(files) {}

  // Returns the file's text as UTF-8 with "\n" line endings.
  absl::StatusOr<std::string> Load(const std::string& path);

  void Refuse(const file::Source& file, int line, absl::string_view message);
  void Warn(const file::Source& file, int line, absl::string_view message);
  // Charges `bytes` of loaded or substituted text against the size limit.
  // Returns false once the limit is exceeded.
  bool Spend(size_t bytes);

  absl::Status Verdict() const;
  std::vector<std::string> warnings() const { return Lines(warnings_); }

 private:
  // Each entry is a file name, a line number, and the message prefixed with
  // both.
  using Findings = std::set<std::tuple<std::string, int, std::string>>;
  static void Add(const file::Source& file, int line, absl::string_view message,
                  Findings& findings);
  static std::vector<std::string> Lines(const Findings& findings);

  const ComposeFiles* const files_;
  Findings problems_;
  Findings warnings_;
  size_t spent_ = 0;
  int loads_ = 0;
};

// Reads typed values from one file. For a value of the wrong type, the methods
// record a problem and return an empty or default result. A null `value` means
// that the key is not set.
class Document {
 public:
  // The pointers must outlive the object. If `variables` is not null, ${NAME}
  // is substituted in strings.
  Document(Reading* reading, const std::string& path,
           const Environment* variables);

  // Resolves `name` relative to this file's directory.
  std::string Beside(const std::string& name) const;
  Reading& reading() const { return *reading_; }
  const Environment& variables() const { return *variables_; }

  template <typename... Words>
  void Refuse(int line, const Words&... words) const {
    reading_->Refuse(place_, line, absl::StrCat(words...));
  }
  template <typename... Words>
  void Warn(int line, const Words&... words) const {
    reading_->Warn(place_, line, absl::StrCat(words...));
  }
  // Records that `value` is not what was `wanted`. `text` is the value after
  // variable substitution.
  void Misfit(const Value& value, absl::string_view wanted,
              absl::string_view text) const;

  std::string Text(const Value* value) const;
  // Returns the value if it is one of `words`, and otherwise an empty string.
  std::string Choice(const Value* value,
                     std::initializer_list<absl::string_view> words) const;
  bool Flag(const Value* value, bool otherwise) const;
  uint32_t Count(const Value* value, uint32_t otherwise) const;
  int64_t Nanoseconds(const Value* value, int64_t otherwise) const;
  absl::Span<const Value> Items(const Value* value) const;

 private:
  Reading* const reading_;
  const std::string path_;
  const file::Source place_;
  const Environment* const variables_;
  // The last value reported by `Misfit`, to avoid reporting it twice.
  mutable const Value* misfit_ = nullptr;
};

// Compose keys that jaco does not support.
struct Refused {
  absl::string_view keys;    // Separated by spaces.
  absl::string_view reason;  // May be empty.
};

// Looks up the keys of a map and remembers which were requested, so that
// RefuseRest can reject the others.
class Keys {
 public:
  // The arguments must outlive the object. `owner` is the map's name in
  // messages.
  Keys(const Document& document, const Value* map, std::string owner);

  // Returns the value for `key`, or null if the key is missing or has no value.
  const Value* operator[](absl::string_view key);
  void WarnOfUseless(std::initializer_list<const char*> keys);
  // Records a problem for each key that was not requested. Keys that begin with
  // "x-" are allowed, and so are keys in `refused` whose value is empty or
  // false.
  void RefuseRest(absl::Span<const Refused> refused = {});

 private:
  const Document& document_;
  const std::string owner_;
  absl::Span<const Value> items_;
  std::vector<std::string> known_;
};

}  // namespace jaco::jobs::compose

#endif  // JACO_JOBS_COMPOSE_DOCUMENT_H_
