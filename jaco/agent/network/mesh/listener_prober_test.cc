#include "jaco/agent/network/mesh/listener_prober.h"

#include <unistd.h>

#include <optional>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::agent {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(OpenPortsTest, OnlyIpv4FromOutsideCounts) {
  const OpenPorts ports = ParseOpenPorts(
      "udp UNCONN 0 0   0.0.0.0%eth0:1 0.0.0.0:*\n"
      "udp UNCONN 0 0   *:2 *:*\n"
      "udp UNCONN 0 0   [::ffff:10.248.0.2]:3 *:*\n"
      "udp UNCONN 0 0   [::]:4 [::]:*\n"
      "udp UNCONN 0 0   127.0.0.1:5 0.0.0.0:*\n"
      "udp UNCONN 0 0   [::ffff:127.0.0.1]:6 *:*\n"
      "udp UNCONN 0 0   127.0.0.11:53 0.0.0.0:*\n"
      "tcp LISTEN 0 128 0.0.0.0%lo:7 0.0.0.0:*\n"
      "tcp LISTEN 0 128 0.0.0.0:80 0.0.0.0:*\n");
  EXPECT_THAT(ports.udp, ElementsAre(1, 2, 3));
  EXPECT_THAT(ports.unreachable_udp, ElementsAre(4, 5, 6));
  EXPECT_THAT(ports.tcp, ElementsAre(80));
}

class ListenerProberTest : public testing::Test {
 protected:
  ~ListenerProberTest() override { unlink(path_.c_str()); }

  // Returns the fault after the ports have been open for that long.
  std::string After(int seconds, const OpenPorts& open) {
    NetworkFaults faults;
    for (int i = 0; i < seconds; ++i) {
      faults.clear();
      now_ = now_ + Seconds(1);
      prober_->BeginRound(now_);
      prober_->Examine(member_, mapped_, open, now_, faults);
    }
    if (faults.empty()) return "";
    return faults[0].condition() == NetworkFault::CONDITION_NEVER
               ? "note"
               : faults[0].text();
  }

  MeshMember member_ = {.address = "10.248.0.2", .allocation = "a"};
  std::vector<PortMapping> mapped_;
  const std::string path_ = testing::TempDir() + "/listeners";
  std::optional<ListenerProber> prober_{path_};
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
  EXPECT_EQ(After(60, {.tcp = {443}}), "note");
  EXPECT_EQ(After(60, {.tcp = {443}, .udp = {443}}), "");
  EXPECT_EQ(After(60, {.tcp = {443}}), "note");
  EXPECT_EQ(After(600, {.tcp = {443}, .udp = {443}}), "");
  EXPECT_THAT(After(20, {.tcp = {443}}), HasSubstr("UDP port 443"));
  prober_.emplace(path_);
  EXPECT_THAT(After(20, {.tcp = {443}}), HasSubstr("UDP port 443"));
}

TEST_F(ListenerProberTest, AnUnusedPortMustNotBeOpenOnLoopback) {
  member_.targets = {{514, 1, true}};
  mapped_ = {{"web", "0.0.0.0", 8080, 80}};
  EXPECT_EQ(After(20, {.tcp = {80}}), "note");
  EXPECT_THAT(After(1, {.tcp = {80}, .unreachable_udp = {514}}),
              HasSubstr("only for loopback"));
}

TEST_F(ListenerProberTest, AdjacentPortsCountOneByOne) {
  member_.targets = {{161, 2, true}};
  EXPECT_EQ(After(1, {.udp = {161, 162}}), "");
  EXPECT_THAT(After(20, {.udp = {161}}), HasSubstr("UDP port 162"));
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
