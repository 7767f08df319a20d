#include "jaco/kv/cli/command_range.h"

#include <algorithm>
#include <utility>

#include "jaco/base/error.h"

namespace jaco::cmd {
namespace {

// jaco keeps uploads under this prefix, in values of 512 KiB. A page that is
// sized for the small keys before them could have gigabytes.
constexpr char kUploadKeys[] = "~jaco/uploads/";

// Returns a single zero byte. As a range start it precedes all keys; as a range
// end it means no upper bound.
const std::string& Zero() {
  static const auto& zero = *new std::string(1, '\0');
  return zero;
}

// Returns the first key after all keys that begin with `prefix`.
std::string EndOfPrefix(std::string prefix) {
  while (!prefix.empty()) {
    const auto last = static_cast<unsigned char>(prefix.back());
    prefix.pop_back();
    if (last < 0xff) {
      prefix.push_back(static_cast<char>(last + 1));
      return prefix;
    }
  }
  return Zero();
}

}  // namespace

void AddRangeOptions(Command& command, KeyRange* range) {
  command.Required("key", &range->key, "Key, or start of the key range")
      .Option("end", &range->end, "End of the key range (exclusive)")
      .Flag("--prefix", &range->prefix,
            "Select all keys that begin with the given key")
      .Flag("--from-key", &range->from_key,
            "Select all keys from the given key on, in byte order");
}

absl::StatusOr<RangeEnds> EndsOf(const KeyRange& range) {
  const int kinds = (range.end.empty() ? 0 : 1) + (range.prefix ? 1 : 0) +
                    (range.from_key ? 1 : 0);
  if (kinds > 1) {
    return MakeError(
        ErrorCode::kValidationFailed,
        "--prefix, --from-key and a range end are mutually exclusive");
  }
  if (kinds == 0 && range.key.empty()) {
    return MakeError(ErrorCode::kValidationFailed,
                     "the key is empty; use --prefix '' to select all keys");
  }
  RangeEnds ends{.key = range.key.empty() ? Zero() : range.key,
                 .range_end = range.end};
  if (range.prefix) ends.range_end = EndOfPrefix(range.key);
  if (range.from_key) ends.range_end = Zero();
  return ends;
}

RangeReader::RangeReader(KvClient* client, etcdserverpb::RangeRequest request)
    : client_(client), request_(std::move(request)), left_(request_.limit()) {}

// The first page covers the whole range, because it provides the count.
etcdserverpb::RangeRequest RangeReader::NextRequest() const {
  etcdserverpb::RangeRequest next = request_;
  next.set_limit(left_ == 0 ? page_keys_ : std::min(left_, page_keys_));
  if (count_ < 0 || next.keys_only()) return next;
  if (next.key().starts_with(kUploadKeys)) {
    next.set_limit(std::min(next.limit(), kPageChunksMax));
  } else if (next.key() < kUploadKeys &&
             (next.range_end() == Zero() || next.range_end() > kUploadKeys)) {
    next.set_range_end(kUploadKeys);
  }
  return next;
}

absl::StatusOr<etcdserverpb::RangeResponse> RangeReader::Next() {
  const etcdserverpb::RangeRequest next = NextRequest();
  auto page = client_->Ask<etcdserverpb::RangeResponse>("/kv/range", next);
  if (!page.ok()) return page;
  if (count_ < 0) count_ = page->count();
  page->set_count(count_);
  OnPage(*page);
  if (page->more() || next.range_end() == request_.range_end()) return page;
  // Only the keys before the uploads have ended.
  done_ = request_.limit() > 0 && left_ == 0;
  page->set_more(!done_ || count_ > request_.limit());
  request_.set_key(kUploadKeys);
  return page;
}

void RangeReader::OnPage(const etcdserverpb::RangeResponse& page) {
  if (request_.revision() == 0) {
    request_.set_revision(page.header().revision());
  }
  const int64_t keys = page.kvs_size();
  done_ = !page.more() || keys == 0 || keys == left_;
  if (left_ > 0) left_ -= keys;
  if (done_) return;
  request_.set_key(page.kvs(page.kvs_size() - 1).key() + Zero());
  const auto bytes = static_cast<int64_t>(page.ByteSizeLong());
  page_keys_ = std::clamp<int64_t>(
      keys * kPageBytes / std::max<int64_t>(bytes, 1), 1, kPageKeysMax);
}

}  // namespace jaco::cmd
