#include "jaco/agent/network/mesh/listener_prober.h"

#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::agent {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(OpenPortsTest, HasNeitherLoopbackNorConnections) {
  const auto read = [](bool is_udp, const std::string& rows) {
    std::istringstream table("sl local_address rem_address st\n" + rows);
    OpenPorts ports;
    AddOpenPorts(table, is_udp, ports);
    return is_udp ? ports.udp : ports.tcp;
  };
  EXPECT_THAT(read(false,
                   " 0: 0B00007F:0035 00000000:0000 0A 0\n"
                   " 1: 00000000:0050 00000000:0000 0A 0\n"
                   " 2: 0200F80A:8000 0300F80A:0050 01 0\n"),
              ElementsAre(80));
  EXPECT_THAT(read(true,
                   " 0: 00000000000000000000000001000000:0001 0:0000 07 0\n"
                   " 1: 0000000000000000FFFF00000100007F:0002 0:0000 07 0\n"
                   " 2: 00000000000000000000000000000000:0003 0:0000 07 0\n"
                   " 3: 7F00F80A:0004 00000000:0000 07 0\n"),
              ElementsAre(3, 4));
}

class ListenerProberTest : public testing::Test {
 protected:
  // Returns the fault after the ports have been open for that long.
  std::string After(int seconds, const OpenPorts& open) {
    NetworkFaults faults;
    for (int i = 0; i < seconds; ++i) {
      faults.clear();
      now_ = now_ + Seconds(1);
      prober_.Examine(member_, open, now_, faults);
    }
    if (faults.empty()) return "";
    return faults[0].condition() == NetworkFault::CONDITION_NEVER
               ? "note"
               : faults[0].text();
  }

  MeshMember member_ = {.address = "10.248.0.2", .allocation = "a"};
  ListenerProber prober_;
  Instant now_;
};

TEST_F(ListenerProberTest, ReportsAPortThatStaysClosed) {
  member_.targets = {{53, 1, true}};
  EXPECT_EQ(After(10, {.udp = {5353}}), "");
  EXPECT_THAT(After(10, {.tcp = {53}}), HasSubstr("UDP port 53"));
  EXPECT_EQ(After(1, {.udp = {53}}), "");
}

TEST_F(ListenerProberTest, APortMayBeUnusedButMustNotClose) {
  member_.targets = {{443, 1, false}, {443, 1, true}};
  EXPECT_EQ(After(60, {.tcp = {443}}), "");
  EXPECT_EQ(After(1, {.tcp = {443}, .udp = {443}}), "");
  EXPECT_THAT(After(20, {.tcp = {443}}), HasSubstr("UDP port 443"));
}

TEST_F(ListenerProberTest, ARangeMayBeOpenedOnDemand) {
  member_.targets = {{21, 1, false}, {3000, 10, false}};
  EXPECT_EQ(After(20, {.tcp = {3009}}), "");
  EXPECT_EQ(After(20, {.tcp = {21}}), "");
  EXPECT_EQ(After(20, {.tcp = {3010}}), "note");
  EXPECT_THAT(After(1, {}), HasSubstr("TCP ports 3000-3009"));
}

}  // namespace
}  // namespace jaco::agent
