// Fuzzes the parser of Vault's responses and the names of secrets.

#include <cstddef>
#include <cstdint>
#include <string>

#include "jaco/agent/runner/secrets/vault_protocol.h"
#include "jaco/base/check.h"

// The first line is the secret's name, and the rest is the response.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const std::string text(reinterpret_cast<const char*>(data), size);
  const std::string name = text.substr(0, text.find('\n'));
  const std::string body = text.substr(name.size());
  const auto check = [](const jaco::agent::VaultRequest& request) {
    JACO_CHECK((request.path + request.token).find_first_of(" \r\n") ==
               std::string::npos);
  };
  check(
      jaco::agent::SecretRequest({jaco::jobs::Input::KIND_SECRET, name}, body));
  for (const int status : {200, 400}) {
    const auto grant =
        jaco::agent::GrantOf(jaco::agent::VaultResponse{status, body}, name, 1);
    if (grant.ok()) check(jaco::agent::RenewalRequest(*grant));
  }
  return 0;
}
