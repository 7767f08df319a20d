#include "jaco/agent/container/privileges.h"

#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/agent/env/testing/docker_options.h"

namespace jaco::agent {
namespace {

absl::StatusOr<Privileges> PrivilegesFor(const Isolation& isolation,
                                         const IsolationOptions& host = {}) {
  return PrivilegesOf({.isolation = isolation}, /*is_root=*/false, host);
}

Isolation WithDocker(const std::string& text) {
  return {.docker = DockerWith(text)};
}

TEST(PrivilegesTest, EachPrivilegeNeedsItsSetting) {
  const Isolation cases[] = {
      {.mounts = {{TaskMount::Kind::kHostPath, "/srv"}}},
      {.cap_add = {"SETUID"}},
      {.cap_add = {"NET_RAW"}, .docker = DockerOptions()},
      {.cap_add = {"ALL"}, .docker = DockerOptions()},
      {.host_pid = true},
      {.host_ipc = true},
      WithDocker("privileged: true"),
      WithDocker("devices { host_path: '/dev/fuse' }"),
      WithDocker("ulimits { key: 'rtprio' value: '9' }"),
      WithDocker("security_options: 'seccomp:unconfined'"),
      WithDocker("security_options: 'systempaths=unconfined'"),
      WithDocker("host_uts: true")};
  for (const Isolation& one : cases) {
    SCOPED_TRACE(&one - cases);
    IsolationOptions host = {.allow_host_paths = !one.mounts.empty(),
                             .allow_privileged = one.mounts.empty()};
    EXPECT_TRUE(PrivilegesFor(one, host).ok());
    std::swap(host.allow_host_paths, host.allow_privileged);
    EXPECT_TRUE(absl::IsPermissionDenied(PrivilegesFor(one, host).status()));
  }
}

TEST(PrivilegesTest, UnknownValuesAreRefused) {
  const Isolation cases[] = {
      {.cap_drop = {"FLY"}},
      WithDocker("ulimits { key: 'locks' value: '1' }"),
      WithDocker("ulimits { key: 'nofile' value: '-1:5' }"),
      WithDocker("ulimits { key: 'nofile' value: '1:2:3' }"),
      WithDocker("security_options: 'seccomp=profile.json'")};
  for (const Isolation& one : cases) {
    EXPECT_TRUE(absl::IsInvalidArgument(PrivilegesFor(one).status()))
        << &one - cases;
  }
}

TEST(PrivilegesTest, AddedCapabilitiesWinOverDroppedOnes) {
  const auto privileges = PrivilegesFor(
      {.cap_add = {"CHOWN"}, .cap_drop = {"ALL"}, .docker = DockerOptions()});
  ASSERT_TRUE(privileges.ok());
  EXPECT_THAT(privileges->capabilities, testing::ElementsAre("CHOWN"));
  EXPECT_THAT(privileges->ambient, testing::IsEmpty());
  EXPECT_THAT(PrivilegesFor({.cap_drop = {"NET_BIND_SERVICE"}})->ambient,
              testing::IsEmpty());
}

}  // namespace
}  // namespace jaco::agent
