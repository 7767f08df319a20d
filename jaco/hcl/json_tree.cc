#include <algorithm>
#include <boost/json/parser.hpp>
#include <boost/json/value.hpp>
#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_format.h"
#include "jaco/hcl/data_tree.h"

namespace jaco::hcl {
namespace {

// Returns the line number of each key in valid JSON, in order, and reports
// duplicate keys. Boost's parser does neither.
std::vector<int> LinesOfKeys(Source& source) {
  const absl::string_view text = source.text();
  std::vector<int> lines;
  std::vector<std::set<absl::string_view>> open;
  absl::string_view last;
  int line = 1;
  for (size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\n') ++line;
    if (text[i] == '{') open.emplace_back();
    if (text[i] == '}') open.pop_back();
    if (text[i] == ':') {
      lines.push_back(line);
      if (!open.back().insert(last).second) {
        source.Fail(line, Quoted(last), " is set twice");
      }
    }
    if (text[i] != '"') continue;
    const size_t start = ++i;
    while (text[i] != '"') i += text[i] == '\\' ? 2 : 1;
    last = text.substr(start, i - start);
  }
  return lines;
}

std::string TextOfNumber(const boost::json::value& json) {
  if (json.is_int64()) return absl::StrCat(json.get_int64());
  if (json.is_uint64()) return absl::StrCat(json.get_uint64());
  // Use 15 digits, because Boost does not parse the last digits exactly.
  const std::string text = absl::StrFormat("%.15g", json.get_double());
  return PlainNumber(text).value_or(text);
}

class JsonWalk {
 public:
  JsonWalk(Source& source, std::vector<int> lines)
      : source_(source), lines_(std::move(lines)) {}

  Value Of(const boost::json::value& json, int line, int depth) {
    if (!source_.Allows(line, depth) || json.is_null()) return {.line = line};
    if (json.is_object()) return Object(json.get_object(), line, depth);
    if (json.is_array()) return List(json.get_array(), line, depth);
    if (json.is_number()) return {Value::kNumber, line, TextOfNumber(json)};
    if (json.is_bool()) {
      return {Value::kBool, line, json.get_bool() ? "true" : "false"};
    }
    const boost::json::string& text = json.get_string();
    return {Value::kText, line, std::string(text.data(), text.size())};
  }

 private:
  int NextLine() const { return next_ < lines_.size() ? lines_[next_] : 0; }

  Value Object(const boost::json::object& json, int line, int depth) {
    Value object{.kind = Value::kObject, .line = line};
    object.items.reserve(json.size());
    for (const auto& member : json) {
      const int key_line = NextLine();
      ++next_;
      object.items.push_back(Of(member.value(), key_line, depth + 1));
      object.items.back().name.assign(member.key().data(), member.key().size());
    }
    return object;
  }

  Value List(const boost::json::array& json, int line, int depth) {
    Value list{.kind = Value::kList, .line = line};
    list.items.reserve(json.size());
    for (const boost::json::value& item : json) {
      const bool keyed = item.is_object() && !item.get_object().empty();
      list.items.push_back(Of(item, keyed ? NextLine() : line, depth + 1));
    }
    return list;
  }

  Source& source_;
  std::vector<int> lines_;
  size_t next_ = 0;
};

// Names a common cause of a syntax error at `offset`, or returns "".
absl::string_view JsonErrorCause(absl::string_view text, size_t offset) {
  if (offset >= text.size()) return "";
  const char found = text[offset];
  if (found == '/' || found == '#') return "; JSON does not allow comments";
  const absl::string_view before =
      absl::StripTrailingAsciiWhitespace(text.substr(0, offset));
  return (found == '}' || found == ']') && absl::EndsWith(before, ",")
             ? "; remove the trailing comma before the closing bracket"
             : "";
}

}  // namespace

Value ReadJson(Source& source) {
  const absl::string_view text = source.text();
  boost::json::parse_options options;
  options.max_depth = kDepthMax;
  boost::json::parser parser({}, options);
  boost::json::error_code error;
  const size_t read = parser.write(text.data(), text.size(), error);
  if (error) {
    const absl::string_view good = text.substr(0, read);
    const int line =
        1 + static_cast<int>(std::count(good.begin(), good.end(), '\n'));
    if (error == boost::json::error::too_deep) {
      source.Allows(line, kDepthMax + 1);
    }
    source.Fail(line, "invalid JSON: ", error.message(),
                JsonErrorCause(text, read));
    return {};
  }
  return JsonWalk(source, LinesOfKeys(source)).Of(parser.release(), 1, 0);
}

Value TreeOfJson(Source& source, const boost::json::value& json) {
  return JsonWalk(source, {}).Of(json, 0, 0);
}

}  // namespace jaco::hcl
