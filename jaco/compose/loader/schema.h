// The keys of the Compose specification, with their types and merge rules.

#ifndef JACO_COMPOSE_LOADER_SCHEMA_H_
#define JACO_COMPOSE_LOADER_SCHEMA_H_

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/compose/loader/scope.h"

namespace jaco::compose {

struct Type;

struct Field {
  absl::string_view keys;  // Separated by spaces.
  const Type* type;
};

struct Type {
  // The user chooses the keys of a kMap, whereas a kRecord has fixed keys.
  enum Kind { kText, kFlag, kInteger, kList, kMap, kRecord };
  enum Merging {
    // Maps and records merge by key. In a list, an item replaces the earlier
    // item with the same `identity`. Scalars are replaced.
    kCombine,
    kAppend,    // A list keeps its duplicates.
    kReplace,   // The later value wins, even if it is null.
    kByDriver,  // Like kCombine, unless the records name different drivers.
  };

  // Returns the type of an item or member, or null for an unknown key.
  const Type* Of(absl::string_view key) const;

  Kind kind = kText;
  const Type* item = nullptr;      // For kList and kMap.
  absl::Span<const Field> fields;  // For kRecord.
  // The key of a record that a scalar in its place stands for.
  absl::string_view short_key;
  // Rewrites other short syntax, before the value is checked.
  void (*expand)(const Scope&, Value&) = nullptr;
  Merging merging = kCombine;
  // The remaining fields are lists of words, separated by spaces.
  absl::string_view choices;   // The valid texts. Empty allows any.
  absl::string_view required;  // The keys that a record needs.
  // The keys that identify a record in a list. A record that has none of them
  // is identified by its `source`, or else by its whole value.
  absl::string_view identity;
};

const Type& ProjectType();
const Type& ServiceType();

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LOADER_SCHEMA_H_
