#include "jaco/kv/cli/kv_client.h"

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"

namespace jaco::cmd {

absl::StatusOr<std::string> SessionKvClient::Post(absl::string_view path,
                                                  const std::string& json) {
  CliSession::Request request{"POST", absl::StrCat("/v1/etcd", path), json};
  const bool has_no_timeout = call_timeout_ == absl::InfiniteDuration();
  if (!has_no_timeout) request.timeout = call_timeout_;
  const auto outcome =
      has_no_timeout ? session_->CallLeader(request) : session_->Call(request);
  if (outcome.error) return StatusOf(outcome);
  return outcome.body;
}

}  // namespace jaco::cmd
