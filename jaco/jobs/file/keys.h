// The table of all keys that a job may have, shared by HCL, JSON and YAML.

#ifndef JACO_JOBS_FILE_KEYS_H_
#define JACO_JOBS_FILE_KEYS_H_

#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace jaco::jobs::file {

struct Key {
  enum Type {
    kAny,          // The value is not read.
    kText,         // Numbers and bools are accepted too.
    kCount,        // From 0 to INT32_MAX.
    kCountOrNone,  // Also -1.
    kBytes,        // A number, or a text such as "64m".
    kWeight,       // From -100 to 100.
    kTime,
    kBool,
    kTexts,
    kTextOrTexts,
    kFreeForm,  // Any keys and blocks, stored as JSON.
    kMap,
    kMapOfLists,  // Each list is joined with commas.
    kBlock,
    kBlocks,         // Keys of this type and the next ones may be repeated.
    kBlocksOrTexts,  // A text becomes the label of an empty block.
    kNamedBlocks,
  };
  enum Use {
    kRead,  // Supported. `values`, if set, lists all values that Nomad allows.
    kPartly,    // Only the values in `values` are supported.
    kRefused,   // Rejected unless it is empty or in `values`.
    kHarmless,  // Causes a warning unless it is empty or in `values`.
    // Rejected unless it is empty. The servers set it for child jobs.
    kOfChild,
    kServers,  // Ignored, because the servers maintain it.
  };

  // The name in HCL. Names that start with a capital letter do not exist in
  // HCL. JSON and YAML accept this name too, ignoring case and underscores.
  absl::string_view name;
  Type type = kAny;
  Use use = kRefused;
  // The name in JSON, if it differs in more than case and underscores.
  absl::string_view json;
  // A comma-separated list, such as "a, b". Its meaning depends on `use`.
  absl::string_view values;
  // For a block, the keys that it may contain.
  absl::Span<const Key> keys;
};

// Returns the key of the top-level `job` block.
const Key& JobBlockKey();

}  // namespace jaco::jobs::file

#endif  // JACO_JOBS_FILE_KEYS_H_
