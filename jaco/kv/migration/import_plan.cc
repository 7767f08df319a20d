#include "jaco/kv/migration/import_plan.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/base/error.h"
#include "jaco/kv/proto/kv.pb.h"

namespace jaco::kv {
namespace {

// With these limits, the JSON form of a piece fits into one API request.
constexpr int64_t kPieceBytes = 512 << 10;
constexpr int kPieceItemsMax = 4096;
constexpr size_t kKeyBytesMax = 2 << 20;

int64_t SizeOf(const mvccpb::Event& event) {
  return static_cast<int64_t>(event.ByteSizeLong());
}

}  // namespace

absl::StatusOr<ImportPlan> ImportPlan::Make(History* history,
                                            const Options& options) {
  JACO_CHECK(!options.with_history || options.prefix.empty());
  ImportPlan plan(history, options.with_history);
  ImportCommit& commit = plan.commit_;
  commit.set_revision(history->summary().revision);
  history->Rewind();
  if (absl::Status s = plan.Survey(options.prefix); !s.ok()) return s;
  history->Rewind();
  plan.SelectLeases(/*all=*/options.prefix.empty());
  if (options.with_history) {
    commit.set_expected_revision(kFirstRevision);
    commit.set_compact_revision(history->summary().compacted);
  } else {
    commit.set_compact_revision(commit.revision());
    plan.bytes_ = 0;
    for (const auto& [key, put] : plan.latest_) plan.bytes_ += put.bytes;
  }
  return plan;
}

absl::Status ImportPlan::Survey(absl::string_view prefix) {
  const Revision revision = history_->summary().revision;
  mvccpb::Event event;
  for (int64_t position = 0;; ++position) {
    const absl::StatusOr<bool> found = history_->Next(&event);
    if (!found.ok() || !*found) return found.status();
    const mvccpb::KeyValue& kv = event.kv();
    if (!absl::StartsWith(kv.key(), prefix)) continue;
    const int64_t bytes = SizeOf(event);
    if (kv.key().size() > kKeyBytesMax) {
      return MakeError(ErrorCode::kTooLarge,
                       absl::StrCat("the name of key \"",
                                    absl::CHexEscape(kv.key().substr(0, 200)),
                                    "\" has ", kv.key().size(),
                                    " bytes, but the limit is ", kKeyBytesMax));
    }
    bytes_ += bytes;
    if (event.type() == mvccpb::Event::PUT) {
      latest_[kv.key()] = {position, kv.lease(), bytes};
      continue;
    }
    latest_.erase(kv.key());
    // A watch may start at the compacted revision, and would miss this
    // deletion.
    if (!with_history_ && kv.mod_revision() == revision) {
      commit_.set_revision(revision + 1);
    }
  }
}

void ImportPlan::SelectLeases(bool all) {
  std::set<int64_t> used;
  for (const auto& [key, put] : latest_) used.insert(put.lease);
  for (const auto& [id, ttl] : history_->summary().leases) {
    if (all || used.contains(id)) leases_.push_back(id);
  }
}

absl::StatusOr<ImportPiece> ImportPlan::NextPiece() {
  JACO_CHECK(!done_);
  ImportPiece piece;
  piece.set_number(commit_.pieces());
  commit_.set_pieces(piece.number() + 1);
  if (!rest_.empty()) {
    piece.set_continued_value(std::move(rest_.front()));
    rest_.pop_front();
    return piece;
  }
  const int64_t limit = bytes_taken_ + kPieceBytes;
  for (int items = 0; items < kPieceItemsMax; ++items) {
    if (leases_taken_ < leases_.size()) {
      auto& lease = *piece.add_leases();
      lease.set_id(leases_[leases_taken_++]);
      lease.set_ttl(history_->summary().leases.at(lease.id()));
      continue;
    }
    const absl::StatusOr<bool> found = Peek();
    if (!found.ok()) return found.status();
    done_ = !*found;
    if (done_ || (items > 0 && bytes_taken_ + SizeOf(*next_) > limit)) break;
    bytes_taken_ += SizeOf(*next_);
    *piece.add_events() = *std::exchange(next_, std::nullopt);
    SplitLastValue(piece);
    if (!rest_.empty()) break;
  }
  return piece;
}

void ImportPlan::SplitLastValue(ImportPiece& piece) {
  constexpr size_t kPartBytes = kPieceBytes;
  std::string& value =
      *piece.mutable_events()->rbegin()->mutable_kv()->mutable_value();
  if (value.size() <= kPartBytes) return;
  for (size_t at = kPartBytes; at < value.size(); at += kPartBytes) {
    rest_.push_back(value.substr(at, kPartBytes));
  }
  value.resize(kPartBytes);
  piece.set_continuations(static_cast<uint32_t>(rest_.size()));
}

absl::StatusOr<bool> ImportPlan::Peek() {
  while (!next_.has_value()) {
    mvccpb::Event event;
    const absl::StatusOr<bool> found = history_->Next(&event);
    if (!found.ok() || !*found) return found;
    const int64_t position = events_read_++;
    if (!with_history_) {
      const auto put = latest_.find(event.kv().key());
      if (put == latest_.end() || put->second.position != position) continue;
    }
    next_ = std::move(event);
  }
  return true;
}

}  // namespace jaco::kv
