#include "jaco/cmd/sim/system/history/client_line.h"

#include <algorithm>
#include <iterator>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace jaco::sim {
namespace {

constexpr absl::string_view kClientLineTypes[] = {
    "ready", "invoke", "ok", "fail", "info", "always", "sometimes"};
constexpr size_t kClientWordBytesMax = 200;
constexpr int64_t kLeaseMillisecondsMax = int64_t{1} << 40;

// Reads the fields of a line, and keeps the first error.
class ClientFields {
 public:
  explicit ClientFields(const boost::json::object& object) : object_(object) {}

  const absl::Status& status() const { return status_; }
  void Require(bool condition, absl::string_view name,
               absl::string_view wanted) {
    if (condition) return;
    status_.Update(absl::InvalidArgumentError(
        absl::StrCat("\"", name, "\" must be ", wanted)));
  }

  const boost::json::value& operator[](const char* name) const {
    static const auto& null = *new boost::json::value;
    const boost::json::value* found = object_.if_contains(name);
    return found == nullptr ? null : *found;
  }

  std::string Word(const char* name, bool required) {
    const boost::json::string* text = (*this)[name].if_string();
    if (text == nullptr && !required && (*this)[name].is_null()) return "";
    const bool valid = text != nullptr && !text->empty() &&
                       text->size() <= kClientWordBytesMax &&
                       std::ranges::none_of(*text, absl::ascii_iscntrl);
    Require(valid, name,
            "a string of 1 to 200 bytes without control characters");
    return valid ? std::string(text->data(), text->size()) : "";
  }

  std::optional<int64_t> Count(const char* name, int64_t max) {
    if ((*this)[name].is_null()) return std::nullopt;
    const int64_t* number = (*this)[name].if_int64();
    const bool valid = number != nullptr && *number >= 0 && *number <= max;
    Require(valid, name, absl::StrCat("an integer from 0 to ", max));
    return valid ? *number : 0;
  }

 private:
  const boost::json::object& object_;
  absl::Status status_;
};

void ReadOperationFields(ClientFields& fields, ClientLine& line) {
  line.process = fields.Count("process", INT32_MAX).value_or(0);
  line.f = fields.Word("f", line.type == ClientLine::Type::kInvoke);
  line.key = fields["key"];
  fields.Require(line.key.is_primitive(), "key", "a string or a number");
  line.value = fields["value"];
  line.node = fields.Word("node", /*required=*/false);
  if (!fields["error"].is_null()) line.error = ShortJson(fields["error"]);
  if (const auto lease = fields.Count("lease_ms", kLeaseMillisecondsMax)) {
    line.lease = Milliseconds(*lease);
  }
}

}  // namespace

absl::string_view TypeName(ClientLine::Type type) {
  return kClientLineTypes[static_cast<size_t>(type)];
}

absl::StatusOr<ClientLine> ParseClientLine(absl::string_view text) {
  boost::json::error_code error;
  const boost::json::value json = boost::json::parse(
      boost::json::string_view(text.data(), text.size()), error);
  if (error || !json.is_object()) {
    return absl::InvalidArgumentError("it is not one JSON object in UTF-8");
  }
  ClientFields fields(json.get_object());
  const auto* const type = std::ranges::find(
      kClientLineTypes, fields.Word("type", /*required=*/false));
  if (type == std::end(kClientLineTypes)) {
    return absl::InvalidArgumentError(absl::StrCat(
        "\"type\" must be one of ", absl::StrJoin(kClientLineTypes, ", ")));
  }
  ClientLine line;
  line.type = static_cast<ClientLine::Type>(type - kClientLineTypes);
  if (line.IsAssertion()) {
    line.name = fields.Word("name", /*required=*/true);
    fields.Require(fields["condition"].is_bool(), "condition", "true or false");
    line.condition = fields["condition"] == true;
    line.value = fields["details"];
  } else {
    ReadOperationFields(fields, line);
  }
  if (!fields.status().ok()) return fields.status();
  return line;
}

std::string ShortJson(const boost::json::value& value) {
  constexpr size_t kBytesMax = 100;
  std::string text = boost::json::serialize(value);
  if (text.size() <= kBytesMax) return text;
  size_t size = kBytesMax;
  while ((text[size] & 0xc0) == 0x80) --size;  // Keeps a UTF-8 character whole.
  return text.substr(0, size) + "...";
}

}  // namespace jaco::sim
