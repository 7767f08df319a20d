#include "jaco/sim/cluster/lifecycle/key_model.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/check.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::sim {
namespace {

void ApplyModelEvent(const mvccpb::Event& event, KeyModel::Keys& keys) {
  if (event.type() == mvccpb::Event::PUT) {
    keys[event.kv().key()] = event.kv();
  } else {
    keys.erase(event.kv().key());
  }
}

// Returns true if `keys` has the content of `kv` at the same or a later
// revision.
bool HasContentOf(const KeyModel::Keys& keys, const mvccpb::KeyValue& kv) {
  const auto found = keys.find(kv.key());
  if (found == keys.end()) return false;
  const mvccpb::KeyValue& own = found->second;
  return own.value() == kv.value() && own.version() == kv.version() &&
         own.lease() == kv.lease() && own.mod_revision() >= kv.mod_revision();
}

}  // namespace

KeyModel::Keys KeyModel::KeysAt(int64_t revision) const {
  JACO_CHECK(revision >= oldest_);
  Keys keys = oldest_keys_;
  for (const mvccpb::Event& event : events_) {
    if (event.kv().mod_revision() <= revision) ApplyModelEvent(event, keys);
  }
  return keys;
}

void KeyModel::Record(mvccpb::Event::EventType type,
                      const mvccpb::KeyValue& kv) {
  mvccpb::Event& event = events_.emplace_back();
  event.set_type(type);
  *event.mutable_kv() = kv;
  event.mutable_kv()->set_mod_revision(revision_);
  ApplyModelEvent(event, keys_);
}

void KeyModel::Put(const std::string& key, const std::string& value,
                   int64_t lease) {
  mvccpb::KeyValue kv = keys_[key];
  if (kv.version() == 0) kv.set_create_revision(revision_);
  kv.set_key(key);
  kv.set_value(value);
  kv.set_lease(lease);
  kv.set_version(kv.version() + 1);
  Record(mvccpb::Event::PUT, kv);
}

void KeyModel::Delete(const std::string& key) {
  mvccpb::KeyValue kv;
  kv.set_key(key);
  Record(mvccpb::Event::DELETE, kv);
  last_deletion_ = revision_;
}

void KeyModel::Expire(int64_t lease) {
  leases_.erase(lease);
  std::vector<std::string> attached;
  for (const auto& [key, kv] : keys_) {
    if (kv.lease() == lease) attached.push_back(key);
  }
  if (!attached.empty()) BeginRevision();
  for (const std::string& key : attached) Delete(key);
}

void KeyModel::Compact(int64_t revision) {
  oldest_keys_ = KeysAt(revision);
  oldest_ = revision;
  for (const mvccpb::Event& event : std::exchange(events_, {})) {
    (event.kv().mod_revision() <= revision ? compacted_events_ : events_)
        .push_back(event);
  }
}

void KeyModel::Jump(int64_t revision) {
  revision_ = oldest_ = revision;
  oldest_keys_ = keys_;
  events_.clear();
  compacted_events_.clear();
}

void KeyModel::Merge(const KeyModel& source) {
  leases_.insert(source.leases_.begin(), source.leases_.end());
  // Deletions are not imported, so no watch may start at the revision of one.
  const int64_t goal = std::max(source.revision_, source.last_deletion_ + 1);
  if (revision_ < goal) {
    for (const auto& [key, kv] : source.keys_) {
      if (HasContentOf(keys_, kv) &&
          keys_[key].create_revision() == kv.create_revision()) {
        continue;
      }
      keys_[key] = kv;
      keys_[key].set_mod_revision(std::max(kv.mod_revision(), revision_ + 1));
    }
    return Jump(goal);
  }
  std::map<int64_t, std::vector<mvccpb::KeyValue>> by_revision;
  for (const auto& [key, kv] : source.keys_) {
    if (!HasContentOf(keys_, kv)) by_revision[kv.mod_revision()].push_back(kv);
  }
  for (auto& [old_revision, kvs] : by_revision) {
    BeginRevision();
    for (mvccpb::KeyValue& kv : kvs) {
      const auto own = keys_.find(kv.key());
      kv.set_create_revision(
          own == keys_.end() ? revision_ : own->second.create_revision());
      Record(mvccpb::Event::PUT, kv);
    }
  }
}

std::string DescribeKeyValue(const mvccpb::KeyValue& kv) {
  return absl::StrCat(absl::CHexEscape(kv.key()), "=",
                      absl::CHexEscape(kv.value().substr(0, 16)), " (",
                      kv.value().size(), " bytes, created ",
                      kv.create_revision(), ", modified ", kv.mod_revision(),
                      ", version ", kv.version(), ", lease ", kv.lease(), ")");
}

std::string KeyDifference(const KeyModel::Keys& expected,
                          const etcdserverpb::RangeResponse& actual) {
  auto next = expected.begin();
  for (const mvccpb::KeyValue& kv : actual.kvs()) {
    if (next == expected.end()) return "unexpected " + DescribeKeyValue(kv);
    if (kv.SerializeAsString() != next->second.SerializeAsString()) {
      return absl::StrCat(DescribeKeyValue(kv), " instead of ",
                          DescribeKeyValue(next->second));
    }
    ++next;
  }
  return next == expected.end() ? ""
                                : "missing " + DescribeKeyValue(next->second);
}

}  // namespace jaco::sim
