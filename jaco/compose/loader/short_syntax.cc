#include "jaco/compose/loader/short_syntax.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/compose/loader/values.h"

namespace jaco::compose {
namespace {

void AddMountOption(const Document& document, const std::string& option,
                    Value& mount) {
  if (IsOneOf(option, "ro rw")) {
    Extract(mount, "read_only");
    if (option == "ro") SetDefault(mount, "read_only", "true");
  } else if (option == "nocopy") {
    SetDefault(MapAt(mount, "volume"), "nocopy", "true");
  } else if (IsOneOf(option, "z Z")) {
    SetDefault(MapAt(mount, "bind"), "selinux", option);
  } else if (IsOneOf(option, "private rprivate shared rshared slave rslave")) {
    SetDefault(MapAt(mount, "bind"), "propagation", option);
  } else if (!IsOneOf(option, "cached consistent delegated")) {
    document.Warn(mount.line, "the unknown mount option ", Quoted(option),
                  " is ignored");
  }
}

void ExpandShortMount(const Document& document, Value& mount) {
  const std::string text = Become(mount, Value::kObject).text;
  const std::vector<std::string> parts = absl::StrSplit(text, ':');
  if (parts.size() > 3 || std::ranges::count(parts, "") > 0) {
    document.Refuse(mount.line,
                    "a volume takes [SOURCE:]TARGET[:OPTIONS], not ",
                    Quoted(text));
  }
  const bool has_source = parts.size() > 1;
  const bool has_drive = text.find(":\\") == 1;
  if (has_drive)
    document.Refuse(mount.line,
                    "a Windows path is not supported: use a relative path or a "
                    "named volume");
  const bool bind = has_drive || (has_source && text.find_first_of("./~") == 0);
  SetDefault(mount, "type", bind ? "bind" : "volume");
  SetDefault(mount, "target", parts[has_source ? 1 : 0]);
  if (has_source) SetDefault(mount, "source", parts[0]);
  if (bind) MapAt(mount, "bind");
  if (parts.size() < 3) return;
  for (const absl::string_view option : absl::StrSplit(parts[2], ','))
    AddMountOption(document, std::string(option), mount);
}

void AddHostAddress(const Document& document, int line, absl::string_view name,
                    absl::string_view address, Value& hosts) {
  if (absl::ConsumePrefix(&address, "[")) absl::ConsumeSuffix(&address, "]");
  if (document.reading().Spend(name.size()))
    hosts.items.push_back(MakeText(line, absl::StrCat(name, "=", address)));
}

}  // namespace

std::optional<std::vector<std::string>> SplitWords(absl::string_view text) {
  std::vector<std::string> words;
  char quote = 0;
  bool in_word = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char c = text[i];
    const bool blank = quote == 0 && absl::ascii_isspace(c);
    if (!std::exchange(in_word, !blank) && !blank) words.emplace_back();
    if (blank) continue;
    if (c == '\\' && i + 1 < text.size() &&
        (quote == 0 ||
         (quote == '"' && absl::StrContains("\"\\$`", text[i + 1])))) {
      words.back() += text[++i];
    } else if (quote == 0 ? c == '"' || c == '\'' : c == quote) {
      quote = quote == 0 ? c : '\0';
    } else {
      words.back() += c;
    }
  }
  return quote == 0 ? std::optional(words) : std::nullopt;
}

void ResolvePath(const Scope& scope, Value& value) {
  if (!value.IsScalar() || absl::StartsWith(value.text, "/")) return;
  const bool in_home = absl::StartsWith(value.text, "~");
  value.text = AbsolutePath(scope.document.reading(), scope.PathOf(value));
  if (!in_home) scope.document.reading().NoteRelative(value.text);
}

void ResolveContext(const Scope& scope, Value& value) {
  if (!IsRemote(value.text) && !absl::StartsWith(value.text, "service:"))
    ResolvePath(scope, value);
}

void ResolveInput(const Scope& scope, Value& value) {
  if (!value.IsScalar()) return;
  if (value.text.empty()) {
    scope.document.Refuse(value.line, "the path is empty");
    Become(value, Value::kNull);
  } else if (!IsRemote(value.text)) {
    value.text = scope.PathOf(value);
  }
}

void ExpandList(const Scope&, Value& value) {
  if (!value.IsScalar() || hcl::IsZero(value)) return;
  Value item = Become(value, Value::kList);
  value.items.push_back(std::move(item));
}

void ExpandPairs(const Scope& scope, Value& value) {
  if (value.kind != Value::kList) return;
  const Value list = Become(value, Value::kObject);
  for (const Value& item : list.items) {
    if (item.label == kResetTag) continue;
    const std::string text = scope.document.Text(&item);
    if (text.empty()) continue;
    const size_t sign = text.find('=');
    value.items.push_back(
        sign == text.npos
            ? Value{.line = item.line, .name = text}
            : MakeText(item.line, text.substr(sign + 1), text.substr(0, sign)));
  }
}

void ExpandLabels(const Scope& scope, Value& value) {
  ExpandPairs(scope, value);
  for (Value& item : value.items) {
    if (item.kind == Value::kNull) item.kind = Value::kText;
  }
}

void ExpandCommand(const Scope& scope, Value& value) {
  if (!value.IsScalar()) return;
  const auto words = SplitWords(Become(value, Value::kList).text);
  if (!words.has_value()) {
    value.kind = Value::kNull;
    return scope.document.Refuse(value.line, "a quote in ", value.name,
                                 " is not closed");
  }
  if (!scope.document.reading().Spend(words->size() * hcl::kValueBytes)) return;
  for (const std::string& word : *words) {
    value.items.push_back(MakeText(value.line, word));
    if (!IsOneOf(word, "&& || | > >>")) continue;
    scope.document.Warn(value.line, Quoted(word),
                        " is passed as an argument, because no shell runs the ",
                        value.name, "; use sh -c");
  }
}

void ExpandFileMode(const Scope& scope, Value& value) {
  if (!value.IsScalar()) return;
  const absl::string_view text = absl::StripPrefix(value.text, "0o");
  const bool decimal = value.kind == Value::kNumber && value.text[0] != '0';
  uint16_t mode = 0;
  const auto [end, error] =
      std::from_chars(text.begin(), text.end(), mode, decimal ? 10 : 8);
  if (error != std::errc() || end != text.end())
    scope.document.Misfit(value, "permissions such as 0440", value.text);
  value.text = absl::StrFormat("0%o", mode);
}

void ExpandDependencies(const Scope& scope, Value& value) {
  const bool listed = value.kind == Value::kList;
  ExpandPairs(scope, value);
  for (Value& item : value.items) {
    if (!listed || item.kind != Value::kNull) continue;
    SetDefault(item, "condition", "service_started");
    SetDefault(item, "required", "true");
  }
}

void ExpandHosts(const Scope& scope, Value& value) {
  if (value.items.empty()) return;
  const Document& document = scope.document;
  Value given = Become(value, Value::kList);
  for (Value& host : given.items) {
    if (host.label == kResetTag) {
      document.Refuse(host.line,
                      "one entry of extra_hosts cannot be reset; use !override "
                      "on the whole key");
    } else if (given.kind == Value::kObject) {
      ExpandList(scope, host);
      for (const Value& address : document.Items(&host))
        AddHostAddress(document, address.line, host.name,
                       document.Text(&address), value);
    } else {
      const std::string text = document.Text(&host);
      const size_t sign = text.find_first_of("=:");
      if (sign == text.npos) document.Misfit(host, "HOST=ADDRESS", text);
      AddHostAddress(document, host.line, text.substr(0, sign),
                     text.substr(sign + 1), value);
    }
  }
}

void ExpandGpus(const Scope&, Value& value) {
  if (value.text != "all") return;
  Become(value, Value::kList);
  SetDefault(value.items.emplace_back(Value{.line = value.line}), "count",
             "all");
}

void ExpandTest(const Scope&, Value& value) {
  if (!value.IsScalar()) return;
  const Value script = Become(value, Value::kList);
  value.items = {MakeText(value.line, "CMD-SHELL"), script};
}

void ExpandDevice(const Scope& scope, Value& value) {
  if (!value.IsScalar()) return;
  const std::string text = Become(value, Value::kObject).text;
  const std::vector<std::string> parts = absl::StrSplit(text, ':');
  if (parts.size() > 3) {
    scope.document.Refuse(value.line,
                          "a device takes SOURCE[:TARGET[:PERMISSIONS]], not ",
                          Quoted(text));
  }
  SetDefault(value, "source", parts[0]);
  SetDefault(value, "target", parts[parts.size() > 1 ? 1 : 0]);
  SetDefault(value, "permissions", parts.size() > 2 ? parts[2] : "rwm");
}

void ExpandSecret(const Scope&, Value& value) {
  if (value.kind == Value::kObject)
    SetDefault(value, "target", "/run/secrets/" + TextAt(value, "source"));
}

void ExpandUlimit(const Scope&, Value& value) {
  if (!value.IsScalar()) return;
  const std::string limit = Become(value, Value::kObject).text;
  SetDefault(value, "soft", limit);
  SetDefault(value, "hard", limit);
}

void ExpandMount(const Scope& scope, Value& value) {
  if (value.IsScalar()) ExpandShortMount(scope.document, value);
  if (Value* target = Find(value, "target");
      target != nullptr && absl::StartsWith(target->text, "/")) {
    target->text = WithoutDots(target->text);
  }
  if (TextAt(value, "type") != "bind") return;
  if (TextAt(value, "source").empty())
    return scope.document.Refuse(value.line, "a bind mount needs a source");
  ResolvePath(scope, SetDefault(value, "source", ""));
  if (Value* bind = Find(value, "bind");
      bind != nullptr && bind->kind == Value::kObject) {
    SetDefault(*bind, "create_host_path", "true");
  }
}

void ExpandResource(const Scope& scope, Value& value) {
  if (Value* external = Find(value, "external");
      external != nullptr && external->kind == Value::kObject) {
    const std::string name = TextAt(Become(*external, Value::kBool), "name");
    external->text = "true";
    if (!name.empty()) SetDefault(value, "name", name);
  }
  Value* options = Find(value, "driver_opts");
  if (options == nullptr || TextAt(value, "driver") != "local" ||
      TextAt(*options, "o") != "bind")
    return;
  if (Value* device = Find(*options, "device")) ResolvePath(scope, *device);
}

}  // namespace jaco::compose
