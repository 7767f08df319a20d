#include "jaco/compose/loader/ports.h"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "jaco/base/ip_address.h"
#include "jaco/compose/loader/values.h"

namespace jaco::compose {
namespace {

void ExpandPort(Value& port) {
  const Mapping mapping = ShortMapping(Become(port, Value::kObject).text);
  SetDefault(port, "target", mapping.target);
  if (!mapping.published.empty())
    SetDefault(port, "published", mapping.published);
  if (!mapping.address.empty()) SetDefault(port, "host_ip", mapping.address);
  if (!mapping.protocol.empty()) SetDefault(port, "protocol", mapping.protocol);
}

// Adds a copy of `port` for each port in its target range.
void AddEachTarget(const Document& document, Value port,
                   std::vector<Value>& ports) {
  const std::string published = TextAt(port, "published");
  const bool fixed = !published.empty() && published != "0";
  const auto inner = RangeOf(document, port.line, TextAt(port, "target"));
  const auto outer = fixed ? RangeOf(document, port.line, published) : inner;
  if (!inner.has_value() || !outer.has_value()) return;
  const uint32_t more = inner->second - inner->first;
  if (more > 0 && outer->second - outer->first != more) {
    return document.Refuse(port.line, "the port ranges ", Quoted(published),
                           " and ", Quoted(TextAt(port, "target")),
                           " differ in length");
  }
  if (!document.reading().Spend((more + 1) * BytesOf(port))) return;
  for (uint32_t i = 0; i <= more; ++i) {
    SetDefault(port, "target", "").text = absl::StrCat(inner->first + i);
    if (fixed && more > 0)
      SetDefault(port, "published", "").text = absl::StrCat(outer->first + i);
    ports.push_back(port);
  }
}

}  // namespace

Mapping ShortMapping(absl::string_view text) {
  Mapping mapping;
  if (const size_t slash = text.rfind('/'); slash != text.npos) {
    mapping.protocol = absl::AsciiStrToLower(text.substr(slash + 1));
    text = text.substr(0, slash);
  }
  for (std::string* part : {&mapping.target, &mapping.published}) {
    const size_t colon = text.rfind(':');
    *part = std::string(text.substr(colon + 1));
    text = text.substr(0, colon == text.npos ? 0 : colon);
  }
  if (absl::ConsumePrefix(&text, "[")) absl::ConsumeSuffix(&text, "]");
  mapping.address = std::string(text);
  return mapping;
}

std::optional<PortRange> RangeOf(const Document& document, int line,
                                 absl::string_view text) {
  const size_t dash = text.find('-');
  PortRange range;
  if (absl::SimpleAtoi(text.substr(0, dash), &range.first) &&
      absl::SimpleAtoi(dash == text.npos ? text : text.substr(dash + 1),
                       &range.second) &&
      range.first >= 1 && range.first <= range.second &&
      range.second <= UINT16_MAX) {
    return range;
  }
  document.Refuse(line, Quoted(text),
                  " is not a port or port range from 1 to 65535");
  return std::nullopt;
}

void ExpandPorts(const Scope& scope, Value& ports) {
  if (ports.kind != Value::kList) return;
  for (Value& port : std::exchange(ports.items, {})) {
    if (port.label == kResetTag) continue;
    if (port.kind != Value::kObject) ExpandPort(port);
    SetDefault(port, "protocol", "tcp");
    SetDefault(port, "mode", "ingress");
    const std::string address = TextAt(port, "host_ip");
    if (address.empty() || !IpBytes(address).empty()) {
      AddEachTarget(scope.document, std::move(port), ports.items);
    } else {
      scope.document.Refuse(port.line, Quoted(address),
                            " is not an IP address");
    }
  }
}

}  // namespace jaco::compose
