#include "jaco/app/config/nomad/address_template.h"

#include <re2/re2.h>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "jaco/app/config/setting_values.h"
#include "jaco/app/config/subnet.h"
#include "jaco/base/ip_address.h"
#include "jaco/jobs/template/syntax.h"

namespace jaco::cmd {
namespace {

constexpr size_t kAddressTemplateBytesMax = 1024;

// Lists of subnets, separated by "|".
constexpr absl::string_view kRfc1918 =
    "10.0.0.0/8|172.16.0.0/12|192.168.0.0/16";
constexpr absl::string_view kRfc6598 = "100.64.0.0/10";
constexpr absl::string_view kOtherPrivateNets = "198.18.0.0/15|fc00::/7";
constexpr absl::string_view kLoopbackNets = "127.0.0.0/8|::1/128";
constexpr absl::string_view kLinkLocalNets = "169.254.0.0/16|fe80::/10";

bool IsInSubnets(const HostInterface& at, absl::string_view subnets) {
  for (const absl::string_view text : absl::StrSplit(subnets, '|')) {
    const auto subnet = ParseSubnet(text);
    if (subnet && subnet->Contains(at.address)) return true;
  }
  return false;
}

bool IsForwardable(const HostInterface& at) {
  return !IsInSubnets(at, kLoopbackNets) && !IsInSubnets(at, kLinkLocalNets);
}

bool IsPrivateInterface(const HostInterface& at) {
  return IsInSubnets(at, kRfc1918) || IsInSubnets(at, kRfc6598) ||
         IsInSubnets(at, kOtherPrivateNets);
}

bool IsIpv6Interface(const HostInterface& at) {
  return absl::StrContains(at.address, ':');
}

// Evaluates terms, and keeps the first error.
class SockaddrEvaluator {
 public:
  using Interfaces = std::vector<HostInterface>;
  using Term = jobs::tmpl::Term;

  explicit SockaddrEvaluator(const Interfaces& all) : all_(all) {}

  const absl::Status& status() const { return status_; }

  std::string Text(const Term& term) {
    if (term.kind == Term::kText) return term.text;
    if (term.kind == Term::kConstant)
      return absl::StrCat(term.constant.integer);
    const auto& arguments = term.arguments;
    if (IsCall(term, "attr", 2))
      return Join(Text(arguments[0]), "", First(List(arguments[1]), 1));
    if (IsCall(term, "join", 3))
      return Join(Text(arguments[0]), Text(arguments[1]), List(arguments[2]));
    for (const bool many : {false, true}) {
      const std::string suffix = many ? "IPs" : "IP";
      Interfaces found;
      if (IsCall(term, "GetInterface" + suffix, 1)) {
        found = OfInterface(Text(arguments[0]));
      } else if (IsCall(term, "GetPrivate" + suffix, 0)) {
        found = Routable(/*is_private=*/true);
      } else if (IsCall(term, "GetPublic" + suffix, 0)) {
        found = Routable(/*is_private=*/false);
      } else {
        continue;
      }
      return Join("address", " ", First(found, many ? found.size() : 1));
    }
    Unsupported("function, or a wrong use of", term.text);
    return "";
  }

 private:
  using Test = std::function<bool(const HostInterface&)>;

  static bool IsCall(const Term& term, absl::string_view name, size_t count) {
    return term.kind == Term::kCall && term.text == name &&
           term.arguments.size() == count && term.fields.empty();
  }

  static Interfaces First(Interfaces list, size_t count) {
    list.resize(std::min(count, list.size()));
    return list;
  }

  static Interfaces Matching(Interfaces list, const Test& test) {
    std::erase_if(list, std::not_fn(test));
    return list;
  }

  void Unsupported(absl::string_view what, absl::string_view name) {
    status_.Update(InvalidValue(absl::StrCat("the template has an unsupported ",
                                             what, " ", QuotedValue(name))));
  }

  Interfaces List(const Term& term) {
    const auto& arguments = term.arguments;
    if (IsCall(term, "GetAllInterfaces", 0)) return all_;
    if (IsCall(term, "GetDefaultInterfaces", 0))
      return Matching(all_, &HostInterface::has_default_route);
    if (IsCall(term, "GetPrivateInterfaces", 0)) return Routable(true);
    if (IsCall(term, "GetPublicInterfaces", 0)) return Routable(false);
    if (IsCall(term, "sort", 2))
      return Sorted(Text(arguments[0]), List(arguments[1]));
    if (size_t count = 0; IsCall(term, "limit", 2) &&
                          absl::SimpleAtoi(Text(arguments[0]), &count)) {
      return First(List(arguments[1]), count);
    }
    if (IsCall(term, "include", 3) || IsCall(term, "exclude", 3)) {
      const Test test = Selector(absl::AsciiStrToLower(Text(arguments[0])),
                                 Text(arguments[1]));
      return Matching(List(arguments[2]),
                      term.text == "include" ? test : Test(std::not_fn(test)));
    }
    Unsupported("function, or a wrong use of", term.text);
    return {};
  }

  Interfaces Routable(bool is_private) {
    return Sorted("default,type,size",
                  Matching(all_, [is_private](const HostInterface& at) {
                    return IsForwardable(at) &&
                           IsPrivateInterface(at) == is_private;
                  }));
  }

  Interfaces OfInterface(const std::string& name) {
    return Sorted("type,size", Matching(Matching(all_, Selector("name", name)),
                                        [](const HostInterface& at) {
                                          return !IsInSubnets(at,
                                                              kLinkLocalNets);
                                        }));
  }

  Test Selector(const std::string& kind, const std::string& wanted) {
    if (kind == "name" || kind == "address") {
      if (!RE2(wanted, RE2::Quiet).ok()) Unsupported("pattern", wanted);
      return [kind, wanted](const HostInterface& at) {
        return RE2::PartialMatch(kind == "name" ? at.name : at.address,
                                 RE2(wanted, RE2::Quiet));
      };
    }
    std::vector<Test> tests;
    for (const absl::string_view item : absl::StrSplit(wanted, '|'))
      tests.push_back(SelectorItem(kind, absl::AsciiStrToLower(item)));
    return
        [tests, needs_all = kind.starts_with("flag")](const HostInterface& at) {
          const auto passes = [&at](const Test& test) { return test(at); };
          return needs_all ? std::ranges::all_of(tests, passes)
                           : std::ranges::any_of(tests, passes);
        };
  }

  Test SelectorItem(const std::string& kind, const std::string& item) {
    const auto within = [](absl::string_view subnets) -> Test {
      return [subnets = std::string(subnets)](const HostInterface& at) {
        return IsInSubnets(at, subnets);
      };
    };
    if (kind == "network" && ParseSubnet(item)) return within(item);
    if (kind == "size") {
      return [item](const HostInterface& at) {
        return absl::StrCat(at.prefix_bits) == item;
      };
    }
    const std::string both =
        absl::StrCat(kind == "flags" ? "flag" : kind, " ", item);
    if (both == "type ipv4") return within("0.0.0.0/0");
    if (both == "type ipv6") return within("::/0");
    if (both == "rfc 1918") return within(kRfc1918);
    if (both == "rfc 6598") return within(kRfc6598);
    if (both == "flag loopback") return within(kLoopbackNets);
    if (both == "flag link-local unicast") return within(kLinkLocalNets);
    if (both == "flag forwardable" || both == "flag global unicast")
      return IsForwardable;
    if (both != "flag up" && both != "type ip") Unsupported("selector", both);
    return within("0.0.0.0/0|::/0");
  }

  // Returns a text by which interfaces sort in ascending order.
  std::string SortKey(absl::string_view by, const HostInterface& at) {
    if (by == "default") return at.has_default_route ? "0" : "1";
    if (by == "private") return IsPrivateInterface(at) ? "0" : "1";
    if (by == "type") return IsIpv6Interface(at) ? "1" : "0";
    if (by == "size") return absl::StrCat(1000 + at.prefix_bits);
    if (by == "address") return IpBytes(at.address);
    if (by != "name") Unsupported("sort order", by);
    return at.name;
  }

  Interfaces Sorted(const std::string& orders, Interfaces list) {
    std::vector<absl::string_view> keys = absl::StrSplit(orders, ',');
    std::ranges::reverse(keys);
    for (absl::string_view by : keys) {
      by = absl::StripPrefix(absl::StripAsciiWhitespace(by), "+");
      const bool descending = absl::ConsumePrefix(&by, "-");
      SortKey(by, {});  // Checks the order even if the list is empty.
      std::stable_sort(list.begin(), list.end(),
                       [&](const HostInterface& a, const HostInterface& b) {
                         return SortKey(by, descending ? b : a) <
                                SortKey(by, descending ? a : b);
                       });
    }
    return list;
  }

  std::string Join(const std::string& attribute, const std::string& separator,
                   const Interfaces& list) {
    const bool is_name = absl::EqualsIgnoreCase(attribute, "name");
    if (!is_name && !absl::EqualsIgnoreCase(attribute, "address"))
      Unsupported("attribute", attribute);
    // A nested join could otherwise grow exponentially.
    if (separator.size() > 1) Unsupported("separator", separator);
    if (!status_.ok()) return "";
    return absl::StrJoin(list, separator,
                         [is_name](std::string* out, const HostInterface& at) {
                           *out += is_name ? at.name : at.address;
                         });
  }

  const Interfaces& all_;
  absl::Status status_;
};

}  // namespace

absl::StatusOr<std::string> RenderAddressTemplate(
    absl::string_view text, const std::vector<HostInterface>& interfaces) {
  namespace tmpl = jobs::tmpl;
  if (text.size() > kAddressTemplateBytesMax) {
    return InvalidValue(
        absl::StrCat("is longer than ", kAddressTemplateBytesMax, " bytes"));
  }
  const auto tree = tmpl::Parse(text, tmpl::Dialect::kFull, {});
  if (!tree.ok()) {
    return InvalidValue(
        absl::StrCat("invalid template: ", tree.status().message()));
  }
  SockaddrEvaluator evaluator(interfaces);
  std::string result;
  bool matches = true;
  for (const tmpl::Piece& piece : tree->pieces) {
    if (piece.kind == tmpl::Piece::kText) {
      result += piece.text;
    } else if (piece.kind == tmpl::Piece::kAction && piece.variables.empty()) {
      const std::string value = evaluator.Text(piece.term);
      matches = matches && !value.empty();
      result += value;
    } else {
      return InvalidValue(
          "the template may have only pipelines, without variables, `if`, "
          "`with` or `range`");
    }
  }
  if (!evaluator.status().ok()) return evaluator.status();
  return matches ? std::string(absl::StripAsciiWhitespace(result)) : "";
}

}  // namespace jaco::cmd
