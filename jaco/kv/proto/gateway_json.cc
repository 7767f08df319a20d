#include "jaco/kv/proto/gateway_json.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "google/protobuf/descriptor.h"
#include "jaco/base/check.h"

namespace jaco::etcd {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;

bool NeedsEscape(char c) {
  return static_cast<unsigned char>(c) < 0x20 || c == '"' || c == '\\';
}

void AppendText(absl::string_view text, std::string* out) {
  out->push_back('"');
  while (!text.empty()) {
    const auto* end = std::find_if(text.begin(), text.end(), NeedsEscape);
    out->append(text.begin(), end);
    text.remove_prefix(static_cast<size_t>(end - text.begin()));
    if (text.empty()) break;
    if (text.front() == '"' || text.front() == '\\') {
      *out += {'\\', text.front()};
    } else {
      absl::StrAppendFormat(out, "\\u%04x", text.front());
    }
    text.remove_prefix(1);
  }
  out->push_back('"');
}

// Encodes in chunks, to avoid another copy of a large value.
void AppendBase64(absl::string_view bytes, std::string* out) {
  constexpr size_t kPieceBytes = 3 << 12;  // a multiple of 3 needs no padding
  out->push_back('"');
  std::string piece;
  while (!bytes.empty()) {
    absl::Base64Escape(bytes.substr(0, kPieceBytes), &piece);
    out->append(piece);
    bytes.remove_prefix(std::min(bytes.size(), kPieceBytes));
  }
  out->push_back('"');
}

void AppendEnum(const FieldDescriptor* field, int number, std::string* out) {
  const auto* value = field->enum_type()->FindValueByNumber(number);
  if (value == nullptr) {
    absl::StrAppend(out, number);
  } else {
    AppendText(value->name(), out);
  }
}

// A singular field or one element of a repeated field. Hides that protobuf
// reflection reads the two with different functions.
class FieldValue {
 public:
  // `index` is -1 when the field is singular.
  FieldValue(const Message& message, const FieldDescriptor* field, int index)
      : message_(message), field_(field), index_(index) {}

  void AppendTo(std::string* out) const;

 private:
  const Reflection& reflection() const { return *message_.GetReflection(); }

  // Returns the value, using the singular or the repeated getter as
  // appropriate.
  template <typename Value>
  Value Get(Value (Reflection::*get)(const Message&, const FieldDescriptor*)
                const,
            Value (Reflection::*get_repeated)(const Message&,
                                              const FieldDescriptor*, int)
                const) const {
    return index_ < 0 ? (reflection().*get)(message_, field_)
                      : (reflection().*get_repeated)(message_, field_, index_);
  }
  const std::string& GetString(std::string* scratch) const;
  const Message& GetMessage() const;

  const Message& message_;
  const FieldDescriptor* const field_;
  const int index_;
};

const std::string& FieldValue::GetString(std::string* scratch) const {
  return index_ < 0 ? reflection().GetStringReference(message_, field_, scratch)
                    : reflection().GetRepeatedStringReference(message_, field_,
                                                              index_, scratch);
}

const Message& FieldValue::GetMessage() const {
  return index_ < 0 ? reflection().GetMessage(message_, field_)
                    : reflection().GetRepeatedMessage(message_, field_, index_);
}

void FieldValue::AppendTo(std::string* out) const {
  std::string scratch;
  switch (field_->type()) {
    case FieldDescriptor::TYPE_INT64:
      absl::StrAppend(out, "\"",
                      Get(&Reflection::GetInt64, &Reflection::GetRepeatedInt64),
                      "\"");
      break;
    case FieldDescriptor::TYPE_UINT64:
      absl::StrAppend(
          out, "\"",
          Get(&Reflection::GetUInt64, &Reflection::GetRepeatedUInt64), "\"");
      break;
    case FieldDescriptor::TYPE_UINT32:
      absl::StrAppend(
          out, Get(&Reflection::GetUInt32, &Reflection::GetRepeatedUInt32));
      break;
    case FieldDescriptor::TYPE_BOOL:
      *out += Get(&Reflection::GetBool, &Reflection::GetRepeatedBool) ? "true"
                                                                      : "false";
      break;
    case FieldDescriptor::TYPE_ENUM:
      AppendEnum(
          field_,
          Get(&Reflection::GetEnumValue, &Reflection::GetRepeatedEnumValue),
          out);
      break;
    case FieldDescriptor::TYPE_BYTES:
      AppendBase64(GetString(&scratch), out);
      break;
    case FieldDescriptor::TYPE_STRING:
      AppendText(GetString(&scratch), out);
      break;
    case FieldDescriptor::TYPE_MESSAGE:
      AppendGatewayJson(GetMessage(), out);
      break;
    default:
      JACO_CHECK_MSG(false, field_->full_name(), " is of an unknown type");
  }
}

void AppendArray(const Message& message, const FieldDescriptor* field,
                 std::string* out) {
  const int size = message.GetReflection()->FieldSize(message, field);
  out->push_back('[');
  for (int i = 0; i < size; ++i) {
    if (i > 0) out->push_back(',');
    FieldValue(message, field, i).AppendTo(out);
  }
  out->push_back(']');
}

struct HttpStatus {
  int number;
  absl::string_view text;
};

HttpStatus HttpStatusOf(absl::StatusCode code) {
  switch (code) {
    case absl::StatusCode::kOk:
      return {200, "OK"};
    case absl::StatusCode::kInvalidArgument:
    case absl::StatusCode::kOutOfRange:
    // The gateway of etcd 3.4 returns 412 here.
    case absl::StatusCode::kFailedPrecondition:
      return {400, "Bad Request"};
    case absl::StatusCode::kUnauthenticated:
      return {401, "Unauthorized"};
    case absl::StatusCode::kPermissionDenied:
      return {403, "Forbidden"};
    case absl::StatusCode::kNotFound:
      return {404, "Not Found"};
    case absl::StatusCode::kCancelled:
      return {408, "Request Timeout"};
    case absl::StatusCode::kAlreadyExists:
    case absl::StatusCode::kAborted:
      return {409, "Conflict"};
    case absl::StatusCode::kResourceExhausted:
      return {429, "Too Many Requests"};
    case absl::StatusCode::kUnimplemented:
      return {501, "Not Implemented"};
    case absl::StatusCode::kUnavailable:
      return {503, "Service Unavailable"};
    case absl::StatusCode::kDeadlineExceeded:
      return {504, "Gateway Timeout"};
    default:
      return {500, "Internal Server Error"};
  }
}

}  // namespace

void AppendGatewayJson(const Message& message, std::string* out) {
  const google::protobuf::Descriptor* type = message.GetDescriptor();
  const Reflection* reflection = message.GetReflection();
  char before = '{';
  for (int i = 0; i < type->field_count(); ++i) {
    const FieldDescriptor* field = type->field(i);
    const bool is_set = field->is_repeated()
                            ? reflection->FieldSize(message, field) > 0
                            : reflection->HasField(message, field);
    if (!is_set) continue;
    absl::StrAppend(out, absl::string_view(&before, 1), "\"", field->name(),
                    "\":");
    before = ',';
    if (field->is_repeated()) {
      AppendArray(message, field, out);
    } else {
      FieldValue(message, field, -1).AppendTo(out);
    }
  }
  if (before == '{') out->push_back('{');
  out->push_back('}');
}

std::string GatewayStreamMessage(const Message& message) {
  std::string out = "{\"result\":";
  AppendGatewayJson(message, &out);
  out += "}\n";
  return out;
}

std::string GatewayError(const absl::Status& status) {
  JACO_CHECK(!status.ok());
  std::string text;
  AppendText(status.message(), &text);
  return absl::StrCat("{\"error\":", text, ",\"message\":", text,
                      ",\"code\":", status.raw_code(), "}");
}

std::string GatewayStreamError(const absl::Status& status) {
  JACO_CHECK(!status.ok());
  const HttpStatus http = HttpStatusOf(status.code());
  std::string text;
  AppendText(status.message(), &text);
  return absl::StrCat("{\"error\":{\"grpc_code\":", status.raw_code(),
                      ",\"http_code\":", http.number, ",\"message\":", text,
                      ",\"http_status\":\"", http.text, "\"}}\n");
}

int GatewayHttpStatus(absl::StatusCode code) {
  return HttpStatusOf(code).number;
}

}  // namespace jaco::etcd
