#include "jaco/compose/cli/binds/bind_context.h"

#include <algorithm>
#include <utility>

#include "jaco/cli/command_words.h"

namespace jaco::compose::cli {

std::optional<std::string> BindContext::Keep(absl::StatusOr<LocalBlob> blob) {
  auto made = client.Take(std::move(blob));
  if (!made) return std::nullopt;
  std::string digest = made->digest;
  if (std::ranges::count(blobs, digest, &LocalBlob::digest) == 0)
    blobs.push_back(*std::move(made));
  return digest;
}

void BindContext::Warn(const ComposeBind& bind, absl::string_view text) const {
  client.session().Tell(cmd::Line("Warning: ", bind.shown, ": ", text));
}

bool BindContext::Report(const absl::Status& status) const {
  if (!status.ok()) client.Fail(CodeOf(status), status.message());
  return status.ok();
}

}  // namespace jaco::compose::cli
