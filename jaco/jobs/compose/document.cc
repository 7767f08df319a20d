#include "jaco/jobs/compose/document.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"
#include "jaco/jobs/compose/interpolation.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::jobs::compose {
namespace {

const Refused* FindRefused(absl::Span<const Refused> all,
                           absl::string_view name) {
  for (const Refused& refused : all) {
    for (const absl::string_view key : absl::StrSplit(refused.keys, ' ')) {
      if (key == name) return &refused;
    }
  }
  return nullptr;
}

// Returns the start of a type error message. List items have no name to show.
std::string Takes(const Value& value) {
  return value.name.empty() ? "expected " : Quoted(value.name) + " takes ";
}

}  // namespace

bool IsName(absl::string_view name) {
  return !name.empty() && name.size() <= 63 &&
         absl::ascii_isalnum(name.front()) &&
         absl::ascii_isalnum(name.back()) &&
         std::all_of(name.begin(), name.end(), [](char c) {
           return absl::ascii_isalnum(c) || c == '-' || c == '_' || c == '.';
         });
}

absl::StatusOr<std::string> Reading::Load(const std::string& path) {
  const std::string name = file::Source(path, "").Place(0);
  if (++loads_ > kFilesMax) {
    return MakeError(ErrorCode::kTooLarge,
                     absl::StrCat("more than ", kFilesMax, " files are named"));
  }
  if (!Spend(0)) return Verdict();
  const absl::StatusOr<std::string> bytes = files_->read(path);
  if (!bytes.ok()) return bytes.status();
  if (bytes->size() > kSubmissionBytesMax) {
    return MakeError(
        ErrorCode::kTooLarge,
        absl::StrCat(name, ": the file has ", bytes->size(),
                     " bytes; the limit is ", kSubmissionBytesMax));
  }
  Spend(bytes->size());
  return file::TextOfFile(path, *bytes);
}

void Reading::Add(const file::Source& file, int line, absl::string_view message,
                  Findings& findings) {
  if (findings.size() == kLinesMax) return;
  findings.emplace(file.Place(0), line,
                   absl::StrCat(file.Place(line), ": ", message));
}

std::vector<std::string> Reading::Lines(const Findings& findings) {
  std::vector<std::string> lines;
  for (const auto& [file, line, text] : findings) lines.push_back(text);
  return lines;
}

void Reading::Refuse(const file::Source& file, int line,
                     absl::string_view message) {
  Add(file, line, message, problems_);
}

void Reading::Warn(const file::Source& file, int line,
                   absl::string_view message) {
  Add(file, line, message, warnings_);
}

bool Reading::Spend(size_t bytes) {
  spent_ += bytes;
  return spent_ <= file::kExpandedBytesMax;
}

absl::Status Reading::Verdict() const {
  if (spent_ > file::kExpandedBytesMax) {
    return MakeError(
        ErrorCode::kTooLarge,
        absl::StrCat("with their variables, the files grow to more than ",
                     file::kExpandedBytesMax, " bytes"));
  }
  if (problems_.empty()) return absl::OkStatus();
  if (problems_.size() == 1)
    return MakeError(ErrorCode::kValidationFailed, Lines(problems_)[0]);
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat(problems_.size(),
                   problems_.size() == kLinesMax ? " or more" : "",
                   " problems:\n  ", absl::StrJoin(Lines(problems_), "\n  ")));
}

Document::Document(Reading* reading, const std::string& path,
                   const Environment* variables)
    : reading_(reading), path_(path), place_(path, ""), variables_(variables) {}

std::string Document::Beside(const std::string& name) const {
  if (absl::StartsWith(name, "/")) return name;
  const std::string path = path_.substr(0, path_.rfind('/') + 1) + name;
  return path == "-" ? "./-" : path;
}

void Document::Misfit(const Value& value, absl::string_view wanted,
                      absl::string_view text) const {
  if (std::exchange(misfit_, &value) == &value) return;
  Refuse(value.line, Takes(value), wanted, ", not ",
         value.IsScalar() ? Quoted(text) : file::Shown(value));
}

std::string Document::Text(const Value* value) const {
  if (value == nullptr) return "";
  if (!value->IsScalar() || !IsUtf8(value->text)) {
    Misfit(*value, value->IsScalar() ? "text in UTF-8" : "text", value->text);
    return "";
  }
  if (variables_ == nullptr) return value->text;
  return Interpolate(*this, value->line, value->text, {variables_});
}

std::string Document::Choice(
    const Value* value, std::initializer_list<absl::string_view> words) const {
  if (value == nullptr) return "";
  std::string word = Text(value);
  if (std::ranges::find(words, word) != words.end()) return word;
  Misfit(*value, absl::StrJoin(words, " or "), word);
  return "";
}

bool Document::Flag(const Value* value, bool otherwise) const {
  bool flag = otherwise;
  const std::string text = Text(value);
  if (value != nullptr && !absl::SimpleAtob(text, &flag))
    Misfit(*value, "true or false", text);
  return flag;
}

uint32_t Document::Count(const Value* value, uint32_t otherwise) const {
  if (value == nullptr) return otherwise;
  const std::string text = Text(value);
  int32_t count = 0;
  if (absl::SimpleAtoi(text, &count) && count >= 0) return count;
  Misfit(*value, "a whole number of 0 or more", text);
  return otherwise;
}

int64_t Document::Nanoseconds(const Value* value, int64_t otherwise) const {
  if (value == nullptr) return otherwise;
  const std::string text = Text(value);
  absl::Duration time;
  const int64_t ns =
      absl::ParseDuration(text, &time) ? absl::ToInt64Nanoseconds(time) : -1;
  if (ns >= 0 && ns <= kDurationMax.nanoseconds()) return ns;
  Misfit(*value, "a duration such as 30s or 1m30s", text);
  return otherwise;
}

absl::Span<const Value> Document::Items(const Value* value) const {
  if (value == nullptr) return {};
  if (value->kind == Value::kList) return value->items;
  Misfit(*value, "a list", value->text);
  return {};
}

Keys::Keys(const Document& document, const Value* map, std::string owner)
    : document_(document), owner_(std::move(owner)) {
  if (map == nullptr || map->kind == Value::kNull) return;
  if (map->kind == Value::kObject) {
    items_ = map->items;
  } else {
    document.Misfit(*map, "keys and values", map->text);
  }
}

const Value* Keys::operator[](absl::string_view key) {
  known_.emplace_back(key);
  for (const Value& item : items_) {
    if (item.name == key && item.kind != Value::kNull) return &item;
  }
  return nullptr;
}

void Keys::WarnOfUseless(std::initializer_list<const char*> keys) {
  for (const char* key : keys) {
    if (const Value* value = (*this)[key])
      document_.Warn(value->line, Quoted(key), " has no effect here");
  }
}

void Keys::RefuseRest(absl::Span<const Refused> refused) {
  for (const Value& item : items_) {
    if (absl::StartsWith(item.name, "x-") ||
        std::ranges::find(known_, item.name) != known_.end())
      continue;
    const Refused* found = FindRefused(refused, item.name);
    if (found == nullptr) {
      document_.Refuse(item.line, "unknown key ", Quoted(item.name), " in ",
                       owner_, file::DidYouMean(item.name, known_));
    } else if (!file::IsZero(item)) {
      document_.Refuse(item.line, Quoted(item.name), " in ", owner_,
                       " is not supported", found->reason.empty() ? "" : ": ",
                       found->reason);
    }
  }
}

}  // namespace jaco::jobs::compose
