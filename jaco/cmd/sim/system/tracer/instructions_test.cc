#include "jaco/cmd/sim/system/tracer/instructions.h"

#include <string>

#include "absl/strings/escaping.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/cmd/sim/system/tracer/calls/random_bytes.h"

namespace jaco::sim {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// Returns the instructions at offset 100, between nops.
std::string CodeAround(absl::string_view hex) {
  const std::string nops(100, '\x90');
  return nops + absl::HexStringToBytes(hex) + nops;
}

TEST(InstructionsTest, FindsRdrandAndRdseed) {
  // rdrand %eax; jc. Then rdseed %r9; setc %al.
  EXPECT_THAT(FindRandomInstructions(CodeAround("0fc7f07200490fc7f90f92c0")),
              ElementsAre(101, 107));
}

TEST(InstructionsTest, IgnoresTheSameBytesInAnOperand) {
  // mov $0x72f0c70f, %eax; jc.
  EXPECT_THAT(FindRandomInstructions(CodeAround("b80fc7f0727200")), IsEmpty());
}

TEST(InstructionsTest, IgnoresTablesOfConstants) {
  Prng prng(1);
  const std::string first = RandomBytes(prng, 1 << 20);
  EXPECT_THAT(FindRandomInstructions(first + RandomBytes(prng, 1 << 20)),
              IsEmpty());
  EXPECT_THAT(FindRandomInstructions(""), IsEmpty());
}

}  // namespace
}  // namespace jaco::sim
