#include "jaco/sim/cluster/lifecycle/key_model.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <initializer_list>
#include <string>

namespace jaco::sim {
namespace {

// Returns a store in which "key" was written at each of `revisions`.
KeyModel WrittenAt(std::initializer_list<int64_t> revisions,
                   const std::string& value = "value", int64_t lease = 0) {
  KeyModel model;
  for (const int64_t revision : revisions) {
    model.Jump(revision);
    model.Put("key", value, lease);
  }
  return model;
}

// The parameter is the revision of the source of an import. The target is at
// revision 10, so it jumps to the source's revision in one of the two cases.
class KeyModelImportTest : public ::testing::TestWithParam<int64_t> {
 protected:
  static bool TargetJumps() { return GetParam() > 10; }

  // Imports a key that was written at revisions 3 and 5, and returns the key's
  // mod revision in `target`. That is 11 if the import writes the key.
  static int64_t ImportInto(KeyModel target) {
    KeyModel source = WrittenAt({3, 5});
    source.Jump(GetParam());
    target.Jump(10);
    target.Merge(source);
    const int64_t modified = target.keys().at("key").mod_revision();
    const int64_t without_jump = modified == 11 ? 11 : 10;
    EXPECT_EQ(target.revision(), TargetJumps() ? GetParam() : without_jump);
    return modified;
  }
};

TEST_P(KeyModelImportTest, SkipsTheSameContentAtTheSameOrALaterRevision) {
  EXPECT_EQ(ImportInto(WrittenAt({3, 5})), 5);
  EXPECT_EQ(ImportInto(WrittenAt({3, 6})), 6);
}

TEST_P(KeyModelImportTest, WritesAKeyThatIsMissingOrOlder) {
  EXPECT_EQ(ImportInto(KeyModel()), 11);
  EXPECT_EQ(ImportInto(WrittenAt({3, 4})), 11);
}

TEST_P(KeyModelImportTest, WritesAKeyWithAnotherValueLeaseOrVersion) {
  EXPECT_EQ(ImportInto(WrittenAt({3, 5}, "other")), 11);
  EXPECT_EQ(ImportInto(WrittenAt({3, 5}, "value", /*lease=*/7)), 11);
  EXPECT_EQ(ImportInto(WrittenAt({3, 4, 5})), 11);
}

TEST_P(KeyModelImportTest, ComparesCreateRevisionsOnlyIfTheTargetJumps) {
  EXPECT_EQ(ImportInto(WrittenAt({2, 5})), TargetJumps() ? 11 : 5);
}

INSTANTIATE_TEST_SUITE_P(SourceRevisions, KeyModelImportTest,
                         ::testing::Values(int64_t{8}, int64_t{20}));

}  // namespace
}  // namespace jaco::sim
