// The first input byte selects the method. The rest is a request body for the
// JSON gateway.

#include <cstddef>
#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/kv/proto/gateway_json.h"
#include "jaco/kv/proto/methods.h"

namespace jaco::etcd {
namespace {

void Run(absl::string_view input) {
  if (input.empty()) return;
  const size_t number = static_cast<uint8_t>(input.front());
  const auto* type =
      Methods()[number % Methods().size()].descriptor->input_type();
  input.remove_prefix(1);
  while (!IsGatewayJsonEnd(input)) {
    const size_t before = input.size();
    const auto request = NewMessage(type);
    if (!ParseGatewayJson(&input, request.get()).ok()) return;
    JACO_CHECK(input.size() < before);
    std::string json;
    AppendGatewayJson(*request, &json);
    absl::string_view rest = json;
    const auto again = NewMessage(type);
    const absl::Status status = ParseGatewayJson(&rest, again.get());
    JACO_CHECK_MSG(status.ok() && rest.empty(), json);
    JACO_CHECK_MSG(again->SerializeAsString() == request->SerializeAsString(),
                   json);
  }
}

}  // namespace
}  // namespace jaco::etcd

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  jaco::etcd::Run({reinterpret_cast<const char*>(data), size});
  return 0;
}
