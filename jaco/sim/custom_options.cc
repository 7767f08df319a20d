#include "jaco/sim/custom_options.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/prng.h"
#include "jaco/sim/option_fields.h"

namespace jaco::sim {
namespace {

absl::Status CheckCustomRange(const CustomOption& option, int64_t value) {
  if (value >= option.min && value <= option.max) return absl::OkStatus();
  return absl::InvalidArgumentError(
      absl::StrCat("option ", option.name, ": ", value, " is not in the range ",
                   option.min, " to ", option.max));
}

bool IsCustomOptionName(absl::string_view name) {
  return !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
    return c == '_' || absl::ascii_isalnum(static_cast<unsigned char>(c));
  });
}

}  // namespace

void CustomOption::Set(SwarmOptions& options, int64_t value) const {
  if (value == default_value) {
    options.custom.erase(name);
  } else {
    options.custom[name] = value;
  }
}

const CustomOption* FindCustomOption(absl::Span<const CustomOption> declared,
                                     absl::string_view name) {
  for (const CustomOption& option : declared) {
    if (option.name == name) return &option;
  }
  return nullptr;
}

absl::Status CheckCustomDeclarations(absl::Span<const CustomOption> declared) {
  for (const CustomOption& option : declared) {
    if (!IsCustomOptionName(option.name)) {
      return absl::InvalidArgumentError(
          "an option's name must consist of letters, digits and underscores");
    }
    if (FindOptionField(option.name) != nullptr ||
        FaultKindOf(option.name).has_value() ||
        FindCustomOption(declared, option.name) != &option) {
      return absl::InvalidArgumentError(absl::StrCat(
          "option ", option.name, ": another option or a fault has this name"));
    }
    absl::Status status = CheckCustomRange(option, option.default_value);
    for (const int64_t choice : option.choices) {
      status.Update(CheckCustomRange(option, choice));
    }
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status CheckCustomValues(absl::Span<const CustomOption> declared,
                               const SwarmOptions& options) {
  for (const auto& [name, value] : options.custom) {
    const CustomOption* option = FindCustomOption(declared, name);
    if (option == nullptr) {
      return absl::InvalidArgumentError(
          absl::StrCat("the simulated server has no option \"", name, "\""));
    }
    const absl::Status status = CheckCustomRange(*option, value);
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

void DrawCustomValues(uint64_t seed, absl::Span<const CustomOption> declared,
                      SwarmOptions& options) {
  for (const CustomOption& option : declared) {
    if (option.choices.empty()) continue;
    uint64_t key = Mix64(seed);
    for (const char c : option.name) key = Mix64(key ^ static_cast<uint8_t>(c));
    option.Set(options, option.choices[Prng(key).Below(option.choices.size())]);
  }
}

}  // namespace jaco::sim
