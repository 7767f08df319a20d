// How the servers that agreed to bootstrap a cluster become its members. The
// founder writes the initial log, in which all of them are voters. Each other
// server fetches that log, the keyring and a certificate from any member,
// immediately or when it next starts. See
// docs/internals/decisions/0015-bootstrap-expect.md.

#ifndef JACO_CLUSTER_FORMATION_INITIAL_MEMBERS_H_
#define JACO_CLUSTER_FORMATION_INITIAL_MEMBERS_H_

#include <string>
#include <vector>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "jaco/cluster/ca/certificates.h"
#include "jaco/cluster/formation/bootstrap.pb.h"
#include "jaco/server/node/founding.h"
#include "jaco/server/node/node.h"
#include "jaco/server/options.h"

namespace jaco::server {

// Returns the initial voters besides the founder: an even number of the servers
// that accepted the founder, chosen in name order. Returns none if too few are
// eligible. All other servers join later.
std::vector<InitialMember> ChooseInitialMembers(
    const InitialMember& founder, const std::vector<HelloResponse>& accepted);

// Returns true if any of the servers runs an older build, which can join but
// cannot be an initial member.
bool HasOlderBuild(const std::vector<HelloResponse>& accepted);

// Must be used on the event loop thread.
class InitialMembers {
 public:
  // `node` and `certificates` must outlive this object.
  InitialMembers(Node* node, Certificates* certificates)
      : node_(node), certificates_(certificates) {}

  // Describes this server, which is waiting for a cluster, as a candidate in
  // `response`.
  void Describe(HelloResponse* response) const;

  // Returns true if the sender of `request` is an initial member. Called on a
  // member.
  bool IsFor(const HelloRequest& request) const;
  // Returns what the sender needs to become an initial member. Fails with
  // conflict if a server already runs as that member, or if no certificate can
  // be issued.
  absl::StatusOr<FoundingPart> Give(const HelloRequest& request) const;

  // Prepares `request` to ask a member for a join token or a FoundingPart, and
  // stores the private key of the certificate request in `key`. Called on a
  // waiting server.
  absl::Status Prepare(HelloRequest* request, std::string* key) const;
  // Makes this server the initial member `self` and calls `done` when that is
  // durable. Fails with peer_untrusted if the response is meant for another
  // server.
  void Take(raft::NodeId self, const std::string& key,
            const HelloResponse& answer,
            absl::AnyInvocable<void(absl::Status)> done);

 private:
  absl::StatusOr<Secrets> Open(raft::NodeId self, const std::string& key,
                               const HelloResponse& answer) const;

  Node* const node_;
  Certificates* const certificates_;
};

}  // namespace jaco::server

#endif  // JACO_CLUSTER_FORMATION_INITIAL_MEMBERS_H_
