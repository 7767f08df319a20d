// ClusterState's data: typed tables, and the same as a set of rows, one for
// each entity; docs/internals/formats.md has their keys. A value is the
// serialised protobuf. Keys and values are part of the digest and of the
// durable format: never change either for an entity that exists.

#ifndef JACO_FSM_CLUSTER_TABLES_H_
#define JACO_FSM_CLUSTER_TABLES_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/audit_table.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/resource.h"
#include "jaco/fsm/row_set.h"
#include "jaco/fsm/state_machine.h"
#include "jaco/fsm/table.h"
#include "jaco/fsm/tables.h"

namespace jaco::fsm {

template <>
struct RowTraits<Cluster> {
  using Key = NoKey;
  static constexpr absl::string_view kPrefix = "c";
  static Key KeyOf(const Cluster&) { return {}; }
};
template <>
struct RowTraits<AutopilotConfig> {
  using Key = NoKey;
  static constexpr absl::string_view kPrefix = "o/autopilot";
  static Key KeyOf(const AutopilotConfig&) { return {}; }
};
template <>
struct RowTraits<Node> {
  using Key = uint64_t;
  static constexpr absl::string_view kPrefix = "n/";
  static Key KeyOf(const Node& node) { return node.id(); }
};
template <>
struct RowTraits<RemovedNode> {
  using Key = uint64_t;
  static constexpr absl::string_view kPrefix = "r/";
  static Key KeyOf(const RemovedNode& node) { return node.id(); }
};
template <>
struct RowTraits<JoinToken> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "j/";
  static Key KeyOf(const JoinToken& token) { return token.hash(); }
};
template <>
struct RowTraits<RestorePiece> {
  using Key = uint64_t;
  static constexpr absl::string_view kPrefix = "p/";
  static Key KeyOf(const RestorePiece& piece) { return piece.offset(); }
};

class NodeTable final : public Table<Node> {
 public:
  explicit NodeTable(Tables* tables) : Table(tables, OnRestore::kStays) {}

  // Null when there is none.
  const Node* FindByName(absl::string_view name) const;

 private:
  absl::Status CheckLoaded(const Node& node) const override;
};

class ClusterTables {
 public:
  static constexpr size_t kAuditEventsMax = AuditTable::kEventsMax;

  // Empty tables, with those of `resources`.
  ClusterTables(ResourceList resources, const StateLimits& limits);

  const std::optional<Cluster>& cluster() const { return all_->cluster.row(); }
  // nullopt: never set.
  const std::optional<AutopilotConfig>& autopilot() const {
    return all_->autopilot.row();
  }
  const std::map<uint64_t, Node>& nodes() const { return all_->nodes.rows(); }
  const std::map<uint64_t, RemovedNode>& removed() const {
    return all_->removed.rows();
  }
  const std::map<std::string, JoinToken>& join_tokens() const {
    return all_->join_tokens.rows();
  }
  const std::deque<AuditEvent>& audit() const { return all_->audit.events(); }
  // The pieces of a snapshot that is not whole yet, by offset.
  const std::map<uint64_t, RestorePiece>& restore_pieces() const {
    return all_->restore_pieces.rows();
  }
  // Null when there is none.
  const Node* FindNode(uint64_t id) const { return all_->nodes.Find(id); }
  const Node* FindNodeByName(absl::string_view name) const {
    return all_->nodes.FindByName(name);
  }
  const JoinToken* FindJoinToken(const std::string& hash) const {
    return all_->join_tokens.Find(hash);
  }

  // These add an entity or replace it, and return its serialised form, which
  // lives until the next non-const call. The caller has made sure that no other
  // node has the name.
  const std::string& PutCluster(Cluster cluster) {
    return all_->cluster.Put(std::move(cluster));
  }
  const std::string& PutAutopilot(AutopilotConfig config) {
    return all_->autopilot.Put(std::move(config));
  }
  const std::string& PutNode(Node node) {
    return all_->nodes.Put(std::move(node));
  }
  const std::string& PutRemoved(RemovedNode node) {
    return all_->removed.Put(std::move(node));
  }
  const std::string& PutJoinToken(JoinToken token) {
    return all_->join_tokens.Put(std::move(token));
  }
  void PutRestorePiece(RestorePiece piece) {
    all_->restore_pieces.Put(std::move(piece));
  }
  // The caller has made sure that it exists.
  void RemoveNode(uint64_t id) { all_->nodes.Remove(id); }
  void ForgetRemoved(uint64_t id) { all_->removed.Remove(id); }
  void RemoveJoinToken(const std::string& hash) {
    all_->join_tokens.Remove(hash);
  }
  void ClearRestorePieces();

  AuditTable* audit_table() { return &all_->audit; }
  const Commands& commands() const { return all_->commands; }
  const ResourceList& resource_list() const { return all_->list; }
  // In the order of the list.
  const std::vector<std::unique_ptr<Resource>>& resources() const {
    return all_->resources;
  }
  // The resource of class State, which is in the list.
  template <typename State>
  State& Get() const {
    return static_cast<State&>(*Find(State::kName));
  }

  // All of it, as it is stored.
  const RowSet& rows() const { return all_->tables.rows(); }
  // What becomes of a row when a snapshot replaces the state.
  OnRestore OnRestoreOf(absl::string_view key) const;
  std::vector<RowEdit> TakeEdits() { return all_->tables.rows().TakeEdits(); }
  void DiscardEdits() { all_->tables.rows().DiscardEdits(); }

  // Makes `next`, which has no edits of its own, the content of these tables;
  // the edits are those that turn the old rows into the new.
  void ReplaceBy(ClusterTables next) {
    all_->tables.ReplaceBy(next.all_->tables);
  }

  // Fills empty tables with just these rows, and no edits. Error: kDataLoss for
  // rows that are not those of any tables; the content is then unspecified.
  absl::Status Load(std::vector<KeyValue> rows) {
    return all_->tables.Load(std::move(rows));
  }

 private:
  // Tables point to each other, so they stay where they were made.
  struct All {
    Tables tables;
    SingleRow<Cluster> cluster{&tables, OnRestore::kStays};
    SingleRow<AutopilotConfig> autopilot{&tables, OnRestore::kReplaced};
    NodeTable nodes{&tables};
    Table<RemovedNode> removed{&tables, OnRestore::kStays};
    Table<JoinToken> join_tokens{&tables, OnRestore::kStays};
    AuditTable audit{&tables};
    Table<RestorePiece> restore_pieces{&tables, OnRestore::kCleared};
    ResourceList list;
    std::vector<std::unique_ptr<Resource>> resources;
    Commands commands;
  };

  Resource* Find(absl::string_view name) const;

  std::unique_ptr<All> all_;
};

}  // namespace jaco::fsm

#endif  // JACO_FSM_CLUSTER_TABLES_H_
