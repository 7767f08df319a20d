#include "jaco/agent/network/outages.h"

#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "jaco/agent/host/store_files.h"

namespace jaco::agent {

void Outages::SyncFile(Instant now) {
  if (!std::exchange(is_loaded_, true)) {
    const std::string stored = ReadOrEmpty(path_);
    for (const absl::string_view key :
         absl::StrSplit(stored, '\n', absl::SkipEmpty()))
      checks_.try_emplace(std::string(key), Check{now, now, true});
  }
  if (is_saved_) return;
  std::string keys;
  for (const auto& [key, check] : checks_) {
    if (check.has_worked) absl::StrAppend(&keys, key, "\n");
  }
  is_saved_ = ReplaceContents(path_, keys).ok();
}

}  // namespace jaco::agent
