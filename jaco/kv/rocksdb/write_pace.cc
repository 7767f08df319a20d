#include "jaco/kv/rocksdb/write_pace.h"

#include <algorithm>

namespace jaco::kv {

int64_t WritePace(const WriteBacklog& backlog) {
  constexpr int64_t kSlowest = int64_t{24} << 20;
  constexpr size_t kDoublingsMax = 10;  // Faster than any disk.
  // The pace doubles this often while the next layer fills.
  constexpr size_t kDoublingsPerLayer = 5;
  if (backlog.is_awaited) return kSlowest << kDoublingsMax;
  const size_t layer = std::max<size_t>(backlog.flush_bytes, 1);
  const size_t next_layer = std::max(backlog.buffered_bytes, layer) - layer;
  const size_t doublings =
      kDoublingsPerLayer * next_layer / layer + backlog.excess_files;
  return kSlowest << std::min(doublings, kDoublingsMax);
}

}  // namespace jaco::kv
