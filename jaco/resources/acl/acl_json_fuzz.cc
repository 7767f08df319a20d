// Any bytes as the rules of a policy, and as the bodies about tokens and
// variables.

#include <cstddef>
#include <cstdint>
#include <string>

#include "jaco/base/check.h"
#include "jaco/resources/acl/acl_json.h"
#include "jaco/resources/acl/rules_json.h"
#include "jaco/resources/variable/variable_json.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  jaco::fsm::Policy policy;
  policy.set_source(bytes);
  jaco::net::ReadPolicyRules(&policy).IgnoreError();
  jaco::net::DecodePolicy("a", bytes).IgnoreError();
  jaco::net::DecodeTokenWish(bytes).IgnoreError();
  jaco::net::DecodeBootstrapSecret(bytes).IgnoreError();
  using Verb = jaco::server::VariableWish::Verb;
  for (const Verb verb : {Verb::kPut, Verb::kAcquire, Verb::kRelease}) {
    jaco::server::VariableWish wish{.verb = verb, .path = "a"};
    const bool is_good = jaco::net::DecodeVariableWish(bytes, &wish).ok();
    JACO_CHECK(!is_good || verb != Verb::kPut || wish.items.has_value());
  }
  return 0;
}
