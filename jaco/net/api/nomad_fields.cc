#include "jaco/net/api/nomad_fields.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/go_duration.h"
#include "jaco/net/api/json_fields.h"

namespace jaco::net {

namespace json = boost::json;

const json::value* NomadFields::Find(absl::string_view name) const {
  for (const auto& member : object_) {
    if (absl::EqualsIgnoreCase(View(member.key()), name) &&
        !member.value().is_null()) {
      return &member.value();
    }
  }
  return nullptr;
}

void NomadFields::Refuse(absl::string_view name, absl::string_view kind) const {
  status_->Update(
      FieldError(name, absl::StrCat("\"", name, "\" must be ", kind)));
}

const json::object* NomadFields::Object(absl::string_view name) const {
  const json::value* value = Find(name);
  if (value == nullptr) return nullptr;
  if (!value->is_object()) Refuse(name, "an object");
  return value->if_object();
}

std::string NomadFields::String(absl::string_view name) const {
  const json::value* value = Find(name);
  if (value == nullptr) return "";
  if (value->is_string()) return std::string(View(value->get_string()));
  Refuse(name, "a string");
  return "";
}

bool NomadFields::Bool(absl::string_view name) const {
  const json::value* value = Find(name);
  if (value == nullptr) return false;
  if (!value->is_bool()) Refuse(name, "true or false");
  return value->is_bool() && value->get_bool();
}

std::vector<std::string> NomadFields::Strings(absl::string_view name) const {
  std::vector<std::string> texts;
  if (const json::value* value = Find(name)) {
    status_->Update(ReadStrings({{Json(name), *value}}, name, &texts));
  }
  return texts;
}

Duration NomadFields::Time(absl::string_view name) const {
  const json::value* value = Find(name);
  if (value == nullptr || *value == "") return Duration();
  if (value->is_int64()) return Nanoseconds(value->get_int64());
  if (value->is_string()) {
    const auto time = ParseGoDuration(View(value->get_string()));
    if (time.ok()) return Nanoseconds(absl::ToInt64Nanoseconds(*time));
  }
  Refuse(name, "a duration, such as \"15s\"");
  return Duration();
}

}  // namespace jaco::net
