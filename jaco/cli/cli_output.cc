#include "jaco/cli/cli_output.h"

#include <yaml-cpp/yaml.h>

#include <boost/json.hpp>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/cli/next_step.h"

namespace jaco::cmd {
namespace {

namespace json = boost::json;

json::value Parse(absl::string_view text) {
  json::error_code error;
  json::value value =
      json::parse(json::string_view(text.data(), text.size()), error);
  JACO_CHECK(!error);
  return value;
}

std::string Text(json::string_view text) {
  return std::string(text.data(), text.size());
}

// `items` calls its argument for each element with a function that prints it.
void PrintBlock(char open, char close, size_t depth, size_t count,
                absl::FunctionRef<void(size_t)> print_item, std::string* out) {
  out->push_back(open);
  for (size_t i = 0; i < count; ++i) {
    absl::StrAppend(out, i == 0 ? "\n" : ",\n",
                    std::string(2 * (depth + 1), ' '));
    print_item(i);
  }
  if (count > 0) absl::StrAppend(out, "\n", std::string(2 * depth, ' '));
  out->push_back(close);
}

void PrintJson(const json::value& value, size_t depth, std::string* out) {
  if (value.is_object()) {
    const json::object& object = value.get_object();
    PrintBlock(
        '{', '}', depth, object.size(),
        [&](size_t i) {
          const auto& entry = object.begin()[i];
          absl::StrAppend(out, json::serialize(entry.key()), ": ");
          PrintJson(entry.value(), depth + 1, out);
        },
        out);
  } else if (value.is_array()) {
    const json::array& array = value.get_array();
    PrintBlock(
        '[', ']', depth, array.size(),
        [&](size_t i) { PrintJson(array[i], depth + 1, out); }, out);
  } else {
    out->append(json::serialize(value));
  }
}

void PrintYaml(const json::value& value, YAML::Emitter& out) {
  if (value.is_object()) {
    if (value.get_object().empty()) out << YAML::Flow;
    out << YAML::BeginMap;
    for (const auto& entry : value.get_object()) {
      out << YAML::Key << Text(entry.key()) << YAML::Value;
      PrintYaml(entry.value(), out);
    }
    out << YAML::EndMap;
  } else if (value.is_array()) {
    if (value.get_array().empty()) out << YAML::Flow;
    out << YAML::BeginSeq;
    for (const json::value& element : value.get_array()) {
      PrintYaml(element, out);
    }
    out << YAML::EndSeq;
  } else if (value.is_string()) {
    // Quoted: "true", "7" and "" would read as something else.
    out << YAML::DoubleQuoted << Text(value.get_string());
  } else if (value.is_null()) {
    out << YAML::Null;
  } else {
    out << json::serialize(value);  // the same words in both languages
  }
}

absl::StatusOr<json::value> Pick(absl::string_view text,
                                 json::string_view key) {
  json::error_code error;
  const json::value value =
      json::parse(json::string_view(text.data(), text.size()), error);
  const json::object* const object = error ? nullptr : value.if_object();
  const json::value* const part = object ? object->if_contains(key) : nullptr;
  if (part == nullptr || !part->is_array()) {
    return MakeError(
        ErrorCode::kInternal,
        absl::StrCat("the server's response has no list \"", Text(key), "\""));
  }
  return *part;
}

}  // namespace

std::string FormatJson(absl::string_view json) {
  std::string out;
  PrintJson(Parse(json), 0, &out);
  return EscapeControls(out) + "\n";
}

std::string EscapeControls(absl::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const auto byte = static_cast<unsigned char>(text[i]);
    const unsigned next =
        i + 1 < text.size() ? static_cast<unsigned char>(text[i + 1]) : 0u;
    if (byte == 0x7f) {
      out.append("\\u007f");
    } else if (byte == 0xc2 && next >= 0x80 && next < 0xa0) {
      absl::StrAppendFormat(&out, "\\u%04x", next);
      ++i;
    } else {
      out.push_back(text[i]);
    }
  }
  return out;
}

absl::StatusOr<std::string> PickNodes(absl::string_view text) {
  auto nodes = Pick(text, "nodes");
  if (!nodes.ok()) return nodes.status();
  return json::serialize(json::object{{"nodes", *std::move(nodes)}});
}

absl::StatusOr<std::string> PickMembers(absl::string_view text) {
  const auto members = Pick(text, "Members");
  if (!members.ok()) return members.status();
  return json::serialize(*members);
}

std::string FormatYaml(absl::string_view json) {
  YAML::Emitter out;
  PrintYaml(Parse(json), out);
  return absl::StrCat(EscapeControls(out.c_str()), "\n");
}

std::string FormatError(absl::string_view code, absl::string_view message) {
  if (code.empty()) {
    return absl::StrCat("Error: ", message, "\n",
                        absl::StartsWith(message, "no --server given")
                            ? "Next: on a server, start jacod. Elsewhere, run "
                              "`jaco cluster init USER@HOST` for a new "
                              "cluster, or `jaco context add NAME USER@HOST`\n"
                            : "");
  }
  const absl::string_view next = NextStep(code, message);
  return absl::StrCat("Error: ", code, ": ", message, "\n",
                      next.empty() ? "" : absl::StrCat("Next: ", next, "\n"));
}

std::string FormatUsageError(absl::string_view message,
                             absl::string_view hint) {
  return absl::StrCat(
      FormatError(ErrorCodeName(ErrorCode::kValidationFailed), message), hint,
      "Run with --help for more information.\n");
}

}  // namespace jaco::cmd
