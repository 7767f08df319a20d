#include "jaco/jobs/service/copies/polled_labels.h"

#include <cstdint>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "jaco/jobs/model/facts.h"
#include "jaco/jobs/state/copies/copy_queries.h"
#include "jaco/jobs/state/teams.h"

namespace jaco::jobs {

std::string WhyNotToCreate(const JobTables& tables, const PolledLabels& polled,
                           const Volume& row) {
  if (std::string why = WhyNotEmpty(tables, row); !why.empty()) return why;
  const uint64_t name = LabelKey(row) >> 32;
  const auto is_known = [&](const std::string& host_id, uint64_t key) {
    return absl::c_any_of(tables.copies().NamedLike(row), [&](const auto& one) {
      const Volume& copy = *one.second;
      return copy.host_id() == host_id && LabelKey(copy) == key &&
             copy.state() != VOLUME_STATE_DELETED && !copy.deleting();
    });
  };
  for (const auto& [id, host] : tables.hosts()) {
    const bool may_have_data =
        id == row.host_id() ||
        (!row.per_node() && !IsForeignTo(tables, row.name_space(), id));
    if (!IsReady(host) || !may_have_data) continue;
    const auto labels = polled.find(id);
    bool has_reported = labels != polled.end();
    if (has_reported) {
      for (auto key = labels->second.lower_bound(name << 32);
           key != labels->second.end() && *key >> 32 == name; ++key)
        has_reported &= is_known(id, *key);
    }
    if (!has_reported)
      return absl::StrCat("may have data on node ", host.facts().name(),
                          ", which has yet to report its volumes");
  }
  return "";
}

// After a restore of the servers, such a label may belong to newer data. The
// target of the move would look newer still.
bool AwaitsLabels(const JobTables& tables, const PolledLabels& polled,
                  const VolumeOperation& operation) {
  if (operation.kind() != COPY_KIND_MOVE) return false;
  for (const VolumeOperation::Item& item : operation.items()) {
    const Volume* source = tables.FindVolume(item.source_id());
    if (source == nullptr) continue;
    const uint64_t name = LabelKey(*source) >> 32;
    for (const auto& [id, keys] : polled) {
      if (IsForeignTo(tables, source->name_space(), id)) continue;
      for (auto key = keys.lower_bound(name << 32);
           key != keys.end() && *key >> 32 == name; ++key) {
        // The row of a found directory may have no name.
        const auto has_key = [key](const auto& one) {
          return static_cast<uint32_t>(LabelKey(*one.second) ^ *key) == 0;
        };
        if (IsHostReady(tables, id) &&
            absl::c_none_of(tables.copies().On(id), has_key))
          return true;
      }
    }
  }
  return false;
}

}  // namespace jaco::jobs
