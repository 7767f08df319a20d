#include "jaco/kv/migration/history_tail.h"

#include <cstdint>
#include <string>

#include "absl/container/btree_set.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/kv/proto/kv.pb.h"
#include "jaco/kv/proto/rpc.pb.h"

namespace jaco::kv {

absl::StatusOr<HistoryTail> HistoryTail::After(Revision revision,
                                               History* source,
                                               StoreReader& target) {
  HistoryTail tail(source->summary(), {});
  tail.source_ = source;
  tail.after_ = revision;
  if (revision > kFirstRevision && revision < tail.summary_.compacted) {
    if (absl::Status s = tail.AddLostDeletions(target); !s.ok()) return s;
  }
  tail.Rewind();
  return tail;
}

absl::Status HistoryTail::AddLostDeletions(StoreReader& target) {
  constexpr int64_t kPageKeys = 5000;
  absl::btree_set<std::string> kept;
  source_->Rewind();
  for (mvccpb::Event event;;) {
    const absl::StatusOr<bool> found = source_->Next(&event);
    if (!found.ok()) return found.status();
    if (!*found || event.kv().mod_revision() > summary_.compacted) break;
    kept.insert(event.kv().key());
  }
  etcdserverpb::RangeRequest request;
  request.set_key(std::string(1, '\0'));
  request.set_range_end(request.key());
  request.set_keys_only(true);
  request.set_limit(kPageKeys);
  while (true) {
    const auto page = target.Range(request);
    if (!page.ok()) return page.status();
    for (const mvccpb::KeyValue& kv : page->kvs()) {
      request.set_key(kv.key() + '\0');
      if (kept.contains(kv.key())) continue;
      mvccpb::Event& deletion = events_.emplace_back();
      deletion.set_type(mvccpb::Event::DELETE);
      deletion.mutable_kv()->set_key(kv.key());
      deletion.mutable_kv()->set_mod_revision(after_ + 1);
    }
    if (!page->more()) return absl::OkStatus();
  }
}

absl::StatusOr<bool> HistoryTail::Next(mvccpb::Event* event) {
  if (next_ < events_.size()) {
    *event = events_[next_++];
    return true;
  }
  if (source_ == nullptr) return false;
  while (true) {
    const absl::StatusOr<bool> found = source_->Next(event);
    if (!found.ok() || !*found || event->kv().mod_revision() > after_) {
      return found;
    }
  }
}

void HistoryTail::Rewind() {
  next_ = 0;
  if (source_ != nullptr) source_->Rewind();
}

}  // namespace jaco::kv
