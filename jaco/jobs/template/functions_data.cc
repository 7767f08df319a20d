// The template functions that encode, decode and hash data.

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/hcl/data_tree.h"
#include "jaco/hcl/go_text.h"
#include "jaco/hcl/tree.h"
#include "jaco/jobs/template/functions.h"
#include "jaco/jobs/template/literals.h"
#include "jaco/jobs/template/writers.h"

namespace jaco::jobs::tmpl {
namespace {

enum class DataFormat { kJson, kVaultJson, kYaml };

// As in Go, every number in JSON is a float.
Value NumberOfTree(const std::string& text, DataFormat format) {
  const std::optional<int64_t> integer = ParseInteger(text);
  if (format != DataFormat::kJson && integer.has_value())
    return Value::Integer(*integer);
  return Value::Float(ParseFloat(text).value_or(0));
}

Value ValueOfTree(Heap& heap, const hcl::Value& tree, DataFormat format) {
  if (tree.kind == hcl::Value::kNull || !heap.ok()) return {};
  if (tree.kind == hcl::Value::kText) return heap.NewText(tree.text);
  if (tree.kind == hcl::Value::kNumber) return NumberOfTree(tree.text, format);
  if (tree.kind == hcl::Value::kBool)
    return Value::Bool(hcl::YamlTruth(tree.text).value_or(false));
  if (tree.kind == hcl::Value::kList) {
    List items;
    items.reserve(tree.items.size());
    for (const hcl::Value& item : tree.items)
      items.push_back(ValueOfTree(heap, item, format));
    return heap.NewList(std::move(items));
  }
  const Value map = heap.NewMap();
  for (const hcl::Value& item : tree.items) {
    const Value name = heap.NewText(item.name);
    heap.Put(map, name.text, ValueOfTree(heap, item, format));
  }
  return map;
}

// Keeps the text, because the scalar may be a key.
void SetYamlKind(hcl::Value& scalar) {
  if (hcl::YamlTruth(scalar.text).has_value()) {
    scalar.kind = hcl::Value::kBool;
  } else if (ParseInteger(scalar.text).has_value() ||
             hcl::PlainNumber(scalar.text).has_value()) {
    scalar.kind = hcl::Value::kNumber;
  }
}

// Drops the parser's message, because it may quote a secret.
std::optional<Value> ParseData(Heap& heap, absl::string_view text,
                               DataFormat format) {
  constexpr size_t kCostPerByte = 32;
  if (!heap.Step(text.size() * kCostPerByte)) return std::nullopt;
  hcl::Source source("", text);
  const hcl::Value tree = format != DataFormat::kYaml
                              ? hcl::ReadJson(source)
                              : hcl::ReadYamlWith(source, SetYamlKind);
  if (!source.ok()) return std::nullopt;
  return ValueOfTree(heap, tree, format);
}

template <DataFormat kFormat>
Value ParsedData(Heap& heap, Args args) {
  if (args[0].text.empty()) return heap.NewMap();
  const std::optional<Value> value = ParseData(heap, args[0].text, kFormat);
  if (value.has_value()) return *value;
  return heap.Fail(
      "the string is malformed, has a duplicate key or is nested too deep");
}

template <bool kPretty, bool kEscapesHtml>
Value ToJson(Heap& heap, Args args) {
  return WriteJson(heap, args[0], {kPretty, kEscapesHtml});
}

Value ToBase64(Heap& heap, Args args) {
  return heap.NewText(absl::Base64Escape(args[0].text));
}

Value ToUrlBase64(Heap& heap, Args args) {
  std::string text = absl::WebSafeBase64Escape(args[0].text);
  while (text.size() % 4 != 0) text += '=';
  return heap.NewText(std::move(text));
}

template <bool (*kDecode)(absl::string_view, std::string*)>
Value FromBase64(Heap& heap, Args args) {
  std::string bytes;
  if (kDecode(args[0].text, &bytes)) return heap.NewText(std::move(bytes));
  return heap.Fail("the string is not valid base64");
}

// A size of 0 means that OpenSSL has failed.
Value DigestText(Heap& heap, const unsigned char* digest, size_t size) {
  if (size == 0)
    return heap.Fail("OpenSSL does not provide this hash function");
  return heap.NewText(
      absl::BytesToHexString(std::string(digest, digest + size)));
}

template <const EVP_MD* (*kAlgorithm)()>
Value HexDigest(Heap& heap, Args args) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned int size = 0;
  EVP_Digest(args[0].text.data(), args[0].Size(), digest, &size, kAlgorithm(),
             nullptr);
  return DigestText(heap, digest, size);
}

Value HexHmac(Heap& heap, Args args) {
  const std::string key(args[1].text);
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned int size = 0;
  HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()),
       reinterpret_cast<const unsigned char*>(args[0].text.data()),
       args[0].Size(), digest, &size);
  return DigestText(heap, digest, size);
}

constexpr Function kDataFunctions[] = {
    {"md5sum", "s", HexDigest<EVP_md5>},
    {"sha256Hex", "s", HexDigest<EVP_sha256>},
    {"hmacSHA256Hex", "ss", HexHmac},
    {"base64Encode", "s", ToBase64},
    {"base64Decode", "s", FromBase64<absl::Base64Unescape>},
    {"base64URLEncode", "s", ToUrlBase64},
    {"base64URLDecode", "s", FromBase64<absl::WebSafeBase64Unescape>},
    {"parseJSON", "s", ParsedData<DataFormat::kJson>},
    {"parseYAML", "s", ParsedData<DataFormat::kYaml>},
    {"toJSON", "v", ToJson<false, true>},
    {"toJSONPretty", "v", ToJson<true, true>},
    {"toUnescapedJSON", "v", ToJson<false, false>},
    {"toUnescapedJSONPretty", "v", ToJson<true, false>},
    {"toYAML", "v", [](Heap& heap, Args in) { return WriteYaml(heap, in[0]); }},
    {"toTOML", "m",
     [](Heap& heap, Args in) { return WriteToml(heap, *in[0].map); }},
    {"sprig_sha1sum", "s", HexDigest<EVP_sha1>},
    {"sprig_sha256sum", "s", HexDigest<EVP_sha256>},
    {"sprig_b64enc", "s", ToBase64},
    {"sprig_b64dec", "s", FromBase64<absl::Base64Unescape>},
    {"sprig_fromJson", "s",
     [](Heap& heap, Args in) {
       return ParseData(heap, in[0].text, DataFormat::kJson).value_or(Value());
     }},
    {"sprig_toJson", "v", ToJson<false, true>},
    {"sprig_toPrettyJson", "v", ToJson<true, true>},
    {"sprig_toRawJson", "v", ToJson<false, false>},
};

}  // namespace

Value ParseVaultJson(Heap& heap, absl::string_view text) {
  return ParsedData<DataFormat::kVaultJson>(heap, {Value::View(text)});
}

absl::Span<const Function> DataFunctions() { return kDataFunctions; }

}  // namespace jaco::jobs::tmpl
