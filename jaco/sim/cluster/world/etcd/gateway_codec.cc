#include "jaco/sim/cluster/world/etcd/gateway_codec.h"

#include <boost/json.hpp>
#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "google/protobuf/descriptor.h"
#include "google/protobuf/util/json_util.h"
#include "jaco/base/check.h"
#include "jaco/sim/cluster/world/etcd/random_messages.h"

namespace jaco::sim::etcd_wire {
namespace {

namespace json = boost::json;
using google::protobuf::FieldDescriptor;

// Indexed by gRPC status code.
constexpr std::pair<int, const char*> kHttpStatuses[] = {
    {200, "OK"},
    {408, "Request Timeout"},
    {500, "Internal Server Error"},
    {400, "Bad Request"},
    {504, "Gateway Timeout"},
    {404, "Not Found"},
    {409, "Conflict"},
    {403, "Forbidden"},
    {429, "Too Many Requests"},
    {400, "Bad Request"},
    {409, "Conflict"},
    {400, "Bad Request"},
    {501, "Not Implemented"},
    {500, "Internal Server Error"},
    {503, "Service Unavailable"},
    {500, "Internal Server Error"},
    {401, "Unauthorized"},
};

std::string PrintJson(const google::protobuf::Message& message,
                      google::protobuf::util::JsonPrintOptions options) {
  options.preserve_proto_field_names = true;
  std::string text;
  JACO_CHECK(
      google::protobuf::util::MessageToJsonString(message, &text, options)
          .ok());
  return text;
}

json::object VaryObject(const json::object& object,
                        const google::protobuf::Descriptor* type, Prng& prng);

json::value VaryValue(const json::value& value, const FieldDescriptor* field,
                      Prng& prng) {
  if (value.is_array()) {
    json::array varied;
    for (const json::value& element : value.get_array()) {
      varied.push_back(VaryValue(element, field, prng));
    }
    return varied;
  }
  if (value.is_object()) {
    return VaryObject(value.get_object(), field->message_type(), prng);
  }
  if (!value.is_string() || prng.Chance(1, 2)) return value;
  json::string text = value.get_string();
  if (field->type() == FieldDescriptor::TYPE_INT64 ||
      field->type() == FieldDescriptor::TYPE_UINT64) {
    return json::parse(text);
  }
  // base64(1) breaks its output into lines.
  if (field->type() == FieldDescriptor::TYPE_BYTES && prng.Chance(1, 4)) {
    text.insert(prng.Between(0, text.size()), "\n");
  }
  return text;
}

json::object VaryObject(const json::object& object,
                        const google::protobuf::Descriptor* type, Prng& prng) {
  json::object varied;
  const auto count = static_cast<uint64_t>(type->field_count());
  const uint64_t first = prng.Between(0, count);
  for (uint64_t i = 0; i < count; ++i) {
    const FieldDescriptor* field =
        type->field(static_cast<int>((first + i) % count));
    const std::string& name =
        prng.Chance(1, 2) ? field->name() : field->json_name();
    if (const json::value* value = object.if_contains(field->name())) {
      varied[name] = VaryValue(*value, field, prng);
    } else if (prng.Chance(1, 10)) {
      varied[name] = nullptr;
    }
    if (!prng.Chance(1, 20)) continue;
    varied["un\tknown"] = json::parse(
        Pick(prng, {"1.5", R"("a\nb")", R"({"key":"eA==","ID":[1]})",
                    R"([[true],{"name":18446744073709551615}])"}));
  }
  return varied;
}

}  // namespace

std::string GatewayPath(const etcd::Method& method, Prng& prng) {
  const std::string& name = method.descriptor->name();
  const std::string& service = method.descriptor->service()->name();
  if (service == "Health" || name == "RangeStream") return "";
  const std::string path = absl::StrReplaceAll(
      absl::StrCat(service, "/", name), {{"Watch/", ""},
                                         {"/Lease", "/"},
                                         {"AuthEnable", "enable"},
                                         {"AuthDisable", "disable"},
                                         {"AuthStatus", "status"},
                                         {"/Member", "/member/"},
                                         {"/User", "/user/"},
                                         {"/Role", "/role/"},
                                         {"Compact", "compaction"},
                                         {"MoveLeader", "transfer-leadership"},
                                         {"Password", "pw"},
                                         {"Permission", ""},
                                         {"Role", ""}});
  const bool has_old_path = name == "LeaseRevoke" ||
                            name == "LeaseTimeToLive" || name == "LeaseLeases";
  std::string root = Pick(prng, {"/v3/", "/v3/", "/v3beta/", "/v3alpha/"});
  if (has_old_path && prng.Chance(1, 2)) root += "kv/";
  return root + absl::AsciiStrToLower(path);
}

std::string RequestJson(const google::protobuf::Message& request, Prng& prng) {
  google::protobuf::util::JsonPrintOptions options;
  options.add_whitespace = prng.Chance(1, 2);
  options.always_print_enums_as_ints = prng.Chance(1, 2);
  options.always_print_primitive_fields = prng.Chance(1, 8);
  std::string text = PrintJson(request, options);
  json::error_code too_deep;
  const json::value value = json::parse(text, too_deep);
  if (too_deep || prng.Chance(1, 4)) return text;
  return json::serialize(
      VaryObject(value.get_object(), request.GetDescriptor(), prng));
}

std::string ResponseJson(const google::protobuf::Message& response) {
  return PrintJson(response, {});
}

std::string ErrorJson(const absl::Status& error, bool is_stream) {
  json::object body;
  json::object& fields = is_stream ? body["error"].emplace_object() : body;
  const std::string text(error.message());
  fields["message"] = text;
  if (is_stream) {
    fields["grpc_code"] = error.raw_code();
    fields["http_code"] = HttpStatusOf(error.code());
    fields["http_status"] = kHttpStatuses[error.raw_code()].second;
  } else {
    fields["error"] = text;
    fields["code"] = error.raw_code();
  }
  return json::serialize(body);
}

int HttpStatusOf(absl::StatusCode code) {
  return kHttpStatuses[static_cast<int>(code)].first;
}

bool IsSameJson(const std::string& a, const std::string& b) {
  json::parse_options options;
  options.max_depth = 200;
  json::error_code error;
  const json::value value = json::parse(a, error, {}, options);
  return !error && (a == b || value == json::parse(b, error, {}, options));
}

}  // namespace jaco::sim::etcd_wire
