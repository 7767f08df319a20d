#include "jaco/jobs/model/template.h"

#include <algorithm>
#include <cstddef>
#include <optional>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/model/template/env_value.h"
#include "jaco/jobs/model/template/program.h"
#include "jaco/jobs/model/template/render.h"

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

std::set<std::string> HealthWatchedBy(absl::string_view text) {
  auto program = tmpl::Compile(text);
  if (!program.ok()) return {};
  return std::move(program->health_watched);
}

std::string ValidateTemplate(absl::string_view text) {
  return std::string(tmpl::Compile(text).status().message());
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

InputNames InputsOf(const Task& task) {
  InputNames names;
  for (const Template& one : task.templates()) {
    if (auto program = tmpl::Compile(one.text()); program.ok()) {
      names.merge(program->inputs);
    }
  }
  for (const std::string& name : ServicesInVariables(task)) {
    names.emplace(Input::KIND_SERVICE, ServiceQuery(name).name);
  }
  return names;
}

InputNames InputsOf(const Group& group) {
  InputNames names;
  for (const Task& task : group.tasks()) names.merge(InputsOf(task));
  return names;
}

absl::StatusOr<std::string> Render(absl::string_view text, const Inputs& inputs,
                                   const Variables& variables) {
  const auto program = tmpl::Compile(text);
  if (!program.ok()) return program.status();
  // Jobs from before feature level 8 may use the outermost dot as a string.
  const bool is_basic = tmpl::Compile(text, tmpl::Dialect::kBasic).ok();
  return tmpl::Execute(*program,
                       is_basic ? tmpl::Value::View("") : tmpl::Value(), inputs,
                       variables);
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
