// A task of the agent's own user can write to the records of supervisors.

#include <cstddef>
#include <cstdint>

#include "jaco/base/check.h"
#include "jaco/env/posix/task_protocol.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace env = jaco::env;
  const absl::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto end = env::DecodeEnd(text)) {
    const auto again = env::DecodeEnd(env::EncodeEnd(*end));
    JACO_CHECK(again && again->kind == end->kind && again->time == end->time);
  }
  if (const auto order = env::DecodeOrder(text)) {
    const auto again = env::DecodeOrder(env::EncodeOrder(*order));
    JACO_CHECK(again && again->spec.args == order->spec.args);
  }
  return 0;
}
