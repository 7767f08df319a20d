// A resource is one kind of object in the replicated state, with its rows and
// commands. Each resource is defined in the folder of its feature;
// jaco/app/README.md explains how to add one.

#ifndef JACO_FSM_RESOURCE_H_
#define JACO_FSM_RESOURCE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "google/protobuf/message.h"
#include "jaco/fsm/audit_table.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/tables.h"
#include "jaco/raft/types.h"

namespace jaco::fsm {

// These limits must be the same on every server of a cluster. Tests lower them.
struct StateLimits {
  // How many of the most recently revoked tokens are kept. At least 1.
  size_t revoked_tokens = 1'000;
  // How many of the newest audit events are kept. At most kEventsMax.
  size_t audit_events = AuditTable::kEventsMax;
};

// What a command may use besides its own fields, and the audit log in which it
// records its effect.
struct CommandContext {
  raft::LogIndex index;
  int64_t time_unix_ms = 0;    // by the clock of the proposing leader
  absl::string_view identity;  // of the caller
  bool has_cluster = false;    // the cluster is initialized
  uint32_t feature_level = 0;  // of the cluster
  AuditTable* audit = nullptr;
  uint32_t first_level = 0;  // See Cluster.

  // Adds a detail to the command's audit event, creating the event if
  // necessary.
  void Audit(AuditType type, absl::string_view key,
             absl::string_view value) const;
};

// Maps the field numbers of `Command` payloads to their handlers. A number must
// never be reused. Numbers below 1000 are declared in command.proto; a resource
// may use higher numbers without declaring them there.
class Commands {
 public:
  // Returns the serialized entity that the command affected, or an error with
  // an ErrorCode. After an error the state must be unchanged.
  template <typename Payload>
  using Apply = std::function<absl::StatusOr<std::string>(const CommandContext&,
                                                          const Payload&)>;

  template <typename Payload>
  void Handle(int number, Apply<Payload> apply) {
    Add(number, &Payload::default_instance(),
        [apply = std::move(apply)](const CommandContext& context,
                                   const google::protobuf::Message& payload) {
          return apply(context, static_cast<const Payload&>(payload));
        });
  }

  // Parses `bytes`. Returns kFailedPrecondition if they are not a command, or
  // contain a payload, field or enum value that this build does not know.
  // Sets `foreign_payload` to the payload if command.proto does not declare it,
  // and to null otherwise.
  absl::Status Read(
      absl::string_view bytes, Command* command,
      std::unique_ptr<google::protobuf::Message>* foreign_payload) const;

  // Applies the results of a successful `Read`.
  absl::StatusOr<std::string> Run(
      const CommandContext& context, const Command& command,
      const google::protobuf::Message* foreign_payload) const;

 private:
  struct Handler {
    const google::protobuf::Message* prototype;
    Apply<google::protobuf::Message> apply;
  };

  void Add(int number, const google::protobuf::Message* prototype,
           Apply<google::protobuf::Message> apply);

  std::map<int, Handler> handlers_;
};

// Returns `command` with a payload that is not declared in command.proto.
Command CommandWith(Command command, int number,
                    const google::protobuf::Message& payload);

// Not thread-safe. Must be deterministic, as StateMachine requires.
class Resource {
 public:
  virtual ~Resource() = default;

  // Registers the resource's command handlers, which are valid as long as the
  // resource.
  virtual void AddCommands(Commands* commands) = 0;

  // Called when a cluster is initialized. CheckClusterInit validates this
  // resource's part of `init`, and `Found` then applies it.
  virtual absl::Status CheckClusterInit(const CommandContext& /*context*/,
                                        const ClusterInit& /*init*/) const {
    return absl::OkStatus();
  }
  virtual void Found(const CommandContext& /*context*/,
                     const ClusterInit& /*init*/) {}

  // Called after a snapshot or backup was restored at `index`. If the resource
  // has no rows, this must not add any, because builds without the resource may
  // apply the same entry.
  enum class RestoredFrom { kSnapshot, kBackup };
  virtual void OnRestored(raft::LogIndex /*index*/, RestoredFrom /*from*/) {}

  // Returns true if a secret with this hash is already in use. All secrets of a
  // cluster must be distinct.
  virtual bool HasSecret(absl::string_view /*hash*/) const { return false; }
};

// Creates a resource and registers its tables in `tables`, which must outlive
// it.
using MakeResource = std::unique_ptr<Resource> (*)(Tables* tables,
                                                   const StateLimits& limits);
struct NamedResource {
  absl::string_view name;
  MakeResource make;
};
using ResourceList = std::vector<NamedResource>;

}  // namespace jaco::fsm

#endif  // JACO_FSM_RESOURCE_H_
