#include "jaco/jobs/dns/dns_zone.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "jaco/jobs/dns/dns_message.h"

namespace jaco::jobs {
namespace {

// Upper bounds on the number of records that fit in a UDP and in a TCP
// response.
constexpr size_t kDatagramRecordsMax = 80;
constexpr size_t kStreamRecordsMax = 4096;

// Returns the 4 or 16 bytes of an IP address, or an empty string for a host
// name.
std::string AddressBytes(const std::string& text) {
  char bytes[NS_IN6ADDRSZ];
  if (inet_pton(AF_INET, text.c_str(), bytes) == 1) return {bytes, NS_INADDRSZ};
  if (inet_pton(AF_INET6, text.c_str(), bytes) != 1) return "";
  return {bytes, NS_IN6ADDRSZ};
}

DnsRecord AddressRecord(const std::string& bytes, std::string owner = "") {
  const uint16_t type = bytes.size() == NS_INADDRSZ ? ns_t_a : ns_t_aaaa;
  return {std::move(owner), type, bytes};
}

void AddAddress(const std::string& bytes, int type, DnsAnswer* answer) {
  DnsRecord record = AddressRecord(bytes);
  if (type == record.type || type == ns_t_any) {
    answer->answers.push_back(std::move(record));
  }
}

// Returns the SOA record. Its times are 0, because the zone is never
// transferred and negative responses must not be cached.
DnsRecord StartOfAuthority(const std::string& domain) {
  return {DnsName(domain), ns_t_soa,
          absl::StrCat(DnsName(domain), DnsName("hostmaster." + domain),
                       DnsNumber(0), DnsNumber(1), std::string(16, '\0'))};
}

DnsAnswer AboutAddress(const std::string& hex, int type) {
  if ((hex.size() / 2 != NS_INADDRSZ && hex.size() / 2 != NS_IN6ADDRSZ) ||
      hex.size() % 2 != 0 ||
      !std::all_of(hex.begin(), hex.end(), absl::ascii_isxdigit)) {
    return {ns_r_nxdomain};
  }
  DnsAnswer answer;
  AddAddress(absl::HexStringToBytes(hex), type, &answer);
  return answer;
}

// Collects the records of service instances, without duplicates.
class InstanceRecords {
 public:
  InstanceRecords(const std::string& domain, int type)
      : domain_(domain), type_(type) {}

  void Add(const DnsInstance& instance) {
    const std::string bytes = AddressBytes(instance.address);
    if (type_ == ns_t_srv) return AddPort(instance, bytes);
    if (!bytes.empty() && addresses_.insert(bytes).second) {
      AddAddress(bytes, type_, &answer_);
    }
  }

  DnsAnswer& answer() { return answer_; }

 private:
  void AddPort(const DnsInstance& instance, const std::string& bytes) {
    const std::string target =
        DnsName(bytes.empty() ? instance.address
                              : absl::StrCat(absl::BytesToHexString(bytes),
                                             ".addr.", domain_));
    const std::string data = absl::StrCat(DnsNumber(1), DnsNumber(1),
                                          DnsNumber(instance.port), target);
    if (instance.port == 0 || target.empty() || !ports_.insert(data).second) {
      return;
    }
    answer_.answers.push_back({"", ns_t_srv, data});
    if (!bytes.empty() && addresses_.insert(bytes).second) {
      answer_.additions.push_back(AddressRecord(bytes, target));
    }
  }

  const std::string& domain_;
  const int type_;
  std::set<std::string> addresses_, ports_;
  DnsAnswer answer_;
};

struct Wanted {
  std::string service;
  std::string tag;  // empty matches any tag
};

bool IsProtocol(absl::string_view label) {
  return label == "_tcp" || label == "_udp";
}

// Returns the service and tag that a query asks for. `labels` are the labels
// before "service", and must not be empty.
Wanted WantedBy(const std::vector<std::string>& labels) {
  if (labels.size() == 2 && labels[0][0] == '_' && labels[1][0] == '_') {
    return {labels[0].substr(1),
            IsProtocol(labels[1]) ? "" : labels[1].substr(1)};
  }
  return {labels.back(), absl::StrJoin(labels.begin(), labels.end() - 1, ".")};
}

bool HasTag(const DnsInstance& instance, absl::string_view tag) {
  return tag.empty() || std::any_of(instance.tags.begin(), instance.tags.end(),
                                    [tag](const std::string& own) {
                                      return absl::EqualsIgnoreCase(own, tag);
                                    });
}

// Returns true if a tag of `instance`, read as a DNS name, is a subdomain of
// `tag`. For example, the tag "v1.2" is a subdomain of the tag "2".
bool HasTagBelow(const DnsInstance& instance, const std::string& tag) {
  return std::ranges::any_of(instance.tags, [&tag](const std::string& own) {
    return absl::EndsWithIgnoreCase(own, "." + tag);
  });
}

}  // namespace

DnsZone::DnsZone(std::string domain, Catalog catalog, Prng prng)
    : domain_(std::move(domain)),
      domain_labels_(absl::StrSplit(domain_, '.')),
      catalog_(std::move(catalog)),
      prng_(prng) {}

std::string DnsZone::Answer(absl::string_view message, bool over_tcp) {
  const auto query = ReadDnsQuery(message);
  if (!query) return "";
  DnsAnswer answer =
      query->error != ns_r_noerror
          ? DnsAnswer{query->error}
          : Find(*query, over_tcp ? kStreamRecordsMax : kDatagramRecordsMax);
  if (answer.answers.empty() &&
      (answer.code == ns_r_noerror || answer.code == ns_r_nxdomain)) {
    answer.authorities.push_back(StartOfAuthority(domain_));
  }
  return WriteDnsAnswer(*query, answer, over_tcp);
}

// A name that has subdomains must be reported as existing, or resolvers would
// not query the subdomains (RFC 8020).
DnsAnswer DnsZone::Find(const DnsQuery& query, size_t records_max) {
  std::vector<std::string> labels = DnsLabels(query.name);
  if (query.net_class != ns_c_in || query.type == ns_t_axfr ||
      query.type == ns_t_ixfr || labels.size() < domain_labels_.size() ||
      !std::equal(domain_labels_.rbegin(), domain_labels_.rend(),
                  labels.rbegin())) {
    return {ns_r_refused};
  }
  labels.resize(labels.size() - domain_labels_.size());
  if (labels.empty()) {
    if (query.type != ns_t_soa) return {};
    return {.answers = {StartOfAuthority(domain_)}};
  }
  const std::string kind = std::move(labels.back());
  labels.pop_back();
  if (kind == "addr" && labels.size() <= 1) {
    return labels.empty() ? DnsAnswer{} : AboutAddress(labels[0], query.type);
  }
  if (kind != "service") return {ns_r_nxdomain};
  if (labels.empty() || (labels.size() == 1 && labels[0][0] == '_')) return {};
  return FindInstances(labels, query.type, records_max);
}

DnsAnswer DnsZone::FindInstances(const std::vector<std::string>& labels,
                                 int type, size_t records_max) {
  const Wanted wanted = WantedBy(labels);
  const std::vector<DnsInstance>* const all = catalog_(wanted.service);
  if (all == nullptr) return {ns_r_servfail};
  std::vector<const DnsInstance*> left;
  bool has_names_below = false;
  for (const DnsInstance& instance : *all) {
    if (HasTag(instance, wanted.tag)) {
      left.push_back(&instance);
    } else if (HasTagBelow(instance, wanted.tag)) {
      has_names_below = true;
    }
  }
  if (left.empty() && !has_names_below) return {ns_r_nxdomain};
  InstanceRecords records(domain_, type);
  while (!left.empty() && records.answer().answers.size() < records_max) {
    std::swap(left[prng_.Below(left.size())], left.back());
    records.Add(*left.back());
    left.pop_back();
  }
  return std::move(records.answer());
}

}  // namespace jaco::jobs
