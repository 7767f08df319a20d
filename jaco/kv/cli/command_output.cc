#include "jaco/kv/cli/command_output.h"

#include <algorithm>
#include <boost/json.hpp>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "jaco/cli/cli_output.h"
#include "jaco/cli/command_text.h"
#include "jaco/cli/io/interruption.h"
#include "jaco/kv/proto/gateway_json.h"

namespace jaco::cmd {
namespace {

namespace json = boost::json;

constexpr size_t kKeyColumnsMax = 40;

// Adds the hexadecimal form next to each decimal lease ID in etcd's JSON,
// because the CLI accepts lease IDs in hexadecimal.
void AddLeaseNames(json::value* value) {
  if (json::array* const array = value->if_array()) {
    for (json::value& element : *array) AddLeaseNames(&element);
  }
  json::object* const object = value->if_object();
  if (object == nullptr) return;
  for (auto& entry : *object) AddLeaseNames(&entry.value());
  for (const char* const field : {"ID", "lease"}) {
    const json::value* const number = object->if_contains(field);
    int64_t id = 0;
    if (number == nullptr || !number->is_string() ||
        !absl::SimpleAtoi(std::string(number->get_string().c_str()), &id)) {
      continue;
    }
    (*object)[absl::StrCat("hex_", field)] = ShowLease(id);
  }
}

std::string JsonOf(const google::protobuf::Message& message) {
  std::string text;
  etcd::AppendGatewayJson(message, &text);
  if (!absl::StrContains(text, "\"ID\":") &&
      !absl::StrContains(text, "\"lease\":")) {
    return text;
  }
  json::value value = json::parse(text);
  AddLeaseNames(&value);
  return json::serialize(value);
}

}  // namespace

std::string ShowLease(int64_t lease) { return absl::StrFormat("%x", lease); }

std::string KeyTable(const KeyValues& kvs) {
  size_t columns = 3;
  bool has_lease = false;
  for (const mvccpb::KeyValue& kv : kvs) {
    columns = std::max(
        columns, std::min(kKeyColumnsMax, ColumnsOf(ShowBytes(kv.key()))));
    has_lease = has_lease || kv.lease() != 0;
  }
  const auto line = [&](const std::string& key, const std::string& revision,
                        const std::string& lease, const std::string& value) {
    return absl::StrCat(PadTo(columns, key), "  ", PadTo(9, revision), "  ",
                        has_lease ? PadTo(16, lease) + "  " : "", value, "\n");
  };
  std::string table = line("KEY", "REVISION", "LEASE", "VALUE");
  for (const mvccpb::KeyValue& kv : kvs) {
    table += line(ShowBytes(kv.key()), absl::StrCat(kv.mod_revision()),
                  kv.lease() == 0 ? "-" : ShowLease(kv.lease()),
                  ShowBytes(kv.value()));
  }
  return table;
}

int PrintMessage(CliSession& session,
                 const google::protobuf::Message& message) {
  return session.PrintBody(JsonOf(message));
}

bool PrintElement(CliSession& session,
                  const google::protobuf::Message& message) {
  const std::string text = JsonOf(message);
  return WriteWhole(*session.world().out,
                    session.output() == "json"
                        ? absl::StrCat(EscapeControls(text), "\n")
                        : FormatYaml(absl::StrCat("[", text, "]")));
}

}  // namespace jaco::cmd
