#include "jaco/sim/store/bulk_model.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace jaco::sim {

std::string BulkModel::Key(int number) {
  return absl::StrCat("bulk/", absl::Dec(number, absl::kZeroPad6));
}

etcdserverpb::TxnRequest BulkModel::NextWrite(Prng& prng) {
  constexpr int kPutsMax = 127;  // With the guard, this is etcd's limit.
  etcdserverpb::TxnRequest txn;
  etcdserverpb::Compare& compare = *txn.add_compare();
  compare.set_key(kGuard);
  compare.set_target(etcdserverpb::Compare::VERSION);
  compare.set_version(revision_ - 1);
  txn.add_success()->mutable_request_put()->set_key(kGuard);
  ++revision_;

  int first = filled_;
  int count = kPutsMax;
  if (filled()) {
    first = static_cast<int>(prng.Below(static_cast<uint64_t>(keys_)));
    count = kPutsMax >> prng.Below(7);
  }
  const int end = std::min(first + count, keys_);
  if (filled() && prng.Chance(1, 4)) {
    auto& range = *txn.add_success()->mutable_request_delete_range();
    range.set_key(Key(first));
    range.set_range_end(Key(end));
    for (int i = first; i < end; ++i) Delete(Key(i));
    return txn;
  }
  filled_ = std::max(filled_, end);
  for (int i = first; i < end; ++i) {
    etcdserverpb::PutRequest& put = *txn.add_success()->mutable_request_put();
    put.set_key(Key(i));
    put.set_value(absl::StrCat(revision_, ".", i));
    // The store treats values of 8 KiB or more specially.
    if (count == 1 && prng.Chance(1, 2)) put.mutable_value()->append(8192, 'x');
    Put(put.key(), put.value());
  }
  return txn;
}

void BulkModel::Put(const std::string& key, const std::string& value) {
  mvccpb::Event event;
  mvccpb::KeyValue& row = *event.mutable_kv();
  std::vector<size_t>& changes = changes_[key];
  const mvccpb::KeyValue* before = Find(changes, revision_);
  row.set_key(key);
  row.set_value(value);
  row.set_mod_revision(revision_);
  row.set_create_revision(before != nullptr ? before->create_revision()
                                            : revision_);
  row.set_version(before != nullptr ? before->version() + 1 : 1);
  changes.push_back(events_.size());
  events_.push_back(std::move(event));
}

void BulkModel::Delete(const std::string& key) {
  std::vector<size_t>& changes = changes_[key];
  if (Find(changes, revision_) == nullptr) return;
  changes.push_back(events_.size());
  mvccpb::Event& event = events_.emplace_back();
  event.set_type(mvccpb::Event::DELETE);
  event.mutable_kv()->set_key(key);
  event.mutable_kv()->set_mod_revision(revision_);
}

const mvccpb::KeyValue* BulkModel::Find(const std::vector<size_t>& changes,
                                        int64_t revision) const {
  for (size_t i = changes.size(); i-- > 0;) {
    const mvccpb::Event& event = events_[changes[i]];
    if (event.kv().mod_revision() > revision) continue;
    return event.type() == mvccpb::Event::PUT ? &event.kv() : nullptr;
  }
  return nullptr;
}

etcdserverpb::RangeResponse BulkModel::Range(
    const etcdserverpb::RangeRequest& request, int64_t revision) const {
  etcdserverpb::RangeResponse response;
  for (auto it = changes_.lower_bound(request.key());
       it != changes_.end() && it->first < request.range_end(); ++it) {
    const mvccpb::KeyValue* row = Find(it->second, revision);
    if (row == nullptr) continue;
    response.set_count(response.count() + 1);
    if (request.count_only()) continue;
    if (request.limit() > 0 && response.count() > request.limit()) {
      response.set_more(true);
      continue;
    }
    mvccpb::KeyValue& copy = *response.add_kvs();
    copy = *row;
    if (request.keys_only()) copy.clear_value();
  }
  return response;
}

std::vector<const mvccpb::Event*> BulkModel::Events(const std::string& key,
                                                    const std::string& end,
                                                    int64_t first,
                                                    int64_t last) const {
  std::vector<const mvccpb::Event*> events;
  auto it = std::partition_point(
      events_.begin(), events_.end(),
      [first](const auto& event) { return event.kv().mod_revision() < first; });
  for (; it != events_.end() && it->kv().mod_revision() <= last; ++it) {
    if (it->kv().key() >= key && it->kv().key() < end) events.push_back(&*it);
  }
  return events;
}

}  // namespace jaco::sim
