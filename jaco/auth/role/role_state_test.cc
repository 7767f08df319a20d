#include "jaco/auth/role/role_state.h"

#include <gtest/gtest.h>

#include <string>

#include "jaco/app/state_resources.h"
#include "jaco/auth/role/role_state.pb.h"
#include "jaco/base/error.h"
#include "jaco/fsm/cluster_state.h"
#include "jaco/fsm/resource.h"
#include "jaco/fsm/testing.h"

namespace jaco::fsm {
namespace {

User UserNamed(const std::string& name, char password) {
  User user;
  user.set_name(name);
  user.set_salt(std::string(16, 's'));
  user.set_passes(1);
  user.set_memory_kib(8);
  user.set_stored_key(std::string(32, password));
  user.set_server_key(std::string(32, password));
  return user;
}

KeyAccessChange Adding(const std::string& user, char password = 'a') {
  KeyAccessChange change;
  *change.mutable_add_user() = UserNamed(user, password);
  return change;
}

KeyAccessChange AddingRole(const std::string& role) {
  KeyAccessChange change;
  change.set_add_role(role);
  return change;
}

KeyAccessChange Granting(const std::string& user, const std::string& role) {
  KeyAccessChange change;
  change.mutable_grant_role()->set_user(user);
  change.mutable_grant_role()->set_role(role);
  return change;
}

KeyAccessChange Permitting(const std::string& key,
                           KeyPermission::Access access) {
  KeyAccessChange change;
  change.mutable_grant_permission()->set_role("r");
  change.mutable_grant_permission()->mutable_permission()->set_key(key);
  change.mutable_grant_permission()->mutable_permission()->set_access(access);
  return change;
}

class RoleStateTest : public ::testing::Test {
 protected:
  RoleStateTest() { testing::ApplyNext(state_, testing::Init()); }

  // Applies `change`. Returns the error name, or an empty string on success.
  std::string Apply(const KeyAccessChange& change) {
    const ApplyResult result = testing::ApplyNext(
        state_, CommandWith(testing::FromLocal(), RoleState::kCommand, change));
    if (result.status.ok()) return "";
    return std::string(ErrorCodeName(CodeOf(result.status)));
  }
  const RoleState& roles() const { return state_.Get<RoleState>(); }

  ClusterState state_ = NewClusterState();
};

TEST_F(RoleStateTest, KeepsRolesWhenThePasswordChanges) {
  EXPECT_EQ(Apply(Adding("ann")), "");
  EXPECT_EQ(Apply(AddingRole("r")), "");
  EXPECT_EQ(Apply(Granting("ann", "r")), "");
  EXPECT_EQ(Apply(Granting("ann", "r")), "");
  KeyAccessChange change;
  *change.mutable_set_password() = UserNamed("ann", 'b');
  EXPECT_EQ(Apply(change), "");
  const KeyUser& ann = roles().users().at("ann");
  EXPECT_EQ(ann.roles_size(), 1);
  EXPECT_EQ(ann.user().stored_key(), std::string(32, 'b'));
  EXPECT_LT(ann.user().create_index(), ann.user().modify_index());
  EXPECT_EQ(roles().revision(), 5);
}

TEST_F(RoleStateTest, RejectsInvalidChanges) {
  EXPECT_EQ(Apply({}), "validation_failed");
  EXPECT_EQ(Apply(Adding("")), "validation_failed");
  EXPECT_EQ(Apply(Adding("ann")), "");
  EXPECT_EQ(Apply(Adding("ann")), "conflict");
  EXPECT_EQ(Apply(Granting("ann", "r")), "not_found");
  EXPECT_EQ(Apply(Granting("eve", "root")), "not_found");
  EXPECT_EQ(Apply(Granting("ann", "root")), "");
  EXPECT_EQ(roles().revision(), 2);
}

TEST_F(RoleStateTest, RemovesARoleFromItsHolders) {
  Apply(Adding("ann"));
  Apply(AddingRole("r"));
  Apply(AddingRole("s"));
  Apply(Granting("ann", "s"));
  Apply(Granting("ann", "r"));
  KeyAccessChange change;
  change.set_remove_role("r");
  EXPECT_EQ(Apply(change), "");
  EXPECT_EQ(roles().users().at("ann").roles_size(), 1);
  EXPECT_EQ(roles().users().at("ann").roles(0), "s");
}

TEST_F(RoleStateTest, HasOnePermissionForTheSameKeys) {
  Apply(AddingRole("r"));
  EXPECT_EQ(Apply(Permitting("b", KeyPermission::READ)), "");
  EXPECT_EQ(Apply(Permitting("a", KeyPermission::READ)), "");
  EXPECT_EQ(Apply(Permitting("b", KeyPermission::WRITE)), "");
  const KeyRole& role = roles().roles().at("r");
  ASSERT_EQ(role.permissions_size(), 2);
  EXPECT_EQ(role.permissions(0).key(), "a");
  EXPECT_EQ(role.permissions(1).access(), KeyPermission::WRITE);
}

}  // namespace
}  // namespace jaco::fsm
