#include "jaco/auth/user/user_state.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "jaco/base/error.h"
#include "jaco/fsm/validate.h"

namespace jaco::fsm {

void UserState::AddCommands(Commands* commands) {
  commands->Handle<UserSet>(
      Command::kUserSet,
      [this](const CommandContext& context, const UserSet& set) {
        return Set(context, set);
      });
  commands->Handle<UserRemove>(
      Command::kUserRemove,
      [this](const CommandContext& context, const UserRemove& remove) {
        return Remove(context, remove);
      });
}

absl::Status UserState::CheckClusterInit(const CommandContext& /*context*/,
                                         const ClusterInit& init) const {
  return init.has_user() ? ValidateUser(init.user()) : absl::OkStatus();
}

void UserState::Found(const CommandContext& context, const ClusterInit& init) {
  if (init.has_user()) Put(context, init.user());
}

absl::StatusOr<std::string> UserState::Set(const CommandContext& context,
                                           const UserSet& set) {
  const User& user = set.user();
  if (!context.has_cluster) {
    return MakeError(ErrorCode::kClusterUninitialized,
                     "cannot set a user: the cluster is not initialized");
  }
  if (absl::Status status = ValidateUser(user); !status.ok()) return status;
  if (users_.Find(user.name()) == nullptr && users().size() >= kUsersMax) {
    return MakeError(ErrorCode::kConflict,
                     absl::StrCat("there are ", kUsersMax, " users already"));
  }
  std::string reply = Put(context, user);
  context.Audit(AUDIT_TYPE_USER_SET, "identity", UserIdentity(user.name()));
  return reply;
}

absl::StatusOr<std::string> UserState::Remove(const CommandContext& context,
                                              const UserRemove& remove) {
  const std::string& name = remove.name();
  if (absl::Status status = ValidateUserName(name); !status.ok()) return status;
  if (users_.Find(name) == nullptr) {
    return MakeError(ErrorCode::kNotFound,
                     absl::StrCat("no user \"", name, "\""));
  }
  users_.Remove(name);
  context.Audit(AUDIT_TYPE_USER_REMOVE, "identity", UserIdentity(name));
  return std::string();
}

std::string UserState::Put(const CommandContext& context, User user) {
  const User* known = users_.Find(user.name());
  user.set_create_index(known != nullptr ? known->create_index()
                                         : context.index.value());
  user.set_modify_index(context.index.value());
  return users_.Put(std::move(user));
}

}  // namespace jaco::fsm
