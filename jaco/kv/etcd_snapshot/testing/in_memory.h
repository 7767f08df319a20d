// Snapshots and histories in memory, for tests.

#ifndef JACO_KV_ETCD_SNAPSHOT_TESTING_IN_MEMORY_H_
#define JACO_KV_ETCD_SNAPSHOT_TESTING_IN_MEMORY_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "jaco/base/check.h"
#include "jaco/env/file_system.h"
#include "jaco/kv/etcd_snapshot/history.h"
#include "jaco/kv/etcd_snapshot/snapshot_reader.h"
#include "jaco/kv/etcd_snapshot/snapshot_writer.h"
#include "jaco/kv/proto/kv.pb.h"

namespace jaco::kv::testing {

// A file that fails the test if it is modified.
class ReadOnlyFile final : public env::File {
 public:
  // `bytes` must outlive the file.
  explicit ReadOnlyFile(absl::string_view bytes) : bytes_(bytes) {}

  absl::StatusOr<size_t> ReadAt(uint64_t offset, size_t size,
                                char* out) override {
    return offset < bytes_.size() ? bytes_.copy(out, size, offset) : 0;
  }
  absl::StatusOr<uint64_t> Size() override { return bytes_.size(); }
  absl::Status WriteAt(uint64_t, absl::string_view) override { return Fail(); }
  absl::Status Sync() override { return Fail(); }
  absl::Status Truncate(uint64_t) override { return Fail(); }
  absl::Status Preallocate(uint64_t) override { return Fail(); }

 private:
  static absl::Status Fail() {
    JACO_CHECK_MSG(false, "the file must not be modified");
    return absl::OkStatus();
  }

  const absl::string_view bytes_;
};

class VectorHistory final : public History {
 public:
  // Appends a put, and raises the revision to that of the put.
  mvccpb::KeyValue& Put(Revision revision, const std::string& key,
                        const std::string& value) {
    mvccpb::KeyValue& kv = Add(mvccpb::Event::PUT, revision, key);
    kv.set_value(value);
    kv.set_create_revision(revision);
    kv.set_version(1);
    return kv;
  }
  void Delete(Revision revision, const std::string& key) {
    Add(mvccpb::Event::DELETE, revision, key);
  }
  HistorySummary& mutable_summary() { return summary_; }

  const HistorySummary& summary() const override { return summary_; }
  absl::StatusOr<bool> Next(mvccpb::Event* event) override {
    if (next_ == events_.size()) return false;
    *event = events_[next_++];
    return true;
  }
  void Rewind() override { next_ = 0; }

 private:
  mvccpb::KeyValue& Add(mvccpb::Event::EventType type, Revision revision,
                        const std::string& key) {
    summary_.revision = revision;
    mvccpb::Event& event = events_.emplace_back();
    event.set_type(type);
    event.mutable_kv()->set_key(key);
    event.mutable_kv()->set_mod_revision(revision);
    return *event.mutable_kv();
  }

  HistorySummary summary_;
  std::vector<mvccpb::Event> events_;
  size_t next_ = 0;
};

// `bytes` must outlive the reader.
inline absl::StatusOr<std::unique_ptr<EtcdSnapshotReader>> OpenSnapshot(
    absl::string_view bytes) {
  return EtcdSnapshotReader::Open(std::make_unique<ReadOnlyFile>(bytes));
}

inline std::string DatabaseOf(History& history, const EtcdAuth& auth = {}) {
  std::string bytes;
  EtcdSnapshotWriter writer(&history, auth);
  while (!writer.done()) bytes += writer.Step().value();
  return bytes;
}

// Formats each event as "REVISION -KEY" or as
// "REVISION KEY=VALUE CREATE_REVISION/VERSION/LEASE".
inline std::vector<std::string> LinesOf(History& history) {
  std::vector<std::string> lines;
  history.Rewind();
  for (mvccpb::Event event; history.Next(&event).value();) {
    const mvccpb::KeyValue& kv = event.kv();
    lines.push_back(event.type() == mvccpb::Event::DELETE
                        ? absl::StrCat(kv.mod_revision(), " -", kv.key())
                        : absl::StrCat(kv.mod_revision(), " ", kv.key(), "=",
                                       kv.value(), " ", kv.create_revision(),
                                       "/", kv.version(), "/", kv.lease()));
  }
  return lines;
}

}  // namespace jaco::kv::testing

#endif  // JACO_KV_ETCD_SNAPSHOT_TESTING_IN_MEMORY_H_
