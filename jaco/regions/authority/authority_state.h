// What a region has copied from its authoritative region, in the replicated
// state. The copies themselves are rows of the ordinary tables.
//
// Checkers may rely on these invariants:
// - A secret that is revoked in revocations() is not valid in this region, also
//   not after a snapshot restore. One that was rotated away is not valid after
//   its grace period.
// - A live row is deleted or overwritten only if it is unchanged since it was
//   copied and the authority still has the history `following().source()`, or
//   if the operator has accepted the change. The exceptions are revocations,
//   and the description of a node pool that had none.
// - A live local token is never changed.
// - A namespace or node pool is not deleted while it is in use.
// - A copied token is valid only while the region that has confirmed it has
//   been a member ever since, or after the operator has kept it.
// - A global token from the backup of a federated region is valid only after
//   an authority has confirmed it, or the operator has kept it.

#ifndef JACO_JACO_REGIONS_AUTHORITY_AUTHORITY_STATE_H_
#define JACO_JACO_REGIONS_AUTHORITY_AUTHORITY_STATE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/resource.h"
#include "jaco/fsm/table.h"
#include "jaco/regions/authority/authority.pb.h"
#include "jaco/regions/authority/copied_row.h"
#include "jaco/regions/authority/revocation_table.h"
#include "jaco/regions/federation_state.h"

namespace jaco::fsm {

template <>
struct RowTraits<regions::Following> {
  using Key = NoKey;
  static constexpr absl::string_view kPrefix = "authority/following";
  static Key KeyOf(const regions::Following&) { return {}; }
};

template <>
struct RowTraits<regions::CopyMark> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "authority/mark/";
  static Key KeyOf(const regions::CopyMark& mark) { return mark.key(); }
};

}  // namespace jaco::fsm

namespace jaco::regions {

class AuthorityState final : public fsm::Resource,
                             public fsm::GlobalTokenRules {
 public:
  static constexpr absl::string_view kName = "authority";
  // The field number of AuthorityChange in a `Command`.
  static constexpr int kCommand = 1010;

  // REQUIRES: `tables` has those of tokens, policies, jobs and the federation,
  // whose resources come before this one.
  AuthorityState(fsm::Tables* tables, const fsm::StateLimits& /*limits*/);

  static fsm::Command CommandOf(const AuthorityChange& change);

  // Returns an empty row if the region has never followed another.
  const Following& following() const;
  const RevocationTable& revocations() const { return revocations_; }

  // Returns the row with this key, which may be a local token.
  std::optional<CopiedRow> FindRow(const std::string& key) const;
  // Returns the keys of all marks, revocations and rows of the copied kinds,
  // except local tokens.
  std::set<std::string> AllKeys() const;
  bool HasMark(const std::string& key) const {
    return marks_.Find(key) != nullptr;
  }
  // Returns the mark of the row, or null if the row is the region's own or was
  // changed here since it was copied.
  const CopyMark* MarkOf(const std::string& key, const CopiedRow& row) const;
  // Returns true if the two regions of `mark` have trusted each other since.
  bool IsCurrent(const CopyMark& mark) const;
  // Returns this region's key, or an empty string.
  const std::string& own_key() const;
  // Returns the identity of another token that has a secret of `token`, or an
  // empty string.
  std::string RivalOf(const fsm::Token& token) const;
  // Returns the number of unrevoked tokens that are suspended.
  size_t CountSuspended() const;

  // See GlobalTokenRules.
  void OnRevoked(const fsm::CommandContext& context,
                 const fsm::Token& token) override;
  void OnRotated(const fsm::CommandContext& context, const fsm::Token& before,
                 const std::string& new_hash) override;
  bool WasWithdrawn(absl::string_view hash) const override;
  bool IsCopy(const fsm::Token& token) const override;
  bool IsSuspended(const fsm::Token& token) const override;

  void AddCommands(fsm::Commands* commands) override;
  void OnRestored(raft::LogIndex index, RestoredFrom from) override;

 private:
  using Context = fsm::CommandContext;

  absl::Status Apply(const Context& context, const AuthorityChange& change);
  absl::Status Follow(const Context& context, const std::string& authority);
  absl::Status Accept(const Context& context, const std::string& plan);
  void KeepTokens(const Context& context);
  void Merge(const Context& context, const AuthorityChange::Merge& merge);
  absl::Status Copy(const Context& context, const AuthorityChange::Copy& copy);
  void TakeStep(const Context& context, const std::string& source,
                const AuthorityChange::Step& step);
  void PutMark(const std::string& key, const std::string& source,
               raft::LogIndex index, uint64_t create_index);
  void SuspendIfDetached(raft::LogIndex index);
  // These return false if they have changed nothing.
  bool PutRow(const Context& context, CopiedRow row,
              const std::optional<CopiedRow>& known);
  bool RemoveRow(const Context& context, const CopiedRow& row);
  bool RunJobCommand(const Context& context,
                     const google::protobuf::Message& command);
  void Withdraw(const Context& context, Revocation row);
  // Returns true if this has revoked `token`.
  bool Restrict(const fsm::Token& token, raft::LogIndex index);
  const CopyMark* MarkOfToken(const fsm::Token& token) const;
  bool IsMember(const std::string& key) const;

  fsm::SingleRow<Following> following_;
  fsm::Table<CopyMark> marks_;
  RevocationTable revocations_;

  // These belong to other resources.
  fsm::TokenTable& tokens_;
  fsm::Table<fsm::Policy>& policies_;
  fsm::Table<fsm::AclRole>& roles_;
  fsm::Table<jobs::Namespace>& namespaces_;
  fsm::Table<jobs::NodePool>& pools_;
  const fsm::Table<Region>& regions_;
  const fsm::SingleRow<RegionIdentity>& identity_;
  const fsm::Commands* commands_ = nullptr;
};

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_AUTHORITY_AUTHORITY_STATE_H_
