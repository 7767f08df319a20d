#include "jaco/kv/cli/command_value.h"

#include <cstddef>

#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/cli/io/input_file.h"

namespace jaco::cmd {
namespace {

// The maximum size of a value: 1.5 MiB, as in etcd.
constexpr size_t kValueBytesMax = 3 << 19;

}  // namespace

absl::StatusOr<std::string> ReadValue(const std::string& text,
                                      std::istream* in) {
  if (text == "-") return ReadInput("-", kValueBytesMax, in);
  absl::string_view file = text;
  if (!absl::ConsumePrefix(&file, "@")) return text;
  return ReadInput(std::string(file), kValueBytesMax, nullptr);
}

}  // namespace jaco::cmd
