#include "jaco/jobs/template/template.h"

#include <algorithm>
#include <cstddef>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/job_key.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/template/env_value.h"
#include "jaco/jobs/template/program.h"
#include "jaco/jobs/template/render.h"

namespace jaco::jobs {
namespace {

void AddServicesIn(absl::string_view text, std::set<std::string>& names) {
  constexpr absl::string_view kOpening = "${service.";
  for (size_t open = text.find(kOpening); open != text.npos;
       open = text.find(kOpening)) {
    text.remove_prefix(open + kOpening.size());
    const size_t close = text.substr(0, kNameBytesMax).find('}');
    if (close != text.npos) names.emplace(text.substr(0, close));
  }
}

void AddAccessOf(const Task& task, InputAccess& access) {
  for (const Template& one : task.templates()) {
    if (!one.source().empty()) {
      access.key_prefixes.emplace();
      access.any_service = access.lists_services = access.reads_nodes = true;
    } else if (const auto program = tmpl::Compile(one, one.text());
               program.ok()) {
      access.Add(program->access);
    }
  }
  for (const std::string& name : ServicesInVariables(task))
    access.names.emplace(Input::KIND_SERVICE, ServiceQuery(name).name);
}

bool NamesKeys(const InputName& name) {
  return name.first == Input::KIND_KEY || name.first == Input::KIND_PREFIX;
}

}  // namespace

bool IsServiceName(absl::string_view name) {
  constexpr size_t kLabelBytesMax = 63;
  return !name.empty() && name.size() <= kLabelBytesMax && name[0] != '-' &&
         name.back() != '-' &&
         std::all_of(name.begin(), name.end(), [](char c) {
           return c == '-' ||
                  absl::ascii_isalnum(static_cast<unsigned char>(c));
         });
}

ServiceQuery::ServiceQuery(absl::string_view text) {
  any = absl::ConsumeSuffix(&text, "|any");
  if (!any) absl::ConsumeSuffix(&text, "|passing");
  const size_t dot = text.rfind('.');
  name = text.substr(dot + 1);
  if (dot != text.npos) tag = text.substr(0, dot);
}

bool ServiceQuery::Takes(const Instance& instance) const {
  return (any || instance.healthy()) &&
         (tag.empty() ||
          std::count(instance.tags().begin(), instance.tags().end(), tag) > 0);
}

std::vector<const Instance*> NearestInstances(const Input& service,
                                              absl::string_view name_space) {
  std::vector<const Instance*> found;
  for (const absl::string_view wanted : {name_space, kDefaultNamespace, {}}) {
    for (const Instance& one : service.instances()) {
      if (wanted.empty() || NamespaceOf(one.job_id()) == wanted)
        found.push_back(&one);
    }
    if (!found.empty()) break;
  }
  return found;
}

std::set<std::string> HealthWatchedBy(const Template& one) {
  auto program = tmpl::Compile(one, one.text());
  if (!program.ok()) return {};
  for (const std::string& query : one.any_health_queries()) {
    program->health_watched.erase(query);
  }
  return std::move(program->health_watched);
}

std::string ValidateTemplate(const Template& one) {
  return std::string(tmpl::Compile(one, one.text()).status().message());
}

std::string PathInTask(absl::string_view destination) {
  absl::string_view directory;
  if (absl::ConsumePrefix(&destination, "${NOMAD_TASK_DIR}/")) {
    directory = "local/";
  } else if (absl::ConsumePrefix(&destination, "${NOMAD_SECRETS_DIR}/")) {
    directory = "secrets/";
  }
  if (absl::StrContains(destination, "${")) return "";
  return absl::StrCat(directory, absl::StripPrefix(destination, "./"));
}

std::set<std::string> ServicesInVariables(const Task& task) {
  std::set<std::string> names;
  for (const Pair& pair : task.env()) AddServicesIn(pair.value(), names);
  for (const std::string& arg : task.args()) AddServicesIn(arg, names);
  return names;
}

void InputAccess::Add(const InputAccess& other) {
  names.insert(other.names.begin(), other.names.end());
  key_prefixes.insert(other.key_prefixes.begin(), other.key_prefixes.end());
  any_service |= other.any_service;
  lists_services |= other.lists_services;
  reads_nodes |= other.reads_nodes;
}

bool InputAccess::Allows(const InputName& name) const {
  if (names.contains(name)) return true;
  if (name.first == Input::KIND_SERVICE) return any_service;
  if (name.first == Input::KIND_SERVICES) return lists_services;
  if (name.first == Input::KIND_NODES) return reads_nodes;
  const bool well_formed = name.first == Input::KIND_PREFIX
                               ? name.second.ends_with('/')
                               : !name.second.empty();
  return NamesKeys(name) && well_formed &&
         std::any_of(key_prefixes.begin(), key_prefixes.end(),
                     [&name](const std::string& prefix) {
                       return name.second.starts_with(prefix);
                     });
}

bool InputAccess::ReadsKeys() const {
  return !key_prefixes.empty() ||
         std::any_of(names.begin(), names.end(), NamesKeys);
}

InputAccess AccessOf(const Group& group) {
  InputAccess access;
  for (const Task& task : group.tasks()) AddAccessOf(task, access);
  return access;
}

bool MayReadService(const Template& one) {
  Task task;
  *task.add_templates() = one;
  InputAccess access;
  AddAccessOf(task, access);
  return access.any_service ||
         std::ranges::any_of(access.names, [](const InputName& name) {
           return name.first == Input::KIND_SERVICE;
         });
}

InputNames InputsOf(const Task& task) {
  InputAccess access;
  AddAccessOf(task, access);
  return std::move(access.names);
}

InputNames InputsOf(const Group& group) { return AccessOf(group).names; }

absl::StatusOr<std::string> Render(const Template& one, absl::string_view text,
                                   const RenderContext& context) {
  const auto program = tmpl::Compile(one, text);
  if (!program.ok()) return program.status();
  // Jobs from before feature level 8 may use the outermost dot as a string.
  const bool is_basic = tmpl::Compile(text, tmpl::Dialect::kBasic).ok();
  RenderContext own = context;
  own.is_confined = one.confined();
  own.any_health_queries.insert(one.any_health_queries().begin(),
                                one.any_health_queries().end());
  return tmpl::Execute(*program,
                       is_basic ? tmpl::Value::View("") : tmpl::Value(),
                       one.error_on_missing_key(), own);
}

absl::StatusOr<Variables::Values> ReadEnvironment(absl::string_view text) {
  Variables::Values values;
  int number = 0;
  for (absl::string_view line :
       absl::StrSplit(absl::StripPrefix(text, "\xef\xbb\xbf"), '\n')) {
    ++number;
    line = absl::StripPrefix(absl::StripAsciiWhitespace(line), "export ");
    if (line.empty() || line[0] == '#') continue;
    const size_t sign = line.find('=');
    const absl::string_view name =
        absl::StripAsciiWhitespace(line.substr(0, sign));
    const std::optional<std::string> value =
        tmpl::ParseEnvValue(absl::StripAsciiWhitespace(line.substr(sign + 1)));
    if (sign == line.npos || name.empty() || HasControl(name) ||
        !value.has_value() || absl::StrContains(*value, '\0')) {
      return absl::InvalidArgumentError(absl::StrCat(
          "line ", number, " of the rendered template is not NAME=VALUE"));
    }
    values[std::string(name)] = *value;
  }
  return values;
}

}  // namespace jaco::jobs
