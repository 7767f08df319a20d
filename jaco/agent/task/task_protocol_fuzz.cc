// Fuzzes the decoders of the task protocol, because a task that runs as the
// agent's user can write to supervisors' records.

#include <cstddef>
#include <cstdint>

#include "jaco/agent/task/task_protocol.h"
#include "jaco/base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  namespace agent = jaco::agent;
  const absl::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto end = agent::DecodeEnd(text)) {
    const auto again = agent::DecodeEnd(agent::EncodeEnd(*end));
    JACO_CHECK(again && again->kind == end->kind && again->time == end->time);
  }
  if (const auto launch_spec = agent::DecodeLaunchSpec(text)) {
    const auto again =
        agent::DecodeLaunchSpec(agent::EncodeLaunchSpec(*launch_spec));
    JACO_CHECK(again && again->spec.args == launch_spec->spec.args);
  }
  return 0;
}
