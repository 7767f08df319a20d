// An incremental hash of a set. It is the sum of the members' hashes, so the
// order of additions and removals does not matter.

#ifndef JACO_KV_MVCC_HASH_SUM_H_
#define JACO_KV_MVCC_HASH_SUM_H_

#include <cstdint>

#include "jaco/base/hash.h"

namespace jaco::kv {

class HashSum {
 public:
  HashSum() = default;
  explicit HashSum(Hash128 value) : sum_(Widen(value)) {}

  void Add(Hash128 member) { sum_ += Widen(member); }
  void Remove(Hash128 member) { sum_ -= Widen(member); }

  Hash128 value() const {
    return {.high = static_cast<uint64_t>(sum_ >> 64),
            .low = static_cast<uint64_t>(sum_)};
  }

  friend bool operator==(const HashSum&, const HashSum&) = default;

 private:
  static unsigned __int128 Widen(Hash128 hash) {
    return (static_cast<unsigned __int128>(hash.high) << 64) | hash.low;
  }

  unsigned __int128 sum_ = 0;
};

}  // namespace jaco::kv

#endif  // JACO_KV_MVCC_HASH_SUM_H_
