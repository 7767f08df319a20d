#include "jaco/net/unix_group.h"

#include <cerrno>

#include "gtest/gtest.h"

namespace jaco::net {
namespace {

// Returns a fake lookup for a group whose members need `bytes` of buffer.
auto GroupOf(size_t bytes) {
  return [bytes](const char*, group* entry, char*, size_t size, group** found) {
    *found = size < bytes ? nullptr : entry;
    entry->gr_gid = 7;
    return size < bytes ? ERANGE : 0;
  };
}

auto Fail(int error) {
  return [error](const char*, group*, char*, size_t, group**) { return error; };
}

TEST(UnixGroupTest, FindsGroupsOfAnySize) {
  for (const size_t bytes :
       {size_t{100}, size_t{100'000}, size_t{10'000'000}}) {
    const auto found = FindGroup("crowd", GroupOf(bytes));
    ASSERT_TRUE(found.ok()) << found.status();
    EXPECT_EQ(*found, gid_t{7}) << bytes;
  }
}

TEST(UnixGroupTest, NoGroupIsNoError) {
  EXPECT_EQ(*FindGroup("nobody-is-called-so"), std::nullopt);
  EXPECT_EQ(*FindGroup("g", Fail(0)), std::nullopt);
  EXPECT_EQ(*FindGroup("g", Fail(ENOENT)), std::nullopt);
}

TEST(UnixGroupTest, AFailedLookupIsAnError) {
  EXPECT_EQ(FindGroup("g", Fail(EIO)).status().message(),
            "cannot look up group g: Input/output error");
  EXPECT_FALSE(FindGroup("g", Fail(ERANGE)).ok());
}

}  // namespace
}  // namespace jaco::net
