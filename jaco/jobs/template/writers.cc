#include "jaco/jobs/template/writers.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/unicode.h"
#include "jaco/hcl/go_text.h"
#include "jaco/jobs/template/format.h"
#include "jaco/jobs/template/literals.h"

namespace jaco::jobs::tmpl {
namespace {

std::string LineBreak(int depth) {
  return "\n" + std::string(2 * static_cast<size_t>(depth), ' ');
}

struct JsonEmitter {
  void Write(const Value& value, int depth) {
    if (!heap.Enter(depth, out.size())) return;
    if (value.list != nullptr) return WriteList(*value.list, depth);
    if (value.map != nullptr) return WriteMap(*value.map, depth);
    if (value.kind == Value::kText) {
      out += hcl::GoJsonString(value.text, style.escapes_html);
    } else if (value.kind == Value::kFloat) {
      if (!std::isfinite(value.real)) heap.Fail("a number is not finite");
      out += absl::StrReplaceAll(FloatText(value.real, 1e-6, 1e21),
                                 {{"e-0", "e-"}});
    } else {
      absl::StrAppend(&out, value.IsScalar() ? TextOf(heap, value) : "null");
    }
  }

  void WriteList(const List& items, int depth) {
    out += '[';
    for (const Value& item : items) {
      if (!heap.ok()) return;
      if (out.back() != '[') out += ',';
      if (style.pretty) out += LineBreak(depth + 1);
      Write(item, depth + 1);
    }
    if (style.pretty && !items.empty()) out += LineBreak(depth);
    out += ']';
  }

  void WriteMap(const Map& fields, int depth) {
    out += '{';
    for (const auto& [name, field] : fields) {
      if (!heap.ok()) return;
      if (out.back() != '{') out += ',';
      if (style.pretty) out += LineBreak(depth + 1);
      absl::StrAppend(&out, hcl::GoJsonString(name, style.escapes_html),
                      style.pretty ? ": " : ":");
      Write(field, depth + 1);
    }
    if (style.pretty && !fields.empty()) out += LineBreak(depth);
    out += '}';
  }

  Heap& heap;
  JsonStyle style;
  std::string out = {};
};

// Returns true if YAML 1.1 may read the unquoted text as another type.
bool LooksTyped(absl::string_view text) {
  constexpr absl::string_view kWords =
      " y n yes no on off true false null ~ .inf +.inf -.inf .nan ";
  if (text.empty() || IsAmong(absl::AsciiStrToLower(text), kWords) ||
      ParseInteger(text).has_value() || ParseFloat(text).has_value())
    return true;
  const size_t digits = text.find_first_not_of("0123456789");
  if (digits == 0 || digits == text.npos) return digits != 0;
  if (text[digits] == ':')
    return text.find_first_not_of("0123456789:.") == text.npos;
  return digits == 4 && text[digits] == '-' &&
         text.find_first_not_of("0123456789-+:.TZ ") == text.npos;
}

// Returns true if `text` has a character that only double quotes can express.
bool NeedsEscapes(absl::string_view text) {
  while (!text.empty()) {
    const char32_t code = TakeUtf8(&text).value_or(0);
    if ((code < ' ' && code != '\n') || (code >= 0x7f && code < 0xa0))
      return true;
  }
  return false;
}

std::string YamlString(absl::string_view text) {
  if (LooksTyped(text) || NeedsEscapes(text) || absl::StrContains(text, '\n'))
    return Quote(text);
  const std::string spaced = absl::StrCat(text, " ");
  bool quoted = absl::StrContains(" #,[]{}&*!|>'\"%@`", text[0]) ||
                text.back() == ' ' || absl::StrContains(spaced, ": ") ||
                absl::StrContains(text, " #");
  for (const char* start : {"- ", "? ", "---", "..."})
    quoted |= absl::StartsWith(spaced, start);
  if (!quoted) return std::string(text);
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "''"}}), "'");
}

// `level` is the indentation of a value's lines after the first.
struct YamlEmitter {
  void Write(const Value& value, int level, int depth) {
    if (!heap.Enter(depth, out.size())) return;
    if (value.kind == Value::kText) return WriteText(value.text, level);
    if (value.list != nullptr) return WriteList(*value.list, level, depth);
    if (value.map != nullptr) return WriteMap(*value.map, level, depth);
    absl::StrAppend(&out, value.IsScalar() ? TextOf(heap, value) : "null");
  }

  void WriteText(absl::string_view text, int level) {
    if (!absl::StrContains(text, '\n') || NeedsEscapes(text) ||
        absl::StrContains(text, " \n") || text.back() == ' ') {
      out += YamlString(text);
      return;
    }
    out += text[0] == ' ' || text[0] == '\n' ? "|2" : "|";
    if (!absl::ConsumeSuffix(&text, "\n")) out += '-';
    if (text.empty() || text.back() == '\n') out += '+';
    for (const absl::string_view line : absl::StrSplit(text, '\n')) {
      if (!heap.AllowsText(out.size())) return;
      absl::StrAppend(&out, LineBreak(line.empty() ? 0 : std::max(level, 1)),
                      line);
    }
  }

  void WriteList(const List& items, int level, int depth) {
    if (items.empty()) out += "[]";
    for (size_t i = 0; i < items.size() && heap.ok(); ++i) {
      absl::StrAppend(&out, i == 0 ? "" : LineBreak(level), "- ");
      Write(items[i], level + 1, depth + 1);
    }
  }

  void WriteMap(const Map& fields, int level, int depth) {
    if (fields.empty()) out += "{}";
    std::string separator;
    for (const auto& [name, field] : fields) {
      if (!heap.ok()) return;
      const int inner = field.kind == Value::kList ? level : level + 1;
      const bool is_block = !field.IsScalar() && field.IsTrue();
      absl::StrAppend(&out, std::exchange(separator, LineBreak(level)),
                      YamlString(name), ":", is_block ? LineBreak(inner) : " ");
      Write(field, inner, depth + 1);
    }
  }

  Heap& heap;
  std::string out = {};
};

std::string TomlKey(absl::string_view name) {
  const bool bare = !name.empty() &&
                    std::all_of(name.begin(), name.end(), [](unsigned char c) {
                      return absl::ascii_isalnum(c) || c == '_' || c == '-';
                    });
  return bare ? std::string(name) : hcl::GoJsonString(name);
}

// Returns the tables that `value` consists of, or nothing if it is not a map or
// a list of maps.
Args TablesIn(const Value& value) {
  const Args items =
      value.list != nullptr ? Args(*value.list) : Args(&value, 1);
  for (const Value& item : items) {
    if (item.map == nullptr) return {};
  }
  return items;
}

struct TomlEmitter {
  void WriteTable(const Map& fields, const std::string& prefix, int depth) {
    for (const auto& [name, field] : fields) {
      if (!heap.Step(field.Size())) return;
      if (field.kind == Value::kNil || !TablesIn(field).empty()) continue;
      absl::StrAppend(&out, LineBreak(depth), TomlKey(name), " = ");
      WriteInline(field, depth);
    }
    for (const auto& [name, field] : fields) {
      const bool is_list = field.kind == Value::kList;
      for (const Value& table : TablesIn(field)) {
        if (!heap.Enter(depth, out.size())) return;
        const std::string path = prefix + TomlKey(name);
        if (is_list || depth == 0) out += '\n';
        absl::StrAppend(&out, LineBreak(depth), is_list ? "[[" : "[", path,
                        is_list ? "]]" : "]");
        WriteTable(*table.map, path + ".", depth + 1);
      }
    }
  }

  void WriteInline(const Value& value, int depth) {
    if (!heap.Enter(depth, out.size())) return;
    if (value.kind == Value::kText) {
      out += hcl::GoJsonString(value.text);
    } else if (value.IsScalar()) {
      const absl::string_view text = WriteJson(heap, value, {}).text;
      const bool lacks_point =
          value.kind == Value::kFloat && text.find_first_of(".e") == text.npos;
      absl::StrAppend(&out, text, lacks_point ? ".0" : "");
    } else if (value.list == nullptr) {
      heap.Fail("a list contains nil, or mixes maps with other values");
    } else {
      out += '[';
      for (const Value& item : *value.list) {
        if (out.back() != '[') out += ", ";
        WriteInline(item, depth + 1);
      }
      out += ']';
    }
  }

  Heap& heap;
  std::string out = {};
};

}  // namespace

Value WriteJson(Heap& heap, const Value& value, JsonStyle style) {
  JsonEmitter emitter{heap, style};
  emitter.Write(value, 0);
  return heap.NewText(std::move(emitter.out));
}

Value WriteYaml(Heap& heap, const Value& value) {
  YamlEmitter emitter{heap};
  emitter.Write(value, 0, 0);
  absl::StripTrailingAsciiWhitespace(&emitter.out);
  return heap.NewText(std::move(emitter.out));
}

Value WriteToml(Heap& heap, const Map& table) {
  TomlEmitter emitter{heap};
  emitter.WriteTable(table, "", 0);
  absl::StripLeadingAsciiWhitespace(&emitter.out);
  return heap.NewText(std::move(emitter.out));
}

}  // namespace jaco::jobs::tmpl
