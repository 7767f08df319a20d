// The regions that this one trusts, in the replicated state. A snapshot restore
// does not change them, so it cannot bring a removed region back.

#ifndef JACO_JACO_REGIONS_FEDERATION_STATE_H_
#define JACO_JACO_REGIONS_FEDERATION_STATE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/resource.h"
#include "jaco/fsm/table.h"
#include "jaco/regions/federation.pb.h"

namespace jaco::fsm {

template <>
struct RowTraits<regions::Region> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "region/member/";
  static Key KeyOf(const regions::Region& region) { return region.key(); }
};

template <>
struct RowTraits<regions::RegionIdentity> {
  using Key = NoKey;
  static constexpr absl::string_view kPrefix = "region/identity";
  static Key KeyOf(const regions::RegionIdentity&) { return {}; }
};

template <>
struct RowTraits<regions::Invitation> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "region/token/";
  static Key KeyOf(const regions::Invitation& row) { return row.hash(); }
};

}  // namespace jaco::fsm

namespace jaco::regions {

using Regions = google::protobuf::RepeatedPtrField<Region>;

class FederationState final : public fsm::Resource {
 public:
  static constexpr absl::string_view kName = "federation";
  // The field number of FederationChange in a `Command`.
  static constexpr int kCommand = 1009;
  static constexpr size_t kMembersMax = 64;
  static constexpr size_t kRowsMax = 1'024;  // including removed regions
  static constexpr int kServersMax = 16;     // that others try, per region
  static constexpr size_t kInvitationsMax = 64;
  static constexpr int64_t kInvitationLifeMaxMs = int64_t{7} * 24 * 3600 * 1000;

  FederationState(fsm::Tables* tables, const fsm::StateLimits& /*limits*/);

  static fsm::Command CommandOf(const FederationChange& change);

  // Returns the rows by key, including this region and removed ones.
  const std::map<std::string, Region>& rows() const { return regions_.rows(); }
  const std::optional<RegionIdentity>& identity() const {
    return identity_.row();
  }
  // Returns this region's row. Returns null if it has no key that it may use,
  // because it never had one, has left, or was restored from a backup.
  const Region* self() const;
  // Returns true if this region has left or was removed, and has no new key.
  bool has_left() const;

  // Returns the other members, by name. There are none without self().
  std::vector<const Region*> Members() const;
  // Returns the other member with this key, or null.
  const Region* MemberWithKey(const std::string& key) const;
  // Returns the other member with this name. Fails with NoPathToRegion if there
  // is none, or if two regions have joined under the name at the same time.
  absl::StatusOr<const Region*> MemberNamed(absl::string_view name) const;

  // Returns the valid ones of `regions` that a merge would take, without the
  // fields that this build does not know.
  Regions NewsIn(const Regions& regions) const;

  // Returns a join_token error if the token of `admit` is unknown or another
  // region has used it. Does not check whether it has expired.
  absl::Status CheckToken(const FederationChange::Admit& admit) const;

  void AddCommands(fsm::Commands* commands) override;
  void OnRestored(raft::LogIndex index, RestoredFrom from) override;

 private:
  using Context = fsm::CommandContext;

  absl::Status Apply(const Context& context, const FederationChange& change);
  absl::Status Create(const Context& context,
                      const FederationChange::Create& create);
  absl::Status Invite(const Context& context,
                      const FederationChange::Invite& invite);
  absl::Status Admit(const Context& context,
                     const FederationChange::Admit& admit);
  absl::Status CheckNewMember(const FederationChange::Admit& admit) const;
  absl::Status Merge(const Context& context,
                     const FederationChange::Merge& merge);
  absl::Status Remove(const Context& context, const std::string& key);
  absl::Status Announce(const FederationChange::Announce& announce);
  bool IsNews(const Region& region) const;
  void Take(const Context& context, const Region& region);

  fsm::Table<Region> regions_;
  fsm::SingleRow<RegionIdentity> identity_;
  fsm::Table<Invitation> invitations_;
};

// Returns validation_failed unless `region` is a row that may be stored.
absl::Status ValidateRegion(const Region& region);

}  // namespace jaco::regions

#endif  // JACO_JACO_REGIONS_FEDERATION_STATE_H_
