// Shorthand constructors for the entries of the key tables.

#ifndef JACO_JOBS_FILE_KEY_MAKERS_H_
#define JACO_JOBS_FILE_KEY_MAKERS_H_

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/jobs/file/keys.h"

namespace jaco::jobs::file {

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

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_KEY_MAKERS_H_
