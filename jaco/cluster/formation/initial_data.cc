#include "jaco/cluster/formation/initial_data.h"

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/error.h"

namespace jaco::server {

absl::Status CheckSameInitialData(absl::string_view ours,
                                  absl::string_view theirs, bool is_member) {
  if (ours == theirs || (is_member && ours.empty())) return absl::OkStatus();
  const auto describe = [](absl::string_view name) {
    return name.empty() ? "was not restored from a snapshot"
                        : absl::StrCat("was restored from ", name);
  };
  return MakeError(
      ErrorCode::kConfigMismatch,
      absl::StrCat("that member ", describe(theirs), ", but this one ",
                   describe(ours),
                   ": stop all members, and restore each of them from the same "
                   "snapshot with the same revision options"));
}

}  // namespace jaco::server
