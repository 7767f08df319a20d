// The values of a template, and the heap that owns them during one rendering.

#ifndef JACO_JOBS_TEMPLATE_VALUE_H_
#define JACO_JOBS_TEMPLATE_VALUE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace jaco::jobs::tmpl {

struct Value;
using List = std::vector<Value>;
using Map = std::map<absl::string_view, Value>;
using Args = absl::Span<const Value>;

// A value refers to data that outlives the rendering or belongs to its `Heap`.
// Copies share the data, and a map may contain itself.
struct Value {
  // A record stands for a Go struct. Unlike a map, it cannot be changed, and
  // reading a field that it lacks is an error.
  enum Kind { kNil, kBool, kInteger, kFloat, kText, kList, kMap, kRecord };

  static Value Bool(bool truth) {
    return {.kind = kBool, .integer = truth ? 1 : 0};
  }
  static Value Integer(int64_t number) {
    return {.kind = kInteger, .integer = number};
  }
  static Value Unsigned(uint64_t number) {
    return Integer(static_cast<int64_t>(number));
  }
  static Value Float(double number) { return {.kind = kFloat, .real = number}; }
  // Returns a string without copying `text`.
  static Value View(absl::string_view text) {
    return {.kind = kText, .text = text};
  }

  bool IsScalar() const { return kind != kNil && kind <= kText; }
  bool IsNumber() const { return kind == kInteger || kind == kFloat; }
  bool IsTrue() const { return integer != 0 || real != 0 || Size() > 0; }
  // Returns the number of bytes, items or fields.
  size_t Size() const;
  // Returns a field of a map or record, or `otherwise` if there is none.
  Value FieldOr(absl::string_view name, const Value& otherwise) const;
  // Returns an item of a map, or the zero value of its items.
  Value ItemOrZero(absl::string_view name) const;

  // The members that do not belong to the kind are zero or empty.
  Kind kind = kNil;
  int64_t integer = 0;
  double real = 0;
  absl::string_view text = {};
  const List* list = nullptr;
  Map* map = nullptr;
  // Fields of a value of any kind that are never printed, counted or compared.
  // Most stand for Go methods without arguments. The field without a name is
  // what a map yields for a key that it lacks.
  const Map* methods = nullptr;
};

// Owns the data of one rendering, and enforces its limits. After the first
// error, results are incomplete and callers stop as soon as they can.
class Heap {
 public:
  // Time and memory are both counted in bytes. A step costs about as much as a
  // `Value` occupies.
  static constexpr size_t kStepBytes = 64;
  static constexpr size_t kCostMax = 128 << 20;
  static constexpr int kValueDepthMax = 100;

  Value NewText(std::string text);
  Value NewList(List items);
  Value NewMap(Map fields = {}, Value::Kind kind = Value::kMap);
  // Sets a field of `map`, and returns `map`.
  Value Put(const Value& map, absl::string_view name, const Value& value);
  // Returns the map of the `scratch` functions.
  Value Scratch() { return {.kind = Value::kMap, .map = &scratch_}; }

  // These record an error if a limit is exceeded, and return ok().
  bool Spend(size_t bytes);
  bool Step(size_t bytes = 0) { return Spend(kStepBytes + bytes); }
  bool SpendOnSearch(absl::string_view text, absl::string_view part);
  bool AllowsText(size_t bytes);
  // Spends a step on a nested value, when `written` bytes have been produced.
  bool Enter(int depth, size_t written = 0);

  // Records an error unless there is one, and returns nil. The message must not
  // contain a value, because values may be secret.
  Value Fail(absl::string_view message);
  bool ok() const { return error_.empty(); }
  const std::string& error() const { return error_; }

 private:
  std::vector<std::unique_ptr<std::string>> texts_;
  std::vector<std::unique_ptr<List>> lists_;
  std::vector<std::unique_ptr<Map>> maps_;
  Map scratch_;
  size_t cost_ = 0;
  std::string error_;
};

// Returns the fields of a record as a list, and any other value unchanged.
Value RecordAsList(Heap& heap, const Value& value);

// Returns true if the values have the same kind and contents.
bool AreEqual(Heap& heap, const Value& a, const Value& b, int depth = 0);

}  // namespace jaco::jobs::tmpl

#endif  // JACO_JOBS_TEMPLATE_VALUE_H_
