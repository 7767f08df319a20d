#include "jaco/sim/cluster/kv/model/snapshot_checker.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/base/prng.h"
#include "jaco/kv/etcd_snapshot/history.h"
#include "jaco/kv/etcd_snapshot/snapshot_reader.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/sim/cluster/kv/model/etcd_model.h"
#include "jaco/sim/cluster/kv/model/messages.h"
#include "jaco/sim/env/sim_file_system.h"

namespace jaco::sim::key_api {
namespace {

std::string SavedHistoryProblem(kv::History& history, const KeySpace& keys) {
  const kv::HistorySummary& summary = history.summary();
  std::map<int64_t, std::vector<std::string>> changes;
  std::map<std::string, std::string> oldest_rows;
  for (mvccpb::Event event;;) {
    const absl::StatusOr<bool> found = history.Next(&event);
    if (!found.ok()) return found.status().ToString();
    if (!*found) break;
    const mvccpb::KeyValue& row = event.kv();
    changes[row.mod_revision()].push_back(row.SerializeAsString());
    if (row.mod_revision() > summary.compacted) continue;
    oldest_rows[row.key()] = row.SerializeAsString();
    if (event.type() == mvccpb::Event::DELETE) oldest_rows.erase(row.key());
  }
  std::map<std::string, std::string> expected_rows;
  for (const auto* row : keys.Scan({"", NoEnd()}, summary.compacted)) {
    expected_rows[row->key()] = row->SerializeAsString();
  }
  if (oldest_rows != expected_rows)
    return "it has other keys at the compacted revision";
  for (int64_t at = summary.compacted; at <= summary.revision; ++at) {
    if (!std::ranges::equal(
            changes[at], keys.EventsOf(at),
            [](const std::string& saved, const mvccpb::Event& event) {
              return saved == event.kv().SerializeAsString();
            })) {
      return absl::StrCat("it has other events at revision ", at,
                          ", and is compacted at ", summary.compacted);
    }
  }
  return "";
}

}  // namespace

std::string SnapshotProblem(const std::string& file, const EtcdModel& model,
                            int64_t oldest) {
  SimFileSystem files(Prng(0));
  auto copy = files.Open("/snapshot", env::OpenMode::kCreateTruncate);
  JACO_CHECK(copy.ok() && (*copy)->WriteAt(0, file).ok());
  const auto reader = kv::EtcdSnapshotReader::Open(*std::move(copy));
  if (!reader.ok()) return reader.status().ToString();
  const kv::HistorySummary& saved = (*reader)->summary();
  for (const State& state : model.FromRevision(oldest)) {
    kv::HistorySummary expected = {state.revision, state.compacted, {}};
    for (const auto& [id, lease] : *state.leases)
      expected.leases[id] = lease.ttl;
    if (saved == expected) return SavedHistoryProblem(**reader, model.keys());
  }
  return absl::StrCat("no state from revision ", oldest,
                      " on has its revisions ", saved.compacted, " to ",
                      saved.revision, " and its ", saved.leases.size(),
                      " leases");
}

}  // namespace jaco::sim::key_api
