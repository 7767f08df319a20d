// What newer builds do with the same command, or with new ones. A build may do
// it only when every server of the cluster can: else copies of the state would
// differ, or an older server would meet a command that it cannot apply.
// docs/internals/decisions/0017-feature-levels.md.

#ifndef JACO_FSM_FEATURE_H_
#define JACO_FSM_FEATURE_H_

#include <cstdint>

namespace jaco::fsm {

// The value is the feature level from which on it is used. What comes with one
// release may share a number; no later one gets it.
enum class Feature : uint32_t {
  // A change of the autopilot configuration is in the audit log.
  kAutopilotAudit = 1,
  // Of each server by itself: tells another where it has reached that, if it
  // was asked there.
  kConfirmsAddresses = 2,
  // Snapshots travel under names that tell them apart.
  kSnapshotNames = 2,
  // A token may end by itself, may only read, and may take the identity of one
  // that was revoked.
  kTokenLimits = 3,
  // The log has commands of the key store.
  kKeys = 4,
  // Servers announce the URLs that clients of etcd are told.
  kEtcdUrls = 4,
  // Nonvoters pass entries on to each other.
  kRelays = 4,
  // The log has commands about jobs and hosts, and a token may be for agents.
  kJobs = 5,
  // A token may have roles and policies, and may get another secret.
  kRights = 6,
  // The log has commands about variables.
  kVariables = 6,
  // Jobs have deployments, services, children, and all of Nomad's four types.
  kDeployments = 7,
  // The key store imports revisions, and skips those that a recovery has lost.
  kRevisionJumps = 8,
  // A user's password hash may be one that etcd made.
  kEtcdPasswords = 8,
  // Members keep the IDs, URLs and learner status that etcd's API gave them.
  kEtcdMembers = 8,
  // A server that lacks disk space does not stop the writes of a quorum.
  kSpaceQuorum = 8,
  // Key store commands may have more operations and bytes.
  kLargeKeyCommands = 8,
  // Templates may use all of Go's syntax and more functions, and a leading
  // slash in the name of a key is optional.
  kFullTemplates = 8,
  // Jobs may use containers, volumes, networks, secrets, lifecycle tasks,
  // namespaces and node pools.
  kContainers = 8,
  // Exec sessions, actions, audited reads, browser sessions, ACL roles,
  // permissions per job, and the other commands that operators use with them.
  kOperations = 9,
  // One log entry may hold several writes to the key store.
  kWriteGroups = 9,
  // Volumes have labels, copies and backups. Jobs may name exact images, and
  // keep the files of their containers.
  kDataSafety = 10,
  // The log says how much time the leases have left that nobody renews.
  kLeaseClock = 10,
  // Servers announce their zone, and whether they may vote.
  kZones = 10,
  // The log has commands about other regions, and about what is copied from
  // them.
  kRegions = 10,
};

}  // namespace jaco::fsm

#endif  // JACO_FSM_FEATURE_H_
