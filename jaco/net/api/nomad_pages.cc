#include "jaco/net/api/nomad_pages.h"

#include "jaco/net/api/nomad_calls.h"

namespace jaco::net {

absl::StatusOr<Page> PageOf(const RouteCall& call) {
  const auto per_page = call.query.Number("per_page");
  const auto from = PercentDecode(call.query.First("next_token").value_or(""));
  absl::Status status = per_page.status();
  status.Update(from.status());
  const bool reverse = FlagOf(call, "reverse", &status);
  if (!status.ok()) return status;
  return Page{{call.query.First("prefix").value_or(""), *from, reverse},
              std::min<uint64_t>(per_page->value_or(0), kListPageRows)};
}

}  // namespace jaco::net
