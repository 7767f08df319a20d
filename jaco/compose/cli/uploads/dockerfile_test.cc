#include "jaco/compose/cli/uploads/dockerfile.h"

#include "gtest/gtest.h"

namespace jaco::compose::cli {
namespace {

TEST(DockerfileTest, FindsWhatBuildahBuildsDifferently) {
  const struct {
    const char* text;
    bool has_bind_mount, runs_after_volume;
  } cases[] = {{"RUN --mount=type=bind,target=. make", true, false},
               {"run --mount=type=cache \\\r\n # a\n\n\t--mount=target=. b",
                true, false},
               {"RUN --mount=id=a,type=secret make", false, false},
               {"# RUN --mount=type=bind\n\\", false, false},
               {"VOLUME /a\nRUN make", false, true},
               {"RUN make\nVOLUME /a\nFROM b\nRUN make", false, false},
               {"RUN docker \\\n volume ls\nRUN make", false, false}};
  for (const auto& one : cases) {
    const DockerfileHazards found = FindDockerfileHazards(one.text);
    EXPECT_EQ(found.has_bind_mount, one.has_bind_mount) << one.text;
    EXPECT_EQ(found.runs_after_volume, one.runs_after_volume) << one.text;
  }
}

}  // namespace
}  // namespace jaco::compose::cli
