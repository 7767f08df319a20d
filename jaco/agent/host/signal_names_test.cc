#include "jaco/agent/host/signal_names.h"

#include <csignal>

#include "gtest/gtest.h"

namespace jaco::agent {
namespace {

TEST(SignalNamesTest, AcceptsTheSpellingsOfImages) {
  for (const char* name : {"SIGQUIT", "quit", "3"}) {
    EXPECT_EQ(SignalNumber(name), SIGQUIT) << name;
  }
  EXPECT_EQ(SignalNumber("SIGRTMIN+3"), SIGRTMIN + 3);
  for (const char* name : {"", "SIG", "SIG3", "-1", "999", "RTMIN+99"}) {
    EXPECT_EQ(SignalNumber(name), 0) << name;
  }
}

}  // namespace
}  // namespace jaco::agent
