#include "jaco/jobs/state/node_meta.h"

#include <map>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/model/limits.h"

namespace jaco::jobs {
namespace {

// The overrides are part of every assignment of their node.
constexpr size_t kDynamicMetaBytesMax = 8 << 10;

bool IsMetaIdentifier(absl::string_view part) {
  return !part.empty() && (absl::ascii_isalpha(part[0]) || part[0] == '_') &&
         absl::c_all_of(part, [](char c) {
           return absl::ascii_isalnum(c) || c == '_' || c == '-';
         });
}

absl::Status CheckMetaKey(absl::string_view key) {
  if (absl::c_all_of(absl::StrSplit(key, '.'), IsMetaIdentifier))
    return absl::OkStatus();
  return MakeError(
      ErrorCode::kValidationFailed,
      absl::StrCat(
          "\"", absl::CHexEscape(key.substr(0, kNameBytesMax)),
          "\" is invalid; metadata keys must be valid dotted hcl identifiers"));
}

}  // namespace

HostFacts ReportedFacts(const Host& host) {
  HostFacts facts = host.facts();
  if (!host.dynamic_meta().empty()) *facts.mutable_meta() = host.static_meta();
  return facts;
}

bool HasReportedFacts(const Host& host, const HostFacts& facts) {
  // Avoid the copy if possible, because this runs for every heartbeat.
  return facts.SerializeAsString() ==
         (host.dynamic_meta().empty()
              ? host.facts().SerializeAsString()
              : ReportedFacts(host).SerializeAsString());
}

void SetReportedFacts(const HostFacts& facts, Host& host) {
  *host.mutable_facts() = facts;
  host.clear_static_meta();
  if (host.dynamic_meta().empty()) return;
  *host.mutable_static_meta() = facts.meta();
  Pairs& meta = *host.mutable_facts()->mutable_meta();
  for (const MetaOverride& one : host.dynamic_meta()) {
    if (one.has_value()) {
      SetValue(one.key(), one.value(), &meta);
      continue;
    }
    const auto unset = absl::c_find_if(
        meta, [&one](const Pair& pair) { return pair.key() == one.key(); });
    if (unset != meta.end()) meta.erase(unset);
  }
}

absl::Status OverrideMeta(const HostMeta& request, Host& host) {
  const HostFacts reported = ReportedFacts(host);
  std::map<std::string, MetaOverride> overrides;
  for (const MetaOverride& one : host.dynamic_meta())
    overrides[one.key()] = one;
  for (const MetaOverride& one : request.overrides()) {
    if (absl::Status status = CheckMetaKey(one.key()); !status.ok())
      return status;
    if (one.has_value() || FindValue(reported.meta(), one.key()) != nullptr) {
      overrides[one.key()] = one;
    } else {
      overrides.erase(one.key());
    }
  }
  size_t bytes = 0;
  for (const auto& [key, one] : overrides) bytes += one.ByteSizeLong();
  if (bytes > kDynamicMetaBytesMax) {
    return MakeError(
        ErrorCode::kTooLarge,
        absl::StrCat("the node's dynamic meta would have ", bytes,
                     " bytes, and the limit is ", kDynamicMetaBytesMax));
  }
  host.clear_dynamic_meta();
  for (const auto& [key, one] : overrides) *host.add_dynamic_meta() = one;
  SetReportedFacts(reported, host);
  return absl::OkStatus();
}

}  // namespace jaco::jobs
