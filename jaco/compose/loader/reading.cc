#include "jaco/compose/loader/reading.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::compose {
namespace {

constexpr size_t kReadErrorBytesMax = 512;
constexpr char kUtf8ByteOrderMark[] = "\xef\xbb\xbf";

void ShiftLines(Value& value, int start) {
  value.line += start;
  for (Value& item : value.items) ShiftLines(item, start);
}

}  // namespace

absl::StatusOr<LoadedFile> Reading::Read(const std::string& path) {
  if (files_.size() >= kFilesMax) {
    Abort(MakeError(ErrorCode::kTooLarge,
                    absl::StrCat("more than ", kFilesMax, " files are named")));
  }
  if (!Spend(path.size())) return fatal_;
  const absl::StatusOr<std::string> bytes = workstation_->read(path);
  if (!bytes.ok()) return bytes.status();
  if (bytes->size() > jobs::kSubmissionBytesMax) {
    return MakeError(
        ErrorCode::kTooLarge,
        absl::StrCat(hcl::Source(path, "").Place(0), ": the file has ",
                     bytes->size(), " bytes; the limit is ",
                     jobs::kSubmissionBytesMax));
  }
  absl::StatusOr<std::string> text = hcl::TextOfFile(path, *bytes);
  const absl::Status decoding = text.status();
  if (!decoding.ok()) {
    if (absl::StrContains(*bytes, '\0')) return decoding;
    // The comments of an environment file may have an encoding such as Latin-1.
    text = absl::StrReplaceAll(absl::StripPrefix(*bytes, kUtf8ByteOrderMark),
                               {{"\r\n", "\n"}, {"\r", "\n"}});
  }
  const int start = next_start_;
  paths_[start] = path;
  // The YAML parser may place an empty value just after the last line.
  next_start_ += static_cast<int>(std::ranges::count(*text, '\n')) + 3;
  return LoadedFile{*std::move(text), start, decoding};
}

const absl::StatusOr<LoadedFile>& Reading::Cached(const std::string& path) {
  if (!files_.contains(path)) files_.emplace(path, Read(path));
  return files_.at(path);
}

bool Reading::Exists(const std::string& path) {
  const absl::Status& status = Cached(path).status();
  return status.ok() || (CodeOf(status) != ErrorCode::kNotFound &&
                         CodeOf(status) != ErrorCode::kValidationFailed);
}

int Reading::StartOf(const std::string& path) {
  const absl::StatusOr<LoadedFile>& loaded = Cached(path);
  return loaded.ok() ? loaded->start : 0;
}

const LoadedFile* Reading::Load(const std::string& path,
                                const Value* named_by) {
  const absl::StatusOr<LoadedFile>& loaded = Cached(path);
  if (loaded.ok()) return Spend(loaded->text.size()) ? &*loaded : nullptr;
  RefuseFile(loaded.status(), named_by);
  return nullptr;
}

void Reading::RefuseFile(const absl::Status& error, const Value* named_by) {
  if (named_by == nullptr) return Abort(error);
  Refuse(named_by->line,
         absl::StrCat(named_by->name, ": ",
                      hcl::Escaped(error.message(), kReadErrorBytesMax)));
}

std::vector<Value> Reading::LoadYaml(const std::string& path,
                                     const Value* named_by) {
  // The charge for each parse bounds how often small files include each other.
  const LoadedFile* loaded =
      Spend(kBytesMax / (4 * kFilesMax)) ? Load(path, named_by) : nullptr;
  if (loaded == nullptr) return {};
  if (!loaded->decoding.ok()) {
    RefuseFile(loaded->decoding, named_by);
    return {};
  }
  if (std::ranges::none_of(yaml_files_,
                           [&](const auto& one) { return one.first == path; }))
    yaml_files_.emplace_back(path, loaded->text);
  hcl::Source source(path, loaded->text);
  std::vector<Value> roots = hcl::ReadComposeYaml(source);
  if (!source.ok()) Abort(source.status());
  if (!Spend(source.spent_bytes())) return {};
  for (Value& root : roots) ShiftLines(root, loaded->start);
  return roots;
}

void Reading::Add(int line, absl::string_view message,
                  Findings& findings) const {
  if (findings.size() == kLinesMax) return;
  const auto& [start, path] = *std::prev(paths_.upper_bound(line));
  findings.emplace(path, line - start,
                   absl::StrCat(hcl::Source(path, "").Place(line - start),
                                line == 0 ? "" : ": ", message));
}

std::vector<std::string> Reading::Lines(const Findings& findings) {
  std::vector<std::string> lines;
  for (const auto& [file, line, text] : findings) lines.push_back(text);
  return lines;
}

bool Reading::Spend(size_t bytes) {
  spent_ += bytes;
  if (spent_ > kBytesMax && !aborted()) {
    Abort(MakeError(
        ErrorCode::kTooLarge,
        absl::StrCat("with their variables, aliases, port ranges, extends and "
                     "include, the files grow to more than ",
                     kBytesMax, " bytes")));
  }
  return !aborted();
}

absl::Status Reading::Verdict() const {
  if (aborted()) return fatal_;
  if (problems_.empty()) return absl::OkStatus();
  if (problems_.size() == 1)
    return MakeError(ErrorCode::kValidationFailed, Lines(problems_)[0]);
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat(problems_.size(),
                   problems_.size() == kLinesMax ? " or more" : "",
                   " problems:\n  ", absl::StrJoin(Lines(problems_), "\n  ")));
}

}  // namespace jaco::compose
