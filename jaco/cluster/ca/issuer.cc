#include "jaco/cluster/ca/issuer.h"

#include <algorithm>
#include <utility>

#include "absl/time/time.h"
#include "jaco/raft/types.h"

namespace jaco::server {
namespace {

using Authorities = google::protobuf::RepeatedPtrField<fsm::Authority>;

class Search {
 public:
  Search(absl::string_view certificates, env::Pki& pki)
      : certificates_(certificates), pki_(pki) {
    // Verify as of just before the certificate's expiry. The issuer was valid
    // then too, because a CA never expires before the certificates it issues.
    const auto validity = pki.ValidityOf(certificates);
    if (validity.ok()) when_ = validity->not_after - absl::Seconds(1);
  }

  // Returns the newest CA that verifies the certificate. Older CAs may also
  // verify it through a cross certificate.
  std::optional<Issuer> Among(const Authorities& authorities) const {
    std::optional<Issuer> found;
    for (const fsm::Authority& authority : authorities) {
      if (authority.sealed_key().empty()) continue;
      const auto info =
          pki_.VerifyNode(certificates_, authority.certificate(), when_);
      if (info.ok()) found = Issuer{authority, info->names.cluster_id};
    }
    return found;
  }

 private:
  const absl::string_view certificates_;
  env::Pki& pki_;
  absl::Time when_;
};

const Authorities* AuthoritiesIn(const fsm::Command& command) {
  if (command.has_cluster_init()) return &command.cluster_init().authorities();
  if (command.has_authorities_replace()) {
    return &command.authorities_replace().authorities();
  }
  return nullptr;
}

}  // namespace

std::optional<Issuer> FindIssuer(const fsm::ClusterState& state,
                                 const raft::Log& log,
                                 absl::string_view certificates,
                                 env::Pki& pki) {
  const Search search(certificates, pki);
  std::optional<Issuer> found;
  const auto& cluster = state.cluster();
  if (cluster) found = search.Among(cluster->authorities());
  fsm::Command command;
  raft::LogIndex index = std::max(state.applied(), log.start().index);
  while (index < log.last().index) {
    index = index.Next();
    const raft::Entry& entry = *log.At(index);
    if (entry.kind != raft::EntryKind::kCommand ||
        !command.ParseFromString(entry.data)) {
      continue;
    }
    const Authorities* const authorities = AuthoritiesIn(command);
    if (authorities == nullptr) continue;
    if (auto newer = search.Among(*authorities)) found = std::move(newer);
  }
  return found;
}

}  // namespace jaco::server
