// Reads typed values from compose and overlay files.

#ifndef JACO_COMPOSE_LOADER_DOCUMENT_H_
#define JACO_COMPOSE_LOADER_DOCUMENT_H_

#include <cstdint>
#include <initializer_list>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "jaco/compose/loader/reading.h"

namespace jaco::compose {

// The rule for the names of deployments and services.
inline constexpr absl::string_view kNameRule =
    "1 to 63 letters, digits, or inner - _ . characters";
bool IsName(absl::string_view name);

// Reads typed values. For a value of the wrong type, the methods
// record a problem and return an empty or default result. A null `value` means
// that the key is not set.
class Document {
 public:
  // `reading` must outlive the object.
  explicit Document(Reading* reading) : reading_(reading) {}

  Reading& reading() const { return *reading_; }

  template <typename... Words>
  void Refuse(int line, const Words&... words) const {
    reading_->Refuse(line, absl::StrCat(words...));
  }
  template <typename... Words>
  void Warn(int line, const Words&... words) const {
    reading_->Warn(line, absl::StrCat(words...));
  }
  // Records that `value` is not what was `wanted`. `text` is shown for a
  // scalar.
  void Misfit(const Value& value, absl::string_view wanted,
              absl::string_view text) const;

  std::string Text(const Value* value) const;
  // Returns the value if it is one of `words`, and otherwise an empty string.
  std::string Choice(const Value* value,
                     std::initializer_list<absl::string_view> words) const;
  bool Flag(const Value* value, bool otherwise) const;
  uint32_t Count(const Value* value, uint32_t otherwise) const;
  int64_t Nanoseconds(const Value* value, int64_t otherwise) const;
  absl::Span<const Value> Items(const Value* value) const;

 private:
  Reading* const reading_;
  // The last value reported by `Misfit` and its line, to avoid reporting it
  // twice.
  mutable std::pair<const Value*, int> misfit_;
};

// Compose keys that jaco does not support.
struct Refused {
  absl::string_view keys;    // Separated by spaces.
  absl::string_view reason;  // May be empty.
};

// Looks up the keys of a map and remembers which were requested, so that
// RefuseRest can reject the others.
class Keys {
 public:
  // The arguments must outlive the object. `owner` is the map's name in
  // messages.
  Keys(const Document& document, const Value* map, std::string owner);

  // Returns the value for `key`, or null if the key is missing or has no value.
  const Value* operator[](absl::string_view key);
  void WarnOfUseless(std::initializer_list<const char*> keys);
  // Records a problem for each key that was not requested. Keys that begin with
  // "x-" are allowed, and so are keys in `refused` whose value is empty, 0 or
  // false.
  void RefuseRest(absl::Span<const Refused> refused = {});

 private:
  const Document& document_;
  const std::string owner_;
  absl::Span<const Value> items_;
  std::vector<std::string> known_;
};

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_LOADER_DOCUMENT_H_
