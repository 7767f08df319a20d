#include "jaco/agent/network/resolver/task_resolver.h"

#include <arpa/nameser.h>

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/agent/network/resolver/resolv_conf.h"
#include "jaco/agent/network/testing/dns_client.h"

namespace jaco::agent {
namespace {

using ::testing::ElementsAre;

class TaskResolverTest : public testing::Test, public env::Clock {
 public:
  Instant Now() const override { return now_; }
  absl::Time WallNow() const override { return {}; }

 protected:
  TaskResolverTest() {
    cache_.SetSource([this](std::vector<std::string> names, auto done) {
      fetches_.push_back(std::move(names));
      respond_ = std::move(done);
    });
    resolver_.set_clients(
        {"172.26.64.1", {{"172.26.64.2", "test"}}, {{"127.0.0.1", 81}}});
  }

  void Send(const std::string& name, int type = ns_t_a,
            const std::string& client = "") {
    answer_ = "waiting";
    resolver_.Answer(
        {DnsQueryFor(name, type), false, client},
        [this](const std::string& bytes) { answer_ = DnsSummary(bytes); });
  }
  void Respond() {
    if (respond_) std::exchange(respond_, nullptr)(services_);
  }
  std::string Ask(const std::string& name, int type = ns_t_a,
                  const std::string& client = "") {
    Send(name, type, client);
    Respond();
    return answer_;
  }

  Instant now_;
  TaskNetworks::Services services_ = {
      {"web",
       {{"10.0.0.1", 80, {"a"}, "dc1", "default"},
        {"10.0.0.2", 81, {}, "dc2", "default"},
        {"10.0.0.3", 80, {}, "dc1", "test"}}},
      {"db",
       {{"10.0.0.1", 1, {}, "", "default"},
        {"10.0.0.2", 1, {}, "", "test", false}}},
      {"mail", {{"10.0.0.4", 25, {}, "", "other"}}},
      {"local", {{"127.0.0.1", 81}, {"127.0.0.1", 82}}},
      {"absent", {}}};
  std::vector<std::vector<std::string>> fetches_;
  absl::AnyInvocable<void(absl::StatusOr<TaskNetworks::Services>)> respond_;
  std::string answer_;
  int forwarded_ = 0;
  ServiceCache cache_{this};
  TaskResolver resolver_{"jaco.test", &cache_,
                         [this](const jobs::DnsRequest&, jobs::DnsReply reply) {
                           ++forwarded_;
                           reply("");
                         },
                         Prng(1)};
};

TEST_F(TaskResolverTest, ResolvesAliasesOnlyWithinANamedNetwork) {
  resolver_.set_clients({.networks = {{"10.1.0.2", "a"}, {"10.1.0.3", "b"}},
                         .aliases = {{{"a", "db"}, {0x0a010004, 0x0a010005}}}});
  EXPECT_EQ(Ask("DB", ns_t_a, "10.1.0.2"), "10.1.0.4 10.1.0.5");
  EXPECT_EQ(Ask("db", ns_t_aaaa, "10.1.0.2"), "");
  EXPECT_EQ(forwarded_, 0);
  Ask("db", ns_t_a, "10.1.0.3");
  EXPECT_EQ(forwarded_, 1);
}

TEST_F(TaskResolverTest, ResolvesServicesInBothDomains) {
  EXPECT_EQ(Ask("web.service.jaco.test"), "10.0.0.1 10.0.0.2");
  EXPECT_EQ(Ask("a.WEB.service.consul"), "10.0.0.1");
  EXPECT_EQ(Ask("_web._tcp.service.dc2.consul", ns_t_srv),
            "0a000002.addr.dc2.consul:81");
  EXPECT_EQ(Ask("0a000002.addr.dc2.consul"), "10.0.0.2");
  EXPECT_EQ(Ask("web.service.consul", ns_t_aaaa), "");
  EXPECT_EQ(Ask("\\255.service.consul"), "NXDOMAIN");
  EXPECT_THAT(fetches_, ElementsAre(ElementsAre("web")));
  EXPECT_EQ(Ask("absent.service.consul"), "NXDOMAIN");
  EXPECT_EQ(Ask("local.service.consul"), "127.0.0.1 172.26.64.1");
  EXPECT_EQ(forwarded_, 0);
  EXPECT_EQ(Ask("www.jaco.test"), "SERVFAIL");
  EXPECT_EQ(forwarded_, 1);
}

TEST_F(TaskResolverTest, PrefersTheClientsNamespaceEvenIfUnhealthy) {
  EXPECT_EQ(Ask("web.service.consul", ns_t_a, "172.26.64.2"), "10.0.0.3");
  EXPECT_EQ(Ask("db.service.consul", ns_t_a, "172.26.64.2"), "NXDOMAIN");
  EXPECT_EQ(Ask("mail.service.consul", ns_t_a, "172.26.64.2"), "10.0.0.4");
}

TEST_F(TaskResolverTest, ServesKnownInstancesDuringAnOutage) {
  Ask("db.service.consul");
  services_.clear();
  EXPECT_EQ(Ask("web.service.consul"), "SERVFAIL");
  now_ = now_ + ServiceCache::kFreshTime;
  EXPECT_EQ(Ask("db.service.consul"), "10.0.0.1");
  now_ = now_ + ServiceCache::kFreshTime;
  Send("db.service.consul");
  EXPECT_EQ(answer_, "10.0.0.1");
  services_ = {{"db", {{"10.0.0.9"}}}};
  Respond();
  EXPECT_EQ(Ask("db.service.consul"), "10.0.0.9");
}

TEST_F(TaskResolverTest, BatchesAndLimitsLookups) {
  Ask("db.service.consul");
  services_.clear();
  for (size_t i = 0; i < ServiceCache::kNamesMax - 1; ++i) {
    Send(absl::StrCat("s", i, ".service.consul"));
    ASSERT_EQ(answer_, i < ServiceCache::kWaitersMax ? "waiting" : "SERVFAIL");
  }
  EXPECT_EQ(fetches_.size(), 2);
  while (respond_) Respond();
  EXPECT_EQ(fetches_.at(2).size(), ServiceCache::kBatchNamesMax);
  Ask("one-more.service.consul");
  EXPECT_EQ(Ask("db.service.consul"), "10.0.0.1");
}

TEST(ResolvConfTest, ParsesLikeTheCLibrary) {
  const DnsSettings dns = ParseResolvConf(
      "#nameserver a\nnameserver\t::1 ;x\ndomain a\nsearch b c\noptions "
      "d\noptions e");
  EXPECT_THAT(dns.servers, ElementsAre("::1"));
  EXPECT_THAT(dns.searches, ElementsAre("b", "c"));
  EXPECT_THAT(dns.options, ElementsAre("d", "e"));
  EXPECT_THAT(ParseResolvConf("").servers, ElementsAre("127.0.0.1"));
}

}  // namespace
}  // namespace jaco::agent
