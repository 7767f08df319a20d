#include <openssl/evp.h>

#include <cstddef>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "jaco/base/unicode.h"
#include "jaco/base/uuid.h"
#include "jaco/hcl/data_tree.h"
#include "jaco/hcl/eval/values.h"
#include "jaco/hcl/functions/function.h"
#include "jaco/hcl/go_text.h"
#include "jaco/hcl/local_files.h"
#include "re2/re2.h"

namespace jaco::hcl {
namespace {

void AppendJsonText(absl::string_view text, std::string& json) {
  json += GoJsonString(text, /*escapes_html=*/true);
}

void AppendJson(const Value& value, std::string& json) {
  if (value.kind == Value::kText) return AppendJsonText(value.text, json);
  if (value.kind == Value::kNull) return absl::StrAppend(&json, "null");
  if (value.IsScalar()) return absl::StrAppend(&json, value.text);
  const bool keyed = value.kind == Value::kObject;
  json += keyed ? '{' : '[';
  for (const Value& item : value.items) {
    if (&item != value.items.data()) json += ',';
    if (keyed) {
      AppendJsonText(item.name, json);
      json += ':';
    }
    AppendJson(item, json);
  }
  json += keyed ? '}' : ']';
}

Value Jsonencode(Call& call) { return TextValue(JsonOf(call.arguments[0])); }

// Takes each number from the JSON text again, because ReadJson rounds.
void RestoreDigits(const Call& call, re2::StringPiece* json, Value& value) {
  static const LazyRE2 kNext = {
      R"((?:"(?:[^"\\]|\\.)*"|[^-"\d])*([-+.eE\d]+))"};
  for (Value& item : value.items) RestoreDigits(call, json, item);
  if (value.kind != Value::kNumber) return;
  std::string written;
  RE2::Consume(json, *kNext, &written);
  value.text = PlainNumber(written).value_or("");
  if (value.text.empty()) call.Refuse(Quoted(written) + " is out of range");
}

Value Jsondecode(Call& call) {
  Value value = Decoded(call, ReadJson);
  re2::StringPiece json = call.Text(0);
  RestoreDigits(call, &json, value);
  return value;
}

Value Base64encode(Call& call) {
  return TextValue(absl::Base64Escape(call.Text(0)));
}

Value Base64decode(Call& call) {
  const std::string text =
      absl::StrReplaceAll(call.Text(0), {{"\n", ""}, {"\r", ""}});
  std::string bytes;
  if (text.size() % 4 != 0 || text.find_first_of(" \t.") != text.npos ||
      !absl::Base64Unescape(text, &bytes)) {
    return call.Fail("the argument is not valid Base64");
  }
  return IsUtf8(bytes) ? TextValue(bytes)
                       : call.Fail("the result is not UTF-8");
}

Value Urlencode(Call& call) {
  std::string text;
  for (const char c : call.Text(0)) text += QueryByte(c);
  return TextValue(text);
}

// Takes one record of RFC 4180. Returns no fields for an empty line.
std::vector<std::string> TakeRecord(const Call& call, re2::StringPiece* csv) {
  static const LazyRE2 kField = {
      R"re((?:"((?:[^"]|"")*)"|([^",\n]*))(,|\n|$))re"};
  std::vector<std::string> fields;
  if (csv->starts_with("\n")) {
    csv->remove_prefix(1);
    return fields;
  }
  for (std::string end = ","; end == "," && call.Spend(kValueBytes);) {
    std::string quoted;
    std::string plain;
    if (!RE2::Consume(csv, *kField, &quoted, &plain, &end)) {
      call.Fail("misplaced quote in ", Quoted(std::string(*csv)));
    }
    fields.push_back(plain + absl::StrReplaceAll(quoted, {{"\"\"", "\""}}));
  }
  return fields;
}

Value Csvdecode(Call& call) {
  const std::string text = absl::StrReplaceAll(call.Text(0), {{"\r\n", "\n"}});
  re2::StringPiece rest = text;
  std::vector<std::string> names;
  while (names.empty() && !rest.empty() && call.source.ok()) {
    names = TakeRecord(call, &rest);
  }
  if (names.empty() ||
      std::set<std::string>(names.begin(), names.end()).size() !=
          names.size()) {
    return call.Fail("the first line must have distinct column names");
  }
  Value rows = EmptyList(Value::kUniform);
  while (!rest.empty() && call.source.ok()) {
    const std::vector<std::string> fields = TakeRecord(call, &rest);
    if (fields.empty()) continue;
    if (fields.size() != names.size()) {
      return call.Fail("row ", rows.items.size() + 1, " has ", fields.size(),
                       " fields instead of ", names.size());
    }
    rows.items.push_back({.kind = Value::kObject});
    for (size_t i = 0; i < names.size() && call.Spend(names[i].size()); ++i) {
      AddMember(rows.items.back(), names[i], TextValue(fields[i]));
    }
  }
  return rows;
}

std::string HexDigest(const Call& call, const std::string& algorithm,
                      const std::string& bytes) {
  unsigned char digest[EVP_MAX_MD_SIZE] = {};
  size_t size = 0;
  if (EVP_Q_digest(nullptr, algorithm.c_str(), nullptr, bytes.data(),
                   bytes.size(), digest, &size) != 1) {
    call.Refuse("OpenSSL does not provide " + algorithm);
  }
  return absl::BytesToHexString({reinterpret_cast<const char*>(digest), size});
}

Value Digest(Call& call) {
  return TextValue(HexDigest(call, std::string(call.name), call.Text(0)));
}

// See RFC 4122, section 4.3 and appendix C.
Value Uuidv5(Call& call) {
  std::string space = absl::AsciiStrToLower(call.Text(0));
  for (const auto& [name, digit] :
       {std::pair("dns", 0), {"url", 1}, {"oid", 2}, {"x500", 4}}) {
    if (call.Text(0) != name) continue;
    space = absl::StrCat("6ba7b81", digit, "-9dad-11d1-80b4-00c04fd430c8");
  }
  if (!IsUuid(space)) {
    return call.Fail("the namespace must be dns, url, oid, x500 or a UUID");
  }
  std::erase(space, '-');
  std::string uuid =
      HexDigest(call, "sha1", absl::HexStringToBytes(space) + call.Text(1));
  uuid.resize(32, '0');
  uuid[12] = '5';
  uuid[16] = "89ab"[absl::string_view("0123456789abcdef").find(uuid[16]) % 4];
  for (const size_t at : {20, 16, 12, 8}) uuid.insert(at, 1, '-');
  return TextValue(uuid);
}

Value Uuidv4(Call& call) {
  if (call.files != nullptr) return TextValue(call.files->RandomUuid());
  return call.Refuse(
      "only the command line generates random values; pass the value in a "
      "variable");
}

}  // namespace

absl::Span<const Function> EncodingFunctions() {
  static constexpr Function kFunctions[] = {
      {"base64decode", "s", Base64decode},
      {"base64encode", "s", Base64encode},
      {"csvdecode", "s", Csvdecode},
      {"jsondecode", "s", Jsondecode},
      {"jsonencode", "a", Jsonencode},
      {"md5", "s", Digest},
      {"sha1", "s", Digest},
      {"sha256", "s", Digest},
      {"sha512", "s", Digest},
      {"urlencode", "s", Urlencode},
      {"uuidv4", "", Uuidv4},
      {"uuidv5", "ss", Uuidv5},
  };
  return kFunctions;
}

std::string JsonOf(const Value& value) {
  std::string json;
  AppendJson(value, json);
  return json;
}

}  // namespace jaco::hcl
