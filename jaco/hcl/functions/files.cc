#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/error.h"
#include "jaco/base/unicode.h"
#include "jaco/hcl/eval/values.h"
#include "jaco/hcl/functions/function.h"
#include "re2/re2.h"

namespace jaco::hcl {
namespace {

constexpr size_t kLocalFileBytesMax = 2 << 20;
constexpr size_t kFileAccessSteps = 50;
constexpr size_t kCauseBytesMax = 512;

// Removes empty, "." and ".." elements without looking at any file.
std::string CleanPath(absl::string_view path) {
  const bool absolute = absl::StartsWith(path, "/");
  std::vector<absl::string_view> names;
  for (const absl::string_view name : absl::StrSplit(path, '/')) {
    if (name.empty() || name == ".") continue;
    if (name == ".." && !names.empty() && names.back() != "..") {
      names.pop_back();
    } else if (name != ".." || !absolute) {
      names.push_back(name);
    }
  }
  if (names.empty() && !absolute) return ".";
  return absl::StrCat(absolute ? "/" : "", absl::StrJoin(names, "/"));
}

Value Basename(Call& call) {
  std::string path = call.Text(0);
  if (path.empty()) return TextValue(".");
  path.erase(path.find_last_not_of('/') + 1);
  return TextValue(path.empty() ? "/" : path.substr(path.rfind('/') + 1));
}

Value Dirname(Call& call) {
  return TextValue(
      CleanPath(call.Text(0).substr(0, call.Text(0).rfind('/') + 1)));
}

bool MayAccessFiles(const Call& call) {
  if (call.files != nullptr) return call.Work(kFileAccessSteps);
  call.Refuse(
      "file system functions work only in the job and locals of a file that "
      "the command line reads");
  return false;
}

// Returns the result, or an empty one after recording the error.
template <typename Result>
Result Accessed(const Call& call, absl::StatusOr<Result> result) {
  if (result.ok()) return *std::move(result);
  const std::string cause = Escaped(result.status().message(), kCauseBytesMax);
  if (CodeOf(result.status()) == ErrorCode::kTooLarge) call.Refuse(cause);
  call.Fail(cause);
  return {};
}

Value Pathexpand(Call& call) {
  if (!MayAccessFiles(call)) return {};
  absl::string_view path = call.Text(0);
  if (!absl::ConsumePrefix(&path, "~")) return TextValue(path);
  if (!path.empty() && path[0] != '/') {
    return call.Fail("cannot expand the home directory of another user");
  }
  return TextValue(CleanPath(
      absl::StrCat(Accessed(call, call.files->HomeDirectory()), path)));
}

Value Abspath(Call& call) {
  if (!MayAccessFiles(call)) return {};
  const std::string& path = call.Text(0);
  if (absl::StartsWith(path, "/")) return TextValue(CleanPath(path));
  return TextValue(CleanPath(
      absl::StrCat(Accessed(call, call.files->WorkingDirectory()), "/", path)));
}

Value File(Call& call) {
  const std::string path = CleanPath(Pathexpand(call).text);
  if (!call.source.ok()) return {};
  const std::string bytes =
      Accessed(call, call.files->Read(path, kLocalFileBytesMax));
  if (call.name == "filebase64") return TextValue(absl::Base64Escape(bytes));
  if (IsUtf8(bytes)) return TextValue(bytes);
  call.Spend(bytes.size());
  return call.Fail(Quoted(path), " is not UTF-8; use filebase64");
}

Value Fileexists(Call& call) {
  const std::string path = CleanPath(Pathexpand(call).text);
  if (!call.source.ok()) return {};
  return BoolValue(Accessed(call, call.files->Exists(path)));
}

std::string RegexOfGlob(absl::string_view glob) {
  std::string regex = "(?s)";
  int braces = 0;
  for (size_t i = 0; i < glob.size(); ++i) {
    const char c = glob[i];
    const absl::string_view rest = glob.substr(i);
    if ((i == 0 || glob[i - 1] == '/') &&
        (rest == "**" || absl::StartsWith(rest, "**/"))) {
      regex += rest == "**" ? ".*" : "(?:.*/)?";
      i += 2;
    } else if (c == '*' || c == '?') {
      regex += c == '*' ? "[^/]*" : "[^/]";
    } else if (c == '[') {
      const size_t end = std::min(rest.find(']'), rest.size());
      absl::StrAppend(&regex, rest.substr(0, end + 1));
      i += end;
    } else if (c == '{' || (c == '}' && braces > 0)) {
      regex += c == '{' ? "(?:" : ")";
      braces += c == '{' ? 1 : -1;
    } else if (c == ',' && braces > 0) {
      regex += '|';
    } else {
      if (c == '\\' && rest.size() > 1) ++i;
      regex += RE2::QuoteMeta({&glob[i], 1});
    }
  }
  return regex;
}

// Adds the matching files in `folder` and up to `levels` below it to `found`.
void FindFiles(const Call& call, const RE2& pattern, const std::string& folder,
               int levels, Value& found) {
  if (!MayAccessFiles(call)) return;
  const std::string path =
      CleanPath(absl::StrCat(CleanPath(call.Text(0)), "/", folder));
  for (const LocalFiles::Entry& entry :
       Accessed(call, call.files->List(path))) {
    if (!call.Work(5)) return;
    const std::string name = folder + entry.name;
    if (!entry.directory) {
      if (RE2::FullMatch(name, pattern)) found.items.push_back(TextValue(name));
    } else if (levels > 0 &&
               call.source.Allows(
                   call.line, static_cast<int>(
                                  std::count(name.begin(), name.end(), '/')))) {
      FindFiles(call, pattern, name + "/", levels - 1, found);
    }
  }
}

Value Fileset(Call& call) {
  if (!MayAccessFiles(call)) return {};
  const std::string glob = CleanPath("./" + call.Text(1));
  const RE2 pattern(RegexOfGlob(glob), RE2::Quiet);
  if (!pattern.ok()) return call.Fail("bad pattern ", Quoted(glob));
  // The search starts below the part of the pattern that has no wildcard.
  const size_t fixed = glob.rfind('/', glob.find_first_of("*?[{\\")) + 1;
  const std::string rest = glob.substr(fixed);
  const int levels =
      absl::StrContains(rest, "**")
          ? INT32_MAX
          : static_cast<int>(std::count(rest.begin(), rest.end(), '/'));
  Value found = EmptyList(Value::kSet);
  FindFiles(call, pattern, glob.substr(0, fixed), levels, found);
  Normalize(found);
  return found;
}

}  // namespace

absl::Span<const Function> FileFunctions() {
  static constexpr Function kFunctions[] = {
      {"abspath", "s", Abspath},  {"basename", "s", Basename},
      {"dirname", "s", Dirname},  {"file", "s", File},
      {"filebase64", "s", File},  {"fileexists", "s", Fileexists},
      {"fileset", "ss", Fileset}, {"pathexpand", "s", Pathexpand},
  };
  return kFunctions;
}

}  // namespace jaco::hcl
