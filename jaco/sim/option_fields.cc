#include "jaco/sim/option_fields.h"

#include <type_traits>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "jaco/sim/env/event.h"

namespace jaco::sim {
namespace {

constexpr int64_t kPpmScale = 1'000'000;
constexpr int64_t kDayUs = 24 * 3600 * kPpmScale;
constexpr int64_t kBytesMax = int64_t{1} << 30;

int64_t ToInteger(Duration value) { return value.microseconds(); }
template <typename Integer>
int64_t ToInteger(Integer value) {
  return static_cast<int64_t>(value);
}
void FromInteger(int64_t integer, Duration& value) {
  value = Microseconds(integer);
}
template <typename Integer>
void FromInteger(int64_t integer, Integer& value) {
  value = static_cast<Integer>(integer);
}

// `Member` is a captureless lambda that returns one field of the options.
template <typename Member>
constexpr OptionField Field(absl::string_view name, int64_t min, int64_t max,
                            int64_t calm, Member /*member*/) {
  return {name,
          min,
          max,
          calm,
          [](const SwarmOptions& options) {
            SwarmOptions& mutable_options = const_cast<SwarmOptions&>(options);
            return ToInteger(Member()(mutable_options));
          },
          [](SwarmOptions& options, int64_t value) {
            FromInteger(value, Member()(options));
          }};
}

using Options = SwarmOptions;

constexpr OptionField kOptionFields[] = {
    Field(
        "servers", 1, kNodesMax, 3,
        [](Options& o) -> auto& { return o.servers; }),
    Field(
        "spares", 0, kNodesMax - 1, 0,
        [](Options& o) -> auto& { return o.spares; }),
    Field(
        "rocksdb", 0, 1, 0, [](Options& o) -> auto& { return o.rocksdb; }),
    Field(
        "store_flush_entries", 1, kPpmScale, 8192,
        [](Options& o) -> auto& { return o.store_flush_entries; }),
    Field(
        "segment_bytes", 1024, int64_t{16} << 20, 65536,
        [](Options& o) -> auto& { return o.segment_bytes; }),
    Field(
        "copy_on_write", 0, 1, 0,
        [](Options& o) -> auto& { return o.copy_on_write; }),
    Field(
        "lying_disk_one_in", 0, kPpmScale, 0,
        [](Options& o) -> auto& { return o.lying_disk_one_in; }),
    Field(
        "election_timeout_us", 1000, kDayUs * 30, 300'000,
        [](Options& o) -> auto& { return o.election_timeout; }),
    Field(
        "heartbeat_interval_us", 100, kDayUs * 30, 30'000,
        [](Options& o) -> auto& { return o.heartbeat_interval; }),
    Field(
        "drift_ppm_max", 0, 900'000, 0,
        [](Options& o) -> auto& { return o.drift_ppm_max; }),
    Field(
        "drift_ppm_beyond", 0, 900'000, 0,
        [](Options& o) -> auto& { return o.drift_ppm_beyond; }),
    Field(
        "timer_lateness_us", 0, kDayUs, 0,
        [](Options& o) -> auto& { return o.timer_lateness; }),
    Field(
        "link_delay_us", 0, kDayUs, 50,
        [](Options& o) -> auto& { return o.link.delay_base; }),
    Field(
        "link_tail_us", 0, kDayUs, 0,
        [](Options& o) -> auto& { return o.link.delay_tail; }),
    Field(
        "loss_ppm", 0, kPpmScale, 0,
        [](Options& o) -> auto& { return o.link.loss; }),
    Field(
        "duplicate_ppm", 0, kPpmScale, 0,
        [](Options& o) -> auto& { return o.link.duplicate; }),
    Field(
        "reorder_ppm", 0, kPpmScale, 0,
        [](Options& o) -> auto& { return o.link.reorder; }),
    Field(
        "late_ppm", 0, kPpmScale, 0,
        [](Options& o) -> auto& { return o.link.late; }),
    Field(
        "late_by_us", 0, kDayUs, 0,
        [](Options& o) -> auto& { return o.link.late_by; }),
    Field(
        "disk_us", 0, kDayUs, 20,
        [](Options& o) -> auto& { return o.disk.job_base; }),
    Field(
        "disk_tail_us", 0, kDayUs, 0,
        [](Options& o) -> auto& { return o.disk.job_tail; }),
    Field(
        "disk_done_us", 0, kDayUs, 0,
        [](Options& o) -> auto& { return o.disk.done_tail; }),
    Field(
        "lease_reads", 0, 1, 0,
        [](Options& o) -> auto& { return o.lease_reads; }),
    Field(
        "lease_mixed", 0, 1, 0,
        [](Options& o) -> auto& { return o.lease_mixed; }),
    Field(
        "priorities", 0, 1, 0,
        [](Options& o) -> auto& { return o.priorities; }),
    Field(
        "snapshot_entries", 1, kPpmScale, 8192,
        [](Options& o) -> auto& { return o.snapshot_entries; }),
    Field(
        "snapshot_trailing", 0, kPpmScale, 1024,
        [](Options& o) -> auto& { return o.snapshot_trailing; }),
    Field(
        "snapshot_log_bytes", 1, kBytesMax, int64_t{16} << 20,
        [](Options& o) -> auto& { return o.snapshot_log_bytes; }),
    Field(
        "snapshot_chunk_bytes", 1, int64_t{8} << 20, int64_t{128} << 10,
        [](Options& o) -> auto& { return o.snapshot_chunk_bytes; }),
    Field(
        "snapshot_window", 1, 1024, 4,
        [](Options& o) -> auto& { return o.snapshot_window; }),
    Field(
        "append_entries", 1, kPpmScale, 1024,
        [](Options& o) -> auto& { return o.append_entries; }),
    Field(
        "append_bytes", 1, kBytesMax, int64_t{1} << 20,
        [](Options& o) -> auto& { return o.append_bytes; }),
    Field(
        "inflight_messages", 1, kPpmScale, 64,
        [](Options& o) -> auto& { return o.inflight_messages; }),
    Field(
        "inflight_bytes", 1, kBytesMax, int64_t{8} << 20,
        [](Options& o) -> auto& { return o.inflight_bytes; }),
    Field(
        "uncommitted_entries", 1, kPpmScale, 16384,
        [](Options& o) -> auto& { return o.uncommitted_entries; }),
    Field(
        "reads_max", 1, kPpmScale, 16384,
        [](Options& o) -> auto& { return o.reads_max; }),
    Field(
        "read_rounds", 1, kPpmScale, 4,
        [](Options& o) -> auto& { return o.read_rounds; }),
    Field(
        "committed_entries", 1, kPpmScale, 4096,
        [](Options& o) -> auto& { return o.committed_entries; }),
    Field(
        "write_bytes", 1, kBytesMax, int64_t{4} << 20,
        [](Options& o) -> auto& { return o.write_bytes; }),
    Field(
        "forwards", 1, kPpmScale, 4096,
        [](Options& o) -> auto& { return o.forwards; }),
    Field(
        "propose_timeout_us", 1000, kDayUs, 10'000'000,
        [](Options& o) -> auto& { return o.propose_timeout; }),
    Field(
        "linger_us", 0, 1'000'000, 0,
        [](Options& o) -> auto& { return o.linger; }),
    Field(
        "asks_at_start", 0, 1, 0,
        [](Options& o) -> auto& { return o.asks_at_start; }),
    Field(
        "member_quorum", 0, 1, 0,
        [](Options& o) -> auto& { return o.member_quorum; }),
    Field(
        "lose_keys", 0, 1, 0, [](Options& o) -> auto& { return o.lose_keys; }),
    Field(
        "zones", 0, kNodesMax, 0, [](Options& o) -> auto& { return o.zones; }),
    Field(
        "transfer_log_bytes", 1, 1 << 30, 256 << 20,
        [](Options& o) -> auto& { return o.transfer_log_bytes; }),
    Field(
        "relay_fanout", 1, kNodesMax, 4,
        [](Options& o) -> auto& { return o.relay_fanout; }),
    Field(
        "voter_policy", 0, 1, 0,
        [](Options& o) -> auto& { return o.voter_policy; }),
    Field(
        "settle_time_us", 0, kDayUs, 500'000,
        [](Options& o) -> auto& { return o.settle_time; }),
    Field(
        "remove_dead_after_us", 1000, kDayUs * 365, 5'000'000,
        [](Options& o) -> auto& { return o.remove_dead_after; }),
    Field(
        "walk", 0, 1, 0, [](Options& o) -> auto& { return o.walk; }),
    Field(
        "keys", 0, 1, 0, [](Options& o) -> auto& { return o.keys; }),
    Field(
        "hosts", 0, 100, 0, [](Options& o) -> auto& { return o.hosts; }),
    Field(
        "job_sweep", 0, 1, 0, [](Options& o) -> auto& { return o.job_sweep; }),
    Field(
        "variables", 0, 1, 0, [](Options& o) -> auto& { return o.variables; }),
    Field(
        "integrity", 0, 1, 0, [](Options& o) -> auto& { return o.integrity; }),
    Field(
        "plan_changes", 1, 256, 128,
        [](Options& o) -> auto& { return o.plan_changes; }),
    Field(
        "clients", 0, 1000, 1, [](Options& o) -> auto& { return o.clients; }),
    Field(
        "client_pause_us", 1, kDayUs, 100'000,
        [](Options& o) -> auto& { return o.client_pause; }),
    Field(
        "client_timeout_us", 1, kDayUs, 2'000'000,
        [](Options& o) -> auto& { return o.client_timeout; }),
    Field(
        "fault_time_us", 0, 1'000'000 * kPpmScale, 0,
        [](Options& o) -> auto& { return o.fault_time; }),
    Field(
        "liveness_time_us", 1, 1'000'000 * kPpmScale, 20'000'000,
        [](Options& o) -> auto& { return o.liveness_time; }),
    Field(
        "lose_some", 0, 1, 0, [](Options& o) -> auto& { return o.lose_some; }),
    Field(
        "wishes", 0, 1, 0, [](Options& o) -> auto& { return o.wishes; }),
    Field(
        "peer_streams", 0, 1, 0,
        [](Options& o) -> auto& { return o.peer_streams; }),
    Field(
        "client_streams", 0, 1, 0,
        [](Options& o) -> auto& { return o.client_streams; }),
    Field(
        "key_api", 0, 1, 0, [](Options& o) -> auto& { return o.key_api; }),
    Field(
        "key_auth", 0, 1, 0, [](Options& o) -> auto& { return o.key_auth; }),
    Field(
        "bulk_keys", 0, 100000, 0,
        [](Options& o) -> auto& { return o.bulk_keys; }),
    Field(
        "small_tables", 0, 1, 0,
        [](Options& o) -> auto& { return o.small_tables; }),
    Field(
        "job_files", 0, 1, 0, [](Options& o) -> auto& { return o.job_files; }),
    Field(
        "http_api", 0, 1, 0, [](Options& o) -> auto& { return o.http_api; }),
    Field(
        "upgrade_from", 0, 9, 0,
        [](Options& o) -> auto& { return o.upgrade_from; }),
    Field(
        "restore", 0, 1, 0, [](Options& o) -> auto& { return o.restore; }),
    Field(
        "idle_days", 0, 365, 0,
        [](Options& o) -> auto& { return o.idle_days; }),
    Field(
        "containers", 0, 1, 0,
        [](Options& o) -> auto& { return o.containers; }),
    Field(
        "mesh", 0, 1, 0, [](Options& o) -> auto& { return o.mesh; }),
    Field(
        "write_bursts", 0, 1, 0,
        [](Options& o) -> auto& { return o.write_bursts; }),
    Field(
        "loop_appends", 0, 1, 0,
        [](Options& o) -> auto& { return o.disk.appends; }),
    Field(
        "volumes", 0, 1, 0, [](Options& o) -> auto& { return o.volumes; }),
    Field(
        "regions", 0, 3, 0, [](Options& o) -> auto& { return o.regions; }),
    Field(
        "power_loss", 0, 1, 1,
        [](Options& o) -> auto& { return o.power_loss; }),
};

}  // namespace

absl::Span<const OptionField> OptionFields() { return kOptionFields; }

const OptionField* FindOptionField(absl::string_view name) {
  for (const OptionField& field : kOptionFields) {
    if (field.name == name) return &field;
  }
  return nullptr;
}

absl::Status CheckOptions(const SwarmOptions& options) {
  for (const OptionField& field : kOptionFields) {
    const int64_t value = field.get(options);
    if (value >= field.min && value <= field.max) continue;
    return absl::InvalidArgumentError(
        absl::StrCat(field.name, ": ", value, " is not in the range ",
                     field.min, " to ", field.max));
  }
  if (options.servers + options.spares > kNodesMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("servers plus spares must not exceed ", kNodesMax));
  }
  return absl::OkStatus();
}

absl::Status CheckOnlyTheseOptions(const SwarmOptions& options,
                                   absl::Span<const absl::string_view> names,
                                   absl::string_view flag) {
  const SwarmOptions defaults;
  for (const OptionField& field : kOptionFields) {
    const int64_t value = field.get(options);
    if (value == field.get(defaults) || value == field.calm ||
        absl::c_linear_search(names, field.name)) {
      continue;
    }
    return absl::InvalidArgumentError(absl::StrCat(
        "option ", field.name, " has no effect with ", flag,
        "; the built-in options that do are: ", absl::StrJoin(names, " ")));
  }
  return absl::OkStatus();
}

std::string FaultKindNames() {
  std::string names;
  for (int i = 0; i < kFaultKinds; ++i) {
    absl::StrAppend(&names, i == 0 ? "" : " ",
                    FaultKindName(static_cast<FaultKind>(i)));
  }
  return names;
}

}  // namespace jaco::sim
