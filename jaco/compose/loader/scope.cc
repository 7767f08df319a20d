#include "jaco/compose/loader/scope.h"

#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"

namespace jaco::compose {

std::string DirectoryOf(const std::string& path) {
  return path.substr(0, path.rfind('/') + 1);
}

std::string PathIn(absl::string_view directory, absl::string_view name) {
  if (absl::StartsWith(name, "/")) return std::string(name);
  if (!absl::StartsWith(name, ".//")) absl::ConsumePrefix(&name, "./");
  const bool joined = directory.empty() || directory.back() == '/';
  const std::string path = absl::StrCat(directory, joined ? "" : "/", name);
  return path.empty() || path == "-" ? "./" + path : path;
}

std::string AbsolutePath(const Reading& reading, absl::string_view path) {
  return WithoutDots(PathIn(reading.workstation().working_directory, path));
}

bool IsRemote(absl::string_view path) {
  return absl::StrContains(path, "://") || absl::StartsWith(path, "git@") ||
         absl::StartsWith(path, "github.com/");
}

std::string Scope::PathOf(const Value& value) const {
  if (!document.reading().Spend(directory.size())) return "";
  if (value.text != "~" && !absl::StartsWith(value.text, "~/"))
    return PathIn(directory, value.text);
  const std::string& home = document.reading().workstation().home_directory;
  if (home.empty()) {
    document.Refuse(value.line, "cannot resolve ", Quoted(value.text),
                    ", because HOME is not set");
  }
  return home + value.text.substr(1);
}

}  // namespace jaco::compose
