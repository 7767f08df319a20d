// Implements ParseGatewayJson. Boost.JSON's parser reports each token to a
// handler that stores it directly in the message, so a large value is copied
// only once.

#include <algorithm>
#include <boost/json/basic_parser_impl.hpp>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "absl/numeric/int128.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "google/protobuf/descriptor.h"
#include "jaco/kv/proto/gateway_json.h"

namespace jaco::etcd {
namespace {

using boost::json::error_code;
using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

absl::string_view View(boost::json::string_view text) {
  return {text.data(), text.size()};
}

// Decodes padded base64 with '+' and '/', which is stricter than absl. Line
// breaks are allowed, because base64(1) writes them.
bool DecodeBase64(absl::string_view text, std::string* out) {
  constexpr absl::string_view kLineEnds = "\r\n";
  if (text.find_first_of(kLineEnds) != text.npos) {
    std::string line(text);
    std::erase_if(line,
                  [&](char c) { return absl::StrContains(kLineEnds, c); });
    return DecodeBase64(line, out);
  }
  if (text.size() % 4 != 0) return false;
  absl::string_view digits = text;
  absl::ConsumeSuffix(&digits, "=");
  absl::ConsumeSuffix(&digits, "=");
  const auto is_digit = [](char c) {
    return absl::ascii_isalnum(c) || c == '+' || c == '/';
  };
  return std::all_of(digits.begin(), digits.end(), is_digit) &&
         absl::Base64Unescape(text, out);
}

template <typename Int>
bool Fits(absl::int128 value) {
  return value >= std::numeric_limits<Int>::min() &&
         value <= std::numeric_limits<Int>::max();
}

const FieldDescriptor* FindField(const google::protobuf::Descriptor* type,
                                 absl::string_view name) {
  for (int i = 0; i < type->field_count(); ++i) {
    const FieldDescriptor* field = type->field(i);
    if (field->name() == name || field->json_name() == name) return field;
  }
  return nullptr;
}

// Receives each token from Boost's parser. Returning false stops the parser.
class Handler {
 public:
  // NOLINTBEGIN(readability-identifier-naming): Boost.JSON reads these.
  static constexpr size_t max_array_size = SIZE_MAX;
  static constexpr size_t max_object_size = SIZE_MAX;
  static constexpr size_t max_string_size = SIZE_MAX;
  static constexpr size_t max_key_size = SIZE_MAX;
  // NOLINTEND(readability-identifier-naming)

  explicit Handler(Message* root) : root_(root) {}

  const absl::Status& status() const { return status_; }

  bool on_document_begin(error_code&) { return true; }
  bool on_document_end(error_code&) { return true; }
  bool on_object_begin(error_code& error);
  bool on_object_end(size_t, error_code&);
  bool on_array_begin(error_code& error);
  bool on_array_end(size_t, error_code&);
  bool on_key_part(boost::json::string_view part, size_t, error_code&);
  bool on_key(boost::json::string_view part, size_t, error_code&);
  bool on_string_part(boost::json::string_view part, size_t, error_code&);
  bool on_string(boost::json::string_view part, size_t, error_code& error);
  bool on_number_part(boost::json::string_view, error_code&) { return true; }
  bool on_int64(int64_t value, boost::json::string_view, error_code& error) {
    return IsIgnored() || Check(StoreInteger(value), error);
  }
  bool on_uint64(uint64_t value, boost::json::string_view, error_code& error) {
    return IsIgnored() || Check(StoreInteger(value), error);
  }
  bool on_double(double, boost::json::string_view, error_code& error) {
    return IsIgnored() || Check(false, error);
  }
  bool on_bool(bool value, error_code& error) {
    return IsIgnored() || Check(StoreBool(value), error);
  }
  // Leaves the field at its default.
  bool on_null(error_code&) { return true; }
  bool on_comment_part(boost::json::string_view, error_code&) { return true; }
  bool on_comment(boost::json::string_view, error_code&) { return true; }

 private:
  // An object that is being parsed.
  struct Level {
    Message* message = nullptr;
    const FieldDescriptor* field = nullptr;  // current field; null if unknown
    bool in_array = false;                   // inside this field's array

    const Reflection& reflection() const { return *message->GetReflection(); }
  };

  // Returns true if the next value belongs to an unknown field.
  bool IsIgnored() const {
    return ignored_depth_ > 0 ||
           (!levels_.empty() && levels_.back().field == nullptr);
  }
  // Returns true if the current field accepts a value of `type` at this
  // position.
  bool Expects(FieldDescriptor::CppType type) const {
    return !levels_.empty() && levels_.back().field->cpp_type() == type &&
           levels_.back().field->is_repeated() == levels_.back().in_array;
  }
  // Reports the current field as invalid unless `stored` is true.
  bool Check(bool stored, error_code& error);
  bool StoreInteger(absl::int128 value);
  bool StoreBool(bool value);
  bool StoreText(absl::string_view text);
  bool StoreEnum(int number);
  // Sets a singular field or appends to a repeated field.
  template <typename Value>
  bool Store(void (Reflection::*set)(Message*, const FieldDescriptor*, Value)
                 const,
             void (Reflection::*add)(Message*, const FieldDescriptor*, Value)
                 const,
             Value value) {
    const Level& level = levels_.back();
    (level.reflection().*(level.in_array ? add : set))(
        level.message, level.field, std::move(value));
    return true;
  }

  Message* const root_;
  std::vector<Level> levels_;
  size_t ignored_depth_ = 0;  // nesting depth inside an unknown field
  std::string text_;          // parts of a key or a string
  absl::Status status_;
};

bool Handler::Check(bool stored, error_code& error) {
  if (stored) return true;
  error = boost::json::make_error_code(boost::json::error::exception);
  status_ = absl::InvalidArgumentError(
      levels_.empty() || levels_.back().field == nullptr
          ? "the request is not a JSON object"
          : absl::StrCat(
                "invalid value for the field ",
                levels_.back().field->full_name(),
                levels_.back().field->type() == FieldDescriptor::TYPE_BYTES
                    ? ", which must be base64"
                    : ""));
  return false;
}

bool Handler::on_object_begin(error_code& error) {
  if (levels_.empty()) {
    levels_.push_back({.message = root_});
    return true;
  }
  if (IsIgnored()) {
    ++ignored_depth_;
    return true;
  }
  if (!Expects(FieldDescriptor::CPPTYPE_MESSAGE)) return Check(false, error);
  const Level& level = levels_.back();
  Message* message =
      level.in_array
          ? level.reflection().AddMessage(level.message, level.field)
          : level.reflection().MutableMessage(level.message, level.field);
  levels_.push_back({.message = message});
  return true;
}

bool Handler::on_object_end(size_t /*size*/, error_code& /*error*/) {
  if (ignored_depth_ > 0) {
    --ignored_depth_;
  } else {
    levels_.pop_back();
  }
  return true;
}

bool Handler::on_array_begin(error_code& error) {
  if (IsIgnored()) {
    ++ignored_depth_;
    return true;
  }
  if (levels_.empty() || levels_.back().in_array ||
      !levels_.back().field->is_repeated()) {
    return Check(false, error);
  }
  levels_.back().in_array = true;
  return true;
}

bool Handler::on_array_end(size_t /*size*/, error_code& /*error*/) {
  if (ignored_depth_ > 0) {
    --ignored_depth_;
  } else {
    levels_.back().in_array = false;
  }
  return true;
}

bool Handler::on_key_part(boost::json::string_view part, size_t /*size*/,
                          error_code& /*error*/) {
  text_.append(part.data(), part.size());
  return true;
}

bool Handler::on_key(boost::json::string_view part, size_t size,
                     error_code& error) {
  on_key_part(part, size, error);
  const std::string name = std::exchange(text_, {});
  if (ignored_depth_ > 0) return true;
  Level& level = levels_.back();
  level.field = FindField(level.message->GetDescriptor(), name);
  // If a field appears twice, the last value is used.
  if (level.field != nullptr) {
    level.reflection().ClearField(level.message, level.field);
  }
  return true;
}

bool Handler::on_string_part(boost::json::string_view part, size_t /*size*/,
                             error_code& /*error*/) {
  if (!IsIgnored()) text_.append(part.data(), part.size());
  return true;
}

bool Handler::on_string(boost::json::string_view part, size_t /*size*/,
                        error_code& error) {
  if (IsIgnored()) return true;
  if (text_.empty()) return Check(StoreText(View(part)), error);
  text_.append(part.data(), part.size());
  const std::string text = std::exchange(text_, {});
  return Check(StoreText(text), error);
}

bool Handler::StoreEnum(int number) {
  return Store(&Reflection::SetEnumValue, &Reflection::AddEnumValue, number);
}

bool Handler::StoreInteger(absl::int128 value) {
  if (Expects(FieldDescriptor::CPPTYPE_INT64)) {
    return Fits<int64_t>(value) &&
           Store(&Reflection::SetInt64, &Reflection::AddInt64,
                 static_cast<int64_t>(value));
  }
  if (Expects(FieldDescriptor::CPPTYPE_UINT64)) {
    return Fits<uint64_t>(value) &&
           Store(&Reflection::SetUInt64, &Reflection::AddUInt64,
                 static_cast<uint64_t>(value));
  }
  if (Expects(FieldDescriptor::CPPTYPE_UINT32)) {
    return Fits<uint32_t>(value) &&
           Store(&Reflection::SetUInt32, &Reflection::AddUInt32,
                 static_cast<uint32_t>(value));
  }
  return Expects(FieldDescriptor::CPPTYPE_ENUM) && Fits<int32_t>(value) &&
         StoreEnum(static_cast<int>(value));
}

bool Handler::StoreBool(bool value) {
  return Expects(FieldDescriptor::CPPTYPE_BOOL) &&
         Store(&Reflection::SetBool, &Reflection::AddBool, value);
}

bool Handler::StoreText(absl::string_view text) {
  if (Expects(FieldDescriptor::CPPTYPE_STRING)) {
    std::string value;
    if (levels_.back().field->type() != FieldDescriptor::TYPE_BYTES) {
      value = std::string(text);
    } else if (!DecodeBase64(text, &value)) {
      return false;
    }
    return Store(&Reflection::SetString, &Reflection::AddString,
                 std::move(value));
  }
  if (Expects(FieldDescriptor::CPPTYPE_ENUM)) {
    const auto* value =
        levels_.back().field->enum_type()->FindValueByName(std::string(text));
    return value != nullptr && StoreEnum(value->number());
  }
  absl::int128 number = 0;
  return !text.empty() && (absl::ascii_isdigit(text[0]) || text[0] == '-') &&
         absl::SimpleAtoi(text, &number) && StoreInteger(number);
}

}  // namespace

bool IsGatewayJsonEnd(absl::string_view json) {
  return absl::StripLeadingAsciiWhitespace(json).empty();
}

absl::Status ParseGatewayJson(absl::string_view* json, Message* message) {
  if (IsGatewayJsonEnd(*json)) {
    *json = {};
    return absl::OkStatus();
  }
  boost::json::parse_options options;
  options.max_depth = kGatewayJsonDepthMax;
  boost::json::basic_parser<Handler> parser(options, message);
  error_code error;
  const size_t size =
      parser.write_some(/*more=*/false, json->data(), json->size(), error);
  if (!parser.handler().status().ok()) return parser.handler().status();
  if (error) {
    return absl::InvalidArgumentError(
        absl::StrCat("the request is not JSON: ", error.message()));
  }
  json->remove_prefix(size);
  return absl::OkStatus();
}

}  // namespace jaco::etcd
