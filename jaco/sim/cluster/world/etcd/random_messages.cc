#include "jaco/sim/cluster/world/etcd/random_messages.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>

#include "jaco/base/check.h"
#include "jaco/kv/proto/methods.h"

namespace jaco::sim::etcd_wire {
namespace {

using google::protobuf::FieldDescriptor;
using google::protobuf::Message;

std::string RandomText(Prng& prng) {
  std::string text = "t";
  for (uint64_t left = prng.Below(5); left > 0; --left) {
    text += Pick(prng, {"a b", "\"", "\\", "\n", "\x01", "\x1f", "\x7f", "%41",
                        "%", "<&/", "\xc3\xa9", "\xf0\x9f\x94\x91", "}"});
  }
  return text;
}

std::string RandomBytes(Prng& prng) {
  size_t size = prng.Below(7);
  if (prng.Chance(1, 8)) size += 300;
  if (prng.Chance(1, 150)) size += Pick<size_t>(prng, {12'285, 16'375, 70'000});
  std::string bytes(std::min<size_t>(size, 61), '\0');
  for (char& byte : bytes) byte = static_cast<char>(prng.Next());
  while (bytes.size() < size) bytes += bytes;
  bytes.resize(size);
  return bytes;
}

void Fill(Message& message, int depth, Prng& prng);

// Sets a singular field, or appends to a repeated one.
void AddValue(Message& message, const FieldDescriptor* field, int depth,
              Prng& prng) {
  using google::protobuf::Reflection;
  const Reflection& reflection = *message.GetReflection();
  const auto store = [&](auto set, auto add, auto value) {
    (reflection.*(field->is_repeated() ? add : set))(&message, field,
                                                     std::move(value));
  };
  const auto number =
      Pick<int64_t>(prng, {0, 1, -1, 1234, int64_t{1} << 31,
                           (int64_t{1} << 53) + 1, INT64_MAX, INT64_MIN});
  switch (field->cpp_type()) {
    case FieldDescriptor::CPPTYPE_INT64:
      return store(&Reflection::SetInt64, &Reflection::AddInt64, number);
    case FieldDescriptor::CPPTYPE_UINT64:
      return store(&Reflection::SetUInt64, &Reflection::AddUInt64,
                   static_cast<uint64_t>(number));
    case FieldDescriptor::CPPTYPE_UINT32:
      return store(&Reflection::SetUInt32, &Reflection::AddUInt32,
                   static_cast<uint32_t>(number));
    case FieldDescriptor::CPPTYPE_BOOL:
      return store(&Reflection::SetBool, &Reflection::AddBool, number != 0);
    case FieldDescriptor::CPPTYPE_ENUM:
      // The last number has no name.
      return store(
          &Reflection::SetEnumValue, &Reflection::AddEnumValue,
          static_cast<int>(prng.Between(0, field->enum_type()->value_count())));
    case FieldDescriptor::CPPTYPE_STRING:
      return store(&Reflection::SetString, &Reflection::AddString,
                   field->type() == FieldDescriptor::TYPE_BYTES
                       ? RandomBytes(prng)
                       : RandomText(prng));
    case FieldDescriptor::CPPTYPE_MESSAGE:
      return Fill(field->is_repeated()
                      ? *reflection.AddMessage(&message, field)
                      : *reflection.MutableMessage(&message, field),
                  depth + 1, prng);
    default:
      JACO_CHECK_MSG(false, field->full_name(), " is of an unknown type");
  }
}

void Fill(Message& message, int depth, Prng& prng) {
  constexpr int kDepthMax = 4;
  const google::protobuf::Descriptor* type = message.GetDescriptor();
  for (int i = 0; i < type->field_count() && depth <= kDepthMax; ++i) {
    const FieldDescriptor* field = type->field(i);
    for (uint64_t left = prng.Below(field->is_repeated() ? 3 : 2); left > 0;
         --left) {
      AddValue(message, field, depth, prng);
    }
  }
}

}  // namespace

std::unique_ptr<Message> RandomMessage(const google::protobuf::Descriptor* type,
                                       Prng& prng) {
  std::unique_ptr<Message> message = etcd::NewMessage(type);
  Fill(*message, 0, prng);
  return message;
}

absl::Status RandomError(Prng& prng) {
  const auto code = static_cast<absl::StatusCode>(prng.Between(1, 16));
  std::string text = prng.Chance(1, 10) ? "" : RandomText(prng);
  if (prng.Chance(1, 30)) text.append(9000, Pick(prng, {'x', '%'}));
  return {code, text};
}

}  // namespace jaco::sim::etcd_wire
