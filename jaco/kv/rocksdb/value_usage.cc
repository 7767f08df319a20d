#include "jaco/kv/rocksdb/value_usage.h"

#include <algorithm>
#include <utility>

#include "jaco/base/endian.h"

namespace jaco::kv {

void ValueUsage::Replace(Revision revision, uint64_t bytes) {
  latest_bytes_ -= std::min(latest_bytes_, bytes);
  if (spans_.empty() || spans_.back().last != revision) {
    if (spans_.size() >= kSpansMax) MergeSmallSpans();
    spans_.push_back({.last = revision});
  }
  spans_.back().bytes += bytes;
}

// Any two neighbours exceed the limit afterwards, which leaves at most four
// fifths of the spans.
void ValueUsage::MergeSmallSpans() {
  const uint64_t bytes_max = BytesReplacedAfter(0) / (kSpansMax * 2 / 5) + 1;
  std::vector<Span> merged;
  for (const Span& span : spans_) {
    if (merged.empty() || merged.back().bytes + span.bytes > bytes_max) {
      merged.push_back(span);
    } else {
      merged.back() = {span.last, merged.back().bytes + span.bytes};
    }
  }
  spans_ = std::move(merged);
}

void ValueUsage::Compact(Revision revision) {
  std::erase_if(spans_, [&](const Span& span) { return span.last < revision; });
}

uint64_t ValueUsage::BytesReplacedAfter(Revision revision) const {
  uint64_t bytes = 0;
  for (auto span = spans_.rbegin();
       span != spans_.rend() && span->last > revision; ++span) {
    bytes += span->bytes;
  }
  return bytes;
}

std::string ValueUsage::Encode() const {
  std::string bytes;
  AppendLittleEndian(latest_bytes_, &bytes);
  for (const Span& span : spans_) {
    AppendLittleEndian(span.last, &bytes);
    AppendLittleEndian(span.bytes, &bytes);
  }
  return bytes;
}

std::optional<ValueUsage> ValueUsage::Decode(absl::string_view bytes) {
  ByteReader reader(bytes);
  ValueUsage usage;
  usage.latest_bytes_ = reader.Read<uint64_t>();
  while (reader.ok() && !reader.AtEnd() && usage.spans_.size() < kSpansMax) {
    Span& span = usage.spans_.emplace_back();
    span.last = reader.Read<Revision>();
    span.bytes = reader.Read<uint64_t>();
  }
  if (!reader.AtEnd()) return std::nullopt;
  return usage;
}

}  // namespace jaco::kv
