// Construction, conversion and comparison of HCL values.

#ifndef JACO_HCL_EVAL_VALUES_H_
#define JACO_HCL_EVAL_VALUES_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/hcl/tree.h"

namespace jaco::hcl {

Value TextValue(absl::string_view text);
Value BoolValue(bool truth);
Value NumberValue(std::string plain);
Value CountValue(size_t count);
Value EmptyList(Value::Typing typing = Value::kMixed);
void AddMember(Value& object, absl::string_view name, Value member);

// Converts `value` to `kind` if HCL does so implicitly. Otherwise, returns
// false and leaves `value` unchanged.
bool Coerce(Value::Kind kind, Value& value);
// Like Coerce, but records an error and returns null if it fails.
Value As(Source& source, Value::Kind kind, Value value);
bool IsTrue(Source& source, Value value);

// Converts the values to one type. Returns false if they have none in common.
bool Unify(const std::vector<Value*>& values);
bool UnifyItems(Value& collection);

// Sorts all objects in `value` by key, keeping the last member of each name,
// and sorts all sets and removes their duplicates.
void Normalize(Value& value);
// Orders normalized values. Returns a negative number, 0 or a positive number.
int Compare(const Value& a, const Value& b);
bool Precedes(const Value& a, const Value& b);

// Returns the item of a list or object, or null after recording an error.
const Value* ItemOf(Source& source, const Value& whole, const Value& key);

}  // namespace jaco::hcl

#endif  // JACO_HCL_EVAL_VALUES_H_
