#include "jaco/jobs/dns/dns_zone.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>

#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "jaco/jobs/dns/dns_message.h"

namespace jaco::jobs {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;
using ::testing::UnorderedElementsAre;

// A response as parsed by the C library.
struct Heard {
  int code = 0;
  bool is_truncated = false;
  size_t size = 0;
  std::vector<std::string> sections[ns_s_max];
};

std::string DataText(const ns_msg& message, const ns_rr& record) {
  char text[NS_MAXDNAME];
  switch (record.type) {
    case ns_t_a:
      return inet_ntop(AF_INET, record.rdata, text, sizeof(text));
    case ns_t_aaaa:
      return inet_ntop(AF_INET6, record.rdata, text, sizeof(text));
    case ns_t_srv:
      ns_name_uncompress(ns_msg_base(message), ns_msg_end(message),
                         record.rdata + 6, text, sizeof(text));
      return absl::StrCat(text, ":", ns_get16(record.rdata + 4));
    case ns_t_opt:
      return absl::StrCat("OPT ", record.ttl >> 24);
    default:
      return absl::StrCat(record.type == ns_t_soa ? "SOA " : "", record.name);
  }
}

class DnsZoneTest : public testing::Test {
 protected:
  static std::string Query(const std::string& name, int type,
                           int edns_bytes = 0, int edns_version = 0) {
    std::string query =
        absl::StrCat("id", DnsNumber(0x100), DnsNumber(1), DnsNumber(0),
                     DnsNumber(0), DnsNumber(edns_bytes == 0 ? 0 : 1),
                     DnsName(name), DnsNumber(type), DnsNumber(ns_c_in));
    if (edns_bytes == 0) return query;
    return absl::StrCat(query, DnsName("."), DnsNumber(ns_t_opt),
                        DnsNumber(edns_bytes), DnsNumber(edns_version),
                        DnsNumber(0), DnsNumber(0));
  }

  Heard Send(const std::string& query, bool over_tcp = false) {
    const std::string answer = zone_.Answer(query, over_tcp);
    ns_msg message = {};
    EXPECT_EQ(ns_initparse(reinterpret_cast<const uint8_t*>(answer.data()),
                           static_cast<int>(answer.size()), &message),
              0);
    Heard heard = {ns_msg_getflag(message, ns_f_rcode),
                   ns_msg_getflag(message, ns_f_tc) != 0, answer.size()};
    for (const ns_sect section : {ns_s_qd, ns_s_an, ns_s_ns, ns_s_ar}) {
      ns_rr record;
      for (int i = 0; ns_parserr(&message, section, i, &record) == 0; ++i) {
        heard.sections[section].push_back(
            section == ns_s_qd ? record.name : DataText(message, record));
      }
    }
    return heard;
  }

  std::vector<std::string> Answers(const std::string& name, int type) {
    return Send(Query(name, type)).sections[ns_s_an];
  }
  int Code(const std::string& name) { return Send(Query(name, ns_t_a)).code; }

  bool knows_ = true;
  std::vector<DnsInstance> web_ = {{"10.0.0.1", 80, {"Blue", "v1.2"}},
                                   {"10.0.0.1", 81},
                                   {"10.0.0.2", 0},
                                   {"fd00::1", 80},
                                   {"far.example", 82}};
  std::vector<DnsInstance> none_;
  DnsZone zone_{"x.jaco",
                [this](const std::string& name) {
                  return !knows_ ? nullptr : name == "web" ? &web_ : &none_;
                },
                Prng(1)};
};

TEST_F(DnsZoneTest, AServiceHasEachAddressOnceInAnyOrder) {
  std::set<std::vector<std::string>> orders;
  for (int i = 0; i < 30; ++i) {
    orders.insert(Answers("web.service.x.jaco", ns_t_a));
  }
  EXPECT_THAT(orders, ElementsAre(ElementsAre("10.0.0.1", "10.0.0.2"),
                                  ElementsAre("10.0.0.2", "10.0.0.1")));
  const Heard heard = Send(Query("wEb.SERVICE.x.Jaco", ns_t_aaaa));
  EXPECT_THAT(heard.sections[ns_s_qd], ElementsAre("wEb.SERVICE.x.Jaco"));
  EXPECT_THAT(heard.sections[ns_s_an], ElementsAre("fd00::1"));
}

TEST_F(DnsZoneTest, PortsComeWithTheAddressesOfTheirTargets) {
  for (const char* name : {"web.service.x.jaco", "_web._tcp.service.x.jaco"}) {
    const Heard heard = Send(Query(name, ns_t_srv));
    EXPECT_THAT(heard.sections[ns_s_an],
                UnorderedElementsAre(
                    "0a000001.addr.x.jaco:80", "0a000001.addr.x.jaco:81",
                    "fd000000000000000000000000000001.addr.x.jaco:80",
                    "far.example:82"));
    EXPECT_THAT(heard.sections[ns_s_ar],
                UnorderedElementsAre("10.0.0.1", "fd00::1"));
  }
  EXPECT_THAT(Answers("0A000001.addr.x.jaco", ns_t_a), ElementsAre("10.0.0.1"));
}

TEST_F(DnsZoneTest, FiltersByTag) {
  for (const std::string front : {"blue.web", "v1.2.web", "_web._blue"}) {
    EXPECT_THAT(Answers(front + ".service.x.jaco", ns_t_a),
                ElementsAre("10.0.0.1"));
  }
  EXPECT_EQ(Code("2.web.service.x.jaco"), ns_r_noerror);
  EXPECT_THAT(Answers("2.web.service.x.jaco", ns_t_a), IsEmpty());
  EXPECT_EQ(Code("red.web.service.x.jaco"), ns_r_nxdomain);
}

TEST_F(DnsZoneTest, DenialsSayWhatIsMissing) {
  for (const std::string front : {"", "service.", "_tcp.service.", "addr.",
                                  "web.service.", "db.service.", "z.addr."}) {
    const Heard heard = Send(Query(front + "x.jaco", ns_t_txt));
    EXPECT_EQ(heard.code, front == "db.service." || front == "z.addr."
                              ? ns_r_nxdomain
                              : ns_r_noerror);
    EXPECT_THAT(heard.sections[ns_s_an], IsEmpty());
    EXPECT_THAT(heard.sections[ns_s_ns], ElementsAre("SOA x.jaco"));
  }
  for (const char* name :
       {"example.org", "jaco", "web.service.x\\.jaco", "."}) {
    EXPECT_EQ(Code(name), ns_r_refused) << name;
  }
  knows_ = false;
  EXPECT_EQ(Code("db.service.x.jaco"), ns_r_servfail);
}

TEST_F(DnsZoneTest, TruncatesToClientUdpSize) {
  web_.clear();
  for (int i = 0; i < 200; ++i) web_.push_back({absl::StrCat("10.0.0.", i)});
  for (const int bytes : {0, 1000, 4096}) {
    const Heard heard = Send(Query("web.service.x.jaco", ns_t_a, bytes));
    const size_t limit = std::clamp(bytes, 512, 1232);
    EXPECT_TRUE(heard.is_truncated);
    EXPECT_TRUE(heard.size <= limit && heard.size > limit - 16) << heard.size;
  }
  const Heard whole = Send(Query("web.service.x.jaco", ns_t_a), true);
  EXPECT_FALSE(whole.is_truncated);
  EXPECT_EQ(whole.sections[ns_s_an].size(), 200);
}

TEST_F(DnsZoneTest, RejectsMalformedQueries) {
  std::string query = Query("x.jaco", ns_t_soa);
  EXPECT_EQ(Send(query.substr(0, 15)).code, ns_r_formerr);
  EXPECT_EQ(zone_.Answer(query.substr(0, 11), false), "");
  EXPECT_THAT(Send(Query("x.jaco", ns_t_soa, 512, 1)).sections[ns_s_ar],
              ElementsAre("OPT 1"));
  query[2] = ns_o_update << 3;
  EXPECT_EQ(Send(query).code, ns_r_notimpl);
}

}  // namespace
}  // namespace jaco::jobs
