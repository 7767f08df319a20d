#include "jaco/sim/cluster/kv/store/bulk_model.h"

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
  compare.set_version(revision() - 1);
  txn.add_success()->mutable_request_put()->set_key(kGuard);
  const int64_t next = revision() + 1;
  space_.Put(txn.success(0).request_put(), next);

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
    space_.Delete(range, next);
    return txn;
  }
  filled_ = std::max(filled_, end);
  for (int i = first; i < end; ++i) {
    etcdserverpb::PutRequest& put = *txn.add_success()->mutable_request_put();
    put.set_key(Key(i));
    put.set_value(absl::StrCat(next, ".", i));
    // The store treats values of 8 KiB or more specially.
    if (count == 1 && prng.Chance(1, 2)) put.mutable_value()->append(8192, 'x');
    space_.Put(put, next);
  }
  return txn;
}

std::vector<mvccpb::Event> BulkModel::Events(const std::string& key,
                                             const std::string& end,
                                             int64_t first,
                                             int64_t last) const {
  std::vector<mvccpb::Event> events;
  last = std::min(last, revision());
  for (int64_t at = std::max<int64_t>(first, 1); at <= last; ++at) {
    for (const mvccpb::Event& event : space_.EventsOf(at)) {
      if (event.kv().key() < key || event.kv().key() >= end) continue;
      events.emplace_back(event).clear_prev_kv();
    }
  }
  return events;
}

}  // namespace jaco::sim
