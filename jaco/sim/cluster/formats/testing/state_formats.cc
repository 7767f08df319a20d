#include <google/protobuf/text_format.h>

#include <cstddef>
#include <memory>
#include <string>
#include <vector>

#include "jaco/app/state_resources.h"
#include "jaco/auth/token/token_state.h"
#include "jaco/auth/user/user_state.h"
#include "jaco/base/check.h"
#include "jaco/fsm/audit_table.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/cluster_tables.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/row_set.h"
#include "jaco/fsm/snapshot.h"
#include "jaco/fsm/state_machine.h"
#include "jaco/fsm/table.h"
#include "jaco/raft/types.h"
#include "jaco/sim/cluster/formats/testing/format.h"
#include "jaco/storage/applied_row.h"

namespace jaco::formats {
namespace {

using raft::LogIndex;

constexpr size_t kVersionAt = 8;

Format StateFormat() {
  const std::vector<fsm::KeyValue> rows = {{"key", "value"}, {"more", ""}};
  std::vector<fsm::SharedRow> shared;
  for (const fsm::KeyValue& row : rows) {
    shared.push_back(std::make_shared<const fsm::KeyValue>(row));
  }
  return {.name = "state",
          .bytes = fsm::EncodeSnapshot(LogIndex(41), shared),
          .read =
              [rows](absl::string_view bytes) {
                const auto read = fsm::DecodeSnapshot(bytes);
                if (!read.ok()) return read.status();
                return CheckEqual(read->applied == LogIndex(41) &&
                                  read->rows == rows);
              },
          .make_newer = IncrementChecked(kVersionAt)};
}

template <typename Row>
void PutTextRow(fsm::RowSet& rows, const std::string& text) {
  Row row;
  JACO_CHECK(google::protobuf::TextFormat::ParseFromString(text, &row));
  rows.Put(fsm::RowKey(row), row.SerializeAsString());
}

void PutMembers(fsm::RowSet& rows) {
  PutTextRow<fsm::Cluster>(rows, R"(
      id: "cluster" name: "demo" created_at_unix_ms: 1700000000001
      create_index: 1
      authorities {
        certificate: "ca" sealed_key: "sealed" cross_certificate: "cross"
      }
      modify_index: 2 feature_level: 3)");
  PutTextRow<fsm::Node>(rows, R"(
      id: 0xabcdef name: "node-7" address: "10.0.0.7:7001"
      status: NODE_STATUS_READY joined_at_unix_ms: 1700000000002
      create_index: 4 modify_index: 5 certificate_fingerprint: "fe"
      leaving: NODE_LEAVING_YES version: "1.2.3" feature_level: 3
      authority_fingerprint: "af" announce_index: 6)");
  PutTextRow<fsm::RemovedNode>(rows, R"(
      id: 8 name: "node-8" address: "10.0.0.8:7001"
      removed_at_unix_ms: 1700000000003 create_index: 9)");
  PutTextRow<fsm::AutopilotConfig>(rows, R"(
      cleanup_dead_servers: true last_contact_threshold_ns: 200000000
      max_trailing_logs: 250 server_stabilization_time_ns: 10000000000
      min_quorum: 3 create_index: 10 modify_index: 11)");
}

void PutOperators(fsm::RowSet& rows) {
  PutTextRow<fsm::Token>(rows, R"(
      identity: "alice" hash: "a1" allow_privileged: true
      issued_at_unix_ms: 1700000000004 revoked_at_unix_ms: 1700000000005
      create_index: 12 modify_index: 13)");
  PutTextRow<fsm::JoinToken>(rows, R"(
      hash: "b2" issued_at_unix_ms: 1700000000006
      expires_at_unix_ms: 1700000000007 node_name: "node-7"
      consumed_by: 0xabcdef create_index: 14 modify_index: 15)");
  PutTextRow<fsm::User>(rows, R"(
      name: "bob" salt: "salt" passes: 3 memory_kib: 65536
      stored_key: "stored" server_key: "server"
      create_index: 16 modify_index: 17)");
  PutTextRow<fsm::RestorePiece>(rows, R"(
      restore_id: "restore" offset: 16 total: 32 data: "piece")");
  PutTextRow<fsm::AuditEvent>(rows, R"(
      index: 18 type: AUDIT_TYPE_TOKEN_ISSUE time_unix_ms: 1700000000008
      identity: "local" details { key: "identity" value: "alice" })");
}

// A row of every table, with every field that it may have.
Format BackendFactory() {
  fsm::RowSet rows;
  PutMembers(rows);
  PutOperators(rows);
  return {.name = "state-rows",
          .bytes = fsm::EncodeSnapshot(LogIndex(41), rows.Capture()),
          .read =
              [digest = rows.digest()](absl::string_view bytes) {
                fsm::ClusterState state = fsm::NewClusterState();
                absl::Status status = state.RestoreSnapshot(bytes);
                if (!status.ok()) return status;
                return CheckEqual(state.applied() == LogIndex(41) &&
                                  state.digest() == digest);
              },
          .make_newer = IncrementChecked(kVersionAt)};
}

Format AppliedRowFormat() {
  return {.name = "applied-row",
          .bytes = storage::EncodeAppliedRow(LogIndex(41)),
          .read =
              [](absl::string_view bytes) {
                const auto read = storage::DecodeAppliedRow(bytes, "state");
                return read.ok() ? CheckEqual(*read == LogIndex(41))
                                 : read.status();
              },
          .make_newer = [](std::string* bytes) { ++(*bytes)[kVersionAt]; }};
}

}  // namespace

std::vector<Format> StateFormats() {
  return {StateFormat(), BackendFactory(), AppliedRowFormat()};
}

}  // namespace jaco::formats
