// The keys of a job: one table for HCL, JSON and YAML.

#ifndef JACO_JOBS_FILE_KEYS_H_
#define JACO_JOBS_FILE_KEYS_H_

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace jaco::jobs::file {

struct Key {
  enum Type {
    kAny,     // is not read
    kText,    // also from a number or a bool
    kCount,   // 0 to INT32_MAX
    kWeight,  // -100 to 100
    kTime,
    kBool,
    kTexts,
    kMap,
    kMapOfLists,  // each list is joined with commas
    kBlock,
    kBlocks,  // from here on, a key may be repeated
    kNamedBlocks,
  };
  enum Use {
    kRead,      // `values`, if there are any, are all that Nomad has
    kPartly,    // `values` are those that are supported
    kRefused,   // unless it is empty, or one of `values`
    kAbsent,    // is refused even if it is empty, which has a meaning
    kHarmless,  // gives a warning, unless it is empty or one of `values`
    kOfChild,   // is refused unless it is empty: the servers set it
    kServers,   // is skipped
  };

  // The name in HCL; one with a capital letter is not in HCL. JSON and YAML
  // take it too, in any case and with or without underscores.
  absl::string_view name;
  Type type = kAny;
  Use use = kRefused;
  // The name in JSON, where it differs by more than that.
  absl::string_view json;
  absl::string_view values;  // as "a, b"
  // The keys of a block.
  absl::Span<const Key> keys;
};

// The block "job".
const Key& JobKey();

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_KEYS_H_
