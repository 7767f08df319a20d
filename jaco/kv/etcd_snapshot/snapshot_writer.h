#ifndef JACO_KV_ETCD_SNAPSHOT_SNAPSHOT_WRITER_H_
#define JACO_KV_ETCD_SNAPSHOT_SNAPSHOT_WRITER_H_

#include <string>

#include "absl/status/statusor.h"
#include "jaco/kv/etcd_snapshot/bolt_writer.h"
#include "jaco/kv/etcd_snapshot/history.h"
#include "jaco/kv/etcd_snapshot/snapshot_schema.h"
#include "jaco/kv/proto/kv.pb.h"

namespace jaco::kv {

// Produces an etcd database in file order. Appending the SHA-256 of the
// database turns it into a snapshot.
//
// The first pages point to the last ones, so the writer reads the history
// twice: once to find the layout, and once to produce the pages.
class EtcdSnapshotWriter {
 public:
  // `history` must outlive the writer. `description` is stored in a record that
  // etcd ignores.
  EtcdSnapshotWriter(History* history, EtcdAuth auth,
                     std::string description = "");

  // Processes about 1 MiB of the history and returns the next bytes, of which
  // there are none during the first pass. Propagates errors from the history.
  // REQUIRES: !done()
  absl::StatusOr<std::string> Step();
  bool done() const { return done_; }

 private:
  void AddEvent(const mvccpb::Event& event);
  absl::StatusOr<std::string> EndPass();
  void AddMetadata();
  void AddAuth();

  History* const history_;
  const EtcdAuth auth_;
  const std::string description_;
  bolt::Writer writer_;
  schema::RevisionKey last_;
  std::string head_;  // The first pages. Empty during the first pass.
  bool done_ = false;
};

}  // namespace jaco::kv

#endif  // JACO_KV_ETCD_SNAPSHOT_SNAPSHOT_WRITER_H_
