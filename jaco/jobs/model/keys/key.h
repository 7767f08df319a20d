// The rows of the tables that list the keys of a job file.

#ifndef JACO_JOBS_MODEL_KEYS_KEY_H_
#define JACO_JOBS_MODEL_KEYS_KEY_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace jaco::jobs {

struct OptionRules {
  // See the checks of `ValidationContext`. A map can only have kNoNull.
  enum Text { kAnyText, kNoNull, kName, kWord };

  // The limits of a number. 0 is always valid, because it means "not set".
  uint64_t min = 0;
  uint64_t max = UINT64_MAX;
  Text text = kAnyText;
  bool has_variables = false;  // If true, the agent replaces ${NAME}.
};

struct Key {
  enum Type {
    kAny,          // The value is not read.
    kText,         // Numbers and bools are accepted too.
    kCount,        // From 0 to INT32_MAX.
    kCountOrNone,  // Also -1.
    kBytes,        // A number, or a text such as "64m".
    kWeight,       // From -100 to 100.
    kTime,
    kBool,
    kTexts,
    kTextOrTexts,
    kFreeForm,  // Any keys and blocks, stored as JSON.
    kMap,
    kMapOfLists,  // Each list is joined with commas.
    kBlock,
    kBlocks,         // Keys of this type and the next ones may be repeated.
    kBlocksOrTexts,  // A text becomes the label of an empty block.
    kNamedBlocks,
  };
  enum Use {
    kRead,  // Supported. `values`, if set, lists all values that Nomad allows.
    kPartly,    // Only the values in `values` are supported.
    kRefused,   // Rejected unless it is empty or in `values`.
    kHarmless,  // Causes a warning unless it is empty or in `values`.
    // Rejected unless it is empty. The servers set it for child jobs.
    kOfChild,
    kServers,  // Ignored, because the servers maintain it.
  };

  // The name in HCL. Names that start with a capital letter do not exist in
  // HCL. JSON and YAML accept this name too, ignoring case and underscores.
  absl::string_view name;
  Type type = kAny;
  Use use = kRefused;
  // The name in JSON, if it differs in more than case and underscores.
  absl::string_view json;
  // A comma-separated list, such as "a, b". Its meaning depends on `use`.
  absl::string_view values;
  // For a block, the keys that it may contain.
  absl::Span<const Key> keys;
  // For an option, the number of its field in `Container`. Otherwise 0.
  int field = 0;
  OptionRules rules = {};
};

using Word = absl::string_view;

constexpr Key Plain(Word name, Key::Type type, Word json = "") {
  return {name, type, Key::kRead, json};
}
constexpr Key Choice(Word name, Word values, Key::Use use = Key::kRead) {
  return {name, Key::kText, use, "", values};
}
constexpr Key Nested(Word name, Key::Type type, absl::Span<const Key> keys,
                     Word json = "") {
  return {name, type, Key::kRead, json, "", keys};
}
constexpr Key NotYet(Word name, Word json = "") {
  return {name, Key::kAny, Key::kRefused, json};
}
constexpr Key Only(Word name, Key::Type type, Word values, Word json = "") {
  return {name, type, Key::kRefused, json, values};
}
constexpr Key Harmless(Word name, Key::Type type, Word usual, Word json = "") {
  return {name, type, Key::kHarmless, json, usual};
}
constexpr Key Servers(Word name) { return {name, Key::kAny, Key::kServers}; }
constexpr Key OfChild(Word name) { return {name, Key::kAny, Key::kOfChild}; }

// An option is a key of a container whose value is stored unchanged in `field`.
constexpr Key Option(Word name, Key::Type type, int field,
                     OptionRules rules = {}) {
  return {name, type, Key::kRead, "", "", {}, field, rules};
}
// Makes an option whose `field` is true if the value is "host".
constexpr Key HostMode(Word name, int field, Key::Use use) {
  return {name, Key::kText, use, "", "private, host", {}, field};
}

}  // namespace jaco::jobs

#endif  // JACO_JOBS_MODEL_KEYS_KEY_H_
