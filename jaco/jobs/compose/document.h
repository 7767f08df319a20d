// The files of a deployment, and all that is wrong with them.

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
#include "jaco/jobs/compose/compose.h"
#include "jaco/jobs/file/tree.h"

namespace jaco::jobs::compose {

using file::Quoted;
using file::Value;
using Environment = std::map<std::string, std::string>;

// The names of deployments and of services follow this rule.
inline constexpr absl::string_view kNameRule =
    "1 to 63 letters, digits, and - _ . within";
bool IsName(absl::string_view name);

// One reading of all files. It goes on after a problem, to find the others.
class Reading {
 public:
  static constexpr size_t kLinesMax = 50;  // of problems, and of warnings
  static constexpr int kFilesMax = 1'000;

  // `files` is borrowed.
  explicit Reading(const ComposeFiles* files) : files_(files) {}

  // The text in UTF-8, with lines that end in "\n".
  absl::StatusOr<std::string> Load(const std::string& path);

  void Refuse(const file::Source& file, int line, absl::string_view message);
  void Warn(const file::Source& file, int line, absl::string_view message);
  // Pays for texts that are read or put in; false when there are too many.
  bool Spend(size_t bytes);

  absl::Status Verdict() const;
  std::vector<std::string> warnings() const { return Lines(warnings_); }

 private:
  // The file, the line, and the message with both in front.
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

// One file. Its methods refuse a value of the wrong type, and return an empty
// one then. A null `value` stands for a key that is not set.
class Document {
 public:
  // The pointers are borrowed. With `variables`, ${NAME} in texts is replaced.
  Document(Reading* reading, const std::string& path,
           const Environment* variables);

  // The path of a file that this one names.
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
  // Refuses `value`, whose text with its variables is `text`.
  void Misfit(const Value& value, absl::string_view wanted,
              absl::string_view text) const;

  std::string Text(const Value* value) const;
  // One of `words`, or empty.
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
  mutable const Value* misfit_ = nullptr;  // the last one, which is told once
};

// Keys that have no counterpart here.
struct Refused {
  absl::string_view keys;    // as "a b"
  absl::string_view reason;  // may be empty
};

// The keys of a map. Those that nobody has asked for are refused in the end.
class Keys {
 public:
  // The arguments outlive the object. `owner` names the map in messages.
  Keys(const Document& document, const Value* map, std::string owner);

  // The result is null for a key that is missing or has no value.
  const Value* operator[](absl::string_view key);
  void WarnOfUseless(std::initializer_list<const char*> keys);
  // Keys that begin with "x-" pass, and so do those of `refused` that are empty
  // or false.
  void RefuseRest(absl::Span<const Refused> refused = {});

 private:
  const Document& document_;
  const std::string owner_;
  absl::Span<const Value> items_;
  std::vector<std::string> known_;
};

}  // namespace jaco::jobs::compose

#endif  // JACO_JOBS_COMPOSE_DOCUMENT_H_
