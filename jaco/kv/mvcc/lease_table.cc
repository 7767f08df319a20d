#include "jaco/kv/mvcc/lease_table.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/endian.h"
#include "jaco/base/hash.h"
#include "jaco/kv/mvcc/key_range.h"
#include "jaco/kv/store/store.h"

namespace jaco::kv {
namespace {

// The name prefix of a lease's metadata record. The 8-byte lease ID follows the
// prefix. The record's value is the 8-byte TTL in seconds.
constexpr absl::string_view kLeasePrefix = "lease/";
// The name prefix of a metadata record that attaches a key to a lease. The
// 8-byte lease ID and the key follow the prefix. The record's value is empty.
constexpr absl::string_view kKeyPrefix = "lease_key/";
// The same as kLeasePrefix for Lease::end_us, if that is not 0.
constexpr absl::string_view kEndPrefix = "lease_end/";
constexpr absl::string_view kClockName = "lease_clock";

std::string WithNumber(absl::string_view prefix, int64_t number) {
  std::string bytes(prefix);
  AppendLittleEndian(number, &bytes);
  return bytes;
}

std::string LeaseMetadataName(LeaseId id) {
  return WithNumber(kLeasePrefix, id);
}

std::string KeyMetadataName(LeaseId id, absl::string_view key) {
  std::string name(kKeyPrefix);
  AppendLittleEndian(id, &name);
  return absl::StrCat(name, key);
}

Hash128 HashOfLease(LeaseId id, int64_t ttl_seconds) {
  char numbers[2 * sizeof(int64_t)];
  StoreLittleEndian(id, numbers);
  StoreLittleEndian(ttl_seconds, numbers + 8);
  return Murmur3({numbers, sizeof(numbers)});
}

absl::Status Damaged(absl::string_view name) {
  return absl::DataLossError(
      absl::StrCat("the key store has invalid metadata: ", name));
}

}  // namespace

std::optional<std::pair<LeaseId, int64_t>> LeaseOfMetadataName(
    absl::string_view name, absl::string_view value) {
  if (!absl::StartsWith(name, kLeasePrefix)) return std::nullopt;
  ByteReader id(name.substr(kLeasePrefix.size()));
  ByteReader ttl(value);
  const std::pair<LeaseId, int64_t> lease = {id.Read<LeaseId>(),
                                             ttl.Read<int64_t>()};
  if (!id.AtEnd() || !ttl.AtEnd()) return std::nullopt;
  return lease;
}

absl::Status LeaseTable::Load(Store& rows) {
  leases_.clear();
  sum_ = {};
  clock_us_ = 0;
  absl::Status sound;
  const auto load_lease = [&](absl::string_view name, absl::string_view value) {
    ByteReader id(name.substr(kLeasePrefix.size()));
    ByteReader ttl(value);
    const auto lease = leases_.try_emplace(id.Read<LeaseId>()).first;
    lease->second.ttl_seconds = ttl.Read<int64_t>();
    sum_.Add(HashOfLease(lease->first, lease->second.ttl_seconds));
    if (!id.AtEnd() || !ttl.AtEnd()) sound = Damaged(name);
    return sound.ok();
  };
  const auto load_key = [&](absl::string_view name, absl::string_view) {
    ByteReader reader(name.substr(kKeyPrefix.size()));
    const auto lease = leases_.find(reader.Read<LeaseId>());
    if (!reader.ok() || lease == leases_.end()) {
      sound = Damaged(name);
      return false;
    }
    lease->second.keys.emplace(reader.ReadBytes(reader.remaining()));
    return true;
  };
  const auto load_end = [&](absl::string_view name, absl::string_view value) {
    ByteReader id(name.substr(kEndPrefix.size()));
    ByteReader end(value);
    const auto lease = leases_.find(id.Read<LeaseId>());
    if (lease != leases_.end()) lease->second.end_us = end.Read<int64_t>();
    if (lease == leases_.end() || !id.AtEnd() || !end.AtEnd())
      sound = Damaged(name);
    return sound.ok();
  };
  const auto load_clock = [&](absl::string_view name, absl::string_view value) {
    ByteReader clock(value);
    clock_us_ = clock.Read<int64_t>();
    if (!clock.AtEnd()) sound = Damaged(name);
    return sound.ok();
  };
  absl::Status read = rows.ScanMetadata(kLeasePrefix, load_lease);
  if (read.ok() && sound.ok()) read = rows.ScanMetadata(kKeyPrefix, load_key);
  if (read.ok() && sound.ok()) read = rows.ScanMetadata(kEndPrefix, load_end);
  if (read.ok() && sound.ok()) read = rows.ScanMetadata(kClockName, load_clock);
  return read.ok() ? sound : read;
}

const Lease* LeaseTable::Find(LeaseId id) const {
  const auto lease = leases_.find(id);
  return lease == leases_.end() ? nullptr : &lease->second;
}

bool LeaseTable::HasKeyIn(const std::optional<std::vector<LeaseId>>& ids,
                          const std::vector<KeyRange>& ranges) const {
  const auto has_key = [&ranges](const Lease* lease) {
    return lease != nullptr &&
           std::ranges::any_of(ranges, [lease](const KeyRange& range) {
             const auto key = lease->keys.lower_bound(range.begin);
             return key != lease->keys.end() && Contains(range, *key);
           });
  };
  if (!ids.has_value()) {
    return std::ranges::any_of(
        leases_, [&](const auto& lease) { return has_key(&lease.second); });
  }
  return std::ranges::any_of(*ids,
                             [&](LeaseId id) { return has_key(Find(id)); });
}

void LeaseTable::Grant(LeaseId id, int64_t ttl_seconds,
                       std::vector<MetadataEdit>* notes) {
  const bool added = leases_.try_emplace(id, Lease{ttl_seconds, {}}).second;
  JACO_CHECK_MSG(added, "lease ", id);
  sum_.Add(HashOfLease(id, ttl_seconds));
  notes->push_back(
      {.name = LeaseMetadataName(id), .value = WithNumber("", ttl_seconds)});
}

void LeaseTable::SetTtl(LeaseId id, int64_t ttl_seconds,
                        std::vector<MetadataEdit>* notes) {
  auto keys = std::exchange(leases_.at(id).keys, {});
  End(id, notes);
  Grant(id, ttl_seconds, notes);
  leases_.at(id).keys = std::move(keys);
}

void LeaseTable::SetTimes(const LeaseTimes& times,
                          std::vector<MetadataEdit>* notes) {
  if (times.clock_us() <= clock_us_) return;
  clock_us_ = times.clock_us();
  notes->push_back(
      {.name = std::string(kClockName), .value = WithNumber("", clock_us_)});
  for (const LeaseTimes::End& end : times.ends()) {
    const auto lease = leases_.find(end.id());
    if (lease == leases_.end()) continue;
    lease->second.end_us = end.end_us();
    notes->push_back({.name = WithNumber(kEndPrefix, end.id())});
    if (end.end_us() != 0) notes->back().value = WithNumber("", end.end_us());
  }
}

void LeaseTable::RemoveEnds(std::vector<MetadataEdit>* notes) {
  for (auto& [id, lease] : leases_) {
    if (std::exchange(lease.end_us, 0) != 0)
      notes->push_back({.name = WithNumber(kEndPrefix, id)});
  }
}

void LeaseTable::End(LeaseId id, std::vector<MetadataEdit>* notes) {
  const auto lease = leases_.find(id);
  JACO_CHECK_MSG(lease != leases_.end() && lease->second.keys.empty(), "lease ",
                 id);
  sum_.Remove(HashOfLease(id, lease->second.ttl_seconds));
  if (lease->second.end_us != 0)
    notes->push_back({.name = WithNumber(kEndPrefix, id)});
  leases_.erase(lease);
  notes->push_back({.name = LeaseMetadataName(id)});
}

void LeaseTable::Take(const Change& change, std::vector<MetadataEdit>* notes) {
  const LeaseId before = change.before.has_value() ? change.before->lease : 0;
  const LeaseId now = change.now.has_value() ? change.now->lease : 0;
  if (before == now) return;
  if (before != 0) {
    const auto lease = leases_.find(before);
    JACO_CHECK_MSG(lease != leases_.end(), "lease ", before);
    lease->second.keys.erase(change.key);
    notes->push_back({.name = KeyMetadataName(before, change.key)});
  }
  if (now != 0) {
    const auto lease = leases_.find(now);
    JACO_CHECK_MSG(lease != leases_.end(), "lease ", now);
    lease->second.keys.insert(change.key);
    notes->push_back({.name = KeyMetadataName(now, change.key), .value = ""});
  }
}

}  // namespace jaco::kv
