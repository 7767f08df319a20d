// Fuzzes the parser of health check responses, because a task may respond with
// arbitrary bytes.

#include <cstddef>
#include <cstdint>

#include "jaco/agent/checks/http_redirect.h"
#include "jaco/agent/checks/http_verdict.h"
#include "jaco/base/check.h"

namespace {

void CheckRedirect(const jaco::agent::HttpRedirect& redirect) {
  const jaco::agent::Probe probe = {.address = "192.0.2.1",
                                    .port = 81,
                                    .path = "/a/b?q",
                                    .headers = {{"Host", "web"}}};
  const auto next = jaco::agent::FollowRedirect(probe, redirect);
  if (!next) return;
  JACO_CHECK(next->address == probe.address && next->port == probe.port);
  JACO_CHECK(next->path.starts_with('/'));
  JACO_CHECK(next->path.find("/../") >= next->path.find('?'));
  JACO_CHECK(next->headers.size() == 1);
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  const absl::string_view text(reinterpret_cast<const char*>(data), size);
  const auto whole = jaco::agent::HttpVerdictOf(text);
  if (const auto early = jaco::agent::HttpVerdictOf(text.substr(0, size / 2))) {
    JACO_CHECK(whole && whole->result.passed == early->result.passed);
    JACO_CHECK(whole->redirect == early->redirect);
  }
  if (whole && whole->redirect) CheckRedirect(*whole->redirect);
  return 0;
}
