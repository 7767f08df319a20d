#include "jaco/cli/context_choice.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"

namespace jaco::cmd {
namespace {

// An empty `name` stands for the current context.
absl::Status ApplyNamedContext(const CliWorld& world, std::string name,
                               ApiClientOptions* options) {
  if (name == kLocalContext) return absl::OkStatus();
  const auto file = ReadContextFile(world);
  if (!file.ok()) return file.status();
  if (name.empty()) name = file->current;
  if (name.empty() || name == kLocalContext) return absl::OkStatus();
  const auto context = file->Find(name);
  if (!context.ok()) return context.status();
  if (!context->IsUsable()) {
    return MakeError(
        ErrorCode::kValidationFailed,
        absl::StrCat("the context \"", name,
                     "\" is unfinished; repeat the `jaco cluster init` or "
                     "`jaco context add` that created it"));
  }
  ApplyContext(*context, options);
  return absl::OkStatus();
}

}  // namespace

void ApplyContext(const Context& context, ApiClientOptions* options) {
  options->server = context.Addresses();
  // These are meant for another cluster.
  options->server_variable.reset();
  options->token_variable.reset();
  options->ca_cert_variable.reset();
  options->context_name = context.name;
  options->context_token = context.token;
  options->context_ca_cert = context.ca_cert;
}

absl::Status ChooseContext(const CliWorld& world, ApiClientOptions* options) {
  const bool has_flag =
      !options->server.empty() || !options->socket_flag.empty();
  if (options->context_flag.empty()) {
    if (has_flag || options->server_variable || world.socket) {
      return absl::OkStatus();
    }
    return ApplyNamedContext(
        world, world.environment("JACO_CONTEXT").value_or(""), options);
  }
  if (has_flag) {
    return MakeError(ErrorCode::kValidationFailed,
                     "--context cannot be combined with --server or --socket");
  }
  return ApplyNamedContext(world, options->context_flag, options);
}

}  // namespace jaco::cmd
