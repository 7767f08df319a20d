#include "jaco/variables/variable_json.h"

#include <boost/json.hpp>
#include <cstdint>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/go_duration.h"
#include "jaco/net/api/json_fields.h"
#include "jaco/net/api/nomad_calls.h"
#include "jaco/net/api/nomad_fields.h"

namespace jaco::net {
namespace {

using Verb = server::VariableRequest::Verb;

constexpr Duration kLockDefault = Seconds(15);
constexpr Duration kTtlMin = Seconds(10);
constexpr Duration kLockMax = Seconds(int64_t{24} * 3600);

// Refuses the paths under "nomad/" that Nomad reserves, which keeps them
// available for later use here.
absl::Status CheckReserved(const std::string& path) {
  const std::vector<absl::string_view> parts = absl::StrSplit(path, '/');
  if (parts[0] != "nomad" ||
      (parts.size() > 1 && (parts[1] == "jobs" || parts[1] == "sentinel")) ||
      (parts.size() == 3 && parts[1] == "job-templates")) {
    return absl::OkStatus();
  }
  return FieldError("Path",
                    "only paths at \"nomad/jobs\", \"nomad/job-templates\" or "
                    "\"nomad/sentinel\" and below are valid under the "
                    "top-level \"nomad\" directory");
}

absl::Status ReadItems(const boost::json::object& object,
                       server::VariableRequest* request) {
  for (const auto& item : object) {
    if (!item.value().is_string()) {
      return FieldError(
          "Items", absl::StrCat("the item ", QuotedForMessage(View(item.key())),
                                " must be a string"));
    }
    if (!request->items) request->items.emplace();
    request->items->emplace(View(item.key()), View(item.value().get_string()));
  }
  return absl::OkStatus();
}

absl::Status CheckVerb(server::VariableRequest* request) {
  switch (request->verb) {
    case Verb::kPut:
      if (request->items) return CheckReserved(request->path);
      return FieldError("Items", "variable missing required Items object");
    case Verb::kAcquire:
      if (request->ttl == Duration()) request->ttl = kLockDefault;
      if (request->delay == Duration()) request->delay = kLockDefault;
      if (request->ttl >= kTtlMin && request->ttl <= kLockMax)
        return CheckReserved(request->path);
      return FieldError("Lock", "TTL must be between 10s and 24h");
    case Verb::kRelease:
      if (request->items)
        return FieldError("Items",
                          "lock release operation doesn't take variable items");
      [[fallthrough]];
    case Verb::kRenew:
      if (request->lock_id.empty())
        return FieldError("Lock", "missing lock information");
      [[fallthrough]];
    case Verb::kRemove:
      request->items.reset();
  }
  return absl::OkStatus();
}

int64_t Nanos(int64_t unix_ms) {
  return absl::ToUnixNanos(absl::FromUnixMillis(unix_ms));
}

}  // namespace

absl::Status DecodeVariableRequest(absl::string_view body,
                                   server::VariableRequest* request) {
  const auto object = ParseObject(absl::StartsWith(body, "null") ? "" : body);
  if (!object.ok()) return object.status();
  absl::Status status;
  const NomadFields fields(*object, &status);
  const std::string name_space = fields.String("Namespace");
  status.Update(CheckNamespace(name_space));
  if (status.ok() && !name_space.empty() && name_space != "*" &&
      request->name_space == "default")
    request->name_space = name_space;
  if (const auto* items = fields.Object("Items"))
    status.Update(ReadItems(*items, request));
  if (const auto* lock = fields.Object("Lock")) {
    const NomadFields of_lock(*lock, &status);
    request->lock_id = of_lock.String("ID");
    if (request->lock_id.size() > 64)
      status.Update(FieldError("Lock", "invalid lock ID"));
    request->ttl = of_lock.Time("TTL");
    request->delay = of_lock.Time("LockDelay");
  }
  return status.ok() ? CheckVerb(request) : status;
}

// Builds the JSON by concatenation, because lists can be long and neither a
// path nor an id needs escaping.
std::string EncodeVariable(const fsm::Variable& variable,
                           const fsm::VariableLock* lock,
                           const server::Items* items) {
  const fsm::VariableName full_name(variable.path());
  std::string text = absl::StrCat(
      R"({"Namespace":")", full_name.name_space, R"(","Path":")",
      full_name.path, R"(","CreateIndex":)", variable.create_index(),
      R"(,"CreateTime":)", Nanos(variable.create_unix_ms()),
      R"(,"ModifyIndex":)", variable.modify_index(), R"(,"ModifyTime":)",
      Nanos(variable.modify_unix_ms()));
  if (lock != nullptr) {
    absl::StrAppend(&text, R"(,"Lock":{"ID":")", lock->id(), R"(","TTL":")",
                    GoDuration(absl::Nanoseconds(lock->ttl_ns())),
                    R"(","LockDelay":")",
                    GoDuration(absl::Nanoseconds(lock->delay_ns())), "\"}");
  }
  if (items != nullptr) {
    boost::json::object object;
    for (const auto& [name, value] : *items) object[name] = value;
    absl::StrAppend(&text, R"(,"Items":)", boost::json::serialize(object));
  }
  return text + "}";
}

std::string EncodeVariableKey(const fsm::VariableKey& key, bool is_newest) {
  return boost::json::serialize(
      boost::json::object{{"KeyID", key.id()},
                          {"Algorithm", "xchacha20-poly1305"},
                          {"CreateTime", Nanos(key.create_unix_ms())},
                          {"CreateIndex", key.create_index()},
                          {"ModifyIndex", key.create_index()},
                          {"State", is_newest ? "active" : "rekeying"},
                          {"PublishTime", 0}});
}

}  // namespace jaco::net
