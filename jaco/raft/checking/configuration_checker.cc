#include "jaco/raft/checking/configuration_checker.h"

#include <vector>

#include "absl/strings/str_cat.h"
#include "jaco/raft/codec.h"
#include "jaco/raft/describe.h"

namespace jaco::raft {

absl::Status CheckSuccession(const Configuration& previous,
                             const Configuration& next) {
  const bool leaves =
      previous.IsJoint() && !next.IsJoint() && next.voters == previous.voters;
  const bool enters =
      !previous.IsJoint() && next.IsJoint() && next.outgoing == previous.voters;
  const bool keeps =
      !previous.IsJoint() && !next.IsJoint() && next.voters == previous.voters;
  if (leaves || enters || keeps) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("configuration (", Describe(next),
                                          ") follows (", Describe(previous),
                                          ")"));
}

void ConfigurationChecker::Scan(const Log& log, Seen& seen) {
  const LogIndex start = log.start().index;
  LogIndex scanned = seen.last == nullptr ? start : seen.last->id.index;
  // The entries before one that is still the same object have not changed.
  if (start < seen.start || scanned <= start || scanned > log.last().index ||
      log.At(scanned) != seen.last) {
    seen.configurations.clear();
    scanned = start;
  }
  std::erase_if(seen.configurations,
                [start](const auto& at) { return at.first.index <= start; });
  for (LogIndex i = scanned.Next(); i <= log.last().index; ++i) {
    const Entry& entry = *log.At(i);
    if (entry.kind != EntryKind::kConfiguration) continue;
    seen.configurations.emplace_back(entry.id,
                                     DecodeConfiguration(entry.data).value());
  }
  seen.start = start;
  seen.last = log.last().index > start ? log.At(log.last().index) : nullptr;
}

absl::Status ConfigurationChecker::Check(const Observation& server) {
  const Log& log = *server.log;
  const LogIndex at = server.configuration_index;
  const EntryId latest{log.TermAt(at).value_or(Term()), at};
  const auto [place, fresh] = seen_.try_emplace(server.id);
  Seen& seen = place->second;
  const bool changed = fresh || seen.latest != latest;
  if (!changed && seen.start == log.start().index) return absl::OkStatus();
  if (changed) ++changes_;
  seen.latest = latest;
  Scan(log, seen);
  const bool leads = server.role == Role::kLeader;
  int under_way = 0;
  const Configuration* previous = nullptr;
  // Without voters: of a server that has heard of no cluster yet.
  if (!server.first_configuration->voters.empty()) {
    previous = server.first_configuration;
  }
  for (const auto& [id, next] : seen.configurations) {
    if (previous != nullptr) {
      absl::Status status = CheckSuccession(*previous, next);
      if (!status.ok()) return status;
    }
    if (leads && id.term == server.hard_state.term &&
        id.index > server.commit.index) {
      ++under_way;
    }
    previous = &next;
  }
  if (under_way <= 1) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("server ", server.id.value(), " has ",
                                          under_way,
                                          " membership changes in progress"));
}

}  // namespace jaco::raft
