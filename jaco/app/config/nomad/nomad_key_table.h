// The table of all keys of Nomad's agent configuration. The translation, the
// log messages, `jacod --explain` and
// docs/manual/reference/nomad-agent-keys.md are derived from it.

#ifndef JACO_APP_CONFIG_NOMAD_NOMAD_KEY_TABLE_H_
#define JACO_APP_CONFIG_NOMAD_NOMAD_KEY_TABLE_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace jaco::cmd {

// Returns true if `values` has only false, 0 and empty strings.
bool AreOff(absl::Span<const std::string> values);

// Keys of one block that have the same treatment.
struct NomadKey {
  enum class Treatment {
    kApplied,
    kNoEffect,
    kDiffers,  // Accepted, with a warning about what happens instead.
    kRefused,
  };

  // Returns the full names, such as "client.meta.*".
  std::vector<std::string> Patterns() const;

  // In the next two fields, "*" stands for any text.
  absl::string_view block;  // Empty for the top level.
  absl::string_view names;  // Separated by spaces.
  Treatment treatment = Treatment::kApplied;
  // What jaco does, in Markdown and without a final period.
  absl::string_view note;
  // The jacod setting that takes the value as it is, if there is one.
  absl::string_view setting;
  // Returns true for a value that asks for nothing that jaco lacks. It has no
  // effect even if the key differs or is refused.
  bool (*is_neutral)(absl::Span<const std::string> values) = AreOff;
};

absl::Span<const NomadKey> NomadKeyTable();

absl::string_view TreatmentName(NomadKey::Treatment treatment);

struct FoundNomadKey {
  const NomadKey* row = nullptr;  // Null if the key is unknown.
  std::string pattern;
  std::string label;  // The text for which "*" stands.
};

// Finds the first row for a key such as "client.meta.rack". Like Nomad, it
// ignores case.
FoundNomadKey FindNomadKey(absl::string_view key);

// Returns true if the table has keys inside the block `key`.
bool IsNomadBlock(absl::string_view key);

// Returns the known key that the unknown `key` most likely means, or an empty
// string.
std::string SuggestNomadKey(absl::string_view key);

}  // namespace jaco::cmd

#endif  // JACO_APP_CONFIG_NOMAD_NOMAD_KEY_TABLE_H_
