#include "jaco/sim/cluster/jobs/dns/dns_model.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>

#include <algorithm>
#include <cstddef>
#include <initializer_list>
#include <iterator>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"

namespace jaco::sim {
namespace {

std::string InSimZone(absl::string_view labels) {
  return absl::StrCat(labels, ".", kSimDnsDomain);
}

std::string AddressRecordText(int type, const void* bytes) {
  char text[INET6_ADDRSTRLEN];
  inet_ntop(type == ns_t_a ? AF_INET : AF_INET6, bytes, text, sizeof(text));
  return absl::StrCat(type == ns_t_a ? "A " : "AAAA ", text);
}

// Adds the records of `instance`, and returns the target of its SRV record.
std::string PredictRecords(const jobs::DnsInstance& instance,
                           DnsLookup& lookup) {
  const bool is_v6 = absl::StrContains(instance.address, ':');
  const int type = is_v6 ? ns_t_aaaa : ns_t_a;
  std::string bytes(is_v6 ? NS_IN6ADDRSZ : NS_INADDRSZ, '\0');
  const bool is_ip = inet_pton(is_v6 ? AF_INET6 : AF_INET,
                               instance.address.c_str(), bytes.data()) == 1;
  const std::string address = AddressRecordText(type, bytes.data());
  std::string target = is_ip
                           ? InSimZone(absl::BytesToHexString(bytes) + ".addr")
                           : instance.address;
  if (is_ip && (lookup.type == type || lookup.type == ns_t_any)) {
    lookup.answers.insert(address);
  }
  if (lookup.type == ns_t_srv && instance.port != 0) {
    lookup.answers.insert(absl::StrCat("SRV ", instance.port, " ", target));
    if (is_ip) lookup.additions.insert(absl::StrCat(target, " ", address));
  }
  return target;
}

// `service` and `tag` are in lower case.
void PredictService(const DnsServices& services, const std::string& service,
                    const std::string& tag, DnsLookup& lookup) {
  lookup.code = ns_r_nxdomain;
  for (const auto& [name, instances] : services) {
    if (services.contains(service) ? name != service
                                   : !absl::EqualsIgnoreCase(name, service)) {
      continue;
    }
    for (const jobs::DnsInstance& instance : instances) {
      bool matches = tag.empty();
      for (const std::string& own : instance.tags) {
        matches |= absl::EqualsIgnoreCase(own, tag);
        // A name with names below it exists (RFC 8020).
        if (absl::EndsWithIgnoreCase(own, "." + tag)) {
          lookup.code = ns_r_noerror;
        }
      }
      if (!matches) continue;
      lookup.code = ns_r_noerror;
      PredictRecords(instance, lookup);
    }
  }
}

void DrawServiceName(const DnsServices& services, bool is_ready,
                     DnsLookup& lookup, Prng& prng) {
  std::string service = "missing";
  std::vector<std::string> tags = {"2"};
  if (!services.empty() && prng.Chance(9, 10)) {
    const auto& [name, instances] = *std::next(
        services.begin(), static_cast<int>(prng.Below(services.size())));
    service = absl::AsciiStrToLower(name);
    for (const jobs::DnsInstance& instance : instances) {
      tags.insert(tags.end(), instance.tags.begin(), instance.tags.end());
    }
  }
  std::string tag;
  if (prng.Chance(1, 3)) {
    tag = absl::AsciiStrToLower(tags[prng.Below(tags.size())]);
  }
  if (tag.size() > NS_MAXLABEL - 1) tag.clear();
  std::string labels = tag.empty() ? service : absl::StrCat(tag, ".", service);
  if (!absl::StrContains(tag, '.') && prng.Chance(1, 3)) {
    labels = absl::StrCat("_", service, "._", tag.empty() ? "tcp" : tag);
  }
  lookup.name = InSimZone(labels + ".service");
  lookup.code = ns_r_servfail;
  if (is_ready) PredictService(services, service, tag, lookup);
}

void DrawOtherName(DnsLookup& lookup, Prng& prng) {
  if (prng.Chance(1, 4)) {
    lookup.name =
        PredictRecords({prng.Chance(1, 2) ? "10.0.0.171" : "fd00::c"}, lookup);
    return;
  }
  const std::pair<std::string, int> names[] = {
      {kSimDnsDomain, ns_r_noerror},
      {InSimZone("service"), ns_r_noerror},
      {InSimZone("addr"), ns_r_noerror},
      {InSimZone("_tcp.service"), ns_r_noerror},
      {InSimZone("web.service.dc1"), ns_r_nxdomain},
      {InSimZone("0a0000051.addr"), ns_r_nxdomain},
      {InSimZone("0a00000g.addr"), ns_r_nxdomain},
      {InSimZone("x.0a000005.addr"), ns_r_nxdomain},
      {"jaco", ns_r_refused},
      {absl::StrCat("web.service.x", kSimDnsDomain), ns_r_refused},
  };
  const auto& [name, code] = names[prng.Below(std::size(names))];
  lookup.name = name;
  lookup.code = code;
  if (name == kSimDnsDomain && lookup.type == ns_t_soa) {
    lookup.answers = {"SOA"};
  }
}

// Makes a few queries invalid, which replaces their predicted response.
void EncodeDnsQuery(DnsLookup& lookup, Prng& prng) {
  bool is_invalid = false;
  const auto spoils = [&](int code) {
    if (is_invalid || !prng.Chance(1, 50)) return false;
    lookup.code = code;
    lookup.answers.clear();
    lookup.additions.clear();
    is_invalid = true;
    return true;
  };
  std::string& out = lookup.query;
  const auto put = [&out](std::initializer_list<int> words) {
    for (const int word : words) {
      out += {static_cast<char>(word >> 8), static_cast<char>(word)};
    }
  };
  constexpr int kRecursionDesired = 0x100;
  const int opcode = spoils(ns_r_notimpl) ? ns_o_update : ns_o_query;
  int options = lookup.edns_bytes == 0 ? 0 : 1;
  if (options == 1 && spoils(ns_r_formerr)) options = 2;
  put({lookup.id, opcode << 11 | kRecursionDesired, 1, 0, 0, options});
  for (const absl::string_view label : absl::StrSplit(lookup.name, '.')) {
    out += static_cast<char>(label.size());
    absl::StrAppend(&out, label);
  }
  out += '\0';
  if (spoils(ns_r_refused)) lookup.type = ns_t_axfr;
  put({lookup.type, spoils(ns_r_refused) ? ns_c_chaos : ns_c_in});
  for (int i = 0; i < options; ++i) {
    out += '\0';
    put({ns_t_opt, lookup.edns_bytes, spoils(ns_r_badvers) ? 1 : 0, 0, 0});
  }
}

struct ParsedDnsResponse {
  ns_msg message = {};
  int code = 0;
  bool has_edns = false;
  std::multiset<std::string> sections[ns_s_max];
};

std::string DnsRecordText(const ns_msg& message, const ns_rr& record) {
  if (record.type == ns_t_soa) return "SOA";
  if ((record.type == ns_t_a && record.rdlength == NS_INADDRSZ) ||
      (record.type == ns_t_aaaa && record.rdlength == NS_IN6ADDRSZ)) {
    return AddressRecordText(record.type, record.rdata);
  }
  char target[NS_MAXDNAME];
  if (record.type != ns_t_srv || record.rdlength <= 6 ||
      ns_name_uncompress(ns_msg_base(message), ns_msg_end(message),
                         record.rdata + 6, target, sizeof(target)) < 0) {
    return "invalid";
  }
  return absl::StrCat("SRV ", ns_get16(record.rdata + 4), " ", target);
}

// Returns false unless `bytes` are a valid response to the question of `lookup`
// whose records are not cached.
bool ParseDnsResponse(const DnsLookup& lookup, absl::string_view bytes,
                      ParsedDnsResponse& parsed) {
  ns_msg& message = parsed.message;
  ns_rr question;
  if (ns_initparse(reinterpret_cast<const unsigned char*>(bytes.data()),
                   static_cast<int>(bytes.size()), &message) != 0 ||
      ns_msg_id(message) != lookup.id ||
      ns_msg_getflag(message, ns_f_qr) == 0 ||
      ns_msg_getflag(message, ns_f_rd) == 0 ||
      ns_parserr(&message, ns_s_qd, 0, &question) != 0 ||
      question.type != lookup.type) {
    return false;
  }
  // Resolvers compare the case of the name, as a defense against spoofing.
  if (bytes.substr(NS_HFIXEDSZ, lookup.name.size() + 2) !=
      lookup.query.substr(NS_HFIXEDSZ, lookup.name.size() + 2)) {
    return false;
  }
  parsed.code = ns_msg_getflag(message, ns_f_rcode);
  for (const ns_sect section : {ns_s_an, ns_s_ns, ns_s_ar}) {
    for (int i = 0; i < ns_msg_count(message, section); ++i) {
      ns_rr record;
      if (ns_parserr(&message, section, i, &record) != 0) return false;
      if (record.type == ns_t_opt) {
        parsed.has_edns = true;
        parsed.code |= static_cast<int>(record.ttl >> 24 << 4);
        continue;
      }
      if (record.ttl != 0 || record.rr_class != ns_c_in ||
          (section == ns_s_an &&
           !absl::EqualsIgnoreCase(record.name, question.name))) {
        return false;
      }
      const std::string text = DnsRecordText(message, record);
      parsed.sections[section].insert(
          section == ns_s_ar ? absl::StrCat(record.name, " ", text) : text);
    }
  }
  return parsed.has_edns == (lookup.edns_bytes != 0);
}

}  // namespace

DnsLookup DrawDnsLookup(const DnsServices& services, bool is_ready,
                        Prng& prng) {
  constexpr uint16_t kTypes[] = {ns_t_a,    ns_t_a,   ns_t_srv, ns_t_srv,
                                 ns_t_aaaa, ns_t_any, ns_t_soa};
  constexpr uint16_t kEdnsBytes[] = {0, 0, 100, 700, 4096};
  DnsLookup lookup;
  lookup.id = static_cast<uint16_t>(prng.Next());
  lookup.type = kTypes[prng.Below(std::size(kTypes))];
  lookup.edns_bytes = kEdnsBytes[prng.Below(std::size(kEdnsBytes))];
  lookup.over_tcp = prng.Chance(1, 4);
  prng.Chance(4, 5) ? DrawServiceName(services, is_ready, lookup, prng)
                    : DrawOtherName(lookup, prng);
  for (char& c : lookup.name) {
    if (prng.Chance(1, 8)) c = absl::ascii_toupper(c);
  }
  EncodeDnsQuery(lookup, prng);
  return lookup;
}

std::string CheckDnsResponse(const DnsLookup& lookup,
                             absl::string_view response) {
  constexpr size_t kRecordBytesMax = 100;
  ParsedDnsResponse got;
  if (!ParseDnsResponse(lookup, response, got)) {
    return "the response is invalid: " +
           absl::BytesToHexString(response.substr(0, 200));
  }
  if (got.code != lookup.code) {
    return absl::StrCat("the response code is ", got.code, ", not ",
                        lookup.code);
  }
  const size_t limit = lookup.over_tcp
                           ? NS_MAXMSG
                           : std::clamp<size_t>(lookup.edns_bytes, 512, 1232);
  if (response.size() > limit) {
    return absl::StrCat("the response has ", response.size(),
                        " bytes, but the limit is ", limit);
  }
  const bool is_full = response.size() + kRecordBytesMax > limit;
  for (const ns_sect section : {ns_s_an, ns_s_ar}) {
    const auto& expected =
        section == ns_s_an ? lookup.answers : lookup.additions;
    const auto& records = got.sections[section];
    if (std::ranges::includes(expected, records) &&
        (is_full || records.size() == expected.size())) {
      continue;
    }
    return absl::StrCat("the records are [", absl::StrJoin(records, ", "),
                        "], not [", absl::StrJoin(expected, ", "), "]");
  }
  if ((ns_msg_getflag(got.message, ns_f_tc) != 0) !=
      (got.sections[ns_s_an].size() < lookup.answers.size())) {
    return "the truncation flag is wrong";
  }
  const bool is_authoritative =
      got.code == ns_r_noerror || got.code == ns_r_nxdomain;
  if ((ns_msg_getflag(got.message, ns_f_aa) != 0) != is_authoritative ||
      got.sections[ns_s_ns].contains("SOA") !=
          (is_authoritative && lookup.answers.empty())) {
    return "the authoritative flag or the SOA record is wrong";
  }
  return "";
}

}  // namespace jaco::sim
