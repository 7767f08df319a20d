// Operators with passwords in the replicated state. Commands carry password
// hashes that were computed beforehand, so applying them is fast.

#ifndef JACO_AUTH_USER_USER_STATE_H_
#define JACO_AUTH_USER_USER_STATE_H_

#include <cstddef>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "jaco/fsm/command.pb.h"
#include "jaco/fsm/resource.h"
#include "jaco/fsm/table.h"

namespace jaco::fsm {

template <>
struct RowTraits<User> {
  using Key = std::string;
  static constexpr absl::string_view kPrefix = "u/";
  static Key KeyOf(const User& user) { return user.name(); }
};

class UserState final : public Resource {
 public:
  static constexpr absl::string_view kName = "user";
  static constexpr size_t kUsersMax = 1'000;

  UserState(Tables* tables, const StateLimits& /*limits*/)
      : users_(tables, OnRestore::kReplaced) {}

  const std::map<std::string, User>& users() const {  // by name
    return users_.rows();
  }

  void AddCommands(Commands* commands) override;
  absl::Status CheckClusterInit(const CommandContext& context,
                                const ClusterInit& init) const override;
  void Found(const CommandContext& context, const ClusterInit& init) override;

 private:
  absl::StatusOr<std::string> Set(const CommandContext& context,
                                  const UserSet& set);
  absl::StatusOr<std::string> Remove(const CommandContext& context,
                                     const UserRemove& remove);
  std::string Put(const CommandContext& context, User user);

  Table<User> users_;
};

}  // namespace jaco::fsm

#endif  // JACO_AUTH_USER_USER_STATE_H_
