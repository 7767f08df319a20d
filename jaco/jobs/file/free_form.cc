#include "jaco/jobs/file/free_form.h"

#include <boost/json/serialize.hpp>
#include <boost/json/string.hpp>
#include <cmath>
#include <map>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "jaco/base/unicode.h"

namespace jaco::jobs::file {
namespace {

std::string JsonString(const std::string& text) {
  return boost::json::serialize(boost::json::string(text));
}

std::string JsonList(const std::vector<std::string>& items) {
  return absl::StrCat("[", absl::StrJoin(items, ","), "]");
}

// Rounding hides that the JSON parser may change the last bit of a number.
std::string JsonNumber(const std::string& text) {
  double number = 0;
  if (!absl::SimpleAtod(text, &number) || !std::isfinite(number)) {
    return JsonString(text);
  }
  return std::isnormal(number) ? absl::StrFormat("%.12g", number) : "0";
}

struct FreeFormWriter {
  std::string Write(const hcl::Value& value, int depth) {
    is_too_deep |= depth > kFreeFormDepthMax;
    if (value.kind == hcl::Value::kNull || is_too_deep) return "null";
    if (value.kind == hcl::Value::kBool)
      return absl::AsciiStrToLower(value.text);
    if (value.kind == hcl::Value::kNumber) return JsonNumber(value.text);
    if (value.kind == hcl::Value::kText) return JsonString(value.text);
    if (value.kind == hcl::Value::kObject) return WriteObject(value, depth);
    std::vector<std::string> items;
    items.reserve(value.items.size());
    for (const hcl::Value& item : value.items) {
      items.push_back(Write(item, depth + 1));
    }
    return JsonList(items);
  }

  std::string WriteObject(const hcl::Value& object, int depth) {
    std::map<std::string, std::string> members;
    std::map<std::string, std::vector<std::string>> blocks;
    for (const hcl::Value& item : object.items) {
      const std::string name = JsonString(item.name);
      if (!item.block) {
        members[name] = Write(item, depth + 1);
      } else if (!item.label.has_value()) {
        blocks[name].push_back(Write(item, depth + 2));
      } else {
        blocks[name].push_back(absl::StrCat("{", JsonString(*item.label), ":[",
                                            Write(item, depth + 4), "]}"));
      }
    }
    for (const auto& [name, items] : blocks) members[name] = JsonList(items);
    return absl::StrCat(
        "{", absl::StrJoin(members, ",", absl::PairFormatter(":")), "}");
  }

  bool is_too_deep = false;
};

}  // namespace

std::optional<std::string> FreeFormJson(const hcl::Value& value) {
  FreeFormWriter writer;
  std::string text = writer.Write(value, 0);
  if (writer.is_too_deep || !IsUtf8(text)) return std::nullopt;
  return text;
}

}  // namespace jaco::jobs::file
