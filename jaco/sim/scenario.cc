#include "jaco/sim/scenario.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "google/protobuf/io/tokenizer.h"
#include "google/protobuf/text_format.h"
#include "jaco/base/check.h"
#include "jaco/sim/env/event.h"
#include "jaco/sim/option_fields.h"
#include "jaco/sim/scenario.pb.h"

namespace jaco::sim {
namespace {

using google::protobuf::FieldDescriptor;

// About 35 years, small enough that adding two times cannot overflow.
constexpr int64_t kMicrosMax = int64_t{1} << 50;
constexpr uint32_t kClientsMax = 1000;

const FieldDescriptor& FieldOf(const OptionField& field) {
  const auto* found =
      file::Options::descriptor()->FindFieldByName(std::string(field.name));
  JACO_CHECK_MSG(found != nullptr, field.name, " is not in scenario.proto");
  return *found;
}

int64_t MicrosOf(Instant at) { return (at - Instant()).microseconds(); }

absl::Status Invalid(absl::string_view place, absl::string_view what) {
  return absl::InvalidArgumentError(absl::StrCat(place, ": ", what));
}

std::string UnknownFault(absl::string_view kind) {
  return absl::StrCat("unknown fault \"", kind,
                      "\"; valid faults: ", FaultKindNames());
}

// ---- Writing.

file::Options ToFile(const SwarmOptions& options) {
  file::Options result;
  const SwarmOptions first;
  for (const OptionField& field : OptionFields()) {
    const int64_t value = field.get(options);
    if (value == field.get(first)) continue;
    const FieldDescriptor& place = FieldOf(field);
    if (place.cpp_type() == FieldDescriptor::CPPTYPE_BOOL) {
      result.GetReflection()->SetBool(&result, &place, value != 0);
    } else {
      result.GetReflection()->SetInt64(&result, &place, value);
    }
  }
  for (int i = 0; i < kFaultKinds; ++i) {
    const FaultOptions& faults = options.faults[static_cast<size_t>(i)];
    if (faults.interval == Duration()) continue;
    file::FaultRate& rate = *result.add_rate();
    rate.set_kind(std::string(FaultKindName(static_cast<FaultKind>(i))));
    rate.set_every_us(faults.interval.microseconds());
    rate.set_length_us(faults.length.microseconds());
  }
  return result;
}

file::Fault ToFile(const Fault& fault) {
  file::Fault result;
  result.set_at_us(MicrosOf(fault.at));
  result.set_kind(std::string(FaultKindName(fault.kind)));
  result.set_node(fault.node);
  result.set_peer(fault.peer);
  result.set_length_us(fault.length.microseconds());
  result.set_draw(fault.draw);
  return result;
}

file::Operation ToFile(const Operation& operation) {
  file::Operation result;
  result.set_at_us(MicrosOf(operation.at));
  result.set_what(operation.what);
  result.set_client(operation.client);
  result.set_draw(operation.draw);
  return result;
}

// ---- Parsing.

bool IsTime(int64_t micros) { return micros >= 0 && micros <= kMicrosMax; }

absl::StatusOr<SwarmOptions> FromFile(const file::Options& options) {
  SwarmOptions result;
  for (const OptionField& field : OptionFields()) {
    const FieldDescriptor& place = FieldOf(field);
    const auto& reflection = *options.GetReflection();
    if (!reflection.HasField(options, &place)) continue;
    const bool is_bool = place.cpp_type() == FieldDescriptor::CPPTYPE_BOOL;
    const int64_t value =
        is_bool ? static_cast<int64_t>(reflection.GetBool(options, &place))
                : reflection.GetInt64(options, &place);
    if (value < field.min || value > field.max) {
      return Invalid(absl::StrCat("options: ", field.name),
                     absl::StrCat(value, " is not in the range ", field.min,
                                  " to ", field.max));
    }
    field.set(result, value);
  }
  for (const file::FaultRate& rate : options.rate()) {
    const auto kind = FaultKindOf(rate.kind());
    if (!kind.has_value()) {
      return Invalid("options: rate", UnknownFault(rate.kind()));
    }
    if (!IsTime(rate.every_us()) || !IsTime(rate.length_us())) {
      return Invalid(absl::StrCat("options: rate ", rate.kind()),
                     "a time is negative or too long");
    }
    result.FaultsOf(*kind) = {Microseconds(rate.every_us()),
                              Microseconds(rate.length_us())};
  }
  const absl::Status checked = CheckOptions(result);
  if (!checked.ok()) return Invalid("options", checked.message());
  return result;
}

absl::StatusOr<Fault> FromFile(const file::Fault& fault, int nodes) {
  const auto kind = FaultKindOf(fault.kind());
  if (!kind.has_value()) {
    return absl::InvalidArgumentError(UnknownFault(fault.kind()));
  }
  if (!IsTime(fault.at_us()) || !IsTime(fault.length_us())) {
    return absl::InvalidArgumentError("a time is negative or too long");
  }
  const auto last = static_cast<uint32_t>(nodes);
  if (fault.node() > last || fault.peer() > last) {
    return absl::InvalidArgumentError(
        absl::StrCat("there are only ", nodes, " nodes"));
  }
  return Fault{.at = Instant() + Microseconds(fault.at_us()),
               .kind = *kind,
               .node = static_cast<NodeNumber>(fault.node()),
               .peer = static_cast<NodeNumber>(std::max(fault.peer(), 1u)),
               .length = Microseconds(fault.length_us()),
               .draw = fault.draw()};
}

absl::StatusOr<Operation> FromFile(const file::Operation& operation) {
  if (operation.what().empty()) {
    return absl::InvalidArgumentError("the field \"what\" is missing");
  }
  if (!IsTime(operation.at_us())) {
    return absl::InvalidArgumentError("at_us is negative or too large");
  }
  if (operation.client() >= kClientsMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("the client number must not exceed ", kClientsMax - 1));
  }
  return Operation{.at = Instant() + Microseconds(operation.at_us()),
                   .what = operation.what(),
                   .client = operation.client(),
                   .draw = operation.draw()};
}

// Keeps the first error of the text parser, with its line and column.
class FirstError final : public google::protobuf::io::ErrorCollector {
 public:
  void AddError(int line, int column, const std::string& message) override {
    if (!text_.empty()) return;
    text_ =
        absl::StrCat("line ", line + 1, ", column ", column + 1, ": ", message);
  }
  const std::string& text() const { return text_; }

 private:
  std::string text_;
};

template <typename Item>
void SortByTime(std::vector<Item>& items) {
  std::stable_sort(items.begin(), items.end(),
                   [](const Item& a, const Item& b) { return a.at < b.at; });
}

}  // namespace

std::string ScenarioText(const Scenario& scenario) {
  file::Scenario head;
  head.set_seed(scenario.seed);
  head.set_violates(scenario.violates);
  head.set_exec(scenario.exec);
  head.set_system(scenario.system);
  for (const std::string& check : scenario.options.ignored_checks) {
    head.add_ignore(check);
  }
  // The text format sorts the keys of a map.
  head.mutable_custom()->insert(scenario.options.custom.begin(),
                                scenario.options.custom.end());
  *head.mutable_options() = ToFile(scenario.options);
  google::protobuf::TextFormat::Printer printer;
  std::string text;
  JACO_CHECK(printer.PrintToString(head, &text));
  // Print each fault and operation on one line, because people edit them.
  printer.SetSingleLineMode(true);
  const auto add = [&](absl::string_view name, const auto& item) {
    std::string line;
    JACO_CHECK(printer.PrintToString(ToFile(item), &line));
    absl::StrAppend(&text, name, " { ", line, "}\n");
  };
  for (const Fault& fault : scenario.faults) add("fault", fault);
  for (const Operation& item : scenario.operations) add("operation", item);
  return text;
}

absl::StatusOr<Scenario> ParseScenario(absl::string_view text) {
  absl::ConsumePrefix(&text, "\xef\xbb\xbf");  // Byte order mark.
  if (absl::StrContains(text, '\0')) {
    return absl::InvalidArgumentError(
        "it is UTF-16 or binary; save it as UTF-8");
  }
  if (text.size() > kScenarioBytesMax) {
    return absl::InvalidArgumentError("it is larger than 64 MiB");
  }
  file::Scenario read;
  FirstError error;
  google::protobuf::TextFormat::Parser parser;
  parser.RecordErrorsTo(&error);
  // Normalize line endings so that a comment ends at any kind of line break.
  if (!parser.ParseFromString(
          absl::StrReplaceAll(text, {{"\r\n", "\n"}, {"\r", "\n"}}), &read)) {
    return absl::InvalidArgumentError(error.text());
  }
  if (static_cast<size_t>(read.fault_size()) +
          static_cast<size_t>(read.operation_size()) >
      kScenarioEventsMax) {
    return absl::InvalidArgumentError(absl::StrCat(
        "it has more than ", kScenarioEventsMax, " faults and operations"));
  }
  Scenario scenario;
  scenario.seed = read.seed();
  scenario.violates = read.violates();
  auto options = FromFile(read.options());
  if (!options.ok()) return options.status();
  scenario.options = *std::move(options);
  for (const auto& option : read.custom()) {
    scenario.options.custom[option.first] = option.second;
  }
  scenario.exec = read.exec();
  scenario.system = read.system();
  scenario.options.ignored_checks = {read.ignore().begin(),
                                     read.ignore().end()};
  const int nodes = scenario.options.servers + scenario.options.spares;
  for (const file::Fault& item : read.fault()) {
    auto fault = FromFile(item, nodes);
    if (!fault.ok()) {
      return Invalid(absl::StrCat("fault at ", item.at_us(), " us"),
                     fault.status().message());
    }
    scenario.faults.push_back(*fault);
  }
  for (const file::Operation& item : read.operation()) {
    auto operation = FromFile(item);
    if (!operation.ok()) {
      return Invalid(absl::StrCat("operation at ", item.at_us(), " us"),
                     operation.status().message());
    }
    scenario.operations.push_back(*std::move(operation));
  }
  if (!read.has_seed()) {
    return absl::InvalidArgumentError("it has no seed");
  }
  SortByTime(scenario.faults);
  SortByTime(scenario.operations);
  return scenario;
}

}  // namespace jaco::sim
