#include "jaco/sim/cluster/jobs/files/job_text.h"

#include <boost/json/serialize.hpp>
#include <cstdint>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "jaco/sim/cluster/jobs/files/draw_from.h"

namespace jaco::sim {
namespace {

std::string DrawDurationText(int64_t ns, Prng& prng) {
  constexpr int64_t kBillion = 1'000'000'000;
  if (ns == 0) return "0s";
  if (prng.Chance(1, 3))
    return absl::StrCat(ns / kBillion, ".",
                        absl::Dec(ns % kBillion, absl::kZeroPad9), "s");
  constexpr std::pair<const char*, int64_t> kUnits[] = {
      {"h", 3600 * kBillion}, {"m", 60 * kBillion}, {"s", kBillion},
      {"ms", 1'000'000},      {"us", 1'000},        {"ns", 1}};
  std::string text;
  for (const auto& [unit, length] : kUnits) {
    if (ns >= length) absl::StrAppend(&text, ns / length, unit);
    ns %= length;
  }
  return text;
}

class HclJobWriter {
 public:
  explicit HclJobWriter(Prng& prng) : prng_(prng) {}

  JobText Write(const JobSetting& job) {
    const std::string body = Member(job, "");
    if (!locals_.empty())
      absl::StrAppend(&declarations_, "locals {\n", locals_, "}\n");
    std::string source =
        prng_.Chance(1, 2) ? declarations_ + body : body + declarations_;
    if (prng_.Chance(1, 8))
      source = absl::StrReplaceAll(source, {{"\n", "\r\n"}});
    return {std::move(source), variable_file_};
  }

 private:
  std::string Member(const JobSetting& setting, const std::string& indent) {
    std::string text = indent;
    if (prng_.Chance(1, 20))
      text += DrawWord({"# count = 9\n", "// \"}\n", "/* a {\n * b */ ", "\n"},
                       prng_);
    text += setting.key;
    const bool map_as_block =
        setting.kind == JobSetting::kMap && prng_.Chance(1, 2) &&
        absl::c_none_of(setting.children, [](const JobSetting& one) {
          return absl::StrContains(one.key, '.');
        });
    if (setting.kind < JobSetting::kBlock && !map_as_block)
      return absl::StrCat(text, " = ", Expression(setting), "\n");
    if (!setting.text.empty())
      absl::StrAppend(&text, " \"", setting.text, "\"");
    if (setting.children.empty()) return text + " {}\n";
    text += " {\n";
    for (const JobSetting& child : setting.children)
      text += Member(child, indent + "  ");
    return absl::StrCat(text, indent, "}\n");
  }

  // With `plain`, runtime variables are escaped, as variable values require.
  std::string Quote(const std::string& text, bool plain) {
    if (!plain && text == "${env[\"NOMAD_DC\"]}")
      return absl::StrCat("\"", text, "\"");
    const bool escapes =
        plain || absl::StrContains(text, ":-") || prng_.Chance(1, 4);
    if (text.find_first_of("\\\"\n\t{\xc3") == std::string::npos)
      return absl::StrCat("\"", text, "\"");
    return absl::StrCat(
        "\"",
        absl::StrReplaceAll(text, {{"\\", "\\\\"},
                                   {"\"", "\\\""},
                                   {"\n", "\\n"},
                                   {"\t", "\\t"},
                                   {"%{", "%%{"},
                                   {"${", escapes ? "$${" : "${"},
                                   {"\u00e9", escapes ? "\\u00e9" : "\u00e9"},
                                   {"\U0001F600", "\\U0001F600"}}),
        "\"");
  }

  std::string Literal(const JobSetting& setting, bool plain) {
    if (setting.kind == JobSetting::kText) return Quote(setting.text, plain);
    if (setting.kind == JobSetting::kBool)
      return setting.number != 0 ? "true" : "false";
    if (setting.kind == JobSetting::kDuration && prng_.Chance(7, 8))
      return absl::StrCat("\"", DrawDurationText(setting.number, prng_), "\"");
    if (setting.kind == JobSetting::kDuration)
      return absl::StrCat(setting.number);
    if (setting.kind == JobSetting::kNumber)
      return absl::StrCat(setting.number, prng_.Chance(1, 10)
                                              ? DrawWord({".0", "e0"}, prng_)
                                              : "");
    const bool is_map = setting.kind == JobSetting::kMap;
    std::string text = is_map ? "{" : "[";
    for (const JobSetting& child : setting.children) {
      if (is_map)
        absl::StrAppend(&text, "\"", child.key, "\"",
                        DrawWord({" = ", ": "}, prng_));
      text += Literal(child, plain);
      text += DrawWord({", ", ", # next\n"}, prng_);
    }
    return text + (is_map ? "}" : "]");
  }

  std::string Local(const std::string& value) {
    const std::string name = absl::StrCat("l", ++names_);
    locals_ = absl::StrCat("  ", name, " = ", value, "\n", locals_);
    return "local." + name;
  }

  std::string Variable(const JobSetting& setting) {
    constexpr const char* kTypes[] = {"string", "number",       "bool",
                                      "any",    "list(string)", "map(any)"};
    constexpr const char* kOverridden[] = {"\"x\"", "9",       "true",
                                           "null",  "[\"x\"]", "{ x = 1 }"};
    const std::string name = absl::StrCat("v", ++names_);
    std::string type = kTypes[setting.kind];
    std::string value = Literal(setting, /*plain=*/true);
    std::string selector;
    const uint64_t style = prng_.Below(6);
    if (style == 0) {
      absl::StrAppend(&declarations_, "variables {\n  ", name, " = ", value,
                      "\n}\n");
      return "var." + name;
    }
    if (style == 1) {
      type = absl::StrCat("object({ a = ", type, " })");
      value = absl::StrCat("{ b = 0, a = ", value, " }");
      selector = ".a";
    } else if (style == 2) {
      type = absl::StrCat("set(", type, ")");
      value = absl::StrCat("[", value, ", ", value, "]");
      selector = "[0]";
    } else if (style > 3) {
      absl::StrAppend(&variable_file_, name, " = ", value, "\n");
      value = kOverridden[setting.kind];
    }
    absl::StrAppend(
        &declarations_, "variable \"", name, "\" {\n  type = ", type, "\n  ",
        style == 4 ? "description = \"required\"" : "default = " + value,
        "\n}\n");
    return absl::StrCat("var.", name, selector);
  }

  // Returns an expression that puts a string or a list together from two parts.
  std::string Composition(const JobSetting& setting) {
    if (setting.kind == JobSetting::kList && !setting.children.empty()) {
      JobSetting head = setting;
      head.children.pop_back();
      const std::string first = Variable(head);
      return absl::StrCat("concat(", first, ", [], [",
                          Literal(setting.children.back(), /*plain=*/false),
                          "])");
    }
    const std::string& text = setting.text;
    if (text.size() < 2 || !absl::c_all_of(text, absl::ascii_isalnum))
      return absl::StrCat("(", Literal(setting, /*plain=*/false), ")");
    const std::string rest = Variable({.text = text.substr(2)});
    if (prng_.Chance(1, 2))
      return absl::StrCat("\"", text.substr(0, 2), "${ ", rest, " }\"");
    return absl::StrCat("join(\"", text.substr(1, 1), "\", [\"",
                        text.substr(0, 1), "\", ", rest, "])");
  }

  std::string Expression(const JobSetting& setting) {
    if (absl::EndsWith(setting.text, "\n") && prng_.Chance(2, 3)) {
      if (prng_.Chance(1, 2))
        return absl::StrCat("<<EOF\n", setting.text, "EOF");
      return absl::StrCat(
          "<<-EOF\n    ",
          absl::StrReplaceAll(setting.text,
                              {{"\n\n", "\n\n    "}, {"\n", "\n    "}}),
          "EOF");
    }
    switch (prng_.Below(24)) {
      case 0:
        return Variable(setting);
      case 1:
        return Local(Expression(setting));
      case 2:
        return absl::StrCat("\"${", Variable(setting), "}\"");
      case 3:
        return Local(absl::StrCat("{ j = 0, k = [null, ",
                                  Literal(setting, /*plain=*/false), "] }")) +
               "[\"k\"][1]";
      case 4:
      case 5:
        return Composition(setting);
      default:
        return Literal(setting, /*plain=*/false);
    }
  }

  Prng& prng_;
  int names_ = 0;
  std::string declarations_;
  std::string locals_;
  std::string variable_file_;
};

std::string ApiKeyOf(const JobSetting& setting) {
  if (!setting.api_key.empty()) return setting.api_key;
  std::string name;
  bool starts_word = true;
  for (const char c : setting.key) {
    if (c != '_') name += starts_word ? absl::ascii_toupper(c) : c;
    starts_word = c == '_';
  }
  return name;
}

// The `relaxed` form has HCL's keys, durations as strings, and maps for
// labelled blocks.
boost::json::value JsonOfSetting(const JobSetting& setting, bool relaxed,
                                 Prng& prng) {
  if (setting.kind == JobSetting::kText)
    return boost::json::string(setting.text);
  if (setting.kind == JobSetting::kBool) return setting.number != 0;
  if (setting.kind == JobSetting::kDuration && relaxed)
    return boost::json::string(DrawDurationText(setting.number, prng));
  if (setting.kind < JobSetting::kList) return setting.number;
  if (setting.kind == JobSetting::kList) {
    boost::json::array list;
    for (const JobSetting& child : setting.children)
      list.emplace_back(child.text);
    return list;
  }
  boost::json::object object;
  for (const JobSetting& child : setting.children) {
    boost::json::value value = JsonOfSetting(child, relaxed, prng);
    boost::json::value& member = object[(relaxed && child.key != "id") ||
                                                setting.kind == JobSetting::kMap
                                            ? child.key
                                            : ApiKeyOf(child)];
    if (child.kind != JobSetting::kRepeatedBlock) {
      member = std::move(value);
    } else if (relaxed && !child.text.empty()) {
      (member.is_null() ? member.emplace_object()
                        : member.as_object())[child.text] = std::move(value);
    } else {
      if (!child.text.empty())
        value.as_object()[child.key == "port"     ? "Label"
                          : child.key == "target" ? "Value"
                                                  : "Name"] = child.text;
      (member.is_null() ? member.emplace_array() : member.as_array())
          .push_back(std::move(value));
    }
  }
  return object;
}

// Writes block style, in which scalars and some subtrees are JSON. Some members
// arrive through a merge key.
void AppendYaml(const boost::json::value& value, const std::string& indent,
                Prng& prng, std::string& text) {
  if (value.is_object() && !value.get_object().empty() && prng.Chance(7, 8)) {
    // A merge would change the order of groups and tasks.
    bool merges =
        !value.get_object().begin()->value().is_object() && prng.Chance(1, 6);
    for (const auto& member : value.get_object()) {
      const std::string inner = merges ? indent + "  " : indent;
      if (std::exchange(merges, false))
        absl::StrAppend(&text, "\n", indent, "<<:");
      absl::StrAppend(&text, "\n", inner,
                      member.key() == "*" ? "'*'" : member.key_c_str(), ":");
      AppendYaml(member.value(), inner + "  ", prng, text);
    }
  } else if (value.is_array() && !value.get_array().empty()) {
    for (const boost::json::value& item : value.get_array()) {
      absl::StrAppend(&text, "\n", indent, "-");
      AppendYaml(item, indent + "  ", prng, text);
    }
  } else if (value.is_int64() && value.get_int64() == 1) {
    text += absl::StrContains(text, "&one") ? " *one" : " &one 1";
  } else {
    absl::StrAppend(&text, " ", boost::json::serialize(value));
  }
}

}  // namespace

JobText WriteJobHcl(const JobSetting& job, Prng& prng) {
  return HclJobWriter(prng).Write(job);
}

boost::json::value WriteJobJson(const JobSetting& job, Prng& prng) {
  const bool relaxed = prng.Chance(1, 3);
  boost::json::value value = JsonOfSetting(job, relaxed, prng);
  value.as_object().emplace("ID", job.text);
  if (!relaxed) value.as_object().emplace("Periodic", nullptr);
  return value;
}

std::string WriteJobYaml(const JobSetting& job, Prng& prng) {
  std::string text = DrawWord({"---", "# A job\nJob:"}, prng);
  AppendYaml(WriteJobJson(job, prng), "  ", prng, text);
  return text + "\n";
}

}  // namespace jaco::sim
