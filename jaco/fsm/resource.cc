#include "jaco/fsm/resource.h"

#include <algorithm>
#include <limits>

#include "absl/strings/str_cat.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/io/coded_stream.h"
#include "google/protobuf/unknown_field_set.h"
#include "google/protobuf/wire_format_lite.h"
#include "jaco/base/check.h"

namespace jaco::fsm {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;
using google::protobuf::Reflection;
using google::protobuf::UnknownField;
using google::protobuf::UnknownFieldSet;

bool Parse(absl::string_view bytes, Message* message) {
  return bytes.size() <= std::numeric_limits<int>::max() &&
         message->ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
}

bool HasKnownContent(const Message& message);

bool IsKnownField(const Message& message, const FieldDescriptor* field) {
  const Reflection& reflection = *message.GetReflection();
  if (field->cpp_type() == FieldDescriptor::CPPTYPE_ENUM) {
    JACO_CHECK(!field->is_repeated());
    const int value = reflection.GetEnumValue(message, field);
    return field->enum_type()->FindValueByNumber(value) != nullptr;
  }
  if (field->cpp_type() != FieldDescriptor::CPPTYPE_MESSAGE) return true;
  if (!field->is_repeated()) {
    return HasKnownContent(reflection.GetMessage(message, field));
  }
  for (int i = 0; i < reflection.FieldSize(message, field); ++i) {
    const Message& one = reflection.GetRepeatedMessage(message, field, i);
    if (!HasKnownContent(one)) return false;
  }
  return true;
}

// Returns true if all fields and enum values of `message` are known, at any
// depth.
bool HasKnownContent(const Message& message) {
  const Reflection& reflection = *message.GetReflection();
  if (!reflection.GetUnknownFields(message).empty()) return false;
  std::vector<const FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  return std::all_of(fields.begin(), fields.end(),
                     [&message](const FieldDescriptor* field) {
                       return IsKnownField(message, field);
                     });
}

// Returns true if `bytes`, which parse as `type`, certainly have only known
// content. This is several times faster than HasKnownContent, which decides all
// other cases.
bool IsPlainlyKnown(absl::string_view bytes,
                    const google::protobuf::Descriptor& type) {
  using Wire = google::protobuf::internal::WireFormatLite;
  google::protobuf::io::CodedInputStream input(
      reinterpret_cast<const uint8_t*>(bytes.data()),
      static_cast<int>(bytes.size()));
  while (static_cast<size_t>(input.CurrentPosition()) < bytes.size()) {
    const uint32_t tag = input.ReadTag();
    const FieldDescriptor* field =
        type.FindFieldByNumber(Wire::GetTagFieldNumber(tag));
    if (field == nullptr) return false;
    const auto kind = static_cast<Wire::FieldType>(field->type());
    if (Wire::GetTagWireType(tag) != Wire::WireTypeForFieldType(kind))
      return false;
    int number = 0;
    bool is_known = false;
    if (kind == Wire::TYPE_MESSAGE) {
      is_known = input.ReadVarintSizeAsInt(&number) &&
                 IsPlainlyKnown(bytes.substr(input.CurrentPosition(), number),
                                *field->message_type()) &&
                 input.Skip(number);
    } else if (kind == Wire::TYPE_ENUM) {
      is_known = input.ReadVarintSizeAsInt(&number) &&
                 field->enum_type()->FindValueByNumber(number) != nullptr;
    } else if (kind == Wire::TYPE_STRING) {
      is_known = input.ReadVarintSizeAsInt(&number) && input.Skip(number);
    } else {
      is_known = Wire::SkipField(&input, tag);
    }
    if (!is_known) return false;
  }
  return true;
}

// `message` must have been parsed from `bytes`.
bool IsKnownCommand(absl::string_view bytes, const Message& message) {
  return IsPlainlyKnown(bytes, *message.GetDescriptor()) ||
         HasKnownContent(message);
}

// Returns the payload that is not declared in command.proto, or null if there
// is none.
const UnknownField* ForeignPayload(const Command& command) {
  const UnknownFieldSet& fields =
      command.GetReflection()->GetUnknownFields(command);
  const bool is_one =
      fields.field_count() == 1 &&
      fields.field(0).type() == UnknownField::TYPE_LENGTH_DELIMITED;
  return is_one ? &fields.field(0) : nullptr;
}

}  // namespace

void CommandContext::Audit(AuditType type, absl::string_view key,
                           absl::string_view value) const {
  AuditEvent& event = audit->BlankEvent();
  event.set_index(index.value());
  event.set_type(type);
  event.set_time_unix_ms(time_unix_ms);
  event.set_identity(identity.data(), identity.size());
  AuditDetail* detail = event.add_details();
  detail->set_key(key.data(), key.size());
  detail->set_value(value.data(), value.size());
  audit->Append(event);
}

Command CommandWith(Command command, int number, const Message& payload) {
  JACO_CHECK(command.payload_case() == Command::PAYLOAD_NOT_SET);
  command.GetReflection()->MutableUnknownFields(&command)->AddLengthDelimited(
      number, payload.SerializeAsString());
  return command;
}

void Commands::Add(int number, const Message* prototype, Apply<Message> apply) {
  const bool added =
      handlers_.emplace(number, Handler{prototype, std::move(apply)}).second;
  JACO_CHECK_MSG(added, "two commands have number ", number);
}

absl::Status Commands::Read(absl::string_view bytes, Command* command,
                            std::unique_ptr<Message>* foreign_payload) const {
  std::unique_ptr<Message>& payload = *foreign_payload;
  payload = nullptr;
  const auto newer = [] {
    return absl::FailedPreconditionError(
        "a payload, field or value of a newer version");
  };
  if (!Parse(bytes, command)) {
    return absl::FailedPreconditionError("does not parse");
  }
  if (command->payload_case() != Command::PAYLOAD_NOT_SET) {
    return IsKnownCommand(bytes, *command) ? absl::OkStatus() : newer();
  }
  const UnknownField* foreign = ForeignPayload(*command);
  if (foreign == nullptr) return newer();
  const auto handler = handlers_.find(foreign->number());
  if (handler == handlers_.end()) return newer();
  payload.reset(handler->second.prototype->New());
  if (!Parse(foreign->length_delimited(), payload.get())) {
    return absl::FailedPreconditionError("does not parse");
  }
  return IsKnownCommand(foreign->length_delimited(), *payload)
             ? absl::OkStatus()
             : newer();
}

absl::StatusOr<std::string> Commands::Run(
    const CommandContext& context, const Command& command,
    const Message* foreign_payload) const {
  if (foreign_payload == nullptr) {
    const auto handler = handlers_.find(command.payload_case());
    JACO_CHECK_MSG(handler != handlers_.end(), "command ",
                   command.payload_case());
    const FieldDescriptor* field =
        command.GetDescriptor()->FindFieldByNumber(command.payload_case());
    return handler->second.apply(
        context, command.GetReflection()->GetMessage(command, field));
  }
  const UnknownField* foreign = ForeignPayload(command);
  JACO_CHECK(foreign != nullptr);
  return handlers_.at(foreign->number()).apply(context, *foreign_payload);
}

}  // namespace jaco::fsm
