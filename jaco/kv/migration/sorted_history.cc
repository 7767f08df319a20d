#include "jaco/kv/migration/sorted_history.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <tuple>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/crc32c.h"
#include "jaco/base/error.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/proto/kv.pb.h"

namespace jaco::kv {

absl::StatusOr<std::unique_ptr<env::File>> OpenTemporaryFile(
    env::FileSystem& fs, const std::string& path) {
  auto file = fs.Open(path, env::OpenMode::kCreate);
  if (!file.ok()) return file;
  if (absl::Status s = fs.Remove(path); !s.ok()) return s;
  return file;
}

absl::Status SortedHistory::AddPut(mvccpb::KeyValue kv) {
  mvccpb::Event event;
  *event.mutable_kv() = std::move(kv);
  return Add(event);
}

absl::Status SortedHistory::AddChange(Revision revision,
                                      absl::string_view key) {
  mvccpb::Event event;
  event.set_type(mvccpb::Event::DELETE);
  event.mutable_kv()->set_key(key.data(), key.size());
  event.mutable_kv()->set_mod_revision(revision);
  return Add(event);
}

absl::Status SortedHistory::Add(const mvccpb::Event& event) {
  const std::string bytes = event.SerializeAsString();
  entries_.push_back({.revision = event.kv().mod_revision(),
                      .offset = file_bytes_ + buffer_.size(),
                      .size = static_cast<uint32_t>(bytes.size()),
                      .is_put = event.type() == mvccpb::Event::PUT,
                      .checksum = Crc32c(bytes)});
  buffer_ += bytes;
  if (buffer_.size() < buffer_bytes_) return absl::OkStatus();
  if (file_ == nullptr) {
    auto file = OpenTemporaryFile(*fs_, path_);
    if (!file.ok()) return file.status();
    file_ = *std::move(file);
  }
  const absl::Status status = file_->WriteAt(file_bytes_, buffer_);
  file_bytes_ += buffer_.size();
  buffer_.clear();
  return status;
}

void SortedHistory::Finish(HistorySummary summary) {
  summary_ = std::move(summary);
  std::ranges::sort(entries_, {}, [](const Entry& entry) {
    return std::tuple(entry.revision, entry.is_put != 0, entry.offset);
  });
}

absl::StatusOr<bool> SortedHistory::Next(mvccpb::Event* event) {
  if (unread_.empty()) {
    if (next_entry_ == entries_.size()) return false;
    if (absl::Status s = ReadRevision(); !s.ok()) return s;
  }
  *event = std::move(unread_.front());
  unread_.pop_front();
  return true;
}

void SortedHistory::Rewind() {
  next_entry_ = 0;
  unread_.clear();
}

// The changes sort before the puts, which then take their places.
absl::Status SortedHistory::ReadRevision() {
  const Revision revision = entries_[next_entry_].revision;
  absl::btree_map<std::string, size_t> positions;
  while (next_entry_ < entries_.size() &&
         entries_[next_entry_].revision == revision) {
    absl::StatusOr<mvccpb::Event> event = Read(entries_[next_entry_++]);
    if (!event.ok()) return event.status();
    const auto [position, is_new] =
        positions.try_emplace(event->kv().key(), unread_.size());
    if (is_new) unread_.emplace_back();
    unread_[position->second] = *std::move(event);
  }
  return absl::OkStatus();
}

absl::StatusOr<mvccpb::Event> SortedHistory::Read(const Entry& entry) {
  std::string bytes(entry.size, '\0');
  if (entry.offset >= file_bytes_) {
    buffer_.copy(bytes.data(), bytes.size(), entry.offset - file_bytes_);
  } else {
    const auto read = file_->ReadAt(entry.offset, bytes.size(), bytes.data());
    if (!read.ok()) return read.status();
  }
  mvccpb::Event event;
  if (Crc32c(bytes) == entry.checksum && event.ParseFromString(bytes)) {
    return event;
  }
  return MakeError(ErrorCode::kDataLoss,
                   absl::StrCat("the temporary file ", path_, " is corrupt"));
}

}  // namespace jaco::kv
