// Builds and edits trees of values.

#ifndef JACO_COMPOSE_LOADER_VALUES_H_
#define JACO_COMPOSE_LOADER_VALUES_H_

#include <cstddef>
#include <map>
#include <string>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/compose/loader/reading.h"

namespace jaco::compose {

// Returns true if `word` is among the space-separated `words`.
bool IsOneOf(absl::string_view word, absl::string_view words);

Value MakeText(int line, absl::string_view text, absl::string_view name = "");

// These return the member `key` of a map, or null.
const Value* Find(const Value& map, absl::string_view key);
Value* Find(Value& map, absl::string_view key);
// These return the text or the items of a member, which may be missing.
std::string TextAt(const Value& map, absl::string_view key);
absl::Span<const Value> ItemsAt(const Value& map, absl::string_view key);
absl::Span<Value> ItemsAt(Value& map, absl::string_view key);
// Returns the members of a map by name.
std::map<std::string, const Value*> ByName(absl::Span<const Value> members);

// Returns the member `key`. If it is missing or null, first sets it to `text`
// and `kind`. Invalidates pointers to other members.
Value& SetDefault(Value& map, absl::string_view key, absl::string_view text,
                  Value::Kind kind = Value::kText);
// Like SetDefault, with an empty map as the default.
Value& MapAt(Value& map, absl::string_view key);
// Removes the member `key` and returns it. A missing member has the kind kNull.
Value Extract(Value& map, absl::string_view key);
// Empties `value` and changes its kind, but keeps its name, line and tag.
// Returns the previous value without name and tag.
Value Become(Value& value, Value::Kind kind);

// Returns what a copy of `value` costs in Reading::Spend.
size_t BytesOf(const Value& value);
// Returns JSON with sorted keys. Each $ in a value is doubled, so that the
// result is a compose file with the same meaning.
std::string ToJson(const Value& value);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LOADER_VALUES_H_
