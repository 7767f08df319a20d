#include "jaco/jobs/template/functions_input.h"

#include <cstddef>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "jaco/base/unicode.h"
#include "jaco/jobs/model/limits.h"
#include "jaco/jobs/template/inputs.h"
#include "jaco/jobs/template/literals.h"

namespace jaco::jobs::tmpl {
namespace {

constexpr size_t kInputNameBytesMax = 1024;
constexpr size_t kVaultQueryBytesMax = 64 << 10;

constexpr Function kInputFunctions[] = {
    {"key", "s", nullptr, Input::KIND_KEY},
    {"keyExists", "s", nullptr, Input::KIND_KEY},
    {"keyOrDefault", "sv", nullptr, Input::KIND_KEY},
    {"ls", "s", nullptr, Input::KIND_PREFIX},
    {"safeLs", "s", nullptr, Input::KIND_PREFIX},
    {"tree", "s", nullptr, Input::KIND_PREFIX},
    {"safeTree", "s", nullptr, Input::KIND_PREFIX},
    {"service", "ss?", nullptr, Input::KIND_SERVICE},
    {"nomadService", "ss*", nullptr, Input::KIND_SERVICE},
    {"services", "", nullptr, Input::KIND_SERVICES},
    {"nomadServices", "", nullptr, Input::KIND_SERVICES},
    {"nodes", "", nullptr, Input::KIND_NODES},
    {"nomadVar", "s", nullptr, Input::KIND_VARIABLE},
    {"nomadVarExists", "s", nullptr, Input::KIND_VARIABLE},
    {"nomadVarList", "s?", nullptr, Input::KIND_VARIABLES},
    {"nomadVarListSafe", "s?", nullptr, Input::KIND_VARIABLES},
    {"secret", "ss*", nullptr, Input::KIND_SECRET},
    {"pkiCert", "sss*", nullptr, Input::KIND_SECRET},
    {"secrets", "s", nullptr, Input::KIND_SECRETS},
};

// The functions that wait until their input exists or is not empty.
constexpr absl::string_view kWaitingFunctions =
    " key safeLs safeTree nomadVar nomadVarListSafe secret pkiCert ";

// Omits the arguments of a write to Vault, which may be secret.
std::string DescribeInput(const InputName& name) {
  const auto& [kind, text] = name;
  if (IsFromVault(kind))
    return "Vault secret " + text.substr(0, text.find('\0'));
  if (kind == Input::KIND_KEY) return "key " + text;
  if (kind == Input::KIND_PREFIX) return "keys under " + text;
  if (kind == Input::KIND_VARIABLE) return "variable " + text;
  if (kind == Input::KIND_VARIABLES) return "variables under " + text;
  return kind == Input::KIND_NODES ? "nodes" : text;
}

ServiceQuery ServiceQueryIn(const RenderContext& context,
                            absl::string_view text) {
  ServiceQuery query(text);
  query.any |= context.any_health_queries.contains(
      std::string(absl::StripSuffix(text, "|passing")));
  return query;
}

}  // namespace

absl::Span<const Function> InputFunctions() { return kInputFunctions; }

std::string QueryOf(Input::Kind kind, Args naming) {
  if (naming.empty()) return "";
  absl::string_view first = naming[0].text;
  if (IsPerTask(kind) || IsFromVault(kind))
    first = absl::StripSuffix(absl::StripPrefix(first, "/"), "/");
  std::string query(first);
  for (const Value& more : naming.subspan(1)) {
    query += kind == Input::KIND_SERVICE ? '|' : '\0';
    absl::StrAppend(&query, more.text);
  }
  // Checks have no warning state.
  if (kind == Input::KIND_SERVICE && query.ends_with("|passing,warning"))
    query.resize(query.rfind('|'));
  return query;
}

absl::StatusOr<InputName> InputOf(Input::Kind kind, const std::string& query) {
  const size_t bytes_max =
      IsFromVault(kind) ? kVaultQueryBytesMax : kInputNameBytesMax;
  const bool may_be_empty =
      kind == Input::KIND_VARIABLES || kind == Input::KIND_NODES;
  if ((query.empty() && !may_be_empty) || query.size() > bytes_max ||
      !IsUtf8(query)) {
    return absl::InvalidArgumentError(
        absl::StrCat("takes a name of 1 to ", bytes_max, " bytes of UTF-8"));
  }
  if (kind == Input::KIND_PREFIX && !query.ends_with('/'))
    return InputName(kind, query + '/');
  if (kind != Input::KIND_SERVICE) return InputName(kind, query);
  const absl::string_view name = ServiceQuery(query).name;
  // Consul also has names with underscores, which no job can register.
  if (IsServiceName(absl::StrReplaceAll(name, {{"_", "x"}})))
    return InputName(kind, std::string(name));
  return absl::InvalidArgumentError(
      "takes NAME or TAG.NAME, optionally followed by |any to include "
      "unhealthy instances");
}

Value InputReader::Call(const Function& function, Args args) {
  const Input::Kind kind = KindOf(function);
  for (const Value& one : args) {
    if (IsFromVault(kind) && absl::StrContains(one.text, '\0'))
      return heap_.Fail("an argument for Vault contains a null character");
  }
  const std::string query =
      kind == Input::KIND_SERVICES
          ? std::string(context_.name_space)
          : QueryOf(kind, NamingArguments(function, args));
  Value& result = results_[{function.name, query}];
  if (result.kind == Value::kNil) result = Read(function, query);
  if (!heap_.ok()) return {};
  if (function.name == "keyOrDefault" && result.text.empty()) return args[1];
  if (function.name != "nomadService" || args.size() == 1) return result;
  return ChooseInstances(heap_, *result.list, args[0].text, args[1].text);
}

// An unfetched input reads as empty, so that one rendering finds many names.
// Vault must not receive a request that was computed from such a placeholder.
Value InputReader::Read(const Function& function, const std::string& query) {
  const absl::StatusOr<InputName> name = InputOf(KindOf(function), query);
  if (!name.ok())
    return heap_.Fail(
        absl::StrCat(function.name, " ", name.status().message()));
  if (IsFromVault(name->first) && !status_.ok())
    return Miss(DescribeInput(*name));
  names_.insert(*name);
  if (names_.size() > kInputsMax) {
    status_ = absl::OkStatus();
    return heap_.Fail(
        absl::StrCat("the template reads more than ", kInputsMax, " inputs"));
  }
  const Input* input = context_.find(*name);
  if (input == nullptr) {
    status_.Update(absl::FailedPreconditionError(DescribeInput(*name)));
    input = &Input::default_instance();
  }
  if (input->too_large()) {
    return heap_.Fail(absl::StrCat(DescribeInput(*name), ": more than ",
                                   kEntriesMax, " entries or ", kInputBytesMax,
                                   " bytes"));
  }
  if (!input->refusal().empty())
    return Miss(absl::StrCat(DescribeInput(*name), ": ", input->refusal()));
  if (!input->has_value() && input->entries().empty() &&
      input->variables().empty() && IsAmong(function.name, kWaitingFunctions))
    return Miss(DescribeInput(*name));
  return Convert(function, query, *input);
}

Value InputReader::Convert(const Function& function, const std::string& query,
                           const Input& input) {
  const absl::string_view name = function.name;
  if (name == "keyExists") return Value::Bool(input.has_value());
  if (name == "nomadVarExists") return Value::Bool(!input.variables().empty());
  if (name == "pkiCert") return VaultCertificate(heap_, input);
  switch (KindOf(function)) {
    case Input::KIND_PREFIX:
      return EntryList(heap_, input, name == "tree" || name == "safeTree");
    case Input::KIND_SERVICE:
      return InstanceList(heap_, input, ServiceQueryIn(context_, query),
                          context_.name_space,
                          context_.is_confined || name == "nomadService");
    case Input::KIND_SERVICES:
      return ServiceList(heap_, input);
    case Input::KIND_NODES:
      return NodeList(heap_, input);
    case Input::KIND_VARIABLE:
      return VariableItems(heap_, input);
    case Input::KIND_VARIABLES:
      return VariableList(heap_, input);
    case Input::KIND_SECRET:
      return VaultSecret(heap_, input);
    case Input::KIND_SECRETS:
      return VaultNames(heap_, input);
    default:
      return Value::View(input.value());
  }
}

Value InputReader::Miss(const std::string& what) {
  status_.Update(absl::UnavailableError(what));
  return heap_.Fail(what);
}

}  // namespace jaco::jobs::tmpl
