#include "jaco/agent/container/cdi_spec.h"

#include <algorithm>
#include <cstddef>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/hcl/data_tree.h"
#include "jaco/hcl/tree.h"

namespace jaco::agent {
namespace {

using hcl::Quoted;
using hcl::Value;

constexpr size_t kCdiNameBytesMax = 128;

bool IsCdiWord(absl::string_view word) {
  return !word.empty() && word.size() <= kCdiNameBytesMax &&
         std::ranges::all_of(word, [](char c) {
           return absl::ascii_isalnum(c) || absl::StrContains("-_.:", c);
         });
}

class CdiParser {
 public:
  explicit CdiParser(hcl::Source& source) : source_(source) {}

  CdiSpec Spec(const Value& root) {
    AllowKeys(root, "cdiVersion kind annotations devices containerEdits");
    const Value& kind = Member(root, "kind");
    const std::vector<absl::string_view> parts = absl::StrSplit(kind.text, '/');
    Expect(parts.size() == 2 && absl::c_all_of(parts, IsCdiWord), kind,
           "a kind such as vendor.com/gpu");
    CdiSpec spec{.edits = Edits(root)};
    for (const Value& given : List(root, "devices")) {
      AllowKeys(given, "name annotations containerEdits");
      const Value& name = Member(given, "name");
      const auto [entry, added] =
          spec.devices.try_emplace(absl::StrCat(kind.text, "=", name.text));
      Expect(added && IsCdiWord(name.text), name, "a unique device name");
      entry->second.edits = Edits(given);
      for (const Value& one : Member(given, "annotations").items) {
        entry->second.annotations[one.name] = one.text;
      }
    }
    return spec;
  }

 private:
  void Expect(bool holds, const Value& value, absl::string_view what) {
    if (holds) return;
    source_.Fail(value.line, "expected ", what, ", not ", hcl::Shown(value));
  }

  void Allow(const Value& place, absl::string_view what, absl::string_view word,
             absl::string_view supported) {
    const std::vector<absl::string_view> words = absl::StrSplit(supported, ' ');
    if (absl::c_linear_search(words, word)) return;
    source_.Fail(place.line, "the ", what, " ", Quoted(word),
                 " is not supported");
  }

  void AllowKeys(const Value& object, absl::string_view keys) {
    Expect(object.kind == Value::kObject || object.kind == Value::kNull, object,
           "an object");
    for (const Value& one : object.items) {
      if (!hcl::IsZero(one)) Allow(one, "key", one.name, keys);
    }
  }

  const Value& Member(const Value& object, absl::string_view name) const {
    for (const Value& one : object.items) {
      if (one.name == name) return one;
    }
    return null_;
  }

  const std::vector<Value>& List(const Value& object, absl::string_view name) {
    const Value& list = Member(object, name);
    Expect(list.kind == Value::kList || list.kind == Value::kNull, list,
           "a list");
    return list.items;
  }

  std::vector<std::string> Texts(const Value& object, absl::string_view name) {
    std::vector<std::string> texts;
    for (const Value& one : List(object, name)) {
      Expect(one.IsScalar(), one, "a string");
      Expect(name != "env" || absl::StrContains(one.text, '='), one,
             "NAME=VALUE");
      texts.push_back(one.text);
    }
    return texts;
  }

  std::string Path(const Value& object, absl::string_view name) {
    const Value& path = Member(object, name);
    Expect(path.text.starts_with("/"), path,
           absl::StrCat("an absolute ", name));
    return path.text;
  }

  std::optional<uint32_t> Number(const Value& value) {
    if (value.kind == Value::kNull) return std::nullopt;
    uint32_t number = 0;
    Expect(absl::SimpleAtoi(value.text, &number) &&
               absl::StrCat(number) == value.text,
           value, "a decimal number");
    return number;
  }

  CdiNode Node(const Value& given) {
    AllowKeys(given,
              "path hostPath type major minor fileMode permissions uid gid");
    const std::string& type = Member(given, "type").text;
    if (!type.empty()) Allow(given, "device type", type, "b c u");
    const Value& access = Member(given, "permissions");
    std::string permissions = access.text.empty() ? "rwm" : access.text;
    if (permissions == "none") permissions.clear();
    Expect(permissions.find_first_not_of("rwm") == std::string::npos, access,
           "permissions such as rw");
    const bool is_moved = !Member(given, "hostPath").text.empty();
    return {
        .paths = {Path(given, is_moved ? "hostPath" : "path"),
                  Path(given, "path"), permissions},
        .is_block = type == "b",
        .major = type.empty() ? std::nullopt : Number(Member(given, "major")),
        .minor = Number(Member(given, "minor")),
        .mode = Number(Member(given, "fileMode")),
        .uid = Number(Member(given, "uid")),
        .gid = Number(Member(given, "gid"))};
  }

  TaskMount Mount(const Value& given) {
    AllowKeys(given, "hostPath containerPath type options");
    const std::string& type = Member(given, "type").text;
    if (!type.empty()) Allow(given, "mount type", type, "bind none");
    TaskMount mount{.kind = TaskMount::Kind::kHostPath,
                    .source = Path(given, "hostPath"),
                    .target = Path(given, "containerPath")};
    for (const std::string& option : Texts(given, "options")) {
      Allow(
          given, "mount option", option,
          "bind rbind ro rw nosuid nodev noexec private rprivate slave rslave");
      if (option == "ro" || option == "rw") mount.read_only = option == "ro";
      if (option.ends_with("slave")) mount.propagation = option;
      // A volume is mounted with nosuid and nodev.
      if (option == "nodev") mount.kind = TaskMount::Kind::kVolume;
    }
    return mount;
  }

  CdiHook Hook(const Value& given) {
    AllowKeys(given, "hookName path args env timeout");
    const std::string& stage = Member(given, "hookName").text;
    Allow(given, "hook", stage,
          "prestart createRuntime createContainer startContainer poststart");
    return {stage, Path(given, "path"), Texts(given, "args"),
            Texts(given, "env"), Number(Member(given, "timeout"))};
  }

  CdiEdits Edits(const Value& owner) {
    const Value& given = Member(owner, "containerEdits");
    AllowKeys(given, "env deviceNodes mounts hooks additionalGids");
    CdiEdits edits{.env = Texts(given, "env")};
    for (const Value& one : List(given, "deviceNodes")) {
      edits.nodes.push_back(Node(one));
    }
    for (const Value& one : List(given, "mounts")) {
      edits.mounts.push_back(Mount(one));
    }
    for (const Value& one : List(given, "hooks")) {
      edits.hooks.push_back(Hook(one));
    }
    for (const Value& one : List(given, "additionalGids")) {
      const uint32_t gid = Number(one).value_or(0);
      if (gid != 0) edits.groups.push_back(gid);
    }
    return edits;
  }

  hcl::Source& source_;
  const Value null_ = {};
};

}  // namespace

absl::StatusOr<CdiSpec> ParseCdiSpec(absl::string_view path,
                                     absl::string_view text) {
  hcl::Source source(path, text);
  CdiSpec spec = CdiParser(source).Spec(absl::EndsWith(path, ".json")
                                            ? hcl::ReadJson(source)
                                            : hcl::ReadYaml(source));
  if (!source.ok()) return source.status();
  return spec;
}

}  // namespace jaco::agent
