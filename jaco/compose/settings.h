// Reads the settings that both forms of the translation have.

#ifndef JACO_COMPOSE_SETTINGS_H_
#define JACO_COMPOSE_SETTINGS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "jaco/base/time.h"
#include "jaco/compose/loader/document.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/job.pb.h"

namespace jaco::compose {

inline constexpr int64_t kSecond = Seconds(1).nanoseconds();

using Words = std::vector<std::string>;

inline const Value* Either(const Value* one, const Value* other) {
  return one != nullptr ? one : other;
}

Words WordsOf(const Document& document, const Value* value);
// Adds the members of a map, and warns about those without a value.
void AddPairs(const Document& document, const Value* given, Environment& pairs);
void CopyPairs(const Environment& from, jobs::Pairs* to);
void FillEnvironment(const Document& document, Keys& keys, jobs::Task& task);
// Fills in the check's command. Returns false if the test is disabled or
// invalid.
bool FillTest(const Document& document, const Value& test, jobs::Check& check);
// Returns a name such as SIGTERM.
std::string SignalOf(const Document& document, const Value* given,
                     absl::string_view otherwise);

// These return bytes, MiB and thousandths of a CPU, or 0 if the key is not set.
uint64_t SizeOf(const Document& document, const Value* value);
uint32_t MegabytesOf(const Document& document, const Value* value);
uint32_t MilliCpusOf(const Document& document, const Value* value);
// Parses octal permissions.
uint32_t FileModeOf(const Document& document, const Value* value,
                    uint32_t otherwise);

// Returns the name of a compose service in service discovery.
std::string DiscoveryName(absl::string_view service);

}  // namespace jaco::compose

#endif  // JACO_COMPOSE_SETTINGS_H_
