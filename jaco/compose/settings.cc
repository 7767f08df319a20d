#include "jaco/compose/settings.h"

#include <charconv>
#include <cmath>
#include <cstdint>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "jaco/compose/loader/interpolation.h"
#include "jaco/jobs/model/facts.h"

namespace jaco::compose {
namespace {

constexpr uint64_t kMebibyte = 1 << 20;

// Returns the positive number in `text` times `unit`, rounded up. Returns 0 for
// any other text, and for a result above `max`.
uint64_t AmountOf(absl::string_view text, double unit, uint64_t max) {
  double number = 0;
  if (!absl::SimpleAtod(text, &number) || !(number > 0) ||
      number * unit > static_cast<double>(max))
    return 0;
  return static_cast<uint64_t>(std::ceil(number * unit - 1e-9));
}

}  // namespace

Words WordsOf(const Document& document, const Value* value) {
  Words words;
  for (const Value& item : document.Items(value))
    words.push_back(document.Text(&item));
  return words;
}

void AddPairs(const Document& document, const Value* given,
              Environment& pairs) {
  if (given == nullptr) return;
  for (const Value& item : given->items) {
    if (item.kind == Value::kNull) {
      document.Warn(item.line, "the variable ", Quoted(item.name),
                    " is not set, and is left out",
                    HintForUnsetVariable(document, item.name));
    } else {
      pairs[item.name] = item.text;
    }
  }
}

void CopyPairs(const Environment& from, jobs::Pairs* to) {
  for (const auto& [key, value] : from) {
    jobs::Pair& pair = *to->Add();
    pair.set_key(key);
    pair.set_value(value);
  }
}

void FillEnvironment(const Document& document, Keys& keys, jobs::Task& task) {
  Environment environment;
  AddPairs(document, keys["environment"], environment);
  CopyPairs(environment, task.mutable_env());
}

bool FillTest(const Document& document, const Value& test, jobs::Check& check) {
  const absl::Span<const Value> words = test.items;
  const std::string kind = words.empty() ? "" : words[0].text;
  if (kind == "CMD" && words.size() >= 2) {
    check.set_command(document.Text(&words[1]));
    for (const Value& word : words.subspan(2))
      check.add_args(document.Text(&word));
  } else if (kind == "CMD-SHELL" && words.size() == 2) {
    check.set_command("/bin/sh");
    check.add_args("-c");
    check.add_args(document.Text(&words[1]));
  } else {
    if (kind != "NONE") {
      document.Refuse(test.line,
                      "test takes a string, [CMD, PROGRAM, ...], [CMD-SHELL, "
                      "TEXT] or [NONE]");
    }
    return false;
  }
  return true;
}

std::string SignalOf(const Document& document, const Value* given,
                     absl::string_view otherwise) {
  if (given == nullptr) return std::string(otherwise);
  std::string signal = absl::AsciiStrToUpper(document.Text(given));
  if (!absl::StartsWith(signal, "SIG")) signal.insert(0, "SIG");
  if (!jobs::IsSignal(signal))
    document.Misfit(*given, "a signal name such as SIGTERM", given->text);
  return signal;
}

uint64_t SizeOf(const Document& document, const Value* value) {
  const std::string text = absl::AsciiStrToLower(document.Text(value));
  absl::string_view number =
      absl::StripSuffix(absl::StripSuffix(text, "ib"), "b");
  const double unit = absl::ConsumeSuffix(&number, "g")   ? 1 << 30
                      : absl::ConsumeSuffix(&number, "m") ? 1 << 20
                      : absl::ConsumeSuffix(&number, "k") ? 1 << 10
                                                          : 1;
  if (value == nullptr || number == "0") return 0;
  const uint64_t bytes = AmountOf(number, unit, INT32_MAX * kMebibyte);
  if (bytes == 0) document.Misfit(*value, "a size such as 512m or 1.5g", text);
  return bytes;
}

uint32_t MegabytesOf(const Document& document, const Value* value) {
  return static_cast<uint32_t>((SizeOf(document, value) + kMebibyte - 1) /
                               kMebibyte);
}

uint32_t MilliCpusOf(const Document& document, const Value* value) {
  const std::string text = document.Text(value);
  if (value == nullptr || hcl::PlainNumber(text) == "0") return 0;
  const auto amount = static_cast<uint32_t>(AmountOf(text, 1'000, INT32_MAX));
  if (amount == 0)
    document.Misfit(*value, "a number of CPUs such as 0.5", text);
  return amount;
}

uint32_t FileModeOf(const Document& document, const Value* value,
                    uint32_t otherwise) {
  if (value == nullptr) return otherwise;
  const absl::string_view text = value->text;
  uint16_t mode = 0;
  const auto [end, error] = std::from_chars(text.begin(), text.end(), mode, 8);
  if (error != std::errc() || end != text.end())
    document.Misfit(*value, "permissions such as 0440", text);
  return mode;
}

std::string DiscoveryName(absl::string_view service) {
  return absl::StrReplaceAll(service, {{"_", "-"}, {".", "-"}});
}

}  // namespace jaco::compose
