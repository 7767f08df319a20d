#include "jaco/ops/cli/command_copy.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "jaco/base/error.h"
#include "jaco/cli/command_text.h"
#include "jaco/kv/cli/command_range.h"

namespace jaco::cmd {
namespace {

using etcdserverpb::RangeRequest;
using etcdserverpb::RangeResponse;
using etcdserverpb::TxnRequest;
using etcdserverpb::TxnResponse;

// As a range end, this means that there is no upper bound.
constexpr absl::string_view kZero("\0", 1);

// Returns true if the requested revision has been compacted. etcd's JSON has no
// specific code for this error, so match the message, which is the same in etcd
// and jacod.
bool IsCompacted(const absl::Status& status) {
  return absl::StrContains(status.message(), "has been compacted");
}

}  // namespace

std::string ShowPlace(const CopyPosition& place) {
  return absl::StrCat(place.revision, place.last.empty() ? "" : ".",
                      absl::WebSafeBase64Escape(place.last));
}

absl::StatusOr<CopyPosition> ParsePlace(absl::string_view text) {
  CopyPosition place;
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(text, absl::MaxSplits('.', 1));
  if (absl::SimpleAtoi(parts.first, &place.revision) &&
      absl::WebSafeBase64Unescape(parts.second, &place.last)) {
    return place;
  }
  return MakeError(ErrorCode::kValidationFailed,
                   absl::StrCat("\"", ShowBytes(text),
                                "\" is not a valid --resume position"));
}

absl::Status KeyCopy::Run(const std::string& prefix, CopyPosition begin) {
  place_ = std::move(begin);
  RangeRequest request;
  absl::Status range =
      SetRange(KeyRange{.key = prefix, .prefix = true}, &request);
  if (!range.ok()) return range;
  const std::string first = request.key();
  request.set_revision(place_.revision);
  begun_ = place_.revision;
  absl::Status copied = CopyRange(&request);
  // If compaction forced the pass to continue at a newer revision, the keys
  // copied before that may be stale. Copy the keys modified after `begun_`
  // again, until one pass completes at a single revision.
  while (copied.ok() && reached_ != begun_) {
    request.set_key(first);
    request.set_revision(0);
    request.set_min_mod_revision(begun_ + 1);
    begun_ = 0;
    is_changes_ = true;
    last_change_.clear();
    copied = CopyRange(&request);
  }
  return copied.ok() && gap_.has_value() ? DeleteRest() : copied;
}

absl::Status KeyCopy::DeleteRest() {
  etcdserverpb::DeleteRangeRequest rest;
  rest.set_key(gap_->empty() ? std::string(kZero) : *gap_);
  rest.set_range_end(std::string(kZero));
  return to_->Ask<etcdserverpb::DeleteRangeResponse>("/kv/deleterange", rest)
      .status();
}

// If the source compacts the revision being read, continues at the current
// revision.
absl::Status KeyCopy::CopyRange(RangeRequest* request) {
  absl::Status copied = CopyPages(*request);
  while (IsCompacted(copied)) {
    request->set_revision(0);
    copied = CopyPages(*request);
  }
  return copied;
}

absl::Status KeyCopy::CopyPages(RangeRequest request) {
  const std::string& last = is_changes_ ? last_change_ : place_.last;
  if (!last.empty()) {
    request.set_key(absl::StrCat(last, kZero));
  }
  RangeReader reader(from_, request);
  while (!reader.done()) {
    const auto page = reader.Next();
    if (!page.ok()) return page.status();
    reached_ = reader.revision();
    if (begun_ == 0) begun_ = reached_;
    if (place_.revision == 0) place_.revision = reached_;
    if (!is_changes_) progress_.all = std::max(progress_.all, page->count());
    if (absl::Status copied = CopyPage(*page); !copied.ok()) return copied;
  }
  return absl::OkStatus();
}

absl::Status KeyCopy::CopyPage(const RangeResponse& page) {
  TxnRequest writes;
  size_t bytes = 0;
  for (const mvccpb::KeyValue& kv : page.kvs()) {
    const size_t size = kv.key().size() + kv.value().size();
    if (writes.success_size() + 2 > kWritesMax ||
        (bytes > 0 && bytes + size > kWriteBytesMax)) {
      if (absl::Status wrote = Write(writes); !wrote.ok()) return wrote;
      writes.Clear();
      bytes = 0;
    }
    if (kv.lease() != 0) {
      const auto lives = leases_.Copy(kv.lease());
      if (!lives.ok()) return lives.status();
      if (!*lives) continue;  // the key expired with its lease
    }
    AddPut(kv, &writes);
    bytes += size;
  }
  return writes.success_size() == 0 ? absl::OkStatus() : Write(writes);
}

void KeyCopy::AddPut(const mvccpb::KeyValue& kv, TxnRequest* writes) {
  if (gap_.has_value()) {
    if (*gap_ < kv.key()) {
      auto& gone = *writes->add_success()->mutable_request_delete_range();
      gone.set_key(gap_->empty() ? std::string(kZero) : *gap_);
      gone.set_range_end(kv.key());
    }
    gap_ = absl::StrCat(kv.key(), kZero);
  }
  etcdserverpb::PutRequest& put = *writes->add_success()->mutable_request_put();
  put.set_key(kv.key());
  put.set_value(kv.value());
  put.set_lease(kv.lease());
}

absl::Status KeyCopy::Write(const TxnRequest& writes) {
  if (absl::Status renewed = leases_.Renew(); !renewed.ok()) return renewed;
  const auto written = to_->Ask<TxnResponse>("/kv/txn", writes);
  if (!written.ok()) return written.status();
  const std::string& last =
      writes.success(writes.success_size() - 1).request_put().key();
  (is_changes_ ? last_change_ : place_.last) = last;
  if (!is_changes_) {
    progress_.copied += std::count_if(
        writes.success().begin(), writes.success().end(),
        [](const auto& write) { return write.has_request_put(); });
  }
  return on_progress_(progress_);
}

}  // namespace jaco::cmd
