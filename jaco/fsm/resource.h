// One kind of thing in the replicated state, with its rows and its commands.
// A resource lives in a folder below jaco/resources; jaco/resources/README.md
// shows how to make one.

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

// The same on every server of a cluster; tests make them small.
struct StateLimits {
  size_t revoked_tokens = 1'000;                 // the newest; at least 1
  size_t audit_events = AuditTable::kEventsMax;  // the same, and no more
};

// Facts that a command may use besides its own fields, and the place where it
// leaves its trace.
struct CommandContext {
  raft::LogIndex index;
  int64_t time_unix_ms = 0;    // of the leader that proposed it
  absl::string_view identity;  // who asked
  bool has_cluster = false;    // one was founded
  uint32_t feature_level = 0;  // of the cluster
  AuditTable* audit = nullptr;

  // Adds an event with one detail; one command has one event.
  void Audit(AuditType type, absl::string_view key,
             absl::string_view value) const;
};

// The payloads of commands, by their field number in a Command. A number keeps
// its meaning for ever. Those below 1000 are in command.proto; a resource may
// take others without a line there.
class Commands {
 public:
  // Gives the serialised entity that the command was about, or an error of the
  // closed set: the state is then unchanged.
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

  // Reads `bytes`. kFailedPrecondition for what is no command, and for one with
  // a payload, a field or a value of an enum that this build does not know.
  absl::Status Read(absl::string_view bytes, Command* command) const;

  // Applies a command that Read has accepted.
  absl::StatusOr<std::string> Run(const CommandContext& context,
                                  const Command& command) const;

 private:
  struct Handler {
    const google::protobuf::Message* prototype;
    Apply<google::protobuf::Message> apply;
  };

  void Add(int number, const google::protobuf::Message* prototype,
           Apply<google::protobuf::Message> apply);

  std::map<int, Handler> handlers_;
};

// `command` with a payload that command.proto has no line for.
Command CommandWith(Command command, int number,
                    const google::protobuf::Message& payload);

// Single-threaded, and as deterministic as StateMachine demands.
class Resource {
 public:
  virtual ~Resource() = default;

  // Names the commands; they live as long as the resource.
  virtual void AddCommands(Commands* commands) = 0;

  // A cluster begins: Found takes what is this resource's from `init`, which
  // CheckFounding has accepted.
  virtual absl::Status CheckFounding(const CommandContext& /*context*/,
                                     const ClusterInit& /*init*/) const {
    return absl::OkStatus();
  }
  virtual void Found(const CommandContext& /*context*/,
                     const ClusterInit& /*init*/) {}

  // The rows of a snapshot or of a backup have come, at `index`. Builds that
  // lack the resource may apply the same entry: without rows it adds none.
  virtual void OnRestored(raft::LogIndex /*index*/) {}

  // Tells whether a secret with this hash opens something already: no two
  // secrets of a cluster are the same.
  virtual bool HasSecret(absl::string_view /*hash*/) const { return false; }
};

// Makes a resource whose tables are among `tables`, which outlive it.
using MakeResource = std::unique_ptr<Resource> (*)(Tables* tables,
                                                   const StateLimits& limits);
struct NamedResource {
  absl::string_view name;
  MakeResource make;
};
using ResourceList = std::vector<NamedResource>;

}  // namespace jaco::fsm

#endif  // JACO_FSM_RESOURCE_H_
