#include "jaco/jobs/dns/dns_message.h"

#include <arpa/nameser.h>

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "jaco/base/rare.h"

namespace jaco::jobs {
namespace {

// A datagram of this size is not fragmented on common network paths.
constexpr uint16_t kDatagramBytesMax = 1232;
constexpr int kQueryAdditionsMax = 4;

constexpr uint16_t kIsAnswerFlag = 0x8000;
constexpr uint16_t kOpcodeFlags = 0x7800;
constexpr uint16_t kIsAuthoritativeFlag = 0x0400;
constexpr uint16_t kIsTruncatedFlag = 0x0200;
constexpr uint16_t kWantsRecursionFlag = 0x0100;
constexpr uint16_t kAskedNamePointer = 0xc000 | NS_HFIXEDSZ;

// Parses the EDNS record. Returns the DNS response code.
int ReadEdns(ns_msg* message, DnsQuery* query) {
  const int count = ns_msg_count(*message, ns_s_ar);
  if (count > kQueryAdditionsMax) return ns_r_formerr;
  int code = ns_r_noerror;
  for (int i = 0; i < count; ++i) {
    ns_rr record;
    if (ns_parserr(message, ns_s_ar, i, &record) != 0) return ns_r_formerr;
    if (ns_rr_type(record) != ns_t_opt) continue;
    if (query->has_edns) return ns_r_formerr;
    query->has_edns = true;
    query->udp_bytes_max =
        std::clamp<size_t>(record.rr_class, NS_PACKETSZ, kDatagramBytesMax);
    if ((ns_rr_ttl(record) >> 16 & 0xff) != 0) code = ns_r_badvers;
  }
  return code;
}

std::string OptionRecord(int code) {
  return absl::StrCat(std::string(1, '\0'), DnsNumber(ns_t_opt),
                      DnsNumber(kDatagramBytesMax), DnsNumber(code >> 4 << 8),
                      DnsNumber(0), DnsNumber(0));
}

// Appends the records that fit and returns their number.
uint16_t AppendRecords(const std::vector<DnsRecord>& records, size_t bytes_max,
                       std::string* body) {
  uint16_t count = 0;
  for (const DnsRecord& record : records) {
    const std::string bytes = absl::StrCat(
        record.owner.empty() ? DnsNumber(kAskedNamePointer) : record.owner,
        DnsNumber(record.type), DnsNumber(ns_c_in), DnsNumber(0), DnsNumber(0),
        DnsNumber(record.data.size()), record.data);
    if (body->size() + bytes.size() > bytes_max) break;
    *body += bytes;
    ++count;
  }
  return count;
}

}  // namespace

std::optional<DnsQuery> ReadDnsQuery(absl::string_view message) {
  if (message.size() < NS_HFIXEDSZ) return std::nullopt;
  const auto* const bytes =
      reinterpret_cast<const unsigned char*>(message.data());
  DnsQuery query = {static_cast<uint16_t>(ns_get16(bytes)),
                    static_cast<uint16_t>(ns_get16(bytes + 2))};
  if ((query.flags & kIsAnswerFlag) != 0) return std::nullopt;
  ns_msg parsed;
  ns_rr question;
  if (ns_initparse(bytes, static_cast<int>(message.size()), &parsed) == 0 &&
      ns_msg_count(parsed, ns_s_qd) == 1 &&
      ns_parserr(&parsed, ns_s_qd, 0, &question) == 0) {
    query.name = DnsName(question.name);
    query.type = question.type;
    query.net_class = question.rr_class;
  }
  query.error = query.name.empty() ? ns_r_formerr : ReadEdns(&parsed, &query);
  if ((query.flags & kOpcodeFlags) != 0) query.error = ns_r_notimpl;
  return query;
}

std::vector<std::string> DnsLabels(absl::string_view name) {
  std::vector<std::string> labels;
  while (!name.empty() && name[0] != 0) {
    const size_t size = static_cast<unsigned char>(name[0]);
    labels.push_back(absl::AsciiStrToLower(name.substr(1, size)));
    name = absl::ClippedSubstr(name, 1 + size);
  }
  return labels;
}

std::string DnsName(const std::string& text) {
  unsigned char name[NS_MAXCDNAME];
  const int size =
      ns_name_compress(text.c_str(), name, sizeof(name), nullptr, nullptr);
  return {name, name + std::max(size, 0)};
}

std::string DnsNumber(uint16_t number) {
  return {static_cast<char>(number >> 8), static_cast<char>(number)};
}

std::string WriteDnsAnswer(const DnsQuery& query, const DnsAnswer& answer,
                           bool over_tcp) {
  const std::string option = query.has_edns ? OptionRecord(answer.code) : "";
  const size_t room = (over_tcp ? NS_MAXMSG : query.udp_bytes_max) -
                      NS_HFIXEDSZ - option.size();
  std::string body = query.name;
  if (!body.empty()) body += DnsNumber(query.type) + DnsNumber(query.net_class);
  const uint16_t answers = AppendRecords(answer.answers, room, &body);
  const uint16_t authorities = AppendRecords(answer.authorities, room, &body);
  const uint16_t additions = AppendRecords(answer.additions, room, &body);
  uint16_t flags = kIsAnswerFlag | (answer.code & 0xf) |
                   (query.flags & (kOpcodeFlags | kWantsRecursionFlag));
  if (answer.code == ns_r_noerror || answer.code == ns_r_nxdomain) {
    flags |= kIsAuthoritativeFlag;
  }
  if (!over_tcp && (answers < answer.answers.size() ||
                    authorities < answer.authorities.size())) {
    JACO_RARE("dns: a response is truncated");
    flags |= kIsTruncatedFlag;
  }
  return absl::StrCat(DnsNumber(query.id), DnsNumber(flags),
                      DnsNumber(query.name.empty() ? 0 : 1), DnsNumber(answers),
                      DnsNumber(authorities),
                      DnsNumber(additions + (query.has_edns ? 1 : 0)), body,
                      option);
}

}  // namespace jaco::jobs
