// Parses arbitrary bytes as policy rules and as token and variable request
// bodies.

#include <cstddef>
#include <cstdint>
#include <string>

#include "jaco/auth/acl/acl_json.h"
#include "jaco/auth/acl/rules_json.h"
#include "jaco/base/check.h"
#include "jaco/variables/variable_json.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string bytes(reinterpret_cast<const char*>(data), size);
  jaco::fsm::Policy policy;
  policy.set_source(bytes);
  jaco::net::ReadPolicyRules(&policy).IgnoreError();
  jaco::net::DecodePolicy("a", bytes).IgnoreError();
  jaco::net::DecodeAclTokenRequest(bytes).IgnoreError();
  jaco::net::DecodeAclRole(bytes).IgnoreError();
  jaco::net::DecodeBootstrapSecret(bytes).IgnoreError();
  using Verb = jaco::server::VariableRequest::Verb;
  for (const Verb verb : {Verb::kPut, Verb::kAcquire, Verb::kRelease}) {
    jaco::server::VariableRequest request{.verb = verb, .path = "a"};
    const bool is_good = jaco::net::DecodeVariableRequest(bytes, &request).ok();
    JACO_CHECK(!is_good || verb != Verb::kPut || request.items.has_value());
  }
  return 0;
}
