#include "jaco/auth/role/role_state_audit.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"

namespace jaco::fsm {
namespace {

std::string Audit(const KeyAccessChange& change) {
  const AuditEvent event = AuditOf(change);
  std::string text;
  for (const AuditDetail& detail : event.details()) {
    absl::StrAppend(&text, detail.key(), "=", detail.value(), ";");
  }
  return text;
}

std::string Granting(const std::string& key, const std::string& end) {
  KeyAccessChange change;
  RolePermission& grant = *change.mutable_grant_permission();
  grant.set_role("web");
  grant.mutable_permission()->set_access(KeyPermission::READ_AND_WRITE);
  grant.mutable_permission()->set_key(key);
  grant.mutable_permission()->set_range_end(end);
  return Audit(change);
}

TEST(RoleStateAuditTest, NamesUserAndRole) {
  KeyAccessChange change;
  change.mutable_grant_role()->set_user("app");
  change.mutable_grant_role()->set_role("web");
  EXPECT_EQ(Audit(change), "change=granted a role;role=web;user=user:app;");
  change.set_remove_role("a\n");
  EXPECT_EQ(Audit(change), "change=removed a role;role=a\\n;");
}

TEST(RoleStateAuditTest, NamesPermissions) {
  const std::string tail = "permission=readwrite;";
  EXPECT_EQ(Granting("a\xff", ""), absl::StrCat("change=granted a permission;"
                                                "key=a\\xff;",
                                                tail, "role=web;"));
  EXPECT_EQ(Granting("a/", "a0"), absl::StrCat("change=granted a permission;",
                                               tail, "prefix=a/;role=web;"));
  EXPECT_EQ(Granting("a/", "b"),
            absl::StrCat("change=granted a permission;from_key=a/;", tail,
                         "role=web;to=b;"));
  EXPECT_EQ(Granting("a", std::string(1, '\0')),
            absl::StrCat("change=granted a permission;from_key=a;", tail,
                         "role=web;"));
}

}  // namespace
}  // namespace jaco::fsm
