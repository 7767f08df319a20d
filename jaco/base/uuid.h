// UUIDs in their usual text form.

#ifndef JACO_BASE_UUID_H_
#define JACO_BASE_UUID_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace jaco {

// Returns the version 4 UUID that is made of these random bits.
std::string UuidOf(uint64_t high, uint64_t low);

// Returns true if `text` is a UUID in lower case.
bool IsUuid(absl::string_view text);

}  // namespace jaco

#endif  // JACO_BASE_UUID_H_
