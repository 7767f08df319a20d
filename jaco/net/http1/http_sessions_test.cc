#include "jaco/net/http1/http_sessions.h"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace jaco::net {
namespace {

using ::testing::ElementsAre;

struct FakeSession final : HttpSession {
  void Start() override {}
  bool idle() const override { return is_idle; }
  bool known() const override { return is_known; }
  const std::string& address() const override { return from; }
  void Refuse(HttpResponse) override {}
  void Finish() override {}
  void Close() override { closed->push_back(name); }

  std::string name, from;
  bool is_idle = false, is_known = false;
  std::vector<std::string>* closed = nullptr;
};

class HttpSessionsTest : public testing::Test {
 protected:
  // Opens a session. The first letter of `name` is its client address.
  FakeSession* Come(const std::string& name) {
    auto session = std::make_shared<FakeSession>();
    session->name = name;
    session->from = name.substr(0, 1);
    session->closed = &closed_;
    if (!sessions_.MakeRoom(session->from)) return nullptr;
    sessions_.Add(session);
    return session.get();
  }

  FakeSession* Set(FakeSession* session, bool known, bool idle) {
    session->is_known = known;
    session->is_idle = idle;
    sessions_.OnChanged(session);
    return session;
  }

  std::vector<std::string> closed_;
  HttpSessions sessions_{6, 3, 2};
};

TEST_F(HttpSessionsTest, UnauthenticatedClientsHaveSeparateLimits) {
  Come("a1");
  const FakeSession* const renewed = Come("b1");
  Come("b2");
  sessions_.OnRequest(renewed);
  for (const char* name : {"b3", "c1", "d1"}) Come(name);
  EXPECT_THAT(closed_, ElementsAre("b2", "b1", "a1"));
  EXPECT_EQ(sessions_.size(), 3);
}

TEST_F(HttpSessionsTest, EvictsAuthenticatedClientsLastAndOnlyWhenIdle) {
  std::vector<FakeSession*> known;
  for (const char* name : {"a0", "a1", "a2", "a3", "a4", "a5"}) {
    known.push_back(Set(Come(name), true, false));
  }
  EXPECT_EQ(Come("b1"), nullptr);
  Set(known[3], true, true);
  Set(known[1], true, true);
  Set(known[5], false, false);
  for (const char* name : {"b2", "b3", "b4"}) Set(Come(name), true, false);
  EXPECT_THAT(closed_, ElementsAre("a5", "a3", "a1"));
  sessions_.Forget(known[0]);
  EXPECT_NE(Come("b5"), nullptr);
  EXPECT_EQ(closed_.size(), 3);
}

}  // namespace
}  // namespace jaco::net
